#include "sim/run/workloads/mounts/mount_record.h"

#include <algorithm>
#include <cerrno>

#include "core/namespace/api/cluster_version.h"
#include "sim/check/content.h"
#include "sim/check/encryption/secrecy.h"

namespace dogfs::sim::posix {
namespace {

// The versioned bucket comes last, so that new_place() can leave it out.
constexpr std::string_view kBuckets[] = {kPlainBucket, kEncryptedBucket, kVersionedBucket};
constexpr uint64_t kJournalBytesMax = 24 << 10;

}  // namespace

// The four in-place files test inline data, truncation, merged fragments, and a tree of extents.
MountRecord::MountRecord(const RunClock& clock, const Scenario& scenario, Random random,
                         Violations& found)
    : violations(found), clock_(clock), random_(random), fault_free_from_(calm_from(scenario)) {
  tables.push_back({new_place("table"), 400, true});
  tables.push_back({new_place("table"), 80 << 10, true});
  tables.push_back({new_place("table"), 96 << 10});
  tables.push_back({new_place("table"), 1500 << 10});
  ledgers.push_back({new_place("ledger"), true});
  ledgers.push_back({new_place("ledger"), false});
  for (const std::string_view bucket : kBuckets)
    documents.push_back({{std::string(bucket), "document"}});
  notes = {new_place("notes")};
  const ClusterShape& shape = scenario.cluster;
  const uint32_t version =
      shape.groups.upgrade_at ? 0 : shape.version.value_or(shape.older_build.value_or(UINT32_MAX));
  keeps_acls = version >= metadata::kProtectionVersion;
  keeps_open_logs = version >= metadata::kNeededDataVersion && scenario.expect.durable;
}

TestPath MountRecord::new_place(std::string_view stem, uint64_t buckets) {
  return {std::string(kBuckets[random_.below(buckets)]), fmt::format("{}-{}", stem, next_number())};
}

Instant MountRecord::now() { return last_time_ = std::max(clock_.now(), last_time_ + 1ns); }

Buffer MountRecord::new_bytes(const TestPath& place, uint64_t length) {
  const uint64_t number = next_number();
  if (place.bucket != kEncryptedBucket) return make_bytes(length, number);
  const Buffer name = make_bytes(std::min<uint64_t>(length, LogModel::kNameBytes), number);
  return Buffer::join(std::array{name, make_marked_bytes(length - name.size(), next_number())});
}

AppendOnlyFile& MountRecord::current_journal() {
  if (journals.empty() || journals.back().length >= kJournalBytesMax)
    journals.push_back({new_place("journal")});
  return journals.back();
}

AppendOnlyFile& MountRecord::add_log() {
  return logs.emplace_back(AppendOnlyFile{new_place("log")});
}

// Avoids the versioned bucket, where links are refused and removed files keep their directories.
NameTestDirectory& MountRecord::current_name_directory() {
  if (name_directories.empty() || name_directories.back().model.is_used_up())
    name_directories.push_back({new_place("room", 2)});
  return name_directories.back();
}

void MountRecord::check_program_outcome(std::string_view program, Instant began,
                                        const mount::ErrnoResult<>& outcome, Needs needs) {
  ++tally[outcome ? "mount_programs" : "mount_programs_failed"];
  if (outcome) return;
  const int error = outcome.error();
  const bool is_outage = error == EIO || error == ESTALE;
  const Code code = is_outage         ? Code::kUnavailable
                    : error == ENOSPC ? Code::kNoSpace
                                      : Code::kInvalid;
  if (errors->judge(program, began, {code, fmt::format("errno {}", error)}, {}, needs) &&
      is_outage && began >= fault_free_from_)
    violations.add(Oracle::kPosixModel, "{}, from {} on, failed with errno {} in a sound cluster",
                   program, in_seconds(began), error);
}

void MountRecord::find_violations() {
  for (const InPlaceFile& table : tables) table.model.find_violations(table.path(), violations);
  for (const auto* all : {&journals, &logs})
    for (const AppendOnlyFile& log : *all) log.model.find_violations(log.path(), violations);
  for (const NativeLog& log : native_logs) log.model.find_violations(log.path(), violations);
  for (const CounterFile& ledger : ledgers)
    for (size_t counter = 0; counter < ledger.counters.size(); ++counter) {
      ledger.counters[counter].find_violations(ledger.path(), violations);
      ledger.journals[counter].find_violations(ledger.journal(counter).path(), violations);
    }
  for (const Document& document : documents)
    document.model.find_violations(document.path(), violations);
  notes.stat.find_violations("the status of " + notes.path(), violations);
  notes.xattr.find_violations("the attribute of " + notes.path(), violations);
  for (const NameTestDirectory& room : name_directories) {
    const Verdict verdict = room.model.find_violations(room.path(), violations);
    ++tally[verdict == Verdict::kUndecided ? "mount_rooms_undecided" : "mount_rooms"];
  }
}

std::string value_of(std::string_view bytes) {
  return fmt::format("{} bytes, {:016x}", bytes.size(), content_of(bytes).digest);
}

std::string value_of(uint32_t mode, WallTime modified) {
  return fmt::format("mode {:o}, time {}", mode, modified.nanoseconds);
}

}  // namespace dogfs::sim::posix
