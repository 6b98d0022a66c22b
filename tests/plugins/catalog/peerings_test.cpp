#include "store.hpp"

#include <switchyard/failure.hpp>

#include <plugins/catalog/machine/apply.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/peering_secrets.hpp>
#include <plugins/catalog/state/peerings.hpp>
#include <plugins/catalog/state/trust_bundles.hpp>

#include <gtest/gtest.h>

#include <functional>

namespace switchyard::catalog {
namespace {

namespace messages = hashicorp::consul::internal::peering;

using peerings::Peering;

constexpr std::string_view kPeering = "11111111-2222-3333-4444-55555555555a";
constexpr std::string_view kOtherPeering = "99999999-2222-3333-4444-555555555555";

std::string uuid(char digit) {
  return std::string(8, digit) + "-0000-0000-0000-000000000000";
}

Peering peering(std::string_view id, std::string_view name, messages::PeeringState state) {
  Peering peering;
  peering.set_id(std::string{id});
  peering.set_name(std::string{name});
  peering.set_state(state);
  if (state == messages::DELETING) peering.mutable_deletedat()->set_seconds(1'700'000'000);
  return peering;
}

Peering dialing(Peering peering) {
  peering.add_peerserveraddresses("127.0.0.1:8503");
  return peering;
}

class Peerings : public testing::Test {
protected:
  /// What the next command is refused with.
  std::string apply_next(CommandType type, const google::protobuf::MessageLite& message) {
    const auto command = std::string{static_cast<char>(type)} + message.SerializeAsString();
    auto transaction = store->begin();
    const auto result = apply(
        transaction,
        ++index,
        std::as_bytes(std::span{command}),
        [](const std::string&, std::chrono::nanoseconds) {});
    store->commit(transaction, index);
    return Result{result}.refused() ? std::string{Result{result}.content()} : "";
  }

  std::string write(const Peering& peering) {
    messages::PeeringWriteRequest request;
    *request.mutable_peering() = peering;
    return apply_next(CommandType::PeeringWrite, request);
  }

  std::string erase(std::string_view name) {
    messages::PeeringDeleteRequest request;
    request.set_name(std::string{name});
    return apply_next(CommandType::PeeringDelete, request);
  }

  std::string terminate(std::string_view id) {
    messages::PeeringTerminateByIDRequest request;
    request.set_id(std::string{id});
    return apply_next(CommandType::PeeringTerminateById, request);
  }

  using SecretsRequest = messages::SecretsWriteRequest;

  std::string write_secrets(std::string_view id, const std::function<void(SecretsRequest&)>& fill) {
    SecretsRequest request;
    request.set_peerid(std::string{id});
    fill(request);
    return apply_next(CommandType::PeeringSecretsWrite, request);
  }

  std::string generate(char secret) {
    return write_secrets(kPeering, [&](auto& request) {
      request.mutable_generate_token()->set_establishment_secret(uuid(secret));
    });
  }

  std::string exchange(char secret, char pending) {
    return write_secrets(kPeering, [&](auto& request) {
      request.mutable_exchange_secret()->set_establishment_secret(uuid(secret));
      request.mutable_exchange_secret()->set_pending_stream_secret(uuid(pending));
    });
  }

  std::string promote(char pending) {
    return write_secrets(kPeering, [&](auto& request) {
      request.mutable_promote_pending()->set_active_stream_secret(uuid(pending));
    });
  }

  std::string establish(char active) {
    return write_secrets(kPeering, [&](auto& request) {
      request.mutable_establish()->set_active_stream_secret(uuid(active));
    });
  }

  /// The digits of the secrets for establishment, pending and active, a dash for none.
  std::string secrets() {
    const auto found = peering_secrets::get(*store->snapshot(), kPeering);
    if (!found) return "";
    std::string digits;
    for (const auto& secret :
         {found->establishment().secretid(),
          found->stream().pendingsecretid(),
          found->stream().activesecretid()})
      digits.push_back(secret.empty() ? '-' : secret[0]);
    return digits;
  }

  std::optional<Peering> stored() { return peerings::get(*store->snapshot(), kPeering); }

  TemporaryStore store;
  std::uint64_t index = 10;
};

struct WriteCase {
  std::string_view name;
  std::optional<Peering> before;
  Peering peering;
  std::string_view refusal;
  messages::PeeringState state; ///< what it is in the end
};

class PeeringWrite : public Peerings, public testing::WithParamInterface<WriteCase> {};

TEST_P(PeeringWrite, IsCheckedAgainstWhatIsThere) {
  const auto& [_, before, peering, refusal, state] = GetParam();
  if (before) {
    // A new one may not be born deleted.
    auto born = *before;
    born.clear_deletedat();
    born.set_state(messages::PENDING);
    ASSERT_EQ(write(born), "");
    ASSERT_EQ(write(*before), "");
  }
  EXPECT_EQ(write(peering), refusal);
  const auto found = stored();
  EXPECT_EQ(found ? found->state() : messages::UNDEFINED, state);
}

const WriteCase kWrites[] = {
    {"Pending", {}, peering(kPeering, "a", messages::UNDEFINED), "", messages::PENDING},
    {"Establishing",
     {},
     peering(kPeering, "a", messages::ESTABLISHING),
     "",
     messages::ESTABLISHING},
    {"WithoutId", {}, peering("", "a", messages::PENDING), "Missing Peering ID", {}},
    {"WithoutName", {}, peering(kPeering, "", messages::PENDING), "Missing Peering Name", {}},
    {"NoId",
     {},
     peering("x", "a", messages::PENDING),
     "failed peering lookup: index error: UUID must be 36 characters",
     {}},
    {"BornDeleted",
     {},
     peering(kPeering, "a", messages::DELETING),
     "cannot create a new peering marked for deletion",
     {}},
    {"WithoutATimeOfDeletion",
     {},
     [] {
       auto deleted = peering(kPeering, "a", messages::DELETING);
       deleted.mutable_deletedat()->set_seconds(0);
       return deleted;
     }(),
     "Missing deletion time for peering in deleting state",
     {}},
    {"DeletedAndPending",
     {},
     [] {
       auto deleted = peering(kPeering, "a", messages::DELETING);
       deleted.set_state(messages::PENDING);
       return deleted;
     }(),
     "Unexpected state for peering with deletion time: PENDING",
     {}},
    {"KeepsTheState",
     peering(kPeering, "a", messages::ESTABLISHING),
     peering(kPeering, "A", messages::UNDEFINED),
     "",
     messages::ESTABLISHING},
    {"OfAnotherId",
     peering(kPeering, "a", messages::PENDING),
     peering(kOtherPeering, "a", messages::PENDING),
     "A peering already exists with the name \"a\" and a different ID "
     "\"11111111-2222-3333-4444-55555555555a\"",
     messages::PENDING},
    {"OfAnotherName",
     peering(kPeering, "a", messages::PENDING),
     peering(kPeering, "b", messages::PENDING),
     "A peering already exists with the ID \"11111111-2222-3333-4444-55555555555a\" and a "
     "different name \"a\"",
     messages::PENDING},
    {"BeginsToDial",
     peering(kPeering, "a", messages::PENDING),
     dialing(peering(kPeering, "a", messages::PENDING)),
     "Cannot switch peering dialing mode from false to true",
     messages::PENDING},
    {"Deleted",
     peering(kPeering, "a", messages::PENDING),
     peering(kPeering, "a", messages::DELETING),
     "",
     messages::DELETING},
    {"DeletedAgain",
     peering(kPeering, "a", messages::DELETING),
     peering(kPeering, "a", messages::DELETING),
     "",
     messages::DELETING},
    {"TerminatedWhileDeleted",
     peering(kPeering, "a", messages::DELETING),
     peering(kPeering, "a", messages::TERMINATED),
     "",
     messages::DELETING},
    {"RevivedWhileDeleted",
     peering(kPeering, "a", messages::DELETING),
     peering(kPeering, "a", messages::PENDING),
     "cannot write to peering that is marked for deletion",
     messages::DELETING},
    {"EstablishedAgain",
     dialing(peering(kPeering, "a", messages::TERMINATED)),
     dialing(peering(kPeering, "a", messages::ESTABLISHING)),
     "",
     messages::ESTABLISHING},
};

INSTANTIATE_TEST_SUITE_P(All, PeeringWrite, testing::ValuesIn(kWrites), [](const auto& each) {
  return std::string{each.param.name};
});

TEST_F(Peerings, KeepWhatAWriteDoesNotSay) {
  auto first = peering(kPeering, "a", messages::PENDING);
  first.mutable_remote()->set_datacenter("dc2");
  first.mutable_remote()->mutable_locality()->set_region("r");
  first.mutable_streamstatus()->add_importedservices("web");
  ASSERT_EQ(write(first), "");
  ASSERT_EQ(write(peering(kPeering, "a", messages::UNDEFINED)), "");
  const auto found = stored();
  ASSERT_TRUE(found);
  EXPECT_EQ(found->remote().datacenter(), "dc2");
  EXPECT_EQ(found->remote().locality().region(), "r");
  EXPECT_FALSE(found->has_streamstatus());
  EXPECT_EQ(found->createindex(), 11U);
  EXPECT_EQ(found->modifyindex(), 12U);
  EXPECT_EQ(get_index(*store->snapshot(), kPeeringsIndex), 12U);
}

TEST_F(Peerings, AreRemovedOnceTheyAreDeleted) {
  ASSERT_EQ(write(peering(kPeering, "a", messages::PENDING)), "");
  EXPECT_EQ(erase("a"), "cannot delete a peering without first marking for deletion");
  ASSERT_EQ(write(peering(kPeering, "a", messages::DELETING)), "");
  EXPECT_EQ(terminate(kPeering), "");
  EXPECT_EQ(stored()->state(), messages::DELETING) << "or it would never be removed";
  EXPECT_EQ(erase("A"), "");
  EXPECT_FALSE(stored());
  EXPECT_EQ(erase("a"), "") << "as good as deleted";
  EXPECT_EQ(terminate(kPeering), "");
  EXPECT_EQ(get_index(*store->snapshot(), kPeeringsIndex), 15U);
}

TEST_F(Peerings, LeaveNoNamesOfServicesBehind) {
  ASSERT_EQ(write(peering(kPeering, "a", messages::PENDING)), "");
  ASSERT_EQ(write(peering(kPeering, "a", messages::DELETING)), "");
  store.apply(++index, [&](Transaction& all) {
    for (const auto* peer : {"a", "ab"}) {
      ImportedTransaction imported{all, peer};
      for (const auto* name : {"service.old", "service_renamed.old", "service_last_extinction"})
        set_index(imported, name, 7);
    }
  });
  EXPECT_EQ(erase("a"), "");
  const auto state = store->snapshot();
  EXPECT_EQ(max_index(ImportedReader{*state, "a"}, {"service.old", "service_renamed.old"}), 0U);
  EXPECT_EQ(get_index(ImportedReader{*state, "a"}, kExtinctionIndex), 7U);
  EXPECT_EQ(get_index(ImportedReader{*state, "ab"}, "service.old"), 7U);
}

TEST_F(Peerings, RotateTheirSecrets) {
  ASSERT_EQ(write(peering(kPeering, "a", messages::PENDING)), "");

  const struct {
    std::function<std::string()> change;
    std::string_view refusal;
    std::string_view secrets;
  } kSteps[] = {
      {[&] { return exchange('1', '2'); },
       "cannot exchange peering secret: no known secrets for peering",
       ""},
      {[&] { return promote('2'); },
       "cannot promote pending secret: no known secrets for peering",
       ""},
      {[&] { return establish('2'); },
       "an accepting peer should not have called Establish RPC",
       ""},
      {[&] { return generate('1'); }, "", "1--"},
      {[&] { return generate('1'); },
       "peering secret is already in use, retry the operation",
       "1--"},
      {[&] { return generate('2'); }, "", "2--"},
      {[&] { return exchange('1', '3'); }, "invalid establishment secret", "2--"},
      {[&] { return exchange('2', '3'); }, "", "-3-"},
      {[&] { return exchange('2', '4'); },
       "invalid establishment secret: peering was already established",
       "-3-"},
      {[&] { return promote('4'); }, "invalid pending stream secret", "-3-"},
      {[&] { return promote('3'); }, "", "--3"},
      {[&] { return generate('5'); }, "", "5-3"},
      {[&] { return exchange('5', '6'); }, "", "-63"},
      {[&] { return generate('7'); }, "", "763"},
      {[&] { return exchange('7', '8'); }, "", "-83"},
      {[&] { return generate('9'); }, "", "983"},
      {[&] { return promote('8'); }, "", "9-8"},
      {[&] { return terminate(kPeering); }, "", ""},
  };

  std::size_t step = 0;
  for (const auto& [change, refusal, expected] : kSteps) {
    SCOPED_TRACE(step++);
    const auto text = change();
    EXPECT_EQ(
        text, refusal.empty() ? "" : "failed to write peering secret: " + std::string{refusal});
    EXPECT_EQ(secrets(), expected);
  }
}

TEST_F(Peerings, RefuseSecretsThatAreNone) {
  const auto refused = [&](std::string_view id, const std::function<void(SecretsRequest&)>& fill) {
    return write_secrets(id, fill).substr(
        std::string_view{"failed to write peering secret: "}.size());
  };
  const auto token = [](std::string_view secret) {
    return [secret = std::string{secret}](SecretsRequest& request) {
      request.mutable_generate_token()->set_establishment_secret(secret);
    };
  };
  EXPECT_EQ(refused("", token("1")), "invalid secret write request: missing peer ID");
  EXPECT_EQ(refused(kPeering, token("")), "invalid secret write request: missing secret ID");
  EXPECT_EQ(
      refused(kPeering, token("1")),
      "unknown peering \"11111111-2222-3333-4444-55555555555a\" for secret");
  ASSERT_EQ(write(peering(kPeering, "a", messages::PENDING)), "");
  EXPECT_EQ(
      refused(kPeering, token("1")),
      "failed to check peering secret ID: failed peering secret lookup: index error: UUID must be "
      "36 characters");
  EXPECT_EQ(write_secrets(kPeering, [](SecretsRequest&) {}), "") << "nothing has happened to them";
}

TEST_F(Peerings, ComeWithTheSecretOfTheOtherSide) {
  messages::PeeringWriteRequest request;
  *request.mutable_peering() = dialing(peering(kPeering, "a", messages::ESTABLISHING));
  request.mutable_secretsrequest()->set_peerid(std::string{kPeering});
  request.mutable_secretsrequest()->mutable_establish()->set_active_stream_secret(uuid('1'));
  ASSERT_EQ(apply_next(CommandType::PeeringWrite, request), "");
  EXPECT_EQ(secrets(), "--1");
  request.mutable_secretsrequest()->mutable_generate_token()->set_establishment_secret(uuid('2'));
  EXPECT_EQ(
      apply_next(CommandType::PeeringWrite, request),
      "failed to write peering establishment secret: invalid request type when persisting stream "
      "secret for dialing peer");
  EXPECT_EQ(stored()->modifyindex(), 11U) << "all of it or nothing";
  ASSERT_EQ(write(dialing(peering(kPeering, "a", messages::DELETING))), "");
  EXPECT_EQ(secrets(), "");
}

TEST_F(Peerings, HaveATrustBundle) {
  messages::PeeringTrustBundleWriteRequest request;
  EXPECT_NE(apply_next(CommandType::TrustBundleWrite, request), "");
  request.mutable_peeringtrustbundle()->set_peername("A");
  request.mutable_peeringtrustbundle()->set_trustdomain("one");
  EXPECT_EQ(apply_next(CommandType::TrustBundleWrite, request), "");
  request.mutable_peeringtrustbundle()->set_trustdomain("two");
  EXPECT_EQ(apply_next(CommandType::TrustBundleWrite, request), "");
  const auto found = trust_bundles::get(*store->snapshot(), "a");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->trustdomain(), "two");
  EXPECT_EQ(found->createindex(), 12U);
  EXPECT_EQ(found->modifyindex(), 13U);
  messages::PeeringTrustBundleDeleteRequest deletion;
  deletion.set_name("a");
  EXPECT_EQ(apply_next(CommandType::TrustBundleDelete, deletion), "");
  EXPECT_FALSE(trust_bundles::get(*store->snapshot(), "a"));
  EXPECT_EQ(apply_next(CommandType::TrustBundleDelete, deletion), "");
  EXPECT_EQ(get_index(*store->snapshot(), kTrustBundlesIndex), 14U);
}

TEST_F(Peerings, StopTheStateMachineWhenTheyDoNotDecode) {
  const std::string command{"\x23\x0a\x7f", 3};
  auto transaction = store->begin();
  EXPECT_THROW(
      static_cast<void>(apply(
          transaction,
          1,
          std::as_bytes(std::span{command}),
          [](const std::string&, std::chrono::nanoseconds) {})),
      Failure);
}

} // namespace
} // namespace switchyard::catalog
