#pragma once
// DueQueue: things in the order of a time, each at most once. A loop looks only at the front, so
// things that wait cost it nothing. Each change takes logarithmic time.

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/time.h"

namespace dogfs::nodes {

template <class Id>
class DueQueue {
 public:
  // Adds the id, or moves it to this time.
  void set(const Id& id, Instant when) {
    erase(id);
    add(id, when);
  }
  // Adds the id. An id that is already queued keeps its time.
  void add(const Id& id, Instant when) {
    if (times_.try_emplace(id, when).second) order_.emplace(when, id);
  }
  void erase(const Id& id) {
    const auto known = times_.find(id);
    if (known == times_.end()) return;
    order_.erase({known->second, id});
    times_.erase(known);
  }
  bool has_due(Instant now) const { return !order_.empty() && order_.begin()->first <= now; }
  // Takes the earliest id out, if its time has come.
  std::optional<Id> take_due(Instant now) {
    if (!has_due(now)) return std::nullopt;
    const Id id = order_.begin()->second;
    erase(id);
    return id;
  }

  bool contains(const Id& id) const { return times_.contains(id); }
  bool empty() const { return times_.empty(); }
  size_t size() const { return times_.size(); }

 private:
  std::map<Id, Instant> times_;
  std::set<std::pair<Instant, Id>> order_;
};

}  // namespace dogfs::nodes
