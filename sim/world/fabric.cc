#include "sim/world/fabric.h"

#include "core/base/check.h"
#include "core/env/event.h"
#include "core/env/name_cache.h"
#include "sim/world/host.h"
#include "sim/world/process.h"
#include "sim/world/tls.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {
// A connection request is retransmitted this often, and so many times, before the caller hears no.
constexpr int kConnectTriesMax = 6;
constexpr Duration kConnectRetransmit = std::chrono::seconds(1);
}  // namespace

// A listening port. Connections wait in a backlog until they are accepted; those that still do when
// it stops are reset.
class ProcessListener final : public Listener {
 public:
  static constexpr size_t kBacklogMax = 128;

  ProcessListener(Fabric& fabric, Process& process, Address address)
      : fabric_(fabric),
        address_(std::move(address)),
        named_{process.host().name(), address_.port},
        state_(std::make_shared<State>(process)) {
    fabric_.listeners_[named_] = this;
  }
  ~ProcessListener() override {
    const auto found = fabric_.listeners_.find(named_);
    if (found != fabric_.listeners_.end() && found->second == this) fabric_.listeners_.erase(found);
    state_->stopped = true;
    state_->arrived.notify();
    for (const auto& connection : state_->backlog) connection->reset_by(Connection::Side::kServer);
  }

  Task<Result<Stream>> accept() override { return accept_from(state_); }
  Address address() const override { return address_; }

  Process& process() { return state_->process; }
  bool full() const { return state_->backlog.size() >= kBacklogMax; }
  void add(std::shared_ptr<Connection> connection) {
    state_->backlog.push_back(std::move(connection));
    state_->arrived.notify();
  }

 private:
  // Shared with the frames that accept, which may find the listener gone when they go on.
  struct State {
    explicit State(Process& p) : process(p), arrived(p.env()) {}
    Process& process;
    Event arrived;
    std::deque<std::shared_ptr<Connection>> backlog;
    bool stopped = false;
  };

  static Task<Result<Stream>> accept_from(std::shared_ptr<State> state) {
    while (state->backlog.empty() && !state->stopped) co_await state->arrived.wait();
    if (state->stopped) co_return fail(Code::kClosed, "the listener was stopped");
    auto socket = std::make_unique<ConnectionSocket>(std::move(state->backlog.front()),
                                                     Connection::Side::kServer);
    state->backlog.pop_front();
    co_return Stream(state->process, std::move(socket));
  }

  Fabric& fabric_;
  Address address_;
  Address named_;
  std::shared_ptr<State> state_;
};

// One connect() under way. The attempt outlives the caller, who may be cancelled or killed.
struct Fabric::ConnectAttempt {
  Process& client;
  Address target;
  std::string numeric;  // of the target
  OperationRef op;
  std::unique_ptr<Socket> socket;
  int tries = 0;
};

class ProcessNetwork final : public Network {
 public:
  ProcessNetwork(Fabric& fabric, Process& process)
      : fabric_(fabric),
        process_(process),
        tls_(process),
        names_(std::bind_front(&ProcessNetwork::look_up, this)) {}

  bool knows(const std::string& host) const override {
    return is_numeric(host) || names_.knows(host);
  }

  Task<Result<void>> resolve(std::string host) override {
    if (!knows(host)) CO_TRY_VOID(co_await names_.find(process_.env(), host));
    co_return Result<void>();
  }

  Task<Result<Stream>> connect(Address address) override {
    std::string numeric = address.host;
    if (!is_numeric(numeric)) {
      const auto found = co_await names_.find(process_.env(), address.host);
      if (!found)
        co_return fail(Code::kUnavailable, "cannot connect to {}: {}", address.to_string(),
                       found.error().message);
      numeric = found->front();
    }
    auto attempt = std::make_shared<Fabric::ConnectAttempt>(
        Fabric::ConnectAttempt{process_, address, numeric, {}, {}});
    std::string refused;
    try {
      co_await suspend(process_, [this, attempt](OperationRef op) {
        attempt->op = op;
        fabric_.connect_step(attempt);
      });
    } catch (const boost::system::system_error& error) {
      if (error.code() == asio::error::operation_aborted) throw;
      refused = error.code().message();
    }
    if (!refused.empty())
      co_return fail(Code::kUnavailable, "cannot connect to {}: {}", address.to_string(), refused);
    co_return Stream(process_, std::move(attempt->socket));
  }

