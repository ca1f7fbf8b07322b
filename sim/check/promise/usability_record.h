#pragma once
// UsabilityRecord: which machines and paths of a run were usable at which time. It holds facts of
// the world, and none of the product's own opinions on its peers. Machines are known by the ids of
// their hosts. Pure.

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim {

enum class Hindrance : uint8_t {
  kNotStarted,  // it has never run, so it holds nothing
  kDown,
  kLongDown,  // instead, once it has been down for T
  kMoved,     // it has just got a new address
  kPaused,
  kSlowProcessor,
  kOverload,  // it gets more work than its sound processor can do
  kDisk,      // fails, stalls or is slow
  kNetwork,   // a firewall, or a slow name server
  kKey,       // its certificate or its master key is missing or revoked
  kSkippedTime,
  kHeldUp,  // one of its tasks is stalled; or it is a mount whose leases may have to run out
  kNoRoom,  // its disk is nearly full, or an operator empties it
  kDamage,  // some of its stored bytes were destroyed
};

class Hindrances {
 public:
  constexpr Hindrances(std::initializer_list<Hindrance> all = {}) {
    for (const Hindrance one : all) add(one);
  }
  constexpr void add(Hindrance one, bool applies = true) {
    bits_ |= applies ? 1U << std::to_underlying(one) : 0U;
  }
  constexpr void add(Hindrances more) { bits_ |= more.bits_; }
  constexpr bool any_of(Hindrances some) const { return (bits_ & some.bits_) != 0; }
  constexpr bool any_but(Hindrances some = {}) const { return (bits_ & ~some.bits_) != 0; }
  bool operator==(const Hindrances&) const = default;

 private:
  uint32_t bits_ = 0;
};

// The world at one moment, or the worst of it during a span.
struct Conditions {
  using Pair = std::pair<uint32_t, uint32_t>;  // the lower id first

  std::vector<Hindrances> machines;           // by id
  std::vector<Pair> cut;                      // sorted; blocked or impaired in either direction
  std::vector<std::vector<uint32_t>> voters;  // sorted; each set needs a majority
  Duration round_trip{};                      // the longest, without faults and queues
  Duration sync{};  // the longest of the metadata servers' disks, without queues
  // By the cluster's storage policy: the chunk servers that a write needs, also with stand-in
  // replicas, and how many servers every acknowledged block can spare.
  uint32_t write_servers = 0;
  uint32_t stand_in_servers = 0;
  uint32_t spare_servers = 0;
  std::vector<uint32_t> of_other_class = {};  // sorted; chunk servers that this policy cannot use
  bool is_forming = false;                    // the first chunk servers have not all joined
  bool changes_groups = false;  // a metadata group is new, or changes its members or leader
  bool has_several_groups = false;
  bool has_old_version = false;  // the cluster awaits its upgrade

  Hindrances of(uint32_t machine) const {
    return machine < machines.size() ? machines[machine] : Hindrances{Hindrance::kNotStarted};
  }
  bool is_cut(uint32_t one, uint32_t other) const;
  void worsen(const Conditions& other);
  bool operator==(const Conditions&) const = default;
};

class UsabilityRecord {
 public:
  enum class Role : uint8_t { kClient, kMetadata, kChunk, kGateway, kMount };
  struct Machine {
    std::string name;
    Role role = Role::kClient;
    Duration patience{};  // the time limit of its own calls
  };
  // The periods that a span touches: equal ranges have equal conditions.
  using Range = std::pair<size_t, size_t>;

  // Ids count from 1, in the order of these calls.
  void add(Machine machine) { machines_.push_back(std::move(machine)); }
  void set_patience(uint32_t machine, Duration limit) { machines_.at(machine).patience = limit; }
  const std::vector<Machine>& machines() const { return machines_; }
  // Returns 0 for an unknown name.
  uint32_t id_of(std::string_view name) const;

  // A change may have come at any time since the last call, so both conditions count for that time.
  void note(Instant now, const Conditions& conditions);
  // The machine's own link was busy with queued bytes for `time`, until now.
  void note_busy_link(uint32_t machine, Instant now, Duration time);

  // These need an earlier call of note().
  Range range(Instant from, Instant until) const;
  Conditions worst(Range range) const;
  const Conditions& at(Instant when) const { return periods_[range(when, when).first].conditions; }
  // The time for which the link of at least one machine that `counts` was busy.
  Duration busy_time(const std::function<bool(uint32_t)>& counts, Instant from,
                     Instant until) const;

 private:
  struct Period {
    Instant from, until;
    Conditions conditions;
  };
  struct BusyLink {
    Instant until;
    Duration time;
    uint32_t machine;
  };

  std::vector<Machine> machines_{1};
  std::vector<Period> periods_;
  std::vector<BusyLink> busy_;  // in the order of their times
};

}  // namespace dogfs::sim
