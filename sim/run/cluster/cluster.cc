#include "sim/run/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "nodes/chunk/chunk_node.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/cluster/server_settings.h"
#include "sim/run/cluster/server_sites.h"
#include "sim/world/disk_image.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr ClusterId kCluster{0xD06F5};
constexpr uint16_t kMetadataPort = 7001;
constexpr uint16_t kChunkPort = 7002;
constexpr uint16_t kGatewayPort = 9000;
constexpr Duration kSuperviseEvery = 250ms;
constexpr Duration kRestartAfter = 1s;
// A chunk server gives a disk up that has not answered for so long (core/chunk/disks.h).
constexpr Duration kHungAfter = 25s;
constexpr int64_t kPpmInOne = 1'000'000;
constexpr uint64_t kUnevenDisksFrom = uint64_t{256} << 20;

std::string metadata_name(std::string_view prefix, uint32_t number) {
  return fmt::format("{}meta-{}", prefix, number);
}

Task<> metadata_main(Env& env, Keyring& keyring, Host& host, nodes::MetadataNodeOptions options) {
  options.trust = co_await keyring.options_for(env, host, options.raft.bootstrap.has_value());
  nodes::MetadataNode node(env, std::move(options));
  const auto ended = co_await node.run();
  if (!ended) env.log().warning("the metadata server ends: {}", ended.error());
}

Task<Result<std::string>> given_text(std::string text) { co_return text; }

Task<> chunk_main(Env& env, Keyring& keyring, Host& host, nodes::ChunkNodeOptions options) {
  options.trust = co_await keyring.options_for(env, host, false);
  nodes::ChunkNode node(env, std::move(options));
  const auto ended = co_await node.run();
  if (!ended) env.log().warning("the chunk server ends: {}", ended.error());
}

void make_founder(std::string_view prefix, uint32_t number, uint32_t founders,
                  nodes::RaftServerOptions& options) {
  nodes::Bootstrap bootstrap;
  for (uint32_t i = 1; i <= founders; ++i) {
    options.peers.push_back(
        {NodeId(i), metadata_name(prefix, i), {metadata_name(prefix, i), kMetadataPort}});
    bootstrap.voters.push_back({NodeId(i), StoreId(100 + i)});
  }
  bootstrap.store = StoreId(100 + number);
  options.bootstrap = std::move(bootstrap);
}

// How often the host's disk did to it what may end a server. What power loss takes is none of it.
uint64_t disk_trouble(Host& host) {
  const auto& counts = host.disk_image().counts();
  uint64_t sum = 0;
  for (const DiskFault fault :
       {DiskFault::kReadError, DiskFault::kWriteError, DiskFault::kSyncError,
        DiskFault::kMetadataError, DiskFault::kNoSpace, DiskFault::kDroppedPages,
        DiskFault::kLatentError, DiskFault::kBitRot, DiskFault::kMisdirectedWrite,
        DiskFault::kDeadDisk})
    sum += counts[fault].took_effect;
  return sum;
}

}  // namespace

Cluster::Cluster(World& world, const ClusterShape& shape, RaftWatch& watch, const Tuning& tuning,
                 std::string prefix)
    : world_(world),
      prefix_(std::move(prefix)),
      shape_(shape),
      watch_(watch),
      keyring_(world, shape) {
  if (prefix_.empty()) world.on_event([this](uint32_t) { turns_.event_ended(world_.now()); });
  world.fabric().count_as_tls(kGatewayPort);
  for (uint32_t i = 1; i <= shape.metadata + shape.successors; ++i) add_metadata(i, tuning);
  for (uint32_t i = 1; i <= shape.chunk; ++i) add_chunk(i, tuning);
}

ClusterId Cluster::id() const { return ClusterId(kCluster.value + prefix_.size()); }

Host& Cluster::add_host(const std::string& name, HostOptions options) {
  options.buggify = shape_.buggify;
  if (shape_.drift_ppm_max > 0 && options.drift_ppm == 0) {
    Random random = world_.random("drift", world_.hosts().size());
    const auto most = static_cast<uint64_t>(shape_.drift_ppm_max);
    options.drift_ppm = static_cast<int>(random.below(2 * most + 1)) - shape_.drift_ppm_max;
  }
  return world_.add_host(name, options);
}

