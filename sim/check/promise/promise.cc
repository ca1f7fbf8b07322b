#include "sim/check/promise/promise.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <set>

namespace dogfs::sim {
namespace {

using Role = UsabilityRecord::Role;

// Each of a transaction's 16 steps may wait for a sync, and lost conflicts may make it four tries.
constexpr int kSyncsOfTransaction = 64;

// Judges the needs of one operation under the worst conditions of its span.
class NeedsCheck {
 public:
  // `recent` looks back for all of T, and `worst` only for the settling time.
  NeedsCheck(const UsabilityRecord& record, Conditions recent, Conditions worst, Needs needs)
      : record_(record), recent_(std::move(recent)), worst_(std::move(worst)), needs_(needs) {
    for (uint32_t id = 1; id < record.machines().size(); ++id)
      by_role_[record.machines()[id].role].push_back(id);
  }

  // `meanwhile`: the conditions while the operation ran.
  Promise of(uint32_t caller, const Conditions& meanwhile) {
    if (meanwhile.is_forming) return {"forming"};
    if (meanwhile.of(caller).any_but(
            {Hindrance::kNotStarted, Hindrance::kDown, Hindrance::kMoved, Hindrance::kHeldUp}))
      return {"own_machine"};
    fronts_ = needs_.gateway ? by_role_[Role::kGateway] : std::vector{caller};
    for (const uint32_t gateway : needs_.gateway ? fronts_ : std::vector<uint32_t>())
      if (worst_.of(gateway).any_but({Hindrance::kNotStarted, Hindrance::kHeldUp}) ||
          meanwhile.of(gateway).any_of({Hindrance::kNotStarted}) || worst_.is_cut(caller, gateway))
        return {"gateway"};
    // Another leader would be overloaded as well.
    for (const uint32_t server : by_role_[Role::kMetadata])
      if (worst_.of(server).any_of({Hindrance::kOverload})) return {"overload"};
    if (!choose_majorities()) return {"majority"};
    if (needs_.every_server && !is_all_well()) return {"named_server"};
    if (needs_.writes && !can_write()) return {"servers_for_write"};
    Promise promise = needs_.reads ? promise_of_read() : Promise();
    promise.needs_repeats =
        (is_limited_below(kPromisedTimeMin) && !is_all_well()) || may_cut_transaction_short() ||
        may_be_refused_early(caller, meanwhile) || may_have_lost_locks(caller, meanwhile);
    return promise;
  }

 private:
  // A machine that was started during the span is down, too.
  bool runs(uint32_t machine) const {
    return !worst_.of(machine).any_but(
        {Hindrance::kNoRoom, Hindrance::kDamage, Hindrance::kHeldUp});
  }
  bool is_reached(uint32_t server) const {
    return runs(server) &&
           std::ranges::none_of(fronts_, [&](uint32_t one) { return worst_.is_cut(one, server); });
  }
  bool is_sound_voter(uint32_t server) const {
    return !worst_.of(server).any_but({Hindrance::kHeldUp});
  }
  bool is_cut_from(uint32_t machine, const auto& others) const {
    return std::ranges::any_of(others, [&](uint32_t one) { return worst_.is_cut(machine, one); });
  }

  // One member suffices, since it passes requests on to its leader.
  bool reaches_any(uint32_t machine, const std::vector<uint32_t>& members) const {
    return std::ranges::any_of(members, [&](uint32_t one) { return !worst_.is_cut(machine, one); });
  }

  // Of the connected majorities of these voters, the one that reaches most chunk servers.
  std::optional<std::vector<uint32_t>> best_majority(const std::vector<uint32_t>& voters) {
    std::optional<std::vector<uint32_t>> best;
    ptrdiff_t fewest_cut = PTRDIFF_MAX;
    for (uint32_t subset = 0; subset < 1U << voters.size(); ++subset) {
      if (static_cast<size_t>(std::popcount(subset)) != voters.size() / 2 + 1) continue;
      std::vector<uint32_t> members;
      for (size_t i = 0; i < voters.size(); ++i)
        if ((subset >> i & 1) != 0) members.push_back(voters[i]);
      const auto serves = [&](uint32_t one) {
        return is_sound_voter(one) && !is_cut_from(one, members);
      };
      const auto is_served = [&](uint32_t front) { return reaches_any(front, members); };
      if (!std::ranges::all_of(members, serves) || !std::ranges::all_of(fronts_, is_served))
        continue;
      const ptrdiff_t cut = std::ranges::count_if(
          by_role_[Role::kChunk], [&](uint32_t server) { return !reaches_any(server, members); });
      if (cut >= fewest_cut) continue;
      fewest_cut = cut;
      best = std::move(members);
    }
    return best;
  }

