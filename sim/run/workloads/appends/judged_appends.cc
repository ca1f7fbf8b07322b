#include "sim/run/workloads/appends/judged_appends.h"

#include <optional>
#include <utility>

#include "nodes/client/memory_stream.h"
#include "sim/run/workloads/appends/repeated_record.h"

namespace dogfs::sim {
namespace {

constexpr Duration kAppendPause = 200ms;

}  // namespace

template <class Answer>
Task<Answer> JudgedAppends::timed(std::string host, std::string verb, std::string path,
                                  Task<Answer> task) {
  const Instant began = run_.machines.now();
  const size_t logged =
      run_.operations.begin({std::move(host), "append_other", false, verb + ' ' + path});
  Answer answer = co_await std::move(task);
  answer ? run_.operations.end(logged, Sample::End::kDone)
         : run_.operations.end(logged, answer.error());
  if (stranded_.has(path, began)) run_.operations.leave_out(logged);
  co_return answer;
}

Task<Result<std::unique_ptr<nodes::Appender>>> JudgedAppends::open(nodes::Client& client,
                                                                   Caller caller,
                                                                   std::string path) {
  co_return co_await timed(caller.host, "open", path, client.open_append(path, {}));
}

// The outcome is unknown until the append is answered, also when its client dies.
Task<Result<uint64_t>> JudgedAppends::append(nodes::Appender& appender, Caller caller,
                                             std::string path, uint64_t size) {
  const RecordName name{caller.number, ++last_number_};
  const size_t index = history_.appends.size();
  const size_t logged = run_.operations.begin(
      {caller.host, "append", true, fmt::format("append record {} to {}", name.number, path)});
  history_.appends.push_back({.path = std::move(path),
                              .name = name,
                              .outcome = Outcome::kUnknown,
                              .offset = 0,
                              .ended = {},
                              .began = run_.machines.now()});
  const auto offset = co_await appender.append(make_record(name, size));
  AppendedOperation& told = history_.appends[index];
  told.ended = run_.machines.now();
  if (stranded_.has(told.path, told.began)) run_.operations.leave_out(logged);
  if (offset) {
    told.outcome = Outcome::kDone;
    told.offset = *offset;
    run_.operations.end(logged, Sample::End::kDone, fmt::format("at offset {}", *offset));
    if (run_.simulation != nullptr)
      run_.simulation->census.appended(appender.file(), *offset + size);
  } else {
    run_.errors.judge("an append", told.began, offset.error());
    const bool unknown = offset.error().is(Code::kUnknown);
    run_.operations.end(logged, unknown ? Sample::End::kUnknown : Sample::End::kRefused);
    if (!unknown) told.outcome = Outcome::kRefused;
  }
  co_return offset;
}

Task<Result<std::string>> JudgedAppends::read(nodes::Client& client, Caller caller,
                                              std::string path) {
  return read_into(history_.reads, client, std::move(caller), std::move(path));
}

Task<Result<std::string>> JudgedAppends::read_into(std::vector<AppendedRead>& reads,
                                                   nodes::Client& client, Caller caller,
                                                   std::string path) {
  AppendedRead read{
      .path = path, .began = run_.machines.now(), .ended = {}, .wrong = {}, .records = {}};
  nodes::MemorySink sink;
  const auto got = co_await timed(caller.host, "get", path, client.get(path, sink, {}));
  if (!got && !got.error().is(Code::kNotFound)) co_return fail(got.error());
  read.ended = run_.machines.now();
  uint64_t where = 0;
  if (auto records = take_apart(sink.bytes, where))
    read.records = std::move(*records);
  else
    read.wrong = fmt::format("no record of anybody at {} of {} bytes", where, sink.bytes.size());
  reads.push_back(std::move(read));
  if (!got) co_return fail(got.error());
  co_return std::move(sink.bytes);
}

// A primary takes up a record beside an uncommitted entry only if 256 KiB are waiting.
Task<> JudgedAppends::append_repeatedly(Env& env, nodes::Client& client, std::string path) {
  const RecordName name{0, ++last_number_};
  const uint64_t size = kRecordBytesMin + (env.random().chance(2, 3) ? 256 * limits::kKiB : 0);
  const size_t index = history_.appends.size();
  history_.appends.push_back(
      {.path = path, .name = name, .outcome = Outcome::kUnknown, .began = run_.machines.now()});
  const auto stored = [&](metadata::FileHandle file, uint64_t offset) {
    run_.simulation->census.appended(file, offset + size);
    AppendedOperation& told = history_.appends[index];
    if (told.outcome == Outcome::kDone) {
      ++repetitions_;
      if (offset != told.offset)
        run_.violations.add(Oracle::kExactlyOnce, "a repeated record lies at {} and at {} of {}",
                            told.offset, offset, told.path);
      return;
    }
    told.outcome = Outcome::kDone;
    told.offset = offset;
  };
  co_await send_repeatedly(client, path, make_record(name, size), stored);
  history_.appends[index].ended = run_.machines.now();
}

Task<> JudgedAppends::insist_on_append(Env& env, nodes::Client& client, std::string path) {
  for (bool done = false; !done; co_await env.sleep(kAppendPause)) {
    auto appender = co_await client.open_append(path, {});
    if (appender) done = (co_await append(**appender, {}, path, kRecordBytesMin)).has_value();
  }
}

Task<> JudgedAppends::check(Env& env, nodes::Client& client, std::string path) {
  co_await insist_on_append(env, client, path);
  if (run_.simulation != nullptr && run_.scenario.within_budget) {
    co_await append_repeatedly(env, client, path);
    co_await insist_on_append(env, client, path);  // seals a block that the record has closed
  }
  for (;; co_await env.sleep(kAppendPause)) {
    const auto bytes = co_await read_into(last_reads_, client, {}, path);
    if (bytes || bytes.error().is(Code::kNotFound)) co_return;
  }
}

void JudgedAppends::find_violations(bool checked) {
  if (!run_.scenario.expect.durable || !checked) {
    if (run_.scenario.expect.linearizable) check_append_reads(history_, run_.violations);
    return;
  }
  check_appends(history_, last_reads_, run_.violations, [this](const std::string& file) {
    return run_.simulation != nullptr ? run_.simulation->lookout.lost_at({}, file) : std::nullopt;
  });
}

void JudgedAppends::count(Tally& tally) const {
  tally["appends"] = history_.done();
  tally["appends_repeated"] += repetitions_;
  tally["append_reads"] = history_.reads.size();
  for (const AppendedOperation& append : history_.appends)
    tally["appends_unknown"] += append.outcome == Outcome::kUnknown ? 1 : 0;
}

}  // namespace dogfs::sim
