#include "command_line.hpp"

#include "author.hpp"
#include "cluster.hpp"
#include "commands.hpp"
#include "peering.hpp"
#include "report.hpp"

#include <host/config/address.hpp>
#include <proto/settings/duration.hpp>

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <string>

namespace switchyard::host {
namespace {

constexpr const char* kEpilogue = R"(
Examples:
  switchyard serve                            serve what plugins.toml in this directory says
  switchyard check --config staging.toml      find everything wrong with a configuration
  switchyard reload --dry-run                 try a changed configuration on the running server
  switchyard plugin why netrpc                what this plugin does, or why it does not
  switchyard plugin swap netrpc ./netrpc.so   another version of it, without a restart
  switchyard cluster peers                    who is in the cluster, and who leads
  switchyard peering generate-token west      share services with another cluster
  switchyard plugin new com.example.hello     begin a plugin of your own
  switchyard cert create --dir tls --dc dc1   CA and server certificate for [tls]
  switchyard cert create --dir tls --client operator
  switchyard proxy 127.0.0.1:8300             a clear port for buf curl and grpcurl

Exit codes:
  0  done            1  refused or failed; the sentence says why
  2  wrong usage     3  no server answers on the control socket

'switchyard COMMAND --help' lists the options of a command.)";

/// What the arguments ask for.
struct Order {
  Target target;
  CertificateOrder certificate;
  ProxyConfig proxy;
  SwapOrder swap;
  ReloadOrder reload;
  ClusterOrder cluster;
  PeeringOrder peering;
  AuthorOrder author;
  std::string plugin;
  std::string file;
  std::string key;
  std::string command;
  std::string arguments = "{}";
  bool only_canary = false;
  std::function<ExitCode()> carry_out;
};

/// Far from where a deadline in nanoseconds would overflow.
constexpr std::chrono::hours kDurationMax{24 * 365};

/// An option that takes a duration of at least `least`.
template <class Duration>
CLI::Option* add_duration(
    CLI::App& command, const char* name, Duration& into, Duration least, const char* what) {
  return command
      .add_option_function<std::string>(
          name,
          [&into, name, least](const std::string& text) {
            const auto given = settings::parse_duration(text);
            if (!given || *given < least)
              throw CLI::ValidationError{
                  name, "takes a duration such as \"5s\", not \"" + text + "\""};
            if (*given > kDurationMax) throw CLI::ValidationError{name, "takes a year at most"};
            into = std::chrono::duration_cast<Duration>(*given);
          },
          what)
      ->type_name("DURATION")
      ->default_str(settings::format_duration(into));
}

CLI::App* add(CLI::App& parent, const char* name, const char* what) {
  return parent.add_subcommand(name, what);
}

/// A command about the server of one configuration.
CLI::App* add_targeted(CLI::App& parent, const char* name, const char* what, Target& target) {
  auto* command = add(parent, name, what);
  command->add_option("--config", target.config, "The configuration")
      ->type_name("FILE")
      ->capture_default_str();
  add_json(*command, target.output);
  return command;
}

/// As a variable is that was not set.
std::string unless_empty(const std::string& text) {
  return text.empty() ? "is empty" : "";
}

/// As add_targeted(), for one that talks to the server while it runs.
CLI::App* add_asking(CLI::App& parent, const char* name, const char* what, Target& target) {
  auto* command = add_targeted(parent, name, what, target);
  command
      ->add_option(
          "--socket", target.socket, "The server's control socket, instead of the configuration's")
      ->type_name("PATH")
      ->check(unless_empty);
  return command;
}

void add_reload(CLI::App& app, Order& order) {
  auto& wanted = order.reload;
  auto* reload = add_asking(
      app,
      "reload",
      "Apply what has changed in the configuration file: all of it, or nothing",
      order.target);
  auto* dry_run =
      reload->add_flag("--dry-run", wanted.dry_run, "Only try it, and say what would change");
  auto* keep =
      reload->add_flag("--keep", wanted.keep, "Keep versions that plugin swap has brought");
  reload->add_flag("--discard", wanted.discard, "Replace them by what the file says")
      ->excludes(keep);
  reload
      ->add_flag(
          "--or-later",
          wanted.or_later,
          "If a swap is in the way, have the server reload once that has ended")
      ->needs(keep)
      ->excludes(dry_run);
  reload->callback([&order] {
    order.carry_out = [&order] { return host::reload(order.target, order.reload); };
  });
}

void add_swap(CLI::App& plugin, Order& order) {
  auto& wanted = order.swap;
  auto* swap = add_asking(
      plugin, "swap", "Replace a plugin by another version while the server serves", order.target);
  swap->add_option("name", wanted.name, "Its name in the configuration")
      ->type_name("NAME")
      ->required();
  swap->add_option("file", wanted.library, "The new version [the configuration's library]")
      ->type_name("FILE")
      ->check([](const std::string& file) {
        return file.empty() ? "is empty; leave it out for the configuration's library" : "";
      });
  swap->add_flag(
      "--dry-run", wanted.dry_run, "Only try the new version, and say what the swap would meet");
  auto* canary = swap->add_option(
                         "--canary",
                         wanted.canary,
                         "First give it this share of the new connections, and watch it")
                     ->type_name("PERCENT")
                     ->transform(without_leading_zeros)
                     ->check(CLI::Range(1, 99).description(""));
  add_duration(
      *swap,
      "--canary-for",
      wanted.canary_time,
      std::chrono::milliseconds{1},
      "For so long, an hour at most")
      ->needs(canary);
  swap->footer(
      "\nThe server carries it out: ^C ends this command, not the swap. \"plugin why\" tells what\n"
      "has become of it, and \"plugin rollback\" takes it back.");
  swap->callback(
      [&order] { order.carry_out = [&order] { return plugin_swap(order.target, order.swap); }; });

  auto* rollback = add_asking(plugin, "rollback", "Go back to the version before", order.target);
  rollback->add_option("name", order.plugin, "Its name in the configuration")
      ->type_name("NAME")
      ->required();
  rollback->add_flag(
      "--canary", order.only_canary, "End its canary, and do nothing if it has none");
  rollback->callback([&order] {
    order.carry_out = [&order] {
      return plugin_rollback(order.target, order.plugin, order.only_canary);
    };
  });
}

void add_plugin_command(CLI::App& plugin, Order& order) {
  auto* command =
      add_asking(plugin, "command", "Have a plugin carry out a command of its own", order.target);
  command->add_option("command", order.command, "As its manual has it, such as raft.followers")
      ->type_name("WORD.VERB")
      ->required();
  command->add_option("arguments", order.arguments, R"(An object, such as '{"name": "west"}')")
      ->type_name("JSON");
  command->footer("\nThe answer is printed as it comes: one line of JSON.");
  command->callback([&order] {
    order.carry_out = [&order] {
      return plugin_command(order.target, order.command, order.arguments);
    };
  });
}

/// What makes a plugin that `sha256` and `host.trusted_keys` take.
void add_trust(CLI::App& plugin, Order& order) {
  auto* hash = add(plugin, "hash", "Print the sha256 that pins a file in the configuration");
  hash->add_option("file", order.file, "The plugin")->type_name("FILE")->required();
  add_json(*hash, order.target.output);
  hash->callback([&order] {
    order.carry_out = [&order] { return plugin_hash(order.target.output, order.file); };
  });

  auto* sign = add(plugin, "sign", "Write the Ed25519 signature of a file to FILE.sig");
  sign->add_option("file", order.file, "The plugin")->type_name("FILE")->required();
  sign->add_option(
          "--key", order.key, "The private key, in PEM (openssl genpkey -algorithm ed25519)")
      ->type_name("FILE")
      ->required();
  add_json(*sign, order.target.output);
  sign->callback([&order] {
    order.carry_out = [&order] { return plugin_sign(order.target.output, order.file, order.key); };
  });
}

void add_plugin(CLI::App& app, Order& order) {
  auto* plugin = add(app, "plugin", "Ask about plugins, swap them, and make new ones");
  plugin->require_subcommand(1);

  add_asking(*plugin, "list", "List the plugins and how far each has come", order.target)
      ->callback([&order] { order.carry_out = [&order] { return plugin_list(order.target); }; });
  auto* why =
      add_asking(*plugin, "why", "Say what one plugin does, or why it does not", order.target);
  why->add_option("name", order.plugin, "Its name in the configuration")
      ->type_name("NAME")
      ->required();
  why->callback(
      [&order] { order.carry_out = [&order] { return plugin_why(order.target, order.plugin); }; });
  add_swap(*plugin, order);
  add_plugin_command(*plugin, order);
  add_trust(*plugin, order);
  add_author_commands(*plugin, order.author, order.carry_out);
}

/// A command that changes a cluster and asks first.
void add_yes(CLI::App& command, ClusterOrder& wanted) {
  command.add_flag("--yes", wanted.yes, "Do not ask whether it is meant");
}

CLI::App* add_to_peering(CLI::App& peering, const char* name, const char* what, Order& order) {
  auto* command = add_asking(peering, name, what, order.target);
  command->add_option("name", order.peering.name, "What the other cluster is called here")
      ->type_name("PEER")
      ->required();
  return command;
}

void add_peering(CLI::App& app, Order& order) {
  auto* peering = add(app, "peering", "Share services with other clusters; ask the leader");
  peering->require_subcommand(1);
  auto& wanted = order.peering;
  const auto add_wait = [&](CLI::App& command, const char* what) {
    add_duration(command, "--wait", wanted.wait, std::chrono::microseconds{0}, what);
  };

  auto* token = add_to_peering(
      *peering, "generate-token", "Print a token that another cluster takes once", order);
  token
      ->add_option(
          "--address",
          wanted.addresses,
          "Where the other cluster reaches this one, instead of its servers; repeat it")
      ->allow_extra_args(false)
      ->type_name("HOST:PORT");
  token->callback([&order] {
    order.carry_out = [&order] { return peering_generate_token(order.target, order.peering); };
  });

  auto* establish =
      add_to_peering(*peering, "establish", "Connect to the cluster that has made a token", order);
  establish
      ->add_option("token", wanted.token, "The token [from standard input, which ps does not show]")
      ->type_name("TOKEN");
  add_wait(*establish, "How long to wait for the first connection; 0s: not at all");
  establish->callback([&order] {
    order.carry_out = [&order] { return peering_establish(order.target, order.peering); };
  });

  const auto add_change = [&](const char* name, const char* what, auto* change) {
    auto* command = add_to_peering(*peering, name, what, order);
    command->add_option("services", wanted.services, "Names of services; '*': all there are")
        ->type_name("SERVICE")
        ->required();
    command->callback([&order, change] {
      order.carry_out = [&order, change] { return change(order.target, order.peering); };
    });
  };
  add_change("export", "Share services with a peer", &peering_export);
  add_change("unexport", "Share them with it no more", &peering_unexport);

  add_asking(*peering, "list", "List the peers, and how they are", order.target)
      ->callback([&order] { order.carry_out = [&order] { return peering_list(order.target); }; });
  add_to_peering(*peering, "read", "Show one peer, and what is shared", order)->callback([&order] {
    order.carry_out = [&order] { return peering_read(order.target, order.peering); };
  });

  auto* remove = add_to_peering(*peering, "delete", "End a peering, at both ends", order);
  remove->add_flag("--yes", wanted.yes, "Do not ask whether it is meant");
  add_wait(*remove, "How long to wait until all of it is gone; 0s: not at all");
  remove->callback([&order] {
    order.carry_out = [&order] { return peering_delete(order.target, order.peering); };
  });
}

void add_cluster(CLI::App& app, Order& order) {
  auto* cluster = add(app, "cluster", "Ask about the Raft cluster of a server, and change it");
  cluster->require_subcommand(1);
  auto& target = order.target;
  auto& wanted = order.cluster;

  add_asking(*cluster, "peers", "Show the servers, who leads, and how far the log is", target)
      ->callback([&order] { order.carry_out = [&order] { return cluster_peers(order.target); }; });

  auto* join = add_asking(
      *cluster, "add", "Add a server, or give one that is there a vote; ask the leader", target);
  join->add_option("node", wanted.id, "Its name")->type_name("NODE")->required();
  join->add_option("address", wanted.address, "What others dial")->type_name("IP:PORT")->required();
  join->add_flag("--nonvoter", wanted.nonvoter, "It gets the log and has no vote");
  join->add_flag(
      "--yes",
      wanted.yes,
      "Give it a vote at once, although it may not follow; or move it to this address");
  join->footer(
      "\nA new server is a member without a vote until it has the log. After ^C it stays one:\n"
      "add it again, or remove it.");
  join->callback([&order] {
    order.carry_out = [&order] { return cluster_add(order.target, order.cluster); };
  });

  auto* remove = add_asking(*cluster, "remove", "Remove a server; ask the leader", target);
  remove->add_option("node", wanted.id, "Its name")->type_name("NODE")->required();
  add_yes(*remove, wanted);
  remove->callback([&order] {
    order.carry_out = [&order] { return cluster_remove(order.target, order.cluster); };
  });

  auto* transfer =
      add_asking(*cluster, "transfer", "Hand leadership to another server; ask the leader", target);
  transfer->add_option("node", wanted.id, "To whom [the voter that is furthest]")
      ->type_name("NODE");
  transfer->callback([&order] {
    order.carry_out = [&order] { return cluster_transfer(order.target, order.cluster); };
  });

  add_asking(*cluster, "snapshot", "Take a snapshot of this server's state now", target)
      ->callback(
          [&order] { order.carry_out = [&order] { return cluster_snapshot(order.target); }; });

  auto* bootstrap =
      add_asking(*cluster, "bootstrap", "Begin a new cluster on a server that has nothing", target);
  bootstrap->add_option("servers", wanted.founders, "All founders [this server alone]")
      ->type_name("NODE=IP:PORT");
  add_yes(*bootstrap, wanted);
  bootstrap->callback([&order] {
    order.carry_out = [&order] { return cluster_bootstrap(order.target, order.cluster); };
  });

  auto* recover = add_asking(
      *cluster, "recover", "Go on with this server alone when a majority is lost for good", target);
  add_yes(*recover, wanted);
  recover->callback([&order] {
    order.carry_out = [&order] { return cluster_recover(order.target, order.cluster); };
  });
}

void add_cert(CLI::App& app, Order& order) {
  auto* cert = add(app, "cert", "Make certificates");
  cert->require_subcommand(1);

  auto& wanted = order.certificate;
  auto* create =
      add(*cert, "create", "Make a server certificate (or a client's), and a CA if there is none");
  create->add_option("--dir", wanted.dir, "Where ca.pem, server.pem and their keys are")
      ->type_name("DIR")
      ->capture_default_str();
  create->add_option("--node", wanted.node, "Name of the server [this machine's]")
      ->type_name("NAME");
  create->add_option("--dc", wanted.dc, "Datacenter")->type_name("NAME")->capture_default_str();
  create->add_option("--domain", wanted.domain, "Domain")->type_name("NAME")->capture_default_str();
  create->add_option("--days", wanted.days, "How long it is valid")
      ->transform(without_leading_zeros)
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  create
      ->add_option("--client", wanted.client, "Make NAME.pem and NAME-key.pem for a client instead")
      ->type_name("NAME");
  for (const auto* name : {"--dir", "--node", "--dc", "--domain", "--client"})
    create->get_option(name)->check(unless_empty);
  create->add_flag(
      "--force", wanted.force, "Replace a certificate that is already there; never the CA");
  add_json(*create, wanted.output);
  create->callback(
      [&order] { order.carry_out = [&order] { return cert_create(order.certificate); }; });
}

void add_proxy_tls(CLI::App& proxy, ProxyConfig& wanted) {
  auto* ca = proxy.add_option("--ca", wanted.files.ca, "Who signed the server's certificate");
  auto* certificate = proxy.add_option(
      "--cert", wanted.files.certificate, "What to show when the server asks for a certificate");
  auto* key = proxy.add_option("--key", wanted.files.key, "Its key");
  for (auto* file : {ca, certificate, key})
    file->type_name("FILE");
  certificate->needs(key);
  key->needs(certificate);
  const auto tls = [&wanted](ProxyTls way) { return [&wanted, way] { wanted.tls = way; }; };
  auto* native = proxy.add_flag_callback(
      "--tls", tls(ProxyTls::Native), "TLS at once, with ALPN consul/rpc-grpc");
  auto* tagged = proxy.add_flag_callback(
      "--tag-tls", tls(ProxyTls::Tagged), "TLS after tag 3, with tag 8 inside");
  native->needs(ca)->needs(certificate)->excludes(tagged);
  tagged->needs(ca);
  proxy
      .add_option(
          "--server-name",
          wanted.server_name,
          "What the certificate must be for, such as server.dc1.consul [whatever the CA signed]")
      ->type_name("NAME");
}

void add_proxy(CLI::App& app, Order& order) {
  auto& wanted = order.proxy;
  auto* proxy = add(app, "proxy", "Open a clear local port for the internal gRPC of a server port");
  proxy->add_option("target", wanted.target, "The server port: ip:port, [ip]:port or name:port")
      ->type_name("TARGET")
      ->required()
      ->check([](const std::string& text) {
        return is_target(text) ? std::string{}
                               : "takes ip:port, [ip]:port or name:port, not \"" + text + "\"";
      });
  proxy
      ->add_option(
          "--listen", wanted.listen, "The local port, on a loopback address; 0 is one that is free")
      ->type_name("IP:PORT")
      ->capture_default_str()
      ->check([](const std::string& text) {
        const auto address = parse_address(text);
        return address && address->loopback
                   ? std::string{}
                   : "takes ip:port of this machine alone, such as 127.0.0.1:0, not \"" + text +
                         "\"";
      });

  add_proxy_tls(*proxy, wanted);
  proxy->add_option("--connections", wanted.connections, "How many may be open at once")
      ->type_name("NUMBER")
      ->transform(without_leading_zeros)
      ->check(CLI::Range(1, 65'535))
      ->capture_default_str();
  add_duration(
      *proxy,
      "--dial-timeout",
      wanted.dial_timeout,
      std::chrono::milliseconds{1},
      "How long reaching the server may take");
  add_json(*proxy, order.target.output);
  proxy->callback([&order] {
    const auto& asked = order.proxy;
    const auto of_tls = asked.files.ca + asked.files.certificate + asked.server_name;
    if (asked.tls == ProxyTls::Clear && !of_tls.empty())
      throw CLI::RequiresError{"--ca, --cert or --server-name", "--tls or --tag-tls"};
    order.carry_out = [&order] { return host::proxy(order.proxy, order.target.output); };
  });
}

void add_commands(CLI::App& app, Order& order) {
  add_targeted(app, "serve", "Serve until SIGTERM or SIGINT", order.target)->callback([&order] {
    order.carry_out = [&order] { return serve(order.target); };
  });
  add_targeted(app, "check", "Prove a configuration without starting", order.target)
      ->callback([&order] { order.carry_out = [&order] { return check(order.target); }; });
  add_asking(app, "status", "Show what the server does", order.target)->callback([&order] {
    order.carry_out = [&order] { return status(order.target); };
  });
  add_asking(
      app, "metrics", "Print what server and plugins count, as Prometheus reads it", order.target)
      ->callback([&order] { order.carry_out = [&order] { return metrics(order.target); }; });
  add_reload(app, order);
  add_plugin(app, order);
  add_cluster(app, order);
  add_peering(app, order);
  add_cert(app, order);
  add_proxy(app, order);
  auto* about = add(app, "version", "Print the version");
  add_json(*about, order.target.output);
  about->callback(
      [&order] { order.carry_out = [&order] { return version(order.target.output); }; });
}

/// A peering token is JSON in base64 whose first key is "CA". Source: Consul.
bool has_token(std::string_view word) {
  return word.find("eyJDQSI6") != word.npos;
}

/// Other errors would say it again, and with it a secret, to whatever collects them.
int refuse_token(Output output) {
  return report(
      output,
      kUsage,
      "a token is taken only so: switchyard peering establish [OPTIONS] PEER [TOKEN]");
}

} // namespace

int run_command_line(int argc, char** argv) {
  CLI::App app{"Many protocols on one port, every protocol a plugin.", "switchyard"};
  app.set_version_flag("--version", version_text(app.get_name()), "Print the version and exit");
  app.require_subcommand(1);
  Order order;
  add_commands(app, order);
  app.footer(kEpilogue); // after the commands, which would inherit it
  const auto tokens = std::count_if(argv, argv + argc, has_token);
  const auto output = output_asked_for(argc, argv);
  try {
    app.parse(argc, argv);
  } catch (const CLI::RequiredError& error) {
    if (tokens > 0) return refuse_token(output);
    const CLI::App* last = &app;
    while (!last->get_subcommands().empty())
      last = last->get_subcommands().front();
    const auto unknown = app.remaining(true);
    if (unknown.empty() || last->get_require_subcommand_min() == 0)
      return report(output, app, error);
    return report(output, kUsage, "no such command: " + unknown.front() + "; see --help");
  } catch (const CLI::ParseError& error) {
    if (tokens > 0 && error.get_exit_code() != 0) return refuse_token(output);
    return report(output, app, error);
  }
  if (app.got_subcommand("peering") && tokens > (has_token(order.peering.token) ? 1 : 0))
    return refuse_token(output);
  return once_written(order.carry_out());
}

} // namespace switchyard::host
