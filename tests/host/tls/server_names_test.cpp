#include <host/tls/contexts.hpp>
#include <host/tls/server_names.hpp>

#include <openssl/ssl.h>
#include <tests/host/tls/certificates.hpp>
#include <tests/host/tls/handshake.hpp>

#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace switchyard::host {
namespace {

using Clients = TlsIdentity::Clients;

std::string text_of(const std::string& path) {
  std::ifstream file{path};
  return {std::istreambuf_iterator<char>{file}, {}};
}

/// A host with a certificate of its own, and a plugin with another CA.
struct ServerNamesTest : testing::Test {
  TestCertificates own;
  TestCertificates plugin;
  TlsConfig config{own.ca(), own.certificate(), own.key(), false, false, {}};
  ServerNames names;
  bool serves = true;
  ListenerTls listener;

  ServerNamesTest() { plugin.issue("peer", "server.dc1.peering.example"); }

  [[nodiscard]] ServerNames::Shared identity(Clients clients = Clients::Any) {
    auto read = TlsIdentity::read(
        text_of(plugin.path("peer.pem")),
        text_of(plugin.path("peer-key.pem")),
        text_of(plugin.ca()),
        clients);
    EXPECT_TRUE(read) << read.error();
    return *read;
  }

  [[nodiscard]] ServerNames::Owner owner(const char* name, const void* id = nullptr) {
    return {id == nullptr ? this : id, name, [this] { return serves; }};
  }

