#include "tools/dogfs/files/read_commands.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/env/env.h"
#include "nodes/client/memory_stream.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/cli/text/row.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kScanBytes = 256 * limits::kKiB;  // the read size when searching for line breaks
constexpr Duration kFollowEvery = 500ms;

struct ReadRequest {
  static constexpr bool kPrintsBytes = true;
  std::string cluster;
  std::vector<std::string> paths;
  std::optional<uint64_t> offset;
  std::optional<uint64_t> length;
};

// The parsed command line of head and tail.
struct EndRequest {
  static constexpr bool kPrintsBytes = true;
  std::string cluster;
  std::vector<std::string> paths;
  std::optional<std::string> lines;
  std::optional<std::string> bytes;  // a byte count, given instead of a line count
  bool follows = false;
};

// A count such as "5". "-5" means all but the last 5, and "+5" means from the fifth on.
struct Part {
  bool lines = true;
  FilterBound count;
};

Result<Part> parse_part(const EndRequest& request) {
  const std::string given = request.bytes ? *request.bytes : request.lines.value_or("10");
  std::string_view text = given;
  Part part{.lines = !request.bytes, .count = {}};
  part.count.side = take_comparison_sign(text);
  const auto value = parse_bytes(text);  // line counts may also have a suffix, as in "1K"
  if (!value)
    return fail(Code::kInvalid, "--{}: '{}' is not a number; write for example 10",
                part.lines ? "lines" : "bytes", text);
  part.count.value = *value;
  return part;
}

// Standard output, where the bytes of a get go.
Result<std::unique_ptr<LocalSink>> open_output(Env& env) {
  return LocalSink::open(env, "-", "standard output");
}

Result<void> refuse_directory(const nodes::StatResult& found, const std::string& path) {
  if (found.attributes.kind == metadata::EntryKind::kDirectory)
    return fail(Code::kPrecondition, "{} is a directory; name a file", path);
  return {};
}

// Leaves out an open append block unless the length matters: that block may be out of reach.
Task<Result<nodes::StatResult>> find_to_print(nodes::Client& client, std::string path,
                                              bool needs_length) {
  if (needs_length) co_return co_await client.stat(std::move(path));
  CO_TRY(attributes, co_await client.attributes(std::move(path)));
  co_return nodes::StatResult{std::move(attributes), {}};
}

// --- cat ---

Task<Result<void>> print(Context context, ReadRequest request, std::string path) {
  CO_TRY(found, co_await find_to_print(context.client, path, false));
  CO_TRY_VOID(refuse_directory(found, path));
  CO_TRY(out, open_output(context.env));
  nodes::GetOptions options;
  options.offset = request.offset.value_or(0);
  options.length = request.length.value_or(UINT64_MAX);
  const uint64_t length = found.attributes.length;
  std::optional<uint64_t> total;
  if (!found.attributes.appending)
    total = std::min(options.length, length - std::min(options.offset, length));
  Progress progress(context.env, context.output, total);
  options.progress = progress.callback();
  auto read = co_await context.client.get(path, *out, std::move(options));
  if (!read) co_return fail(read.error().in(path));
  show_row(context.output, {{"got", path},
                            {"local", "-"},
                            {"bytes", read->bytes},
                            {"begun_at", uint64_t{0}},
                            {"rebuilt_bytes", read->rebuilt_bytes}});
  co_return Result<void>();
}

Task<Result<void>> cat(Context context, ReadRequest request) {
  return for_each_path(context.client, context.output, request.paths,
                       [=](std::string path) { return print(context, request, std::move(path)); });
}

// --- head ---

// Takes bytes up to the end of a number of lines, and then refuses more, which ends the get.
class FirstLines final : public nodes::ByteSink {
 public:
  FirstLines(nodes::ByteSink& out, uint64_t lines) : out_(out), lines_(lines) {}

  Task<Result<void>> write(Buffer bytes) override {
    size_t end = 0;
    while (lines_ > 0 && end < bytes.size()) {
      const size_t newline = bytes.text().find('\n', end);
      end = std::min(newline, bytes.size() - 1) + 1;
      if (newline != std::string_view::npos) --lines_;
    }
    CO_TRY_VOID(co_await out_.write(bytes.slice(0, end)));
    if (lines_ == 0) co_return fail(Code::kClosed, "these are all lines that were asked for");
    co_return Result<void>();
  }
  bool done() const { return lines_ == 0; }

 private:
  nodes::ByteSink& out_;
  uint64_t lines_;
};

// Writes the headings between several files to the same sink as their bytes.
class FileHeadings {
 public:
  explicit FileHeadings(const EndRequest& request)
      : wanted_(request.paths.size() > 1 || is_pattern(request.paths[0])) {}

