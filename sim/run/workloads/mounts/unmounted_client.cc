#include "sim/run/workloads/mounts/unmounted_client.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <tuple>
#include <utility>

#include "nodes/client/appender.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "sim/run/cluster/keyring.h"

namespace dogfs::sim::posix {
namespace {

constexpr size_t kWholeCopiesMax = 8;
constexpr Duration kDownloadTakesMax = 1s;  // excluding the deliberate pause
constexpr int kHttpNotFound = 404;

// A sink that pauses after receiving the first bytes.
class SlowSink final : public nodes::ByteSink {
 public:
  SlowSink(Env& env, Duration pause) : env_(env), pause_(pause) {}

  Task<Result<void>> write(Buffer piece) override {
    bytes += piece.text();
    if (pause_ > 0s) co_await env_.sleep(std::exchange(pause_, 0s));
    co_return Result<void>();
  }

  std::string bytes;

 private:
  Env& env_;
  Duration pause_;
};

// A download that pauses on purpose is not measured.
OperationLog::Call call_of_visitor(const MountRecord& record, std::string_view kind,
                                   const std::string& path, Duration pause = {}) {
  return {pause > 0s ? "" : record.visitor, kind, !kind.ends_with("get"),
          fmt::format("{} {}", kind, path)};
}

}  // namespace

nodes::AccessKey visitor_key() {
  return {.id = Keyring::root().access_key, .secret = Keyring::root().secret};
}

Task<> UnmountedClient::visit() {
  using Visit = std::pair<std::string_view, SystemCall<> (UnmountedClient::*)()>;
  static constexpr std::array<Visit, 8> kVisits = {
      {{"the download of a table", &UnmountedClient::read_table},
       {"the download of a table", &UnmountedClient::read_table},
       {"the cut of a table", &UnmountedClient::truncate_in_place_file},
       {"the copy of a table", &UnmountedClient::copy_table},
       {"the download of a journal", &UnmountedClient::read_journal},
       {"the download of a document", &UnmountedClient::read_document},
       {"the put of a document", &UnmountedClient::replace_document},
       {"the put of a document", &UnmountedClient::replace_document}}};
  const auto& [name, run] = any_of(kVisits, random_);
  uses_s3_ = random_.chance(1, 2);
  may_fail_ = false;
  const Instant began = record_.now();
  const auto outcome = co_await (this->*run)();
  if (!may_fail_) record_.check_program_outcome(name, began, outcome, {.gateway = uses_s3_});
}

std::unexpected<int> UnmountedClient::failure(const Error& error) const {
  env_.log().info("a visit fails: {}", error);
  return std::unexpected(EIO);
}

SystemCall<std::string> UnmountedClient::ask_gateway(nodes::S3Request request, Duration pause) {
  // Uses a new connection: a reused one may be broken although the cluster is healthy now.
  GatewayConnection connection(env_, gateway_);
  const char* kind = request.method == "DELETE" ? "s3_other"
                     : request.method == "PUT"  ? "s3_put"
                                                : "s3_get";
  const size_t logged =
      record_.operations->begin(call_of_visitor(record_, kind, request.path, pause));
  auto answer = co_await connection.ask(std::move(request), visitor_key(), pause);
  const bool is_missing = answer && answer->status == kHttpNotFound;
  const auto unless_done = is_missing ? Sample::End::kDeclined : Sample::End::kUnknown;
  record_.operations->end(logged, answer && answer->good() ? Sample::End::kDone : unless_done);
  if (!answer) co_return failure(answer.error());
  if (answer->good()) {
    ++record_.tally["mount_s3_requests"];
    co_return std::move(answer->body);
  }
  if (is_missing) co_return std::unexpected(ENOENT);
  may_fail_ = may_fail_ || answer->body.contains("RequestTimeTooSkewed");
  co_return failure(fail(Code::kUnknown, "{} {}", answer->status, answer->body).error());
}

Duration UnmountedClient::generate_pause() {
  return random_.chance(1, 2) ? 0ms : std::chrono::milliseconds(random_.below(4000));
}

// "Not found" is allowed here: the file may change between open()'s lookup and its pin.
SystemCall<std::string> UnmountedClient::download_pinned(TestPath place) {
  const auto file = co_await client_.open(place.path(), {.hold = true});
  may_fail_ = !file && file.error().is(Code::kNotFound);
  if (!file) co_return failure(file.error());
  const Duration pause = 2 * generate_pause();
  // The read may fail if the pause outlasts the run's leases, which can end before their renewal.
  may_fail_ = pause + kDownloadTakesMax >= std::min(shape_.lease_silence, shape_.session_silence);
  co_await env_.sleep(pause);
  nodes::MemorySink sink;
  if (const auto got = co_await (*file)->read(0, (*file)->length(), sink); !got)
    co_return failure(got.error());
  co_return std::move(sink.bytes);
}

// A get pins its file only after a moment. If the file has changed by then, the bytes last only for
// the deletion grace period.
SystemCall<std::string> UnmountedClient::download(TestPath place) {
  const Duration pause = generate_pause();
  may_fail_ = pause + kDownloadTakesMax >= shape_.deletion_grace;
  if (uses_s3_) co_return co_await ask_gateway({.path = place.path()}, pause);
  SlowSink sink(env_, pause);
  const auto got =
      co_await record_.operations->timed(call_of_visitor(record_, "get", place.path(), pause),
                                         client_.get(place.path(), sink, {.hold = true}));
  if (got) co_return std::move(sink.bytes);
  const bool is_missing = got.error().is(Code::kNotFound) && sink.bytes.empty();
  co_return is_missing ? std::unexpected(ENOENT) : failure(got.error());
}

SystemCall<> UnmountedClient::upload(TestPath place, Buffer bytes) {
  if (uses_s3_) {
    CO_TRY_VOID(co_await ask_gateway({.method = "PUT", .path = place.path(), .body = bytes}, 0s));
    co_return mount::ErrnoResult<>();
  }
  nodes::MemorySource source(std::move(bytes));
  if (const auto put = co_await record_.operations->timed(
          call_of_visitor(record_, "put", place.path()), client_.put(place.path(), source, {}));
      !put)
    co_return failure(put.error());
  co_return mount::ErrnoResult<>();
}

SystemCall<> UnmountedClient::read_table() {
  InPlaceFile& table = any_of(record_.tables, random_);
  ReadTimes times{.fresh_from = record_.now()};
  CO_TRY(bytes, co_await (random_.chance(1, 3) ? download_pinned(table) : download(table)));
  times.ended = record_.now();
  table.model.read_length(times, bytes.size());
  bytes.resize(table.size);
  table.model.read({times, 0, std::move(bytes), true});
  ++record_.tally["mount_downloads"];
  co_return mount::ErrnoResult<>();
}

// Truncates a file natively. Skips the versioned bucket, where that would create a new file.
SystemCall<> UnmountedClient::truncate_in_place_file() {
  InPlaceFile& table = any_of(record_.tables, random_);
  if (!table.is_cut || table.bucket == kVersionedBucket) co_return mount::ErrnoResult<>();
  const uint64_t length = random_.below(table.size / 2);
  ChangeTimes& times = table.model.truncate({.began = record_.now()}, length);
  const auto cut = co_await record_.operations->timed(
      call_of_visitor(record_, "truncate", table.path()), client_.truncate(table.path(), length));
  if (cut) times.confirmed = record_.now();
  if (!cut && !cut.error().is(Code::kUnknown)) times.began = kNever;
  if (!cut && !cut.error().is(Code::kInvalid)) co_return failure(cut.error());
  co_return mount::ErrnoResult<>();
}

SystemCall<> UnmountedClient::copy_table() {
  if (record_.copies.size() >= kWholeCopiesMax) co_return mount::ErrnoResult<>();
  InPlaceFile& table = any_of(record_.tables, random_);
  CopiedFile copy{{table.bucket, fmt::format("copy-{}", record_.next_number())},
                  &table,
                  {0, table.size},
                  {.fresh_from = record_.now()}};
  if (const auto made =
          co_await record_.operations->timed(call_of_visitor(record_, "copy", table.path()),
                                             client_.copy(table.path(), copy.path(), false));
      !made)
    co_return failure(made.error());
  copy.times.ended = record_.now();
  record_.copies.push_back(std::move(copy));
  ++record_.tally["mount_whole_copies"];
  co_return mount::ErrnoResult<>();
}

SystemCall<> UnmountedClient::read_journal() {
  AppendOnlyFile& journal = record_.current_journal();
  ReadTimes times{.fresh_from = record_.now()};
  const auto bytes = co_await download(journal);
  if (!bytes && bytes.error() != ENOENT) co_return std::unexpected(bytes.error());
  times.ended = record_.now();
  journal.model.read({times, bytes.value_or(""), true});
  co_return mount::ErrnoResult<>();
}

SystemCall<> UnmountedClient::read_document() {
  Document& document = any_of(record_.documents, random_);
  ReadTimes times{.fresh_from = record_.now()};
  const auto bytes = co_await download(document);
  if (!bytes && bytes.error() != ENOENT) co_return std::unexpected(bytes.error());
  times.ended = record_.now();
  document.model.read(times, bytes ? value_of(*bytes) : "");
  co_return mount::ErrnoResult<>();
}

SystemCall<> UnmountedClient::replace_document() {
  Document& document = any_of(record_.documents, random_);
  const Buffer bytes =
      record_.new_bytes(document, random_.between(8, 32 << 10 >> random_.below(10)));
  ChangeTimes& times = document.model.change({.began = record_.now()}, value_of(bytes.text()));
  CO_TRY_VOID(co_await upload(document, bytes));
  times.confirmed = record_.now();
  co_return mount::ErrnoResult<>();
}

Task<> UnmountedClient::run_native_log() {
  uses_s3_ = random_.chance(1, 2);
  may_fail_ = false;
  const Instant began = record_.now();
  const auto outcome = co_await write_native_log();
  if (!may_fail_)
    record_.check_program_outcome("the appends to a log", began, outcome, {.gateway = uses_s3_});
}

// Encrypted files take no native appends, and a versioned bucket would keep the removed log.
SystemCall<> UnmountedClient::write_native_log() {
  const TestPath directory{std::string(kPlainBucket),
                           fmt::format("logs-{}", record_.next_number())};
  const TestPath place{directory.bucket, directory.name + "/log"};
  if (const auto made = co_await client_.make_directory(directory.path(), false, {}); !made)
    co_return failure(made.error());
  const auto appender = co_await client_.open_append(place.path(), {});
  if (!appender) co_return failure(appender.error());
  NativeLog* log = &record_.native_logs.emplace_back(NativeLog{{place}});
  const auto appended = co_await append_records(log, appender->get(), random_.between(2, 8));
  log->may_be_removed = true;
  CO_TRY_VOID(co_await remove_log(place, directory));
  // The appender fails as soon as it learns of the removal. Until then its records count.
  if (appended) std::ignore = co_await append_records(log, appender->get(), random_.below(4));
  co_return appended;
}

SystemCall<> UnmountedClient::append_records(NativeLog* log, nodes::Appender* appender,
                                             uint64_t records) {
  for (; records > 0; --records) {
    const Buffer bytes = record_.new_bytes(*log, LogModel::kNameBytes + random_.below(3000));
    ChangeTimes& times = log->model.append({.began = record_.now()}, bytes);
    if (const auto stored = co_await appender->append(bytes); !stored)
      co_return failure(stored.error());
    times.confirmed = record_.now();
    co_await env_.sleep(std::chrono::milliseconds(random_.below(1000)));
  }
  co_return mount::ErrnoResult<>();
}

SystemCall<> UnmountedClient::remove_log(TestPath log, TestPath directory) {
  const uint64_t way = random_.below(4);
  const TestPath draft{directory.bucket, directory.name + "/draft"};
  if (way < 2) CO_TRY_VOID(co_await upload(way == 0 ? log : draft, record_.new_bytes(log, 100)));
  if (way == 0) co_return mount::ErrnoResult<>();
  if (way == 2 && uses_s3_) {
    CO_TRY_VOID(co_await ask_gateway({.method = "DELETE", .path = log.path()}, 0s));
    co_return mount::ErrnoResult<>();
  }
  const std::string removed = (way == 2 ? log : directory).path();
  const auto done = co_await (way == 1 ? client_.rename(draft.path(), log.path())
                                       : client_.remove(removed, true, random_.chance(1, 2)));
  if (!done) co_return failure(done.error());
  co_return mount::ErrnoResult<>();
}

}  // namespace dogfs::sim::posix
