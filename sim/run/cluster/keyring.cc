#include "sim/run/cluster/keyring.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "sim/world/disk_image.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kLookForToken = 20ms;

crypto::Key generate_random_key(Random random) {
  crypto::Key key{};
  for (uint8_t& byte : key) byte = static_cast<uint8_t>(random.next());
  return key;
}

bool has_file(const Keyring::Server& server, std::string_view name) {
  return std::ranges::any_of(server.directories, [&](const std::string& directory) {
    const auto entries = server.host->disk_image().list(directory);
    return entries && std::ranges::count(*entries, name, &DirectoryEntry::name) > 0;
  });
}

}  // namespace

Keyring::Keyring(World& world, const ClusterShape& shape)
    : world_(world),
      security_(shape.security),
      capability_period_(shape.capability_period),
      issues_tokens_(shape.security == Security::kRequired) {
  if (!secure()) return;
  auto made = trust::BootstrapSecrets::make(generate_random_key(world.random("cluster secret")),
                                            generate_random_key(world.random("authority")),
                                            root().access_key, root().secret);
  CHECK(made, "{}", made.error());
  bootstrap_secrets_ = std::move(*made);
  world.on_boot([this](Host& host, Env& env) { install_credentials(host, env); });
}

trust::ClientCredentials Keyring::root() { return credentials_of("root"); }

trust::ClientCredentials Keyring::credentials_of(const std::string& user) {
  return {.access_key = "key-of-" + user,
          .secret = fmt::format("secret-of-{:-<{}}", user, trust::kSecretLettersMin)};
}

std::shared_ptr<trust::Trust> Keyring::trust_of(const trust::ClientCredentials& credentials) {
  auto made = trust::Trust::of_client(credentials);
  CHECK(made, "{}", made.error());
  return std::move(*made);
}

void Keyring::add_server(Host& host, trust::Role role, std::vector<std::string> directories) {
  servers_[host.name()] = {.host = &host, .role = role, .directories = std::move(directories)};
}

void Keyring::assign(const Host& host, trust::ClientCredentials credentials) {
  assigned_[host.name()] = std::move(credentials);
}

void Keyring::expose(const std::string& server) {
  if (const auto found = servers_.find(server); secure() && found != servers_.end())
    found->second.exposed = true;
}

void Keyring::install_credentials(const Host& host, Env& env) const {
  if (servers_.contains(host.name())) return;
  const auto assigned = assigned_.find(host.name());
  trust::ClientCredentials credentials = assigned == assigned_.end() ? root() : assigned->second;
  credentials.follows |= security_ == Security::kMoved;
  // Half of the clients know the authority's fingerprint; the others verify it by their access key.
  if (host.random("profile").chance(1, 2))
    credentials.authorities = {bootstrap_secrets_->fingerprint()};
  env.set_trust(trust_of(credentials));
}

// Only a server with an empty disk awaits a new join token; an unmounted disk keeps the old token.
Task<nodes::TrustOptions> Keyring::options_for(Env& env, Host& host, bool founds) {
  nodes::TrustOptions options{.capability_period = capability_period_};
  if (!secure()) co_return options;
  Server& server = servers_.at(host.name());
  const bool blank = host.mounted() && !has_file(server, "trust");
  const bool was_unmounted = std::exchange(server.unmounted, !host.mounted());
  const bool lost = host.disk_image().counts()[DiskFault::kLostDisk].took_effect > 0;
  if ((blank && lost) || was_unmounted || server.unmounted)
    history_.confirmations.forget(host.name(), world_.now());
  server.exposed |= server.unmounted;
  server.remounted |= was_unmounted;
  // As the manual says, a member gets its first certificate without a token. That includes a server
  // whose removal was asked for: the leader that would make its token may need its vote.
  const bool may_be_refused = server.remounted || (server.exposed && history_.required_since > 0);
  const bool is_member = server.role == trust::Role::kMetadata && !may_be_refused &&
                         security_ != Security::kRequired && has_file(server, "identity");
  if (founds && security_ == Security::kRequired)
    options.foundation = recovery_file_ ? recovery_file_ : bootstrap_secrets_;
  else if (blank && issues_tokens_ && !is_member)
    server.waits = true;
  while (server.waits) co_await env.sleep(kLookForToken);
  options.token = server.token;
  co_return options;
}

trust::Trust* certified_trust(Host& host) {
  trust::Trust* held = host.up() ? host.process()->env().trust() : nullptr;
  return held != nullptr && !held->credentials().chain.empty() ? held : nullptr;
}

}  // namespace dogfs::sim
