#include "core/chunk/append_logs.h"

#include <algorithm>
#include <array>

#include "core/base/limits.h"
#include "core/env/disk.h"
#include "core/env/nursery.h"

namespace dogfs::chunk {
namespace {

constexpr std::string_view kDirectory = "appends";
constexpr std::string_view kUnfinishedSuffix = ".new";
constexpr Duration kDiscardUnmadeEvery = 5s;

}  // namespace

// What came of one turn with a log.
struct AppendLogs::Outcome {
  explicit Outcome(Env& env) : over(env) {}
  Log log = fail(Code::kUnavailable, "this server is stopping");
  Event over;
};

// While it lives nobody else opens, makes or removes this log.
class AppendLogs::Turn {
 public:
  Turn(AppendLogs& logs, ShardName name, std::shared_ptr<Outcome> outcome)
      : logs_(logs), name_(name), outcome_(std::move(outcome)) {
    logs_.busy_.insert(name);
  }
  ~Turn() {
    logs_.busy_.erase(name_);
    logs_.idle_.notify();
    outcome_->over.set();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;
  void end_with(Log log) { outcome_->log = std::move(log); }

 private:
  AppendLogs& logs_;
  const ShardName name_;
  const std::shared_ptr<Outcome> outcome_;
};

AppendLogs::AppendLogs(Env& env, std::string directory, ClusterId cluster)
    : env_(env),
      directory_(std::move(directory)),
      cluster_(cluster),
      directory_sync_(env, directory_),
      idle_(env) {}

Task<Result<std::unique_ptr<AppendLogs>>> AppendLogs::open(Env& env, std::string directory,
                                                           ClusterId cluster) {
  const std::string place = disk_path(directory, kDirectory);
  const auto made = co_await env.disk().make_directory(place);
  if (!made && !made.error().is(Code::kExists)) co_return fail(made.error());
  CO_TRY_VOID(co_await env.disk().sync_directory(directory));
  std::unique_ptr<AppendLogs> logs(new AppendLogs(env, place, cluster));
  CO_TRY_VOID(co_await logs->recover());
  co_return std::move(logs);
}

Task<Result<void>> AppendLogs::recover() {
  CO_TRY(files, co_await env_.disk().list(directory_));
  for (const DirectoryEntry& file : files) {
    if (const auto name = parse_append_file_name(file.name)) {
      logs_.emplace(*name, Entry());
    } else if (file.name.ends_with(kUnfinishedSuffix)) {
      CO_TRY_VOID(co_await env_.disk().remove(disk_path(directory_, file.name)));
    } else {
      env_.log().warning("{} is no append log; left alone", disk_path(directory_, file.name));
    }
  }
  co_return co_await env_.disk().sync_directory(directory_);
}

Task<> AppendLogs::run() {
  co_await nursery(env_, [this](Nursery& children) { return keep(children); });
}

Task<> AppendLogs::keep(Nursery& children) {
  struct Leave {
    AppendLogs& logs;
    ~Leave() { logs.children_ = nullptr; }
  } leave{*this};
  children_ = &children;
  for (;;) {
    while (unmade_.empty()) co_await creation_failed_.wait();
    co_await env_.sleep(kDiscardUnmadeEvery);
    for (const ShardName& name : std::set(unmade_))
      if (!busy_.contains(name))
        (void)co_await in_turn(&AppendLogs::discard_unmade, {.identity = {cluster_, name}});
  }
}

// Removes the files of a failed creation, unless a later creation has taken them over.
Task<AppendLogs::Log> AppendLogs::discard_unmade(AppendOrigin origin) {
  const ShardName name = origin.identity.name;
  if (!unmade_.contains(name)) co_return nullptr;
  const std::string path = disk_path(directory_, append_file_name(name));
  const std::array files{path + std::string(kUnfinishedSuffix), path};
  for (const std::string& file : files) {
    const auto removed = co_await env_.disk().remove(file);
    if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
  }
  unmade_.erase(name);
  co_return nullptr;
}

// Closes those that nobody has used for longest, over what is kept open.
Result<void> AppendLogs::make_room() {
  std::vector<std::pair<uint64_t, Entry*>> unused;
  size_t open = 0;
  for (auto& [name, entry] : logs_) {
    if (!entry.log) continue;
    ++open;
    // This entry and its task hold it.
    const bool at_rest = entry.log->is_idle() || entry.log->has_failed();
    if (entry.log.use_count() <= 2 && at_rest) unused.emplace_back(entry.used, &entry);
  }
  std::ranges::sort(unused);
  for (auto& [used, entry] : unused) {
    if (open < limits::kAppendLogsKeptOpenMax) break;
    entry->log->close();
    entry->log.reset();
    --open;
  }
  if (open < limits::kAppendLogsMax) return {};
  return fail(Code::kUnavailable, "{} append logs are in use; try again", open);
}

// --- Turns ---

Task<AppendLogs::Log> AppendLogs::in_turn(Work work, AppendOrigin origin) {
  if (children_ == nullptr) co_return fail(Code::kUnavailable, "this server is stopping");
  const auto outcome = std::make_shared<Outcome>(env_);
  auto turn = std::make_unique<Turn>(*this, origin.identity.name, outcome);
  children_->spawn(do_work(work, origin, std::move(turn)));
  co_await outcome->over.wait();
  co_return outcome->log;
}

Task<> AppendLogs::do_work(Work work, AppendOrigin origin, std::unique_ptr<Turn> turn) {
  turn->end_with(co_await (this->*work)(origin));
  turn.reset();
}

Task<> AppendLogs::wait_for_a_turn() { co_await idle_.wait(); }

// Begins a log's life in memory.
AppendLogs::Log AppendLogs::begin(ShardName name, std::shared_ptr<AppendLog> log) {
  unmade_.erase(name);
  if (children_ == nullptr) return fail(Code::kUnavailable, "this server is stopping");
  log->when_in_doubt([this, name] {
    if (doubt_) doubt_(name);
  });
  children_->spawn(AppendLog::run(log));
  logs_[name] = {log, ++uses_};
  return log;
}

// One that failed is looked at again: the disk may do better now.
Task<AppendLogs::Log> AppendLogs::open_one(AppendOrigin origin) {
  const ShardName name = origin.identity.name;
  if (const auto failed = std::exchange(logs_[name].log, nullptr)) co_await failed->ended();
  auto log = co_await AppendLog::open(env_, directory_, origin.identity);
  if (log) co_return begin(name, *std::move(log));
  if (log.error().is(Code::kCorrupt) && doubt_) doubt_(name);
  co_return log;
}

Task<AppendLogs::Log> AppendLogs::open_or_create(AppendOrigin origin) {
  const ShardName name = origin.identity.name;
  if (logs_.contains(name)) {
    // It may be known and gone: a removal that was not sure of itself.
    auto opened = co_await open_one(origin);
    if (opened || !opened.error().is(Code::kNotFound)) co_return opened;
  }
  auto log = co_await AppendLog::create(env_, directory_sync_, directory_, origin);
  if (log) co_return begin(name, *std::move(log));
  unmade_.insert(name);
  creation_failed_.notify();
  co_return log;
}

Task<AppendLogs::Log> AppendLogs::remove_one(AppendOrigin origin) {
  const ShardName name = origin.identity.name;
  if (const auto log = std::exchange(logs_[name].log, nullptr)) {
    log->close();
    co_await log->ended();
  }
  const auto before = directory_sync_.mark();
  const auto removed = co_await env_.disk().remove(disk_path(directory_, append_file_name(name)));
  if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
  CO_TRY_VOID(co_await directory_sync_.sync(before));
  logs_.erase(name);
  co_return nullptr;
}

// --- What others ask for ---

// The log, if it is ready for use.
std::shared_ptr<AppendLog> AppendLogs::find_open(ShardName name) {
  const auto known = logs_.find(name);
  if (known == logs_.end() || !known->second.log || known->second.log->has_failed()) return nullptr;
  known->second.used = ++uses_;
  return known->second.log;
}

Task<Result<std::shared_ptr<AppendLog>>> AppendLogs::find(ShardName name) {
  while (busy_.contains(name)) co_await idle_.wait();
  if (auto open = find_open(name)) co_return open;
  if (!logs_.contains(name))
    co_return fail(Code::kNotFound, "the log of {} is not here", describe(name));
  CO_TRY_VOID(make_room());
  co_return co_await in_turn(&AppendLogs::open_one, {.identity = {cluster_, name}});
}

Task<Result<std::shared_ptr<AppendLog>>> AppendLogs::find_or_create(AppendOrigin origin) {
  const ShardName name = origin.identity.name;
  while (busy_.contains(name)) co_await idle_.wait();
  if (auto open = find_open(name)) co_return open;
  CO_TRY_VOID(make_room());
  co_return co_await in_turn(&AppendLogs::open_or_create, origin);
}

Task<Result<void>> AppendLogs::verify(ShardName name, AppendLog::Pause pause) {
  auto sound = co_await verify_log(name, std::move(pause));
  if (sound) co_return sound;
  while (busy_.contains(name)) co_await idle_.wait();
  if (!logs_.contains(name))
    co_return fail(Code::kNotFound, "the log of {} is not here", describe(name));
  co_return sound;
}

Task<Result<void>> AppendLogs::verify_log(ShardName name, AppendLog::Pause pause) {
  while (busy_.contains(name)) co_await idle_.wait();
  if (const auto open = find_open(name)) co_return co_await open->verify(std::move(pause));
  if (co_await scan(name, pause)) co_return Result<void>();
  // It may have been opened and written to meanwhile, and then this could not read it.
  CO_TRY(log, co_await find(name));
  co_return co_await log->verify(std::move(pause));
}

// Reads the file of a log that is not open, and changes nothing.
Task<Result<void>> AppendLogs::scan(ShardName name, AppendLog::Pause pause) {
  CO_TRY(file, co_await env_.disk().open(disk_path(directory_, append_file_name(name)),
                                         OpenMode::kReadDevice));
  CO_TRY_VOID(co_await scan_append_file(*file, {cluster_, name}, {}, std::move(pause)));
  co_return Result<void>();
}

void AppendLogs::condemn(const ShardName& name, Error damage) {
  if (const auto log = find_open(name)) log->condemn(std::move(damage));
}

Task<Result<void>> AppendLogs::remove(ShardName name) {
  while (busy_.contains(name)) co_await idle_.wait();
  if (!logs_.contains(name))
    co_return fail(Code::kNotFound, "the log of {} is not here", describe(name));
  CO_TRY_VOID(co_await in_turn(&AppendLogs::remove_one, {.identity = {cluster_, name}}));
  co_return Result<void>();
}

void AppendLogs::forget_all() {
  unmade_.clear();
  for (const auto& [name, entry] : std::exchange(logs_, {}))
    if (entry.log) entry.log->close();
}

std::vector<ShardName> AppendLogs::names() const {
  std::vector<ShardName> names;
  for (const auto& [name, entry] : logs_) names.push_back(name);
  return names;
}

}  // namespace dogfs::chunk
