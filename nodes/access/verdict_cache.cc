#include "nodes/access/verdict_cache.h"

#include <algorithm>
#include <utility>

#include "core/s3/policy/policy_keys.h"

namespace dogfs::nodes {
namespace {

size_t bytes_of_basis(const AccessBasis& basis) {
  size_t bytes = basis.key_bytes;
  for (const AccessBasis::Fact& fact : basis.facts) {
    bytes += sizeof(fact) + fact.key.size();
    for (const std::string& value : fact.values) bytes += sizeof(std::string) + value.size();
  }
  return bytes;
}

}  // namespace

bool VerdictCache::Entry::covers(const AccessQuestion& question,
                                 const BucketPointer& asked_bucket) const {
  if (object != question.object || assumes_object != question.assumes_object ||
      has_key == question.key.empty() || action != question.action)
    return false;
  if (bucket.lock() != asked_bucket) return false;
  return !has_key ||
         (question.key.size() > key_prefix.size() && question.key.starts_with(key_prefix));
}

bool VerdictCache::Entry::has_facts_of(const AccessQuestion& question) const {
  return std::ranges::all_of(facts, [&](const AccessBasis::Fact& fact) {
    return condition_values_of(question, fact.key) == fact.values;
  });
}

AccessVerdict::Outcome VerdictCache::decide(const AccessQuestion& question,
                                            const BucketPointer& bucket) {
  if (!question.version.empty()) return decide_access(question).outcome;
  size_t variants = 0;
  for (auto entry = entries_.begin(); entry != entries_.end(); ++entry) {
    if (!entry->covers(question, bucket)) continue;
    if (entry->has_facts_of(question)) {
      entries_.splice(entries_.begin(), entries_, entry);
      return entry->outcome;
    }
    if (++variants < kVariantsMax) continue;
    entries_.erase(entry);
    break;
  }
  return decide_uncached(question, bucket);
}

AccessVerdict::Outcome VerdictCache::decide_uncached(AccessQuestion question,
                                                     const BucketPointer& bucket) {
  AccessBasis basis;
  question.basis = &basis;
  const AccessVerdict::Outcome outcome = decide_access(question).outcome;
  const bool has_read_whole_key = !question.key.empty() && basis.key_bytes >= question.key.size();
  if (has_read_whole_key || bytes_of_basis(basis) > kEntryBytesMax) return outcome;
  if (entries_.size() == kEntriesMax) entries_.pop_back();
  entries_.push_front({.bucket = bucket,
                       .action = std::string(question.action),
                       .object = question.object,
                       .assumes_object = question.assumes_object,
                       .has_key = !question.key.empty(),
                       .key_prefix = std::string(question.key.substr(0, basis.key_bytes)),
                       .facts = std::move(basis.facts),
                       .outcome = outcome});
  return outcome;
}

}  // namespace dogfs::nodes