  // Also finds the chunk servers that reach the caller, those majorities and each other.
  bool choose_majorities() {
    std::set<uint32_t> chosen;
    std::vector<uint32_t> heard = by_role_[Role::kChunk];
    for (const std::vector<uint32_t>& voters : worst_.voters) {
      const auto majority = best_majority(voters);
      if (!majority) return false;
      chosen.insert(majority->begin(), majority->end());
      std::erase_if(heard, [&](uint32_t server) { return !reaches_any(server, *majority); });
    }
    // The leaders of two groups may have to talk.
    if (std::ranges::any_of(chosen, [&](uint32_t one) { return is_cut_from(one, chosen); }))
      return false;
    for (const uint32_t server : heard)
      if (is_reached(server) && !is_cut_from(server, usable_)) usable_.push_back(server);
    return true;
  }

  bool is_limited_below(Duration time) const {
    return std::ranges::any_of(fronts_, [this, time](uint32_t front) {
      return record_.machines()[front].patience < time;
    });
  }
  bool may_cut_transaction_short() const {
    const Duration longest =
        kPromisedRoundTrips * worst_.round_trip + kSyncsOfTransaction * worst_.sync;
    return worst_.has_several_groups &&
           is_limited_below(std::min<Duration>(longest, kPromisedTimeMin));
  }
  // A client does not wait again for a group that has failed it. The group has T to elect a leader.
  bool may_be_refused_early(uint32_t caller, const Conditions& meanwhile) const {
    return meanwhile.has_several_groups && meanwhile.changes_groups &&
           has_just_regained_majority(caller, meanwhile);
  }
  bool has_just_regained_majority(uint32_t caller, const Conditions& meanwhile) const {
    return recent_ != worst_ &&
           NeedsCheck(record_, recent_, recent_, needs_).of(caller, meanwhile).broken_need ==
               "majority";
  }
  // A caller whose own time limit is below T cannot wait for a failover, for the first election of
  // a new group, or for a mount's lease.
  bool is_all_well() {
    const auto is_well = [this](uint32_t machine) {
      if (is_long_gone(machine)) return true;
      const auto parts = [&](uint32_t server) {
        return !is_long_gone(server) && recent_.is_cut(machine, server);
      };
      return !recent_.of(machine).any_but({Hindrance::kNotStarted, Hindrance::kHeldUp}) &&
             !worst_.of(machine).any_of({Hindrance::kHeldUp}) &&
             std::ranges::none_of(fronts_, parts) &&
             std::ranges::none_of(by_role_[Role::kMetadata], parts);
    };
    const auto is_gone = [this](uint32_t machine) { return is_long_gone(machine); };
    return !worst_.changes_groups && std::ranges::all_of(by_role_[Role::kMetadata], is_well) &&
           std::ranges::all_of(by_role_[Role::kMount], is_well) && !has_moved(fronts_) &&
           ((!needs_.reads && !needs_.writes) ||
            (std::ranges::all_of(lost_servers(), is_gone) && !has_moved(by_role_[Role::kChunk])));
  }
  bool has_moved(const std::vector<uint32_t>& machines) const {
    return std::ranges::any_of(
        machines, [this](uint32_t one) { return recent_.of(one).any_of({Hindrance::kMoved}); });
  }
  // A mount that was out of touch gives EIO to the programs whose locks others have taken.
  // It learns of that loss only when the cluster answers again.
  bool may_have_lost_locks(uint32_t caller, const Conditions& meanwhile) {
    const auto was_out_of_touch = [&](const Conditions& then) {
      const auto is_cut = [&](uint32_t server) { return then.is_cut(caller, server); };
      return then.of(caller).any_of({Hindrance::kPaused}) ||
             std::ranges::all_of(by_role_[Role::kMetadata], is_cut);
    };
    return record_.machines()[caller].role == Role::kMount &&
           (was_out_of_touch(recent_) ||
            (has_just_regained_majority(caller, meanwhile) &&
             was_out_of_touch(record_.worst(record_.range(Instant(), kNever)))));
  }
  // Every failover from such a machine is over, but nobody can ask it.
  bool is_long_gone(uint32_t machine) const {
    return !needs_.every_server && worst_.of(machine).any_of({Hindrance::kLongDown}) &&
           !recent_.of(machine).any_of({Hindrance::kDown});
  }

