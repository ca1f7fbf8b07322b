#include "sim/run/workloads/aging/aged_files.h"

#include <tuple>
#include <utility>

#include "core/env/nursery.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/client/appender.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"
#include "sim/check/content.h"

namespace dogfs::sim {
namespace {

constexpr const char* kAgedBucket = "aged-versions";
constexpr int kAgedLanes = 16;
constexpr int kAgedReadsMax = 10;

Task<> drain_queue(size_t& left, std::function<Task<>()> work) {
  while (left > 0) {
    --left;
    co_await work();
  }
}

}  // namespace

Task<> demand_aged_read(RunContext run, Env& env, std::string subject,
                        std::function<Task<Result<void>>()> read) {
  for (int reads = 1;; ++reads) {
    const auto got = co_await read();
    if (got || !run.scenario.expect.durable) co_return;
    if (reads == kAgedReadsMax) {
      run.violations.add(Oracle::kDurability, "{} cannot be read: {}", subject, got.error());
      co_return;
    }
    co_await env.sleep(kAgedRetryPause);
  }
}

AgedFiles::AgedFiles(const RunContext& run, OperatorClients clients)
    : run_(run),
      aging_(run.scenario.aging),
      env_(clients.env),
      client_(clients.client),
      random_(clients.env.random().fork("aged files")),
      directories_(8 + aging_.files / 1000) {}

Task<> AgedFiles::repeat(size_t times, std::function<Task<>()> work) {
  co_await nursery(env_, [&](Nursery& lanes) {
    for (int i = 0; i < kAgedLanes; ++i) lanes.spawn(drain_queue(times, work));
    return lanes.join();
  });
}

AgedFiles::File AgedFiles::new_file(uint64_t length, uint64_t number) {
  const auto path =
      fmt::format("{}/d{}/f{}", kAgedDirectory, random_.below(directories_), ++paths_);
  contents_[path] = number;
  return {path, length, number};
}

std::optional<uint64_t> AgedFiles::content_of(const std::string& path) const {
  const auto found = contents_.find(path);
  return found == contents_.end() ? std::nullopt : std::optional(found->second);
}

AgedFiles::File AgedFiles::take_random_file() {
  std::swap(files_[random_.below(files_.size())], files_.back());
  File file = std::move(files_.back());
  files_.pop_back();
  return file;
}

Task<> AgedFiles::make_directories() {
  for (uint32_t i = 0; i < directories_; ++i)
    while (!co_await client_.make_directory(fmt::format("{}/d{}", kAgedDirectory, i), true, {}))
      co_await env_.sleep(kAgedRetryPause);
  metadata::CreateBucket bucket{.name = kAgedBucket, .labels = {}};
  metadata::set_label(bucket.labels, metadata::LabelKind::kXattr, metadata::kVersioningLabel,
                      "Enabled");
  while (!co_await client_.change_objects(bucket)) co_await env_.sleep(kAgedRetryPause);
  while (aging_.trash > 0s && !co_await client_.set_trash(static_cast<uint64_t>(aging_.trash / 1s)))
    co_await env_.sleep(kAgedRetryPause);
}

Task<Result<void>> AgedFiles::put(File file, bool pack) {
  nodes::MemorySource source(make_bytes(file.length, file.number));
  nodes::PutOptions options;
  options.pack = pack;
  options.size = file.length;
  CO_TRY_VOID(
      co_await run_.errors.watch("a put", client_.put(file.path, source, std::move(options))));
  co_return Result<void>();
}

Task<Result<void>> AgedFiles::store(uint64_t length, bool pack) {
  File file = new_file(length, random_.next());
  CO_TRY_VOID(co_await put(file, pack));
  files_.push_back(std::move(file));
  co_return Result<void>();
}

Task<> AgedFiles::store_until_done() {
  while (!co_await store(random_.between(aging_.size_min, aging_.size_max), true))
    co_await env_.sleep(kAgedRetryPause);
}

Task<> AgedFiles::store_missing() {
  if (files_.size() < aging_.files)
    co_await repeat(aging_.files - files_.size(), [this] { return store_until_done(); });
}

Task<> AgedFiles::remove_any(bool forever) {
  std::ignore = co_await run_.errors.watch("a removal",
                                           client_.remove(take_random_file().path, false, forever));
}

Task<> AgedFiles::change_any() {
  const uint64_t choice = random_.below(10);
  if (choice > 1) co_return co_await remove_any(false);
  File file = take_random_file();
  if (choice == 0) {
    file.length -= random_.below(file.length + 1);
    if (co_await run_.errors.watch("a truncation", client_.truncate(file.path, file.length)))
      files_.push_back(std::move(file));
    co_return;
  }
  File copy = new_file(file.length, file.number);
  if (co_await run_.errors.watch("a copy", client_.copy(file.path, copy.path, false)))
    files_.push_back(std::move(copy));
  files_.push_back(std::move(file));
}

Task<> AgedFiles::churn() {
  co_await repeat(files_.size() * aging_.churn_percent / 100, [this] { return change_any(); });
  co_await store_missing();
  std::ignore =
      co_await put({fmt::format("/{}/report", kAgedBucket), aging_.size_max, paths_}, true);
  if (auto log = co_await client_.open_append(fmt::format("{}/log", kAgedDirectory), {}))
    std::ignore =
        co_await run_.errors.watch("an append", (*log)->append(Buffer::copy("another month\n")));
}

Task<> AgedFiles::remove_fraction(uint32_t percent) {
  return repeat(files_.size() * percent / 100, [this] { return remove_any(true); });
}

Task<> AgedFiles::convert(placement::Policy policy) {
  metadata::SetLayout change;
  change.path = kAgedDirectory;
  change.layout.policy = policy;
  while (!co_await client_.set_layout(change)) co_await env_.sleep(kAgedRetryPause);
  while (!co_await client_.put_parts().session.execute(metadata::ConvertTree{kAgedDirectory}))
    co_await env_.sleep(kAgedRetryPause);
  converted_to_ = policy;
}

std::string AgedFiles::find_unconverted(const metadata::StateMachine& state) const {
  if (!converted_to_) return {};
  for (const File& file : files_)
    if (const auto found = state.stat(file.path);
        found && !found->is_inline() && found->policy != *converted_to_)
      return file.path;
  return {};
}

Task<Result<void>> AgedFiles::read(File file) {
  nodes::MemorySink sink;
  CO_TRY_VOID(co_await client_.get(file.path, sink, {}));
  if (sink.bytes != make_bytes(file.length, file.number).text())
    run_.violations.add(Oracle::kWrongBytes, "{} has other bytes than were stored", file.path);
  co_return Result<void>();
}

Task<> AgedFiles::read_all() {
  return repeat(files_.size(), [this] {
    const File file = take_random_file();
    return demand_aged_read(run_, env_, file.path, [this, file] { return read(file); });
  });
}

}  // namespace dogfs::sim
