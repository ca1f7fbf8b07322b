#pragma once
// VerdictCache: the outcomes of the access decision for one Caller, whose value never changes. The
// cache has the same lifetime as that Caller. One thread.
//
// Nobody invalidates an entry. The decision is pure and reports the inputs that it has read, and an
// entry serves only a question with the same inputs: the same Bucket value, the same beginning of
// the key, and the same values of each condition key. So the outcome is always that of
// decide_access(), and one entry serves all files that the policies treat alike.

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "nodes/access/decision.h"

namespace dogfs::nodes {

class VerdictCache {
 public:
  static constexpr size_t kEntriesMax = 64;       // beyond this, the least recently used is evicted
  static constexpr size_t kEntryBytesMax = 1024;  // limit on an entry's key and facts
  // The most cache entries that differ only in condition values. This bounds the cost of a miss.
  static constexpr size_t kVariantsMax = 4;

  // Returns the cached outcome, or computes it. `bucket` is the question's bucket, and is not null.
  AccessVerdict::Outcome decide(const AccessQuestion& question, const BucketPointer& bucket);
  size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    std::weak_ptr<const Bucket> bucket;  // weak, so that no other bucket reuses its identity
    std::string action;
    AccessQuestion::Object object;
    bool assumes_object;
    bool has_key;
    std::string key_prefix;  // the entry serves the longer keys that begin with it
    std::vector<AccessBasis::Fact> facts;
    AccessVerdict::Outcome outcome;

    bool covers(const AccessQuestion& question, const BucketPointer& asked_bucket) const;
    bool has_facts_of(const AccessQuestion& question) const;
  };

  AccessVerdict::Outcome decide_uncached(AccessQuestion question, const BucketPointer& bucket);

  std::list<Entry> entries_;  // the most recently used entry first
};

}  // namespace dogfs::nodes