  Task<Result<void>> print(LocalSink& out, std::string path) {
    const std::string before = last_.empty() ? "" : "\n";
    last_ = std::move(path);
    if (!wanted_) co_return Result<void>();
    co_return co_await out.write(
        Buffer::take(fmt::format("{}==> {} <==\n", before, printable(last_))));
  }
  // The path in the latest heading, that is, the file whose content is being printed.
  const std::string& last() const { return last_; }

 private:
  const bool wanted_;
  std::string last_;
};

// Returns the offset of the last `lines` lines within the first `length` bytes. The final line need
// not end with a newline.
Task<Result<uint64_t>> last_lines(nodes::Client& client, std::string path, uint64_t length,
                                  uint64_t lines) {
  if (lines == 0) co_return length;
  uint64_t wanted = lines + 1;  // also find the newline before the first wanted line
  for (uint64_t end = length; end > 0;) {
    const uint64_t begin = end - std::min(end, kScanBytes);
    nodes::GetOptions options;
    options.offset = begin;
    options.length = end - begin;
    nodes::MemorySink piece;
    CO_TRY_VOID(co_await client.get(path, piece, std::move(options)));
    for (size_t at = piece.bytes.size(); at > 0; --at) {
      const bool line_ends = piece.bytes[at - 1] == '\n' || begin + at == length;
      if (line_ends && --wanted == 0) co_return begin + at;
    }
    end = begin;
  }
  co_return 0;
}

Task<Result<uint64_t>> all_but_last(nodes::Client& client, Part part, std::string path,
                                    uint64_t length) {
  const uint64_t count = part.count.value;
  if (part.lines) co_return co_await last_lines(client, path, length, count);
  co_return length - std::min(length, count);
}

Task<Result<void>> print_head(Context context, Part part, FileHeadings& titles, std::string path) {
  const bool but_last = part.count.side == FilterBound::Side::kLess;
  CO_TRY(found, co_await find_to_print(context.client, path, but_last));
  CO_TRY_VOID(refuse_directory(found, path));
  CO_TRY(out, open_output(context.env));
  CO_TRY_VOID(co_await titles.print(*out, path));
  nodes::GetOptions options;
  if (!part.lines) options.length = part.count.value;
  if (but_last) {
    CO_TRY(end, co_await all_but_last(context.client, part, path, found.attributes.length));
    options.length = end;
  }
  const uint64_t lines = part.lines && !but_last ? part.count.value : UINT64_MAX;
  if (lines == 0 || options.length == 0) co_return Result<void>();
  FirstLines sink(*out, lines);
  auto read = co_await context.client.get(path, sink, std::move(options));
  if (!read && !sink.done()) co_return fail(read.error().in(path));
  co_return Result<void>();
}

Task<Result<void>> head(Context context, EndRequest request) {
  CO_TRY(part, parse_part(request));
  FileHeadings titles(request);
  co_return co_await for_each_path(
      context.client, context.output, request.paths,
      [&](std::string path) { return print_head(context, part, titles, std::move(path)); });
}

// --- tail ---

struct FollowedFile {
  std::string path;
  metadata::FileVersion version;
  uint64_t position = 0;  // the file has been printed up to this offset
  bool gone = false;
};

// Forwards bytes and advances `position`, so that it stays correct if the read fails midway.
class Follower final : public nodes::ByteSink {
 public:
  Follower(nodes::ByteSink& out, uint64_t& position) : out_(out), position_(position) {}
  Task<Result<void>> write(Buffer bytes) override {
    const size_t size = bytes.size();
    CO_TRY_VOID(co_await out_.write(std::move(bytes)));
    position_ += size;
    co_return Result<void>();
  }

 private:
  nodes::ByteSink& out_;
  uint64_t& position_;
};

Task<Result<void>> print_from(Context context, FileHeadings& titles, FollowedFile& file,
                              uint64_t length) {
  if (file.position >= length) co_return Result<void>();
  CO_TRY(out, open_output(context.env));
  if (titles.last() != file.path) CO_TRY_VOID(co_await titles.print(*out, file.path));
  nodes::GetOptions options;
  options.offset = file.position;
  options.length = length - file.position;
  Follower sink(*out, file.position);
  auto read = co_await context.client.get(file.path, sink, std::move(options));
  if (!read) co_return fail(read.error().in(file.path));
  co_return Result<void>();
}

// Throws bytes away and knows how many there were.
class CountingDiscardSink final : public nodes::ByteSink {
 public:
  Task<Result<void>> write(Buffer bytes) override {
    size += bytes.size();
    co_return Result<void>();
  }
  uint64_t size = 0;
};

