#include "tools/dogfs/files/append_command.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/limits.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "nodes/client/procedures/continued_put.h"
#include "tools/dogfs/cli/exit_code.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/policy_option.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/transfer/file_transfer.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

constexpr size_t kRecordBytes = limits::kAppendRecordBytesMax;
constexpr size_t kLineBytesMax = kRecordBytes - 1;  // without its end

struct AppendRequest {
  std::string cluster;
  std::string local;
  std::string path;
  std::string policy;
  bool lines = false;
  bool existing = false;
};

// What a source gives, record by record: pieces as they come, or as many whole lines as are there.
class Records {
 public:
  Records(LocalSource& source, bool lines) : source_(source), lines_(lines) {}

  // Empty at the end, and only there. kTooLarge: a line that fits no record.
  Task<Result<Buffer>> next() {
    if (!lines_) co_return co_await source_.read(kRecordBytes);
    for (;;) {
      if (rest_.size() == kRecordBytes)
        co_return fail(Code::kTooLarge,
                       "a line has more than {} bytes, which do not fit one record; without "
                       "--lines they would be split",
                       kLineBytesMax);
      CO_TRY(bytes, co_await source_.read(kRecordBytes - rest_.size()));
      if (bytes.empty()) co_return last();
      const size_t end = bytes.text().rfind('\n');
      if (end == std::string_view::npos) {
        rest_ += bytes.text();
        continue;
      }
      std::string lines = std::move(rest_);
      lines += bytes.text().substr(0, end + 1);
      rest_ = bytes.text().substr(end + 1);
      co_return Buffer::take(std::move(lines));
    }
  }

 private:
  Buffer last() {
    if (rest_.empty()) return {};
    std::string line = std::move(rest_);
    rest_.clear();
    line += '\n';
    return Buffer::take(std::move(line));
  }

  LocalSource& source_;
  const bool lines_;
  std::string rest_;  // of a line that is not over
};

struct Appended {
  uint64_t bytes = 0;
  uint64_t records = 0;
  std::optional<uint64_t> offset;  // of the first
};

Task<Result<void>> append_all(nodes::Appender& file, Records& records, Progress& progress,
                              Appended& appended) {
  const auto moved = progress.callback();
  for (;;) {
    CO_TRY(record, co_await records.next());
    if (record.empty()) co_return Result<void>();
    const size_t size = record.size();
    CO_TRY(offset, co_await file.append(std::move(record)));
    if (!appended.offset) appended.offset = offset;
    appended.bytes += size;
    ++appended.records;
    if (moved) moved(appended.bytes);
  }
}

Task<Result<void>> append(Env& env, nodes::Client& client, Output& output, AppendRequest request) {
  CO_TRY(policy, parse_policy(request.policy));
  CO_TRY(path, created_remote_path(request.path));
  request.path = path;
  CO_TRY(source, LocalSource::open(env, request.local));
  source->let_grow();
  Progress progress(env, output, source->size());
  nodes::AppendOptions options;
  options.create = !request.existing;
  options.policy = policy;
  CO_TRY(file, co_await client.open_append(request.path, std::move(options)));
  if (policy) {
    const auto found = co_await client.attributes(path);
    if (found && found->policy != *policy)
      output.note(
          fmt::format("{} exists and keeps its storage policy {}; --policy is for new files", path,
                      found->policy.text()));
  }
  Records records(*source, request.lines);
  Appended appended;
  auto done = co_await append_all(*file, records, progress, appended);
  if (!done) {
    // "Nothing happened, try again" would have the stored bytes appended twice.
    const bool partly = appended.bytes > 0 && exit_code(done.error().code) == kUnavailable;
    co_return fail(partly ? Code::kUnknown : done.error().code,
                   "{}: stopped after {} bytes were appended: {}", request.path, appended.bytes,
                   done.error().message);
  }
  // The next run makes a version of its own. If this fails, the records are stored all the same.
  if ((co_await procedures::keeps_versions(client, request.path)).value_or(false))
    std::ignore = co_await client.close_appends(file->file());
  nlohmann::json answer{
      {"appended", request.path}, {"bytes", appended.bytes}, {"records", appended.records}};
  if (appended.offset) answer["offset"] = *appended.offset;
  output.object(answer);
  co_return Result<void>();
}

}  // namespace

void add_append_command(CLI::App& app, Output& output) {
  auto request = std::make_shared<AppendRequest>();
  CLI::App* command =
      app.add_subcommand("append", "Append to a file; other clients may append at the same time");
  output.add_json_option(*command);
  add_cluster_option(*command, request->cluster);
  command->add_option("LOCAL", request->local, "Local file; - is standard input")->required();
  command->add_option("PATH", request->path, "File to append to; created if it is missing")
      ->required();
  command->add_flag("--lines", request->lines,
                    "Append each line atomically. Without this flag, data is appended as it "
                    "arrives, in records of up to 1 MiB");
  command->add_flag("--existing", request->existing, "Do not create the file");
  add_policy_option(*command, request->policy,
                    "Storage policy if the file is created [default: inherited]");
  command->callback([&output, request] {
    run_command(output, request->cluster, [&](Env& env, nodes::Client& client) {
      return append(env, client, output, *request);
    });
  });
}

}  // namespace dogfs::tool