  /// Whether a client that trusts `roots` alone, and has no certificate, gets through to
  /// `server_name` at a listener that is TLS by itself, or else at the server port.
  [[nodiscard]] bool accepts(
      const std::string& server_name,
      const TestCertificates& roots,
      std::optional<ServerTls> port = std::nullopt) {
    const auto contexts = TlsContexts::load(&config, {}, {listener}, &names);
    const Pair pair;
    auto* const context = port ? (*contexts)->server(*port) : (*contexts)->listener(0);
    TlsSession server{context, pair.ends[0], TlsSession::Role::Server};
    const auto trusting = (*contexts)->new_client(text_of(roots.ca()), false);
    TlsSession client{trusting.get(), pair.ends[1], TlsSession::Role::Client};
    client.ask_for(server_name, "");
    return shake_hands(server, client) == std::pair{Step::Done, Step::Done};
  }
};

TEST_F(ServerNamesTest, ShowsWhoAsksForANameItsCertificate) {
  EXPECT_EQ(names.install(owner("peering"), "server.dc1.peering.example", identity()), "");
  EXPECT_TRUE(accepts("server.dc1.peering.example", plugin));
  EXPECT_FALSE(accepts("server.dc1.peering.example", own));
  EXPECT_TRUE(accepts("server.dc1.consul", own));
  serves = false; // not yet, or not any more
  EXPECT_FALSE(accepts("server.dc1.peering.example", plugin));
}

TEST_F(ServerNamesTest, LetsNobodyPassTheServerPortWithoutACertificate) {
  config.verify_incoming = true;
  EXPECT_EQ(names.install(owner("peering"), "server.dc1.peering.example", identity()), "");
  for (const auto port : {ServerTls::Tagged, ServerTls::Native, ServerTls::Insecure})
    EXPECT_FALSE(accepts("server.dc1.peering.example", plugin, port));
  EXPECT_TRUE(accepts("server.dc1.peering.example", plugin));
  listener.verify_incoming = true;
  EXPECT_TRUE(accepts("server.dc1.peering.example", plugin));
  listener.names_of = std::vector<std::string>{"grpc", "peering"};
  EXPECT_TRUE(accepts("server.dc1.peering.example", plugin));
  listener.names_of = std::vector<std::string>{"admin"};
  EXPECT_FALSE(accepts("server.dc1.peering.example", plugin));
}

TEST_F(ServerNamesTest, LetsNobodyChangeTheNameThatHasLetThemIn) {
  constexpr const char* kName = "server.dc1.peering.example";
  EXPECT_EQ(names.install(owner("peering"), kName, identity()), "");
  listener.verify_incoming = true;
  const auto contexts = TlsContexts::load(&config, {}, {listener}, &names);
  SSL_CTX_set1_groups_list((*contexts)->listener(0), "P-256");
  const auto accepts_as = [&](const char* second) {
    const Pair pair;
    TlsSession server{(*contexts)->listener(0), pair.ends[0], TlsSession::Role::Server};
    const std::unique_ptr<SSL, decltype(&SSL_free)> client{
        SSL_new((*contexts)->client(false)), &SSL_free};
    SSL_set_verify(client.get(), SSL_VERIFY_NONE, nullptr);
    SSL_set1_groups_list(client.get(), "X25519:P-256"); // it sends a share of the first only
    SSL_set_fd(client.get(), pair.ends[1]);
    auto step = Step::WantRead;
    for (const char* name : {kName, second, second}) { // ClientHello, ClientHello, Finished
      SSL_set_tlsext_host_name(client.get(), name);
      static_cast<void>(SSL_connect(client.get()));
      if (step == Step::WantRead) step = server.handshake();
    }
    return step == Step::Done;
  };
  EXPECT_TRUE(accepts_as(kName));
  EXPECT_FALSE(accepts_as("server.dc1.consul"));
  EXPECT_FALSE(accepts_as(nullptr));
}

TEST_F(ServerNamesTest, AreNotFoundInAPartOfALabel) {
  plugin.issue("peer", "s*.dc1.peering.example");
  EXPECT_EQ(names.install(owner("peering"), "server.dc1.peering.example", identity()), "");
  EXPECT_FALSE(accepts("server.dc1.peering.example", plugin));
}

TEST_F(ServerNamesTest, LeavesTheHostItsNameUnderAWildcard) {
  names.reserve([](const std::string& name) { return name == "server.dc1.consul"; });
  EXPECT_EQ(names.install(owner("mesh"), "*.dc1.consul", identity()), "");
  EXPECT_NE(names.find("web.dc1.consul"), nullptr);
  EXPECT_TRUE(accepts("server.dc1.consul", own));
}

TEST_F(ServerNamesTest, AsksClientsForWhatTheIdentitySays) {
  for (const auto& [clients, accepted] :
       {std::pair{Clients::Any, true}, {Clients::Verified, true}, {Clients::Required, false}}) {
    EXPECT_EQ(names.install(owner("peering"), "server.dc1.peering.example", identity(clients)), "");
    EXPECT_EQ(accepts("server.dc1.peering.example", plugin), accepted);
  }
}

TEST_F(ServerNamesTest, TakesClientsOfAnIntermediateAuthority) {
  const TestCertificates issuing{&plugin};
  const auto roots = text_of(issuing.ca());
  const auto identity = TlsIdentity::read(
      text_of(issuing.certificate()), text_of(issuing.key()), roots, Clients::Required);
  EXPECT_EQ(names.install(owner("peering"), "server.dc1.consul", *identity), "");
  const auto contexts = TlsContexts::load(&config, {}, {listener}, &names);
  const TlsConfig theirs{own.ca(), issuing.certificate(), issuing.key(), false, false, {}};
  const auto dials = (*TlsContexts::load(&theirs, {}))->new_client(roots, true);
  const Pair pair;
  TlsSession server{(*contexts)->listener(0), pair.ends[0], TlsSession::Role::Server};
  TlsSession client{dials.get(), pair.ends[1], TlsSession::Role::Client};
  client.ask_for("server.dc1.consul", "");
  EXPECT_EQ(shake_hands(server, client), (std::pair{Step::Done, Step::Done}));
}

TEST_F(ServerNamesTest, NamesItsOwnCaToClients) { // Go sends no certificate of another one
  const auto contexts = TlsContexts::load(&config, {}, {ListenerTls{}}, &names);
  const std::unique_ptr<SSL, decltype(&SSL_free)> server{
      SSL_new((*contexts)->listener(0)), &SSL_free};
  EXPECT_LT(sk_X509_NAME_num(SSL_get_client_CA_list(server.get())), 1);
  EXPECT_TRUE(identity(Clients::Required)->use(server.get()));
  EXPECT_EQ(sk_X509_NAME_num(SSL_get_client_CA_list(server.get())), 1);
}

TEST_F(ServerNamesTest, ServesWithoutACertificateOfTheHost) {
  config = {};
  EXPECT_EQ(names.install(owner("peering"), "server.dc1.peering.example", identity()), "");
  EXPECT_TRUE(accepts("server.dc1.peering.example", plugin));
}

TEST_F(ServerNamesTest, KeepsANameForOnePlugin) {
  int other = 0;
  names.reserve([](const std::string& name) { return name == "server.dc1.consul"; });
  EXPECT_EQ(
      names.install(owner("peering"), "server.dc1.consul", identity()),
      "the name server.dc1.consul is in the certificate of [tls]");
  EXPECT_EQ(names.install(owner("peering"), "*.example", identity()), "");
  EXPECT_EQ(
      names.install(owner("mesh", &other), "*.example", identity()),
      "the name *.example is that of the plugin peering");

  const auto next = identity(); // of another generation
  EXPECT_EQ(names.install(owner("peering", &other), "*.example", next), "");
  EXPECT_EQ(names.find("A.Example"), next);
  EXPECT_EQ(names.find("b.a.example"), nullptr);
  names.remove_all(&other);
  EXPECT_NE(names.find("a.example"), nullptr);
  names.remove(this, "*.example");
  EXPECT_EQ(names.find("a.example"), nullptr);
}

TEST_F(ServerNamesTest, TellsNamesFromOtherTexts) {
  for (const char* name : {"a", "a.b", "*.b", "server.dc1.peering.1-2.consul"})
    EXPECT_TRUE(ServerNames::valid(name)) << name;
  for (const char* name : {"", "*", "*.", "A.b", ".a", "a.", "a..b", "a.*", "a b"})
    EXPECT_FALSE(ServerNames::valid(name)) << name;
}

TEST_F(ServerNamesTest, SaysWhichPemIsWrong) {
  const auto certificate = text_of(plugin.path("peer.pem"));
  const auto key = text_of(plugin.path("peer-key.pem"));
  const auto other = text_of(own.key());
  const auto sentence = [](const auto&... parts) { return TlsIdentity::read(parts...).error(); };
  EXPECT_EQ(sentence("", key, "", Clients::Any), "the certificate is no PEM");
  EXPECT_EQ(sentence(certificate, "x", "", Clients::Any), "the key is no PEM without a password");
  EXPECT_EQ(
      sentence(certificate, other, "", Clients::Any), "the key is that of another certificate");
  EXPECT_EQ(sentence(certificate, key, "", Clients::Verified), "who signs clients is no PEM");
  const auto damaged = certificate + certificate.substr(0, 200) + '\n' + certificate;
  EXPECT_EQ(sentence(damaged, key, "", Clients::Any), "the certificate is no PEM");
  EXPECT_EQ(sentence(certificate, key, damaged, Clients::Verified), "who signs clients is no PEM");
  plugin.issue("weak", "weak.example", "secp112r1");
  EXPECT_EQ(
      sentence(
          text_of(plugin.path("weak.pem")), text_of(plugin.path("weak-key.pem")), "", Clients::Any),
      "the certificate cannot be used: ee key too small");
}

} // namespace
} // namespace switchyard::host