// Returns the offset of a line, counted from 1, or the file's length if it has fewer lines.
Task<Result<uint64_t>> find_line(nodes::Client& client, std::string path, uint64_t line) {
  if (line <= 1) co_return 0;
  CountingDiscardSink passed;
  FirstLines sink(passed, line - 1);
  auto read = co_await client.get(path, sink, {});
  if (!read && !sink.done()) co_return fail(read.error().in(path));
  co_return passed.size;
}

Task<Result<uint64_t>> begin_of(nodes::Client& client, Part part, std::string path,
                                uint64_t length) {
  const uint64_t count = part.count.value;
  const bool from = part.count.side == FilterBound::Side::kMore;
  if (part.lines)
    co_return co_await (from ? find_line(client, path, count)
                             : last_lines(client, path, length, count));
  co_return from ? std::max<uint64_t>(count, 1) - 1 : length - std::min(length, count);
}

Task<Result<void>> print_tail(Context context, Part part, FileHeadings& titles,
                              std::vector<FollowedFile>& followed, std::string path) {
  CO_TRY(found, co_await context.client.stat(path));
  CO_TRY_VOID(refuse_directory(found, path));
  CO_TRY(out, open_output(context.env));
  CO_TRY_VOID(co_await titles.print(*out, path));
  const uint64_t length = found.attributes.length;
  CO_TRY(begin, co_await begin_of(context.client, part, path, length));
  FollowedFile file{
      .path = path, .version = found.attributes.version(), .position = std::min(begin, length)};
  CO_TRY_VOID(co_await print_from(context, titles, file, length));
  followed.push_back(std::move(file));
  co_return Result<void>();
}

// Prints the bytes appended since the last poll. To follow log rotation, a replaced or truncated
// file is read from its start, and a missing file is waited for.
Task<Result<void>> look_again(Context context, FileHeadings& titles, FollowedFile& file) {
  const auto found = co_await context.client.stat(file.path);
  if (!found) {
    if (!std::exchange(file.gone, true))
      context.output.note(fmt::format("{}; waiting for it", found.error().message));
    co_return Result<void>();
  }
  file.gone = false;
  const auto& attributes = found->attributes;
  CO_TRY_VOID(refuse_directory(*found, file.path));
  if (attributes.version().file != file.version.file || attributes.length < file.position) {
    context.output.note(file.path + " was replaced or truncated; reading from its start");
    file.position = 0;
  }
  file.version = attributes.version();
  auto printed = co_await print_from(context, titles, file, attributes.length);
  if (!printed && is_transient(printed.error())) co_return Result<void>();  // retry later
  co_return printed;
}

Task<Result<void>> tail(Context context, EndRequest request) {
  CO_TRY(part, parse_part(request));
  FileHeadings titles(request);
  std::vector<FollowedFile> followed;
  CO_TRY_VOID(
      co_await for_each_path(context.client, context.output, request.paths, [&](std::string path) {
        return print_tail(context, part, titles, followed, std::move(path));
      }));
  while (request.follows && !followed.empty()) {
    co_await context.env.sleep(kFollowEvery);
    for (auto& file : followed) CO_TRY_VOID(co_await look_again(context, titles, file));
  }
  co_return Result<void>();
}

constexpr const char* kFilesToRead = "Files, also as patterns in quotes: '/logs/*.log'";

}  // namespace

void add_read_commands(CLI::App& app, Output& output) {
  auto whole = add_client_command(app, output, "cat", "Print files", cat);
  whole.command.arguments("PATH", whole.request->paths, kFilesToRead)
      .size("--offset", whole.request->offset, "First byte, as in 0 or 10MiB")
      .size("--length", whole.request->length, "At most so many bytes");

  auto begin = add_client_command(app, output, "head", "Print the beginning of files", head);
  begin.command.arguments("PATH", begin.request->paths, kFilesToRead)
      .option("-n,--lines", begin.request->lines,
              "Number of lines; -5: all but the last 5 [default: 10]")
      .option("-c,--bytes", begin.request->bytes, "Number of bytes instead, such as 100 or 4KiB");

  auto end = add_client_command(app, output, "tail", "Print the end of files", tail);
  end.command.arguments("PATH", end.request->paths, kFilesToRead)
      .option("-n,--lines", end.request->lines,
              "Number of lines; +5: from the fifth on [default: 10]")
      .option("-c,--bytes", end.request->bytes, "Number of bytes instead, such as 100 or 4KiB")
      .flag("-f,--follow", end.request->follows, "Print appended bytes until stopped");
}

}  // namespace dogfs::tool
