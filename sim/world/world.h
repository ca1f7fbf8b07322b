#pragma once
// World: the seeded discrete-event simulator. One thread, one heap of events, virtual nanoseconds.
// It owns the hosts, their processes and the network between them.
//
// Determinism: a run is a function of its seed. Among the events that are ready at one instant the
// schedule stream picks, since a real machine would; whatever must stay in order (one direction of
// a stream, dependent operations of a file) is ordered by its own queue. Every event is mixed into
// trace_hash(); two runs of one seed agree on it, in every build.
//
// The heap owns nothing but numbers: handlers live in their process's Operations.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <queue>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/digest.h"
#include "core/base/random.h"
#include "core/env/operations.h"
#include "sim/world/scheduler.h"
#include "sim/world/trace.h"

namespace dogfs {
class Env;
}

namespace dogfs::sim {

class Fabric;
class Host;
class Process;
struct HostOptions;

class World final : public Scheduler {
 public:
  explicit World(uint64_t seed);
  ~World() override;
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Hosts have unique names, which are also their network names. They live as long as the world.
  Host& add_host(std::string name, const HostOptions& options);
  Host& host(std::string_view name);
  const std::vector<std::unique_ptr<Host>>& hosts() const { return hosts_; }
  // Each of these is called for each new process of any host, before its main.
  void on_boot(std::function<void(Host&, Env&)> prepare) { prepare_.push_back(std::move(prepare)); }
  void prepare(Host& host, Env& env) const {
    for (const auto& each : prepare_) each(host, env);
  }
  Fabric& fabric() { return *fabric_; }
  Trace& trace() { return trace_; }
  // An independent stream of randomness for one domain.
  Random random(std::string_view domain, uint64_t number = 0) const {
    return root_random_.fork(domain, number);
  }

  Instant now() const override { return now_; }
  // What the wall clocks show when the run begins. A later change moves all of them.
  WallTime wall_start() const { return wall_start_; }
  void set_wall_start(WallTime start) { wall_start_ = start; }
  // The same during a run. Nodes take the difference for time that has passed (Clock::skipped).
  void skip_wall_start(WallTime start) {
    date_skipped_ += Duration(start.nanoseconds - wall_start_.nanoseconds);
    wall_start_ = start;
  }
  Duration date_skipped() const { return date_skipped_; }
  void after(Duration delay, std::move_only_function<void()> action) override;

  // Calls `look` between two events, when all events up to `when` have run. It is no event itself,
  // so a run is the same with and without it, unless `look` changes something.
  void look_at(Instant when, std::function<void()> look) { looks_.emplace(when, std::move(look)); }
  void forget_looks() { looks_.clear(); }
  // Called when a process of a host has begun or ended.
  void on_life(std::function<void(const Host&)> changed) { life_changed_ = std::move(changed); }
  void life_changed(const Host& host) const {
    if (life_changed_) life_changed_(host);
  }
  // Called behind each event with the id of the host on which it ran; 0 for the world's own.
  void on_event(std::function<void(uint32_t host)> ran) { event_ran_ = std::move(ran); }
  // From now on the schedule, the network, disks and processes draw other random numbers: those of
  // this variant, which is not 0.
  void diverge(uint64_t variant);

  // Runs the next event. False when there is none left.
  bool step() { return step_until(kNever); }
  // The next event that is not later than `until`, if there is one.
  bool step_until(Instant until);
  // Runs events until virtual time reaches `until`; then it is that time.
  void run_until(Instant until);
  void run_for(Duration duration) { run_until(now_ + duration); }
  // Runs until nothing is left to happen.
  void run() {
    while (step()) {
    }
  }

  uint64_t events() const { return events_; }
  uint64_t trace_hash() const { return hash_.value(); }
  // Adds a fact to the trace hash: virtual facts only, never an address or a real time.
  void mix(uint64_t fact) { hash_.add(fact); }

  // For processes: makes `op` of `owner` fire at `when`.
  struct Owner {
    virtual ~Owner() = default;
    virtual Operations& operations() = 0;
    // The host's id stands in the bits from kHostShift on.
    virtual uint32_t owner_id() const = 0;
    static constexpr uint32_t kHostShift = 16;
    // True: keep the event back (a paused process); the owner schedules it again.
    virtual bool holds_back(OperationRef op) = 0;
  };
  void schedule(Instant when, Owner& owner, OperationRef op);
  // The owner whose event is running, or null.
  const Owner* running() const { return running_; }

 private:
  struct Event {
    Instant when;
    uint64_t sequence;
    Owner* owner;
    OperationRef op;
    bool operator<(const Event& other) const {  // the earliest on top
      return std::tie(when, sequence) > std::tie(other.when, other.sequence);
    }
  };
  class OwnEvents;

  bool refill_ready(Instant until);
  void take_look();

  Instant now_{};
  Duration date_skipped_{};
  WallTime wall_start_{1'700'000'000'000'000'000};
  uint64_t next_sequence_ = 0;
  uint64_t events_ = 0;
  Random root_random_;
  Random schedule_random_;
  Digest hash_;
  Trace trace_;
  std::priority_queue<Event> heap_;
  std::vector<Event> ready_;
  Owner* running_ = nullptr;
  std::vector<std::function<void(Host&, Env&)>> prepare_;
  std::function<void(const Host&)> life_changed_;
  std::function<void(uint32_t host)> event_ran_;
  std::multimap<Instant, std::function<void()>> looks_;
  std::unique_ptr<OwnEvents> own_events_;
  std::unique_ptr<Fabric> fabric_;
  std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace dogfs::sim
