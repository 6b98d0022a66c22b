#include <plugins/catalog/endpoints/endpoints.hpp>
#include <proto/consul/query.hpp>

namespace switchyard::catalog {
namespace {

// What a server says of what it has not. The first three sentences are Consul's: of a server with
// ACLs and Connect switched off.

void acl_disabled(Server&, const CallPointer& call, const consul::DCSpecificRequest&) {
  call->fail("ACL support disabled");
}

void acl_not_found(Server&, const CallPointer& call, const consul::DCSpecificRequest&) {
  call->fail("ACL not found");
}

void connect_disabled(Server&, const CallPointer& call, const consul::DCSpecificRequest&) {
  call->fail("Connect must be enabled in order to use this endpoint");
}

void no_gossip(Server&, const CallPointer& call, const consul::DCSpecificRequest&) {
  call->fail("this server speaks no gossip, by which that would go");
}

} // namespace

void add_disabled(Endpoints& endpoints) {
  using Request = consul::DCSpecificRequest;
  for (const auto* method :
       {"ACL.Apply",
        "ACL.AuthMethodDelete",
        "ACL.AuthMethodList",
        "ACL.AuthMethodRead",
        "ACL.AuthMethodSet",
        "ACL.Authorize",
        "ACL.BindingRuleDelete",
        "ACL.BindingRuleList",
        "ACL.BindingRuleRead",
        "ACL.BindingRuleSet",
        "ACL.Bootstrap",
        "ACL.BootstrapTokens",
        "ACL.Get",
        "ACL.List",
        "ACL.Login",
        "ACL.Logout",
        "ACL.PolicyBatchRead",
        "ACL.PolicyDelete",
        "ACL.PolicyList",
        "ACL.PolicyRead",
        "ACL.PolicyResolve",
        "ACL.PolicySet",
        "ACL.ReplicationStatus",
        "ACL.RoleBatchRead",
        "ACL.RoleDelete",
        "ACL.RoleList",
        "ACL.RoleRead",
        "ACL.RoleResolve",
        "ACL.RoleSet",
        "ACL.TokenBatchRead",
        "ACL.TokenClone",
        "ACL.TokenDelete",
        "ACL.TokenList",
        "ACL.TokenRead",
        "ACL.TokenSet"})
    endpoints.anywhere<Request>(method, acl_disabled);
  endpoints.anywhere<Request>("ACL.GetPolicy", acl_not_found);
  for (const auto* method : {"ConnectCA.ConfigurationGet", "ConnectCA.Roots", "DiscoveryChain.Get"})
    endpoints.leaders<Request>(method, true, connect_disabled);
  for (const auto* method :
       {"ConnectCA.ConfigurationSet", "ConnectCA.Sign", "ConnectCA.SignIntermediate"})
    endpoints.leaders<Request>(method, false, connect_disabled);
  endpoints.anywhere<Request>("Internal.KeyringOperation", no_gossip);
}

} // namespace switchyard::catalog