// Only the first boot founds the group: a server that lost its disk must not vote with what it
// forgot.
void Cluster::add_metadata(uint32_t number, const Tuning& tuning) {
  nodes::MetadataNodeOptions options = metadata_settings(shape_);
  options.listen = {metadata_name(prefix_, number), kMetadataPort};
  options.relayed = [this, number] {
    ++requests_relayed_;
    relay_ = metadata_[number - 1];
  };
  options.master_key.read = [this, number](Env&) {
    return given_text(master_key_files_.read(*metadata_[number - 1]));
  };
  options.refused_for_overload = &refused_for_overload_;
  options.zone = site_of_server(shape_, number).zone;
  options.raft.node = NodeId(number);
  options.raft.cluster = id();
  for (uint32_t i = 1; i <= shape_.metadata + shape_.successors; ++i)
    options.groups.machines[NodeId(i)] = site_of_server(shape_, i).machine;
  if (number <= shape_.metadata) make_founder(prefix_, number, shape_.metadata, options.raft);
  if (tuning.metadata) tuning.metadata(options);
  if (options.rows_read == nullptr) options.rows_read = turns_.counter(options.rows_per_turn);

  HostOptions machine;
  machine.processor = kMetadataProcessor;
  machine.processor_slowdown = shape_.processor_slowdown;
  const bool slow = number == world_.random("slow clock").between(1, shape_.metadata);
  machine.drift_ppm = slow ? -shape_.metadata_drift_ppm : shape_.metadata_drift_ppm;
  Host& host = add_host(metadata_name(prefix_, number), machine);
  const Duration true_tick = shape_.tick * kPpmInOne / (kPpmInOne + host.options().drift_ppm);
  options.raft.observer = watch_.observer(host.name(), true_tick);
  keyring_.add_server(host, trust::Role::kMetadata, {""});
  host.set_main([this, options, &host, bootstrap = options.raft.bootstrap,
                 founded = foundations_](Env& env) mutable {
    if (std::exchange(founded, foundations_) != foundations_) options.raft.bootstrap = bootstrap;
    options.newest_version = builds_.newest_version(host.name());
    give_addresses(host, options);
    auto task = metadata_main(env, keyring_, host, options);
    options.raft.bootstrap.reset();
    return host.process()->stoppable(std::move(task));
  });
  metadata_.push_back(&host);
  if (number > shape_.metadata) out_of_service_.insert(host.name());
}

// As --advertise and --join at each start. The other founders keep their first addresses in the
// list of peers: the server has to find out who is where now.
void Cluster::give_addresses(const Host& host, nodes::MetadataNodeOptions& options) const {
  auto& peers = options.raft.peers;
  if (!shape_.numeric_addresses && !peers.empty()) return;
  for (auto& peer : peers)
    if (options.raft.bootstrap || peer.node == options.raft.node)
      peer.address = advertised_address(*find(peer.name));
  options.advertise = advertised_address(host);
  options.raft.seeds = join_addresses();
  std::erase(options.raft.seeds, options.advertise);
}

void Cluster::add_chunk(uint32_t number, const Tuning& tuning) {
  nodes::ChunkNodeOptions options = chunk_settings(shape_);
  options.name = fmt::format("{}chunk-{}", prefix_, number);
  if (shape_.zones > 0) options.zone = fmt::format("zone-{}", shape_.zone_of_chunk_server(number));
  const auto device_class = placement::parse_device_class(shape_.class_of_chunk_server(number));
  CHECK(device_class, "{}", device_class.error());
  options.device_class = *device_class;
  options.cluster = id();
  options.listen = {options.name, kChunkPort};
  options.advertise = options.listen;
  options.metadata = metadata_addresses();
  if (shape_.buggify) options.batch_shards_min = world_.random("batches", number).between(4, 32);
  options.refused_for_overload = &refused_for_overload_;
  options.directories.clear();
  for (const auto& directory : data_directories())
    options.directories.push_back({.path = directory});
  HostOptions machine;
  machine.processor_slowdown = shape_.processor_slowdown;
  if (shape_.uneven_disks) machine.disk_bytes = kUnevenDisksFrom << number % 3;
  if (tuning.chunk) tuning.chunk(number, options, machine);
  Host& host = add_host(options.name, machine);
  keyring_.add_server(host, trust::Role::kChunk, data_directories());
  // An operator says so when a disk was lost, not when it is merely not there.
  host.set_main([this, options, &host](Env& env) mutable {
    const bool lost = host.disk_image().counts()[DiskFault::kLostDisk].took_effect > 0;
    options.replace_lost = lost && host.mounted();
    options.newest_version = builds_.newest_version(host.name());
    if (shape_.numeric_addresses) {
      options.advertise = advertised_address(host);
      options.metadata = join_addresses();
    }
    return host.process()->stoppable(chunk_main(env, keyring_, host, options));
  });
  chunk_.push_back(&host);
}

std::vector<std::string> Cluster::data_directories() const {
  if (shape_.disks <= 1) return {""};
  std::vector<std::string> directories;
  for (uint32_t i = 1; i <= shape_.disks; ++i) directories.push_back(fmt::format("disk-{}", i));
  return directories;
}

