#include "tools/dogfs/transfer/transfers.h"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <thread>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/outcome.h"
#include "core/base/words.h"
#include "core/env/compute.h"
#include "core/env/env.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/transport/lost_group.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/local_paths.h"

namespace dogfs::tool {
namespace {

constexpr size_t kFilesAtOnce = 64;
// A put has kFilesAtOnce in flight for each metadata group, so that each group syncs large batches.
// Each file holds a descriptor, of which a process usually has 1,024.
constexpr size_t kPutsAtOnceMax = 512;
constexpr uint64_t kMemoryBytes = 160 * limits::kMiB;
// The memory of one large transfer: ClientOptions::write_memory or ::read_ahead, plus overhead.
constexpr uint64_t kPutBytesMax = 80 * limits::kMiB;
constexpr uint64_t kGetBytesMax = 16 * limits::kMiB;
// Give up after this many refused files in a row, since each further file would wait as long.
constexpr size_t kRefusedInARowMax = 2 * kFilesAtOnce;
constexpr uint64_t kErrorsShownMax = 20;

// Downloads are synced in batches: a disk handles many syncs at once, and syncing one name costs as
// much as a hundred names in one directory.
constexpr size_t kLandedAtOnce = 128;
constexpr size_t kSyncThreads = 16;

using Sinks = std::vector<std::unique_ptr<LocalSink>>;

// Syncs each directory once.
class SyncedDirectories {
 public:
  Result<void> sync_above(const std::filesystem::path& file) {
    const auto [known, added] = outcomes_.try_emplace(file.parent_path());
    if (added) known->second = sync_directory(known->first);
    return known->second;
  }

 private:
  std::map<std::filesystem::path, Result<void>> outcomes_;
};

std::vector<Result<void>> commit_all_downloads(const Sinks& sinks) {
  std::vector<Result<void>> results(sinks.size());
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    for (size_t i = next++; i < sinks.size(); i = next++) results[i] = sinks[i]->commit_file();
  };
  {
    std::vector<std::jthread> threads;
    for (size_t i = 1; i < std::min(kSyncThreads, sinks.size()); ++i) threads.emplace_back(work);
    work();
  }
  SyncedDirectories directories;
  for (size_t i = 0; i < sinks.size(); ++i)
    if (results[i]) results[i] = directories.sync_above(sinks[i]->path());
  return results;
}

std::vector<Result<void>> make_all_links(const std::vector<FileCopy>& links) {
  std::vector<Result<void>> results;
  results.reserve(links.size());
  for (const FileCopy& link : links) {
    auto made = is_local_link(link.local) ? Result<void>() : check_not_special(link.local);
    if (made) made = make_local_link(link.local, link.target, link.attributes);
    results.push_back(std::move(made));
  }
  SyncedDirectories directories;
  for (size_t i = 0; i < links.size(); ++i)
    if (results[i]) results[i] = directories.sync_above(links[i].local);
  return results;
}

}  // namespace

Result<void> UsedDestinations::check(const std::string& to, const std::string& from) const {
  const auto taken = taken_.find(to);
  if (taken == taken_.end() || taken->second == from) return {};
  return fail(Code::kExists, "will not overwrite {} with {}: this command has just made it from {}",
              to, from, taken->second);
}

Transfers::Transfers(const Context& context, const TransferOptions& options)
    : context_(context),
      options_(options),
      throttle_(context.env, options.bytes_per_second),
      memory_(context.env, kMemoryBytes),
      landed_(context.env) {}

Transfers::~Transfers() = default;

void Transfers::begin(const std::vector<FileCopy>& files) {
  uint64_t bytes = 0;
  for (const FileCopy& file : files) bytes += file.bytes;
  progress_ = std::make_unique<Progress>(context_.env, context_.output, bytes, files.size());
}

void Transfers::done(uint64_t bytes) {
  ++totals_.files;
  totals_.bytes += bytes;
  refused_in_a_row_ = 0;
}

