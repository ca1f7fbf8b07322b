#pragma once
// The oracle of replication. It compares views of the standby's bucket with the history of the
// primary's. The views come from listings that share no code with the import. Pure.

#include <array>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim {

struct ViewedVersion {
  static constexpr std::array kFactNames{"bytes", "headers", "tags", "legal hold", "retention"};
  std::string id;
  bool is_marker = false;
  int64_t modified_seconds = 0;
  std::array<std::string, kFactNames.size()> facts = {};  // each may change by itself
  bool operator==(const ViewedVersion&) const = default;
};
using BucketView = std::map<std::string, std::vector<ViewedVersion>>;  // the newest version first

// Appended files have keys with this prefix. They are outside the lag, and their times may differ.
inline constexpr std::string_view kAppendedKeyPrefix = "log";
// This key's time is changed. The standby has the time of its current version only.
inline constexpr std::string_view kTouchedKey = "touched";
// Keys and version ids with this prefix are written on the standby.
inline constexpr std::string_view kStandbysOwnPrefix = "own";

class ReplicaOracle {
 public:
  struct Promises {
    bool removes = false;
    bool copies_markers = false;
    bool hides = false;  // a key that the primary does not show is not shown by the standby
  };
  explicit ReplicaOracle(Promises promises) : promises_(promises), history_(1) {}

  // The primary's bucket after a change, and when the view was complete. Changes do not overlap.
  void add_primary(BucketView view, Instant seen);
  // A view of the standby that was complete at `seen`. Before it began, the lag had claimed every
  // change that is older than `claimed`.
  void add_standby(BucketView view, Instant claimed, Instant seen);
  const BucketView& primary() const { return history_.back().view; }
  // The id that the copy of a version has in this view of the standby.
  std::string id_of_copy(const BucketView& standby, const std::string& key,
                         const std::string& id) const;

  // These return the first flaw, or "".
  // Each change that was older than the lag was present or superseded, and each key without newer
  // changes showed the primary's object. Unless the follower removes versions, none has vanished.
  std::string judge_views() const;
  // The standby has caught up with the primary's last view.
  std::string judge_end(const BucketView& whole) const;

 private:
  struct Moment {
    BucketView view;
    Instant seen;
    Instant claimed;
    BucketView whole = {};  // of the standby, before as_compared()
  };
  // The primary's moments from the one that the lag claimed to the first after the view.
  std::span<const Moment> moments_during(const Moment& standby) const;
  std::string judge_shown(const BucketView& standby, const BucketView& primary,
                          const std::string& key) const;
  std::string judge_resting_keys(const Moment& standby) const;
  BucketView as_compared(const BucketView& standby) const;
  std::string judge_version(const Moment& standby, const std::string& key,
                            const std::string& id) const;

  const Promises promises_;
  std::vector<Moment> history_;
  std::vector<Moment> standby_;
};

const ViewedVersion* find_viewed(const BucketView& view, const std::string& key,
                                 const std::string& id);

}  // namespace dogfs::sim
