#include "sim/run/workloads/aging/aged_snapshots.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/placement/growth_room.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/check/content.h"
#include "sim/run/workloads/aging/aged_services.h"

namespace dogfs::sim {
namespace {

constexpr const char* kLastingDirectory = "/aged-files/d0";
constexpr const char* kLastingSnapshot = "first-day";
constexpr uint64_t kAgedWeekSeconds = uint64_t{7} * 24 * 3600;

Task<Result<void>> keep_listed_page(std::vector<nodes::StoredFile>* all,
                                    std::vector<nodes::StoredFile> page) {
  all->insert(all->end(), page.begin(), page.end());
  co_return Result<void>();
}

Task<Result<std::vector<nodes::StoredFile>>> list_aged_tree(nodes::Client& client,
                                                            std::string path) {
  std::vector<nodes::StoredFile> all;
  const auto walked = co_await nodes::walk_stored_files(
      client, std::move(path), {std::bind_front(keep_listed_page, &all), {}});
  if (!walked && !walked.error().is(Code::kNotFound)) co_return fail(walked.error());
  co_return all;
}

}  // namespace

std::vector<metadata::ScheduleSnapshots> AgedSnapshots::schedules() const {
  const std::string keep = std::to_string(run_.scenario.aging.snapshots);
  std::vector<metadata::ScheduleSnapshots> all{{kAgedDirectory, 2 * kAgedWeekSeconds, keep}};
  if (run_.scenario.aging.services) all.push_back({kAgedObjects, 4 * kAgedWeekSeconds, keep});
  return all;
}

Task<> AgedSnapshots::begin() {
  for (;; co_await clients_.env.sleep(kAgedRetryPause)) {
    const auto made = co_await nodes::create_tree_snapshot(clients_.client,
                                                           {kLastingDirectory, kLastingSnapshot});
    if (made || made.error().is(Code::kExists)) break;
  }
  for (const metadata::ScheduleSnapshots& schedule : schedules())
    while (!co_await procedures::schedule_snapshots(clients_.client, schedule))
      co_await clients_.env.sleep(kAgedRetryPause);
}

// An empty path stands for all directories of the aging workload.
Task<Result<void>> AgedSnapshots::delete_snapshots(std::string path) {
  CO_TRY(all, co_await nodes::list_tree_snapshots(clients_.client));
  for (const metadata::TreeSnapshot& snapshot : all)
    if (path.empty() ? snapshot.path.starts_with("/aged-") : snapshot.path == path)
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients_.client, snapshot.number, true));
  co_return Result<void>();
}

Task<> AgedSnapshots::make_room() {
  while (!co_await delete_snapshots(kAgedDirectory)) co_await clients_.env.sleep(kAgedRetryPause);
}

Task<Result<void>> AgedSnapshots::check_lasting() {
  CO_TRY(snapshot,
         co_await nodes::find_tree_snapshot(clients_.client, kLastingDirectory, kLastingSnapshot));
  const auto reader = clients_.client.at_snapshot(snapshot.number);
  CO_TRY(listing, co_await list_aged_tree(*reader, snapshot.path));
  for (const nodes::StoredFile& file : listing) {
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await reader->get(file.path, sink, {}));
    if (sink.bytes != make_bytes(file.length, *files_.content_of(file.path)).text())
      run_.violations.add(Oracle::kWrongBytes, "{} has changed in its snapshot", file.path);
  }
  co_return Result<void>();
}

Task<> AgedSnapshots::end() {
  if (run_.scenario.aging.snapshots > 0)
    co_await demand_aged_read(run_, clients_.env, "the first snapshot",
                              [this] { return check_lasting(); });
  for (const metadata::ScheduleSnapshots& schedule : schedules())
    for (;; co_await clients_.env.sleep(kAgedRetryPause)) {
      const auto removed =
          co_await procedures::remove_schedule(clients_.client, {.name = schedule.directory});
      if (removed || removed.error().is(Code::kNotFound)) break;
    }
  while (!co_await delete_snapshots("")) co_await clients_.env.sleep(kAgedRetryPause);
}

// A cut file is a prefix of its content, so the longest file of a content counts.
void AgedSnapshots::count(const Listing& listing, std::map<uint64_t, uint64_t>& needs) const {
  const auto usual = *placement::Policy::parse(run_.scenario.cluster.policy);
  for (const nodes::StoredFile& file : listing) {
    const auto content = files_.content_of(file.path);
    const auto policy = content ? files_.converted_to() : file.layout.policy;
    uint64_t& need = needs[content.value_or(file.handle.file.value)];
    need = std::max(need, placement::bytes_on_disks(file.length, policy.value_or(usual)));
  }
}

Task<Result<uint64_t>> AgedSnapshots::needed_bytes() {
  std::map<uint64_t, uint64_t> needs;  // by the seed of a content, or else the id of a file
  for (const char* path : {"/", "/.trash"}) {
    CO_TRY(live, co_await list_aged_tree(clients_.client, path));
    count(live, needs);
  }
  CO_TRY(all, co_await nodes::list_tree_snapshots(clients_.client));
  for (const metadata::TreeSnapshot& snapshot : all) {
    if (!listed_.contains(snapshot.number)) {
      const auto reader = clients_.client.at_snapshot(snapshot.number);
      CO_TRY(listing, co_await list_aged_tree(*reader, snapshot.path));
      listed_[snapshot.number] = std::move(listing);
    }
    count(listed_[snapshot.number], needs);
  }
  uint64_t sum = 0;
  for (const auto& [content, bytes] : needs) sum += bytes;
  co_return sum;
}

}  // namespace dogfs::sim