void Transfers::failed(const Error& error) {
  // An unavailable metadata group is no reason to give up: its files fail fast, and the other
  // groups still work.
  const bool refused = is_transient(error) && !nodes::lacks_group(error);
  refused_in_a_row_ = refused ? refused_in_a_row_ + 1 : 0;
  Output& output = context_.output;
  const int worst = std::max<int>(output.exit_code(), exit_code(error.code));
  if (++totals_.failed <= kErrorsShownMax || output.json()) output.error(error);
  output.set_exit_code(worst);
}

void Transfers::left_out(const Error& reason) {
  ++totals_.left_out;
  failed(reason);
}

bool Transfers::fetches(const std::string& path, metadata::FileType type) {
  const bool is_link = type == metadata::FileType::kSymlink;
  if (type == metadata::FileType::kRegular || (is_link && links() == Symlinks::kKept)) return true;
  left_out({Code::kUnsupported, fmt::format("{} is a {}: left out{}", path, file_type_name(type),
                                            is_link ? "; --links copies links" : "")});
  return false;
}

bool Transfers::may_go(const std::string& to, const std::string& from) {
  if (options_.sources <= 1) return true;
  const auto may = places_.check(to, from);
  if (!may) failed(may.error());
  if (may) places_.add(to, from);
  return may.has_value();
}

bool Transfers::should_abort() {
  if (refused_in_a_row_ < kRefusedInARowMax) return false;
  ++totals_.not_tried;
  return true;
}

void Transfers::tell(std::string_view verb) {
  progress_.reset();
  Output& output = context_.output;
  output.object({{"files", totals_.files},
                 {"bytes", totals_.bytes},
                 {"failed", totals_.failed},
                 {"not_tried", totals_.not_tried}});
  output.line(
      fmt::format("{} {}, {}", verb, counted(totals_.files, "file"), size_in_words(totals_.bytes)));
  if (totals_.failed == 0) return;
  std::string text = counted(totals_.failed, "error");
  if (totals_.failed > kErrorsShownMax)
    text += fmt::format(", of which these are the first {}", kErrorsShownMax);
  if (totals_.not_tried > 0)
    text += fmt::format("; {} not tried", counted(totals_.not_tried, "file"));
  output.note(text);
}

// --- To the cluster ---

Task<> Transfers::put(std::vector<FileCopy> files, PreviousFile before, nodes::PutOptions options) {
  std::erase_if(files, [&](const FileCopy& file) { return !may_go(file.path, file.local); });
  begin(files);
  const size_t at_once = std::min(kFilesAtOnce * context_.client.groups(), kPutsAtOnceMax);
  co_await run_concurrently(context_.env, at_once, files.size(),
                            [&](size_t i) { return put_one(files[i], before, options); });
}

Task<> Transfers::put_one(FileCopy file, PreviousFile before, nodes::PutOptions options) {
  if (should_abort()) co_return;
  const uint64_t memory = std::min(file.bytes, kPutBytesMax);
  co_await memory_.take(memory);
  auto work =
      file.target.empty() ? put_bytes(file, before, options) : put_link(file, options.overwrite);
  const auto bytes = co_await std::move(work);
  memory_.give_back(memory);
  if (!bytes) co_return failed(bytes.error());
  done(*bytes);
  progress_->file_done();
  context_.output.object({{"put", file.path}, {"bytes", *bytes}});
  if (options_.verbose) context_.output.line("stored " + printable(file.path));
}

Task<Result<uint64_t>> Transfers::put_bytes(FileCopy file, PreviousFile before,
                                            nodes::PutOptions options) {
  if (!file.in_tree) CO_TRY_VOID(check_not_special(file.local));
  CO_TRY(source, LocalSource::open(context_.env, file.local));
  options.size = source->size();
  source->limit(throttle_);
  source->watch(progress_->callback());
  auto stored = co_await put_file(context_.client, *source, file.path, before, std::move(options));
  if (!stored) co_return fail(stored.error().in(file.path));
  co_return stored->bytes;
}

Task<Result<uint64_t>> Transfers::put_link(FileCopy link, bool overwrite) {
  metadata::CreateEntry entry{.path = link.path,
                              .target = link.target,
                              .attributes = {.mode = 0777},
                              .modified = link.attributes.modified,
                              .replaces = overwrite};
  const auto made = co_await context_.client.make_symlink(std::move(entry));
  if (!made && made.error().is(Code::kUnsupported))
    co_return fail(Code::kUnsupported, "{}: symbolic links need cluster version {}; {}", link.path,
                   metadata::kMountsVersion, made.error().message);
  if (!made) co_return fail(made.error().in(link.path));
  co_return 0;
}