std::vector<Address> Cluster::metadata_addresses() const {
  std::vector<Address> addresses;
  for (const Host* host : metadata_in_service()) addresses.push_back(address_of(*host));
  return addresses;
}

Address Cluster::address_of(const Host& server) const {
  return {server.name(), std::ranges::count(chunk_, &server) > 0 ? kChunkPort : kMetadataPort};
}

Address Cluster::advertised_address(const Host& server) const {
  Address address = address_of(server);
  if (shape_.numeric_addresses) address.host = world_.fabric().address_of(server);
  return address;
}

std::vector<Address> Cluster::join_addresses() const {
  std::vector<Address> addresses;
  for (const Host* host : metadata_in_service()) addresses.push_back(advertised_address(*host));
  return addresses;
}

std::vector<Host*> Cluster::metadata_in_service() const {
  std::vector<Host*> hosts = metadata_;
  std::erase_if(hosts, [this](const Host* host) { return !is_in_service(*host); });
  return hosts;
}

void Cluster::put_in_service(Host& successor) {
  out_of_service_.erase(successor.name());
  boot_soon(successor.name());
}

void Cluster::retire(Host& replaced) {
  out_of_service_.insert(replaced.name());
  world_.after(0s, [this, &replaced] {
    if (replaced.up()) replaced.power_off();
    changed_();
  });
}

Host& Cluster::add_client() {
  Host& host = add_host(fmt::format("{}client-{}", prefix_, clients_.size() - mounts_.size() + 1));
  clients_.push_back(&host);
  return host;
}

Host& Cluster::add_gateway() { return equip_as_gateway(add_client()); }

Host& Cluster::add_outside_gateway() {
  return equip_as_gateway(add_host(fmt::format("gateway-{}", gateways_.size() + 1)));
}

Host& Cluster::equip_as_gateway(Host& host) {
  gateways_.push_back(&host);
  trust::ClientCredentials credentials = Keyring::root();
  credentials.use = trust::KeyUse::kGateway;
  credentials.follows = true;
  keyring_.assign(host, std::move(credentials));
  return host;
}

Host& Cluster::add_user() {
  Host& host = add_client();
  if (shape_.users) keyring_.assign(host, Keyring::credentials_of(Keyring::kWorker));
  return host;
}

Host& Cluster::add_mount() {
  Host& host = add_host(fmt::format("mount-{}", mounts_.size() + 1));
  clients_.push_back(&host);
  mounts_.push_back(&host);
  return host;
}

Host& Cluster::add_metadata_server() {
  add_metadata(static_cast<uint32_t>(metadata_.size() + 1), {});
  out_of_service_.erase(metadata_.back()->name());
  builds_.install(metadata_.back()->name(), false);
  return *metadata_.back();
}

Host& Cluster::add_chunk_server() {
  add_chunk(static_cast<uint32_t>(chunk_.size() + 1), {});
  builds_.install(chunk_.back()->name(), false);
  return *chunk_.back();
}

std::string Cluster::add(Part part, Main main) {
  Host& host = part == Part::kGateway ? add_gateway()
               : part == Part::kMount ? add_mount()
               : part == Part::kUser  ? add_user()
                                      : add_client();
  host.set_main(std::move(main));
  return host.name();
}

void Cluster::add_checker(const std::string& name, Main main) {
  world_.add_host(name, {}).set_main(std::move(main));
}

void Cluster::boot(const std::string& name) {
  if (Host& host = world_.host(name); !host.up()) host.boot();
}

void Cluster::boot_soon(const std::string& name) {
  world_.after(0s, [this, name] { boot(name); });
}

Address Cluster::gateway_address(const std::string& name) const { return {name, kGatewayPort}; }

nodes::ClientOptions Cluster::client_options() const {
  nodes::ClientOptions options;
  options.metadata = metadata_addresses();
  options.cluster = id();
  options.operation_limit = shape_.operation_limit;
  options.idle_max =
      std::min(shape_.session_silence, shape_.append_idle + shape_.deletion_grace) / 2;
  // A shorter lease keeps the product's number of renewals.
  options.renew_every = std::min(
      options.renew_every, shape_.lease_silence / (waits::kLeaseSilence / options.renew_every));
  options.pack = shape_.pack;
  options.copy_step_blocks = shape_.copy_step_blocks;
  return options;
}

void Cluster::start() {
  const size_t first = chunk_.size() - std::min<size_t>(shape_.newcomers, chunk_.size());
  for (Host* host : metadata_in_service()) host->boot();
  for (size_t i = 0; i < first; ++i) chunk_[i]->boot();
  world_.after(shape_.newcomers_at, [this, first] {
    for (size_t i = first; i < chunk_.size(); ++i)
      if (!chunk_[i]->up()) chunk_[i]->boot();
  });
  supervise();
}