  Task<Result<Stream>> start_tls(Stream stream, std::shared_ptr<const TlsIdentity> self) override {
    return tls_.start(std::move(stream), std::move(self));
  }
  Task<Result<Stream>> accept_tls(Stream stream, IdentitySource self) override {
    return tls_.accept(std::move(stream), std::move(self));
  }

  Result<std::unique_ptr<Listener>> listen(Address address) override {
    if (fabric_.host_at(address.host) != &process_.host())
      return fail(Code::kUnavailable, "{} is not an address of {}", address.to_string(),
                  process_.host().name());
    if (address.port == 0) address.port = fabric_.next_port_++;
    if (fabric_.listeners_.contains({process_.host().name(), address.port}))
      return fail(Code::kExists, "{} is in use", address.to_string());
    return std::make_unique<ProcessListener>(fabric_, process_, std::move(address));
  }

  size_t connections_max() const override { return SIZE_MAX; }

 private:
  bool is_numeric(const std::string& host) const { return fabric_.address_owners_.contains(host); }

  NameCache::Collect look_up(const std::string& name, OperationRef op) {
    const NameService service = fabric_.name_services_[process_.host_id()];
    fabric_.counts_.lookups_slowed += service.delay > 0s ? 1 : 0;
    fabric_.counts_.lookups_failed += service.down ? 1 : 0;
    fabric_.world_.schedule(fabric_.world_.now() + service.delay, process_, op);
    return [this, name, service]() -> NameCache::Answer {
      if (service.down) return fail(Code::kUnavailable, "the name server does not answer");
      const Host* host = fabric_.host_at(name);
      if (host == nullptr) return fail(Code::kNotFound, "no host has this name");
      return std::vector{fabric_.address_of(*host)};
    };
  }

  Fabric& fabric_;
  Process& process_;
  ModelledTls tls_;
  NameCache names_;
};

Fabric::Fabric(World& world) : world_(world), random_(world.random("network")) {}
Fabric::~Fabric() = default;

std::unique_ptr<Network> Fabric::attach(Process& process) {
  return std::make_unique<ProcessNetwork>(*this, process);
}

Path& Fabric::path(uint32_t from_host, uint32_t to_host) {
  const auto [place, is_new] = paths_.try_emplace({from_host, to_host});
  if (is_new) {
    place->second.from = from_host == to_host ? &loopback_ : &ports_[from_host];
    place->second.to = from_host == to_host ? &loopback_ : &ports_[to_host];
  }
  return place->second;
}

Duration Fabric::draw_latency(const Path& used) {
  const auto spread = static_cast<uint64_t>((options_.latency_max - options_.latency_min).count());
  // Coarse steps, so that arrivals coincide and the schedule has something to choose.
  constexpr uint64_t kStep = 10'000;
  const Duration jitter(random_.below(spread / kStep + 1) * kStep);
  return options_.latency_min + jitter + used.latency() + used.extra;
}