// --- From the cluster ---

Task<> Transfers::get(std::vector<FileCopy> files) {
  std::erase_if(files, [&](const FileCopy& file) { return !may_go(file.local, file.path); });
  begin(files);
  const auto is_file = [](const FileCopy& file) { return file.target.empty(); };
  const auto links = std::ranges::partition(files, is_file);
  co_await run_concurrently(context_.env, kFilesAtOnce, files.size() - links.size(),
                            [&](size_t i) { return get_one(files[i]); });
  co_await commit_downloads();
  if (!links.empty()) co_await get_links(std::vector(links.begin(), links.end()));
}

Task<> Transfers::get_links(std::vector<FileCopy> links) {
  const auto results = co_await offload(context_.env, 0, [links] { return make_all_links(links); });
  for (size_t i = 0; i < links.size(); ++i) {
    const FileCopy& link = links[i];
    fetched_links_.add(link.local);
    if (!results[i]) {
      failed(results[i].error());
      continue;
    }
    done(0);
    progress_->file_done();
    if (options_.verbose) context_.output.line("fetched " + printable(link.path));
    context_.output.object(
        {{"got", link.path}, {"local", link.local}, {"bytes", 0}, {"target", link.target}});
  }
}

Task<> Transfers::get_one(FileCopy file) {
  if (should_abort()) co_return;
  const uint64_t memory = std::min(file.bytes, kGetBytesMax);
  co_await memory_.take(memory);
  auto sink = co_await get_bytes(file);
  memory_.give_back(memory);
  if (!sink) co_return failed(sink.error());
  progress_->file_done();  // count the file now, because its batch may be synced much later
  arrived_.push_back({std::move(file), *std::move(sink)});
  while (arrived_.size() >= kLandedAtOnce) {
    // Sync one batch at a time, and wait: each uncommitted file holds a descriptor.
    if (landing_)
      co_await landed_.wait();
    else
      co_await commit_downloads();
  }
}

Task<Result<std::unique_ptr<LocalSink>>> Transfers::get_bytes(FileCopy file) {
  if (!file.in_tree) CO_TRY_VOID(fetched_links_.check_not_among(file.local));
  std::error_code error;
  if (!file.in_tree || !std::filesystem::is_symlink(file.local, error))
    CO_TRY_VOID(check_not_special(file.local));
  const auto link = file.in_tree ? LocalSink::Link::kReplaced : LocalSink::Link::kFollowed;
  CO_TRY(sink, LocalSink::open(context_.env, file.local, "", link));
  CO_TRY_VOID(sink->carry(file.attributes));
  sink->limit(throttle_);
  sink->watch(progress_->callback());
  auto got = co_await context_.client.get(file.path, *sink, {});
  if (!got) co_return fail(got.error().in(file.path));
  co_return std::move(sink);
}

Task<> Transfers::commit_downloads() {
  auto arrived = std::exchange(arrived_, {});
  if (arrived.empty()) co_return;
  landing_ = true;
  // Shared with the sync job, which may outlive this coroutine.
  const auto sinks = std::make_shared<Sinks>();
  std::vector<FileCopy> files;
  for (auto& [file, sink] : arrived) {
    files.push_back(std::move(file));
    sinks->push_back(std::move(sink));
  }
  const auto results =
      co_await offload(context_.env, 0, [sinks] { return commit_all_downloads(*sinks); });
  landing_ = false;
  landed_.notify();
  for (size_t i = 0; i < results.size(); ++i) {
    if (!results[i]) {
      failed(results[i].error());
      continue;
    }
    done(files[i].bytes);
    if (options_.verbose) context_.output.line("fetched " + printable(files[i].path));
    context_.output.object(
        {{"got", files[i].path}, {"local", (*sinks)[i]->path()}, {"bytes", files[i].bytes}});
  }
}

}  // namespace dogfs::tool