void Cluster::restart(Host& host) {
  if (!host.up()) return;
  host.crash();
  host.boot();
  changed_();
}

void Cluster::skip_time(Duration time) {
  skips_[world_.now()] += time;
  world_.set_wall_start(WallTime{world_.wall_start().nanoseconds + time.count()});
  for (Host* host : metadata_)
    if (Process* process = host->process()) process->skip_time(time);
}

Duration Cluster::age() const {
  Duration age = world_.now().time_since_epoch();
  for (const auto& [moment, skipped] : skips_) age += skipped;
  return age;
}

void Cluster::note_stall(Host& host) {
  if (host.disk_model().stalled_until() <= world_.now()) {
    stalled_since_.erase(host.name());
    return;
  }
  const Instant since = stalled_since_.try_emplace(host.name(), world_.now()).first->second;
  if (world_.now() - since + 2 * kSuperviseEvery >= kHungAfter) hung_.insert(host.name());
}

void Cluster::supervise() {
  for (Host* host : chunk_) note_stall(*host);
  for (const auto* hosts : {&metadata_, &chunk_})
    for (Host* host : *hosts) restart_if_ended(*host);
  world_.after(kSuperviseEvery, [this] { supervise(); });
}

void Cluster::restart_if_ended(Host& host) {
  Process* process = host.process();
  if (process == nullptr || !process->ended() || !restarting_.insert(host.name()).second) return;
  // What it had promised may be lost with what it held: it stays away until somebody replaces it.
  const bool stays_away = blank_.contains(host.name()) && std::ranges::count(metadata_, &host) > 0;
  if (stays_away) return;
  ++ends_;
  without_disk_ += host.mounted() ? 0 : 1;
  const uint64_t trouble = disk_trouble(host);
  const bool hung = hung_.erase(host.name()) > 0;
  const bool troubled = hung || trouble != trouble_seen_[host.name()];
  const Keyring::Server& server = keyring_.servers().at(host.name());
  // A refusal ends a metadata server only while it has a token and no certificate.
  const bool joins = server.token && certified_trust(host) == nullptr;
  const bool revoked = server.exposed && (server.role == trust::Role::kChunk || joins);
  const bool expired = joins && server.token_expires <= age();
  if (!blank_.contains(host.name()) && host.mounted() && !troubled && !revoked && !expired &&
      !builds_.has_outdated_build(host.name()))
    unexplained_ends_.push_back(host.name());
  trouble_seen_[host.name()] = trouble;
  changed_();
  world_.after(kRestartAfter, [this, &host, process] {
    restarting_.erase(host.name());
    if (host.process() != process) return;
    const bool new_disk = blank_.contains(host.name()) && std::ranges::count(chunk_, &host) > 0;
    new_disk ? host.lose_disk() : host.crash();
    host.boot();
    changed_();
  });
}

Host* Cluster::leader() const { return watch_.leader() ? find(*watch_.leader()) : nullptr; }

Host* Cluster::host_of(const raft::Member& member) const {
  const size_t number = member.node.value;
  return number >= 1 && number <= metadata_.size() ? metadata_[number - 1] : nullptr;
}

Host* Cluster::find(const std::string& name) const {
  for (const auto* hosts : {&metadata_, &chunk_, &clients_, &gateways_})
    for (Host* host : *hosts)
      if (host->name() == name) return host;
  return nullptr;
}

void Cluster::excuse(const Host& host) { excused_.insert(host.name()); }

bool Cluster::is_given_up(const Host& host) const { return blank_.contains(host.name()); }

bool Cluster::is_excused(const Host& host) const {
  return excused_.contains(host.name()) || !is_in_service(host);
}

void Cluster::give_up(const Host& host) { blank_.insert(host.name()); }

bool Cluster::is_level(const RaftWatch::Group& group) const {
  if (group.configuration.empty()) return false;
  return std::ranges::all_of(group.configuration.members(), [&](const raft::Member& member) {
    const Host* host = host_of(member);
    if (host == nullptr || is_given_up(*host) || is_excused(*host)) return true;
    const auto applied = group.applied.find(member);
    return applied != group.applied.end() && applied->second >= group.committed();
  });
}

bool Cluster::caught_up() const {
  for (const auto* hosts : {&metadata_, &chunk_})
    for (Host* host : *hosts)
      if (!blank_.contains(host->name()) && !is_excused(*host) &&
          (!host->up() || host->process()->ended()))
        return false;
  for (const auto& [id, group] : watch_.groups())
    if (id != kRootGroup && !is_level(group)) return false;
  return std::ranges::all_of(metadata_, [this](Host* host) {
    return blank_.contains(host->name()) || is_excused(*host) ||
           watch_.applied(host->name()) >= watch_.committed();
  });
}

}  // namespace dogfs::sim