  bool has_moved_majority() {
    const std::vector<uint32_t>& servers = by_role_[Role::kMetadata];
    return 2 * std::ranges::count_if(servers, [this](uint32_t one) { return has_moved({one}); }) >
           std::ssize(servers);
  }
  bool can_write() {
    const auto lacks_room = [this](uint32_t one) {
      return worst_.of(one).any_of({Hindrance::kNoRoom});
    };
    // After a move, a chunk server and the leader have T to find each other.
    const auto takes_shards = [&](uint32_t one) {
      return !std::ranges::binary_search(worst_.of_other_class, one) && !lacks_room(one) &&
             !has_moved({one}) && !has_moved_majority();
    };
    const bool any_is_full = std::ranges::any_of(by_role_[Role::kChunk], lacks_room);
    return std::ranges::count_if(usable_, takes_shards) >=
           (any_is_full ? worst_.write_servers : worst_.stand_in_servers);
  }

  std::vector<uint32_t> lost_servers() {
    std::vector<uint32_t> lost = by_role_[Role::kChunk];
    std::erase_if(lost, [this](uint32_t server) {
      return std::ranges::binary_search(usable_, server) ||
             (worst_.of(server).any_of({Hindrance::kNotStarted}) &&
              !worst_.of(server).any_but({Hindrance::kNotStarted}));
    });
    return lost;
  }

  Promise promise_of_read() {
    Promise promise{.broken_need = {}, .lost_servers = lost_servers()};
    const auto damaged = std::ranges::count_if(
        usable_, [this](uint32_t one) { return worst_.of(one).any_of({Hindrance::kDamage}); });
    promise.depends_on_blocks = std::ssize(promise.lost_servers) + damaged > worst_.spare_servers;
    return promise;
  }

  const UsabilityRecord& record_;
  const Conditions recent_;
  const Conditions worst_;
  const Needs needs_;
  std::map<Role, std::vector<uint32_t>> by_role_;
  std::vector<uint32_t> fronts_;  // the machines that ask the servers
  std::vector<uint32_t> usable_;  // chunk servers, in order
};

}  // namespace

Needs needs_of(std::string_view kind) {
  constexpr std::string_view kKindsOfMetadata[] = {"stat",      "list", "mkdir",         "remove",
                                                   "set_quota", "use",  "set_attributes"};
  if (std::ranges::count(kKindsOfMetadata, kind) > 0) return kOnlyMetadata;
  return {.reads = kind != "put",
          .writes = kind != "get" && kind != "s3_get" && kind != "open_read",
          .gateway = kind.starts_with("s3_")};
}

UsabilityRecord::Range PromiseRule::span(Instant began, Instant ended) const {
  return record_.range(began - settling_time(record_.at(began).round_trip), ended);
}

Conditions PromiseRule::conditions(Instant began, Instant ended) const {
  return record_.worst(span(began, ended));
}

const Promise& PromiseRule::promise(uint32_t caller, Needs needs, Instant began, Instant ended) {
  const UsabilityRecord::Range whole = span(began, ended);
  const UsabilityRecord::Range own = record_.range(began, ended);
  const UsabilityRecord::Range recent =
      record_.range(began - promised_time(record_.at(began).round_trip), ended);
  const auto [place, is_new] = known_.try_emplace({caller, needs, whole, own.first, recent.first});
  if (is_new)
    place->second = NeedsCheck(record_, record_.worst(recent), record_.worst(whole), needs)
                        .of(caller, record_.worst(own));
  return place->second;
}

Duration PromiseRule::time_limit(uint32_t caller, Instant began, Instant ended) const {
  const auto may_carry_its_bytes = [&](uint32_t machine) {
    const Role role = record_.machines()[machine].role;
    return machine == caller || (role != Role::kClient && role != Role::kMount);
  };
  return promised_time(record_.at(began).round_trip) +
         record_.busy_time(may_carry_its_bytes, began, ended);
}

}  // namespace dogfs::sim