Instant Fabric::arrival(const Path& used, size_t bytes) {
  if (used.extra > Duration(0)) ++counts_.pieces_slowed;
  return world_.now() + draw_latency(used) +
         Duration(bytes * 1'000'000'000 / options_.bytes_per_second);
}

bool Fabric::loses_packet(const Path& used) {
  const uint32_t rate = used.trouble.lost_per_million;
  if (rate == 0 || !random_.chance(rate, 1'000'000)) return false;
  ++counts_.packets_lost;
  return true;
}

Duration Fabric::round_trip(const Path& there, const Path& back) const {
  Duration sum = options_.latency_min + options_.latency_max;
  for (const Path* way : {&there, &back})
    sum += way->latency() + way->extra + way->backlog(world_.now());
  return sum;
}

void Fabric::connect_step(std::shared_ptr<ConnectAttempt> attempt) {
  const Host& host = *world_.hosts()[address_owners_.at(attempt->numeric) - 1];
  const Path& there = path(attempt->client.host_id(), host.id());
  const Path& back = path(host.id(), attempt->client.host_id());
  auto answer = [this, attempt, &host, &there, &back] {
    if (!attempt->client.pending(attempt->op)) return;
    const bool stale = attempt->numeric != address_of(host);
    const bool cut = there.blocked || back.blocked || !host.powered() ||
                     (host.has_firewall() && attempt->client.host_id() != host.id());
    if (!stale && !cut && !loses_packet(there) && !loses_packet(back))
      return establish(*attempt, host);
    counts_.connects_blocked += cut ? 1 : 0;
    counts_.stale_connects += stale ? 1 : 0;
    if (++attempt->tries >= kConnectTriesMax)
      return attempt->client.complete(attempt->op, asio::error::timed_out);
    world_.after(kConnectRetransmit, [this, attempt] { connect_step(attempt); });
  };
  Duration takes = 2 * (options_.latency_min + Duration(random_.below(8) * 10'000));
  for (const Path* way : {&there, &back})
    takes += way->latency() + way->extra + way->backlog(world_.now());
  world_.after(takes, std::move(answer));
}

void Fabric::establish(ConnectAttempt& attempt, const Host& host) {
  Address reached{host.name(), attempt.target.port};
  if (forwards_.contains(reached)) reached = forwards_.at(reached);
  const auto found = listeners_.find(reached);
  if (found == listeners_.end() || found->second->full() ||
      host_at(found->second->address().host) != host_at(reached.host))
    return attempt.client.complete(attempt.op, asio::error::connection_refused);
  ProcessListener& listener = *found->second;
  const Address client_address{attempt.client.host().name(), next_port_++};
  auto connection = std::make_shared<Connection>(*this, attempt.client, listener.process(),
                                                 client_address, attempt.target);
  if (tls_ports_.contains(attempt.target.port)) connection->protect();
  remember(connection);
  attempt.socket = std::make_unique<ConnectionSocket>(connection, Connection::Side::kClient);
  listener.add(connection);
  attempt.client.complete(attempt.op, {});
}

std::string Fabric::address_of(const Host& host) {
  std::string& address = addresses_[host.id()];
  if (address.empty()) {
    const size_t number = address_owners_.size() + 1;
    address = fmt::format("10.{}.{}.{}", 64 + (number >> 16), (number >> 8) % 256, number % 256);
    address_owners_[address] = host.id();
  }
  return address;
}

uint64_t Fabric::moves_of(const Host& host) const {
  const auto found = moves_.find(host.id());
  return found == moves_.end() ? 0 : found->second;
}

void Fabric::change_address(const Host& host) {
  ++moves_[host.id()];
  ++counts_.addresses_changed;
  addresses_[host.id()].clear();
  for (const auto& weak : connections_) {
    const auto connection = weak.lock();
    if (!connection) continue;
    for (const auto side : {Connection::Side::kClient, Connection::Side::kServer})
      if (connection->process(side).host_id() == host.id()) connection->sever();
  }
}

Host* Fabric::host_at(const std::string& address) const {
  if (const auto owner = address_owners_.find(address); owner != address_owners_.end())
    return addresses_.at(owner->second) == address ? world_.hosts()[owner->second - 1].get()
                                                   : nullptr;
  for (const auto& host : world_.hosts())
    if (host->name() == address) return host.get();
  return nullptr;
}

void Fabric::set_name_service(const Host& asker, NameService service) {
  name_services_[asker.id()] = service;
}

void Fabric::remember(const std::shared_ptr<Connection>& connection) {
  if (connections_.size() == connections_.capacity())
    std::erase_if(connections_, [](const auto& old) { return old.expired(); });
  connections_.push_back(connection);
}

void Fabric::detach(Process& process) {
  for (const auto& weak : std::vector(connections_)) {
    const auto connection = weak.lock();
    if (!connection || !connection->touches(process)) continue;
    for (const auto side : {Connection::Side::kClient, Connection::Side::kServer})
      if (&connection->process(side) == &process) connection->reset_by(side);
  }
  std::erase_if(listeners_,
                [&](const auto& entry) { return &entry.second->process() == &process; });
}

void Fabric::silence(Process& process) {
  for (const auto& weak : connections_) {
    const auto connection = weak.lock();
    if (!connection) continue;
    for (const auto side : {Connection::Side::kClient, Connection::Side::kServer})
      if (&connection->process(side) == &process) connection->vanish(side);
  }
}

void Fabric::powered_on(const Host& host) {
  for (const auto& weak : connections_) {
    const auto connection = weak.lock();
    if (!connection) continue;
    for (const auto to : {Connection::Side::kClient, Connection::Side::kServer})
      if (connection->process(to).host_id() == host.id()) connection->retry(to);
  }
}

void Fabric::block(const Host& from, const Host& to) {
  if (!std::exchange(path(from.id(), to.id()).blocked, true)) ++counts_.partitions;
}

void Fabric::unblock(const Host& from, const Host& to) {
  if (std::exchange(path(from.id(), to.id()).blocked, false)) unblocked(from.id(), to.id());
}

void Fabric::unblocked(uint32_t from_host, uint32_t to_host) {
  for (const auto& weak : connections_) {
    const auto connection = weak.lock();
    if (!connection) continue;
    for (const auto to : {Connection::Side::kClient, Connection::Side::kServer})
      if (connection->process(to).host_id() == to_host &&
          connection->process(Connection::other(to)).host_id() == from_host)
        connection->retry(to);
  }
}

void Fabric::clog(const Host& from, const Host& to, Duration extra) {
  if (extra > Duration(0)) ++counts_.clogs;
  path(from.id(), to.id()).extra = extra;
}

void Fabric::set_distance(const Host& from, const Host& to, Duration distance,
                          std::shared_ptr<Bottleneck> trunk) {
  Path& changed = path(from.id(), to.id());
  changed.distance = distance;
  changed.trunk = std::move(trunk);
}

void Fabric::set_link(const Host& host, const HostLink& link) {
  HostPort& port = ports_[host.id()];
  port.up.bytes_per_second = link.up_bytes_per_second;
  port.down.bytes_per_second = link.down_bytes_per_second;
  port.up.queue = port.down.queue = link.queue;
  port.latency = link.latency;
}

void Fabric::set_trouble(const Host& from, const Host& to, LinkImpairment trouble) {
  const LinkImpairment before = std::exchange(path(from.id(), to.id()).trouble, std::move(trouble));
  if (before.packet_bytes_max > 0) unblocked(from.id(), to.id());
}

bool Fabric::is_link_busy(const Host& host) const {
  const auto port = ports_.find(host.id());
  return port != ports_.end() &&
         std::max(port->second.up.busy_until, port->second.down.busy_until) > world_.now();
}

bool Fabric::has_trouble_with_names(const Host& host) const {
  const auto service = name_services_.find(host.id());
  return service != name_services_.end() &&
         (service->second.down || service->second.delay > Duration());
}

PathTraffic Fabric::traffic(const Host& from, const Host& to) {
  return path(from.id(), to.id()).traffic;
}

bool Fabric::reset_one(Random& random) {
  std::vector<std::shared_ptr<Connection>> open;
  for (const auto& weak : connections_)
    if (auto connection = weak.lock(); connection && connection->open())
      open.push_back(std::move(connection));
  if (open.empty()) return false;
  ++counts_.resets;
  open[random.below(open.size())]->reset_both();
  return true;
}

uint64_t Fabric::reset_between(const Host& one, const Host& other) {
  const std::set<uint32_t> hosts{one.id(), other.id()};
  std::vector<std::shared_ptr<Connection>> between;
  for (const auto& weak : connections_) {
    const auto connection = weak.lock();
    if (connection && connection->open() &&
        hosts == std::set{connection->process(Connection::Side::kClient).host_id(),
                          connection->process(Connection::Side::kServer).host_id()})
      between.push_back(connection);
  }
  for (const auto& connection : between) connection->reset_both();
  counts_.resets += between.size();
  return between.size();
}

void Fabric::on_send(const void* listener, std::function<void(const Transmission&)> sent) {
  forget_listener(listener);
  send_listeners_.emplace_back(listener, std::move(sent));
}

void Fabric::forget_listener(const void* listener) {
  std::erase_if(send_listeners_, [listener](const auto& each) { return each.first == listener; });
}

void Fabric::heal() {
  name_services_.clear();
  for (auto& [pair, state] : paths_) {
    state.extra = {};
    const bool dropped = std::exchange(state.trouble, {}).packet_bytes_max > 0;
    if (std::exchange(state.blocked, false) || dropped) unblocked(pair.first, pair.second);
  }
}

}  // namespace dogfs::sim
