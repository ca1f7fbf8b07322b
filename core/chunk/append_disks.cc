#include "core/chunk/append_disks.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/chunk/disks.h"
#include "core/env/nursery.h"
#include "core/env/shortage.h"

namespace dogfs::chunk {
namespace {

// A disk that works says where its logs are after a passing error or two. It is waited for, since
// whoever asks for a log of it meanwhile must not hear that there is none.
constexpr int kOpenAttempts = 5;
constexpr Duration kOpenPause = 500ms;

Task<Result<std::unique_ptr<AppendLogs>>> open_logs(Env& env, Disks& disks, size_t disk,
                                                    int attempts = kOpenAttempts) {
  for (int attempt = 1;; ++attempt) {
    auto logs =
        co_await AppendLogs::open(disks.env(disk), disks.path(disk), disks.identity().cluster);
    const bool is_short = !logs && logs.error().is(Code::kUnavailable);  // not the disk
    const bool passing = !logs && logs.error().is(Code::kIo) && !disks.failed(disk);
    if (!is_short && (!passing || attempt == attempts)) co_return logs;
    co_await env.sleep(kOpenPause);
  }
}

}  // namespace

Task<Result<std::unique_ptr<AppendDisks>>> AppendDisks::open(Env& env, Disks& disks) {
  std::unique_ptr<AppendDisks> all(new AppendDisks(env, disks));
  Error last{Code::kIo, "no disk works"};
  bool any = false;
  for (size_t i = 0; i < disks.count(); ++i) {
    all->logs_.emplace_back();
    if (disks.failed(i)) continue;
    auto logs = co_await open_logs(env, disks, i);
    if (logs) {
      all->logs_.back() = std::move(*logs);
      any = true;
    } else {
      env.log().warning("{} takes no append logs yet: {}", disks.name(i), logs.error());
      last = std::move(logs).error();
    }
  }
  if (!any) co_return fail(std::move(last));
  co_return std::move(all);
}

Task<> AppendDisks::run() {
  co_await nursery(env_, [this](Nursery& children) { return keep(children); });
}

Task<> AppendDisks::keep(Nursery& children) {
  struct Leave {
    AppendDisks& disks;
    ~Leave() { disks.children_ = nullptr; }
  } leave{*this};
  children_ = &children;
  for (size_t i = 0; i < logs_.size(); ++i)
    children.spawn(logs_[i] ? logs_[i]->run() : open_late(children, i));
  Event never(env_);
  co_await never.wait();
}

Task<> AppendDisks::open_late(Nursery& children, size_t disk) {
  while (!disks_.failed(disk) && !logs_[disk]) {
    auto logs = co_await open_logs(env_, disks_, disk, 1);
    if (logs && !disks_.failed(disk) && !logs_[disk]) {
      logs_[disk] = std::move(*logs);
      logs_[disk]->when_in_doubt(doubt_);
      children.spawn(logs_[disk]->run());
      co_return;
    }
    co_await env_.sleep(kOpenPause);
  }
}

AppendLogs* AppendDisks::holder(const ShardName& name) const {
  return holder_except(nullptr, name);
}

// A disk holds a log from the moment it begins to make it.
AppendLogs* AppendDisks::holder_except(const AppendLogs* other, const ShardName& name) const {
  for (size_t i = 0; i < logs_.size(); ++i) {
    AppendLogs* logs = logs_[i].get();
    if (logs == nullptr || logs == other || disks_.failed(i)) continue;
    if (logs->contains(name) || logs->is_busy(name)) return logs;
  }
  return nullptr;
}

Task<Result<AppendLogs*>> AppendDisks::sole_holder(ShardName name) {
  for (;;) {
    AppendLogs* first = holder(name);
    if (first != nullptr && first->is_busy(name)) {
      co_await first->wait_for_a_turn();
      continue;
    }
    AppendLogs* second = holder_except(first, name);
    if (first == nullptr || second == nullptr) co_return first;
    const auto merged = co_await merge(*first, *second, name);
    // Another caller may have merged them meanwhile.
    if (!merged && first->contains(name) && second->contains(name)) co_return fail(merged.error());
  }
}

// A file that cannot be read may be the longer one, so the other does not answer in its place.
Task<Result<void>> AppendDisks::merge(AppendLogs& first, AppendLogs& second, ShardName name) {
  for (AppendLogs* logs : {&second, &first}) {
    const auto log = co_await logs->find(name);
    if (log) continue;
    if (!log.error().is(Code::kNotFound)) co_return fail(log.error());
    co_return co_await logs->remove(name);
  }
  co_return co_await settle(first, second, name);
}

Error AppendDisks::not_here(const ShardName& name) const {
  for (size_t i = 0; i < logs_.size(); ++i)
    if (!logs_[i] && !disks_.failed(i))
      return {Code::kIo, fmt::format("{} did not say yet whether it has the log of {}",
                                     disks_.name(i), describe(name))};
  return {Code::kNotFound, fmt::format("the log of {} is not here", describe(name))};
}

Task<Result<std::shared_ptr<AppendLog>>> AppendDisks::find(ShardName name) {
  CO_TRY(logs, co_await sole_holder(name));
  if (logs == nullptr) co_return fail(not_here(name));
  co_return co_await logs->find(name);
}

std::shared_ptr<AppendLog> AppendDisks::find_at_once(const ShardName& name) {
  AppendLogs* logs = holder(name);
  if (logs == nullptr || holder_except(logs, name) != nullptr) return nullptr;
  return logs->find_at_once(name);
}

Task<Result<std::shared_ptr<AppendLog>>> AppendDisks::find_or_create(AppendOrigin origin,
                                                                     uint64_t bytes) {
  CO_TRY(logs, co_await sole_holder(origin.identity.name));
  if (logs == nullptr) {
    // One that is made now would stand for the one that is there.
    if (Error missing = not_here(origin.identity.name); missing.is(Code::kIo))
      co_return fail(std::move(missing));
    // The leader places a replica by the free bytes of all disks together, and would place it here
    // again after a refusal. The emptiest disk has at least its share of those bytes.
    auto index = disks_.choose(bytes);
    if (!index && bytes <= limits::kBlockBytesMin) index = disks_.choose(bytes / disks_.count());
    if (!index) co_return fail(std::move(index).error());
    logs = logs_[*index].get();
  }
  co_return co_await logs->find_or_create(origin);
}

Task<Result<void>> AppendDisks::verify(ShardName name, AppendLog::Pause pause, bool may_doubt) {
  CO_TRY(logs, co_await sole_holder(name));
  if (logs == nullptr) co_return fail(not_here(name));
  auto sound = co_await logs->verify(name, std::move(pause));
  if (!sound && may_doubt && doubt_ && !is_shortage(sound.error())) doubt_(name);
  co_return sound;
}

void AppendDisks::condemn(const ShardName& name, Error damage) {
  if (AppendLogs* logs = holder(name)) logs->condemn(name, std::move(damage));
}

void AppendDisks::when_in_doubt(std::function<void(const ShardName&)> doubt) {
  doubt_ = std::move(doubt);
  for (const auto& logs : logs_)
    if (logs) logs->when_in_doubt(doubt_);
}

std::vector<ShardName> AppendDisks::names(size_t disk) const {
  if (!logs_[disk] || disks_.failed(disk)) return {};
  return logs_[disk]->names();
}

Task<Result<void>> AppendDisks::remove(ShardName name) {
  AppendLogs* logs = holder(name);
  if (logs == nullptr) co_return fail(not_here(name));
  for (; logs != nullptr; logs = holder(name)) {
    auto removed = co_await logs->remove(name);
    if (!removed && (logs->contains(name) || !removed.error().is(Code::kNotFound)))
      co_return removed;
  }
  co_return Result<void>();
}

void AppendDisks::remove_on_return(const ShardName& name) {
  for (size_t i = 0; i < logs_.size(); ++i)
    if (logs_[i] && disks_.failed(i) && logs_[i]->contains(name)) unwanted_.insert(name);
}

Task<Result<std::vector<ShardName>>> AppendDisks::reopen(size_t disk) {
  CO_TRY(logs, co_await open_logs(env_, disks_, disk));
  if (children_ == nullptr) co_return fail(Code::kUnavailable, "this server is stopping");
  std::set<ShardName> names;
  for (const ShardName& name : logs->names()) names.insert(name);
  if (logs_[disk]) {
    for (const ShardName& name : logs_[disk]->names()) names.insert(name);
    logs_[disk]->forget_all();
    former_.push_back(std::move(logs_[disk]));
  }
  logs_[disk] = std::move(logs);
  logs_[disk]->when_in_doubt(doubt_);
  children_->spawn(logs_[disk]->run());
  co_await env_.sleep(kOpenPause);  // run() has begun then
  co_return std::vector(names.begin(), names.end());
}

bool AppendDisks::is_settled(size_t disk) const {
  return std::ranges::none_of(logs_[disk]->names(), [this](const ShardName& name) {
    return contains(name) || unwanted_.contains(name);
  });
}

Task<Result<void>> AppendDisks::settle_stand_ins(size_t disk) {
  AppendLogs& returned = *logs_[disk];
  for (const ShardName& name : returned.names()) {
    if (unwanted_.contains(name)) {
      CO_TRY_VOID(co_await returned.remove(name));
      unwanted_.erase(name);
    } else if (AppendLogs* stand_in = holder(name)) {
      CO_TRY_VOID(co_await settle(returned, *stand_in, name));
    }
  }
  co_return Result<void>();
}

// Logs of one name hold the same entries as far as the shorter one goes. So the longer one has all
// that this server acknowledged, and with the higher seal it refuses all that was promised.
Task<Result<void>> AppendDisks::settle(AppendLogs& returned, AppendLogs& stand_in, ShardName name) {
  auto older = co_await returned.find(name);
  for (int tried = 1; tried < kOpenAttempts && !older && older.error().is(Code::kIo); ++tried) {
    co_await env_.sleep(kOpenPause);
    older = co_await returned.find(name);
  }
  if (!older && is_shortage(older.error())) co_return fail(older.error());
  if (!older) co_return co_await returned.remove(name);
  CO_TRY(newer, co_await stand_in.find(name));
  for (;;) {
    const bool older_stays = (*older)->entries() > newer->entries();
    AppendLog& stays = older_stays ? **older : *newer;
    const Epoch seal = std::max((*older)->sealed(), newer->sealed());
    if (stays.sealed() >= seal) co_return co_await (older_stays ? stand_in : returned).remove(name);
    CO_TRY_VOID(co_await stays.seal(seal));
  }
}

}  // namespace dogfs::chunk
