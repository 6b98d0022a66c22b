#include "instance_fixture.hpp"

#include <host/services/certificates.hpp>
#include <host/tls/server_names.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <tests/host/broken_plugins/bytes.hpp>
#include <tests/host/tls/certificates.hpp>

namespace switchyard::host {
namespace {

TEST(Certificates, OfAPluginThatWasGivenUpAreNotReplaced) {
  TestCertificates files;
  const auto certificate = read_file(files.certificate());
  const auto key = read_file(files.key());
  sy_tls_identity identity{};
  identity.struct_size = sizeof identity;
  identity.server_name = text("own.example");
  identity.certificate = text(certificate);
  identity.key = text(key);
  ServerNames names;
  Services process{{}, std::chrono::seconds{60}, &names};
  InstanceServices instance{process, {}, "late", {}};
  const auto& table = certificates_table();
  auto error = empty_error();
  sy_tls_certificate* installed = nullptr;
  ASSERT_EQ(table.install(&instance.host, &identity, &installed, &error), SY_OK) << error.text;
  EXPECT_EQ(table.replace(installed, &identity, &error), SY_OK);

  instance.give_up();
  EXPECT_EQ(table.replace(installed, &identity, &error), SY_CANCELLED);
  EXPECT_EQ(table.install(&instance.host, &identity, &installed, &error), SY_CANCELLED);
  EXPECT_THAT(names.all(), testing::IsEmpty()) << "another plugin may have the name";
}

} // namespace
} // namespace switchyard::host
