#include "nodes/chunk/shard_verdicts.h"

#include <algorithm>
#include <ranges>

#include "core/base/limits.h"
#include "core/chunk/append_disks.h"
#include "core/chunk/disks.h"
#include "core/env/env.h"
#include "nodes/chunk/heartbeat_trigger.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kDoubtsMax = 100'000;
constexpr size_t kVerdictsMax = 10'000;
constexpr int kReads = 4;  // of one that gives input and output errors
constexpr Duration kReadAgainAfter = 500ms;

}  // namespace

ShardVerdicts::ShardVerdicts(Env& env, chunk::Disks& disks, chunk::AppendDisks& logs,
                             HeartbeatTrigger& trigger)
    : env_(env), disks_(disks), logs_(logs), trigger_(trigger), changed_(env) {
  const auto hear = [this](const chunk::ShardName& name) { doubt(name); };
  disks.when_in_doubt(hear);
  logs.when_in_doubt(hear);
}

ShardVerdicts::~ShardVerdicts() {
  disks_.when_in_doubt({});
  logs_.when_in_doubt({});
}

void ShardVerdicts::doubt(const chunk::ShardName& name) {
  if (doubted_.size() >= kDoubtsMax) return;
  if (doubted_.insert(name).second) trigger_.request();
  changed_.notify();
}

Task<> ShardVerdicts::wait_for_room() {
  while (doubted_.size() >= kDoubtsMax / 2) co_await changed_.wait();
}

bool ShardVerdicts::doubt_if_outdated(const Judged& judged) {
  if (disks_.stamp(judged.name) == judged.stamp) return false;
  doubt(judged.name);
  return true;
}

ShardVerdicts::Numbered ShardVerdicts::pending(const std::function<bool(BlockId)>& wanted) {
  Numbered current;
  auto each = verdicts_.begin();
  while (each != verdicts_.end() && current.size() < limits::kVerdictsPerEntry) {
    const auto& [number, judged] = *each;
    const bool is_wanted = wanted(judged.name.block);
    if (is_wanted && doubt_if_outdated(judged)) {
      each = verdicts_.erase(each);
      continue;
    }
    if (is_wanted) current.emplace(number, judged.verdict);
    ++each;
  }
  return current;
}

std::vector<BlockId> ShardVerdicts::blocks() const {
  std::vector<BlockId> blocks;
  blocks.reserve(verdicts_.size());
  for (const auto& [number, judged] : verdicts_) blocks.push_back(judged.name.block);
  return blocks;
}

bool ShardVerdicts::any_outdated(const Numbered& told) const {
  return std::ranges::any_of(told | std::views::keys, [this](uint64_t number) {
    const auto known = verdicts_.find(number);
    return known == verdicts_.end() || disks_.stamp(known->second.name) != known->second.stamp;
  });
}

// A repair may have replaced a file while the verdict on it was under way.
void ShardVerdicts::recorded(const std::vector<uint64_t>& numbers) {
  if (numbers.empty()) return;
  for (const uint64_t number : numbers)
    if (const auto known = verdicts_.extract(number)) doubt_if_outdated(known.mapped());
  trigger_.request();
  changed_.notify();
}

// In turn, so that files which are doubted again and again keep no other waiting.
Task<> ShardVerdicts::run() {
  for (chunk::ShardName name;;) {
    while (doubted_.empty() || verdicts_.size() >= kVerdictsMax) co_await changed_.wait();
    const auto next = doubted_.upper_bound(name);
    name = next == doubted_.end() ? *doubted_.begin() : *next;
    const uint64_t stamp = disks_.stamp(name);
    const auto verdict = co_await judge(name);
    doubted_.erase(name);
    trigger_.request();
    if (!verdict) continue;
    verdicts_.emplace(++made_, Judged{name, stamp, *verdict});
  }
}

// An error may be the disk's, and pass; then another read tells. Nothing when nobody can tell now.
Task<std::optional<metadata::ShardVerdict>> ShardVerdicts::judge(chunk::ShardName name) {
  auto checksum = co_await verify(name);
  for (int i = 1; i < kReads && !checksum && checksum.error().is(Code::kIo); ++i) {
    co_await env_.sleep(kReadAgainAfter);
    checksum = co_await verify(name);
  }
  if (!checksum && (checksum.error().is(Code::kUnavailable) || checksum.error().is(Code::kNoSpace)))
    co_return std::nullopt;
  if (!checksum) {
    env_.log().warning("lost: {}", checksum.error());
    logs_.condemn(name, checksum.error());
  }
  co_return metadata::ShardVerdict{.block = name.block,
                                   .index = name.shard,
                                   .generation = name.generation,
                                   .sound = checksum.has_value(),
                                   .checksum = checksum.value_or(0)};
}

// All of it; the checksum of a shard, 0 of a log.
Task<Result<uint32_t>> ShardVerdicts::verify(chunk::ShardName name) {
  if (logs_.contains(name)) {
    CO_TRY_VOID(co_await logs_.verify(name));
    co_return 0u;
  }
  CO_TRY(facts, co_await disks_.verify(name));
  co_return facts.checksum;
}

}  // namespace dogfs::nodes
