#include "tools/dogfs/files/watch_command.h"

#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/outcome.h"
#include "nodes/client/events/event_feed.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

struct WatchEventsRequest {
  std::string cluster;
  std::string path;
  std::optional<std::string> from;
  std::optional<std::string> keep;
  bool once = false;
  bool stop = false;
};

Result<uint64_t> parse_kept_events(std::string_view text) {
  uint64_t count = 0;
  const bool is_number = std::from_chars(text.begin(), text.end(), count).ptr == text.end();
  if (text == "all" || (is_number && count > 0)) return count;
  return fail(Code::kInvalid, "--keep {} is not a number of events; give a number from 1, or: all",
              printable(std::string(text)));
}

void print_feed_event(Output& output, const nodes::FeedEvent& event) {
  nlohmann::json row{{"size", event.size}, {"time", utc(event.time)}};
  for (const auto& [name, text] : event.texts()) row[name] = text;
  output.object(row);
  output.line(fmt::format("{}  {:23}  {}", utc(event.time), event_name(event.kind),
                          printable(fmt::format("/{}/{}", event.bucket, event.key))));
  if (event.kind == metadata::ChangeKind::kGap)
    output.note("some events are missing here; list the directory to catch up");
}

void print_feed_cursor(Output& output, const nodes::EventFeed& feed) {
  output.object({{"cursor", feed.cursor()}});
  output.note("to continue from here: --from " + feed.cursor());
}

Task<Result<void>> print_feed(Context context, nodes::EventFeed& feed, bool once) {
  if (!once) print_feed_cursor(context.output, feed);
  for (bool is_waiting = false;
       context.output.exit_code() == kOk && !(once && feed.is_caught_up());) {
    const auto events = co_await feed.read(!once);
    if (!events && (once || !is_transient(events.error()))) co_return fail(events.error());
    if (!std::exchange(is_waiting, !events) && !events)
      context.output.note("waiting for the cluster: " + events.error().message);
    if (!events) {
      co_await context.env.sleep(1s);
      continue;
    }
    for (const nodes::FeedEvent& event : *events) print_feed_event(context.output, event);
  }
  if (context.output.exit_code() == kOk) print_feed_cursor(context.output, feed);
  co_return Result<void>();
}

Task<Result<void>> run_watch_command(Context context, WatchEventsRequest request) {
  CO_TRY(path, remote_path(request.path));
  CO_TRY(feed, nodes::EventFeed::of_directory(context.client, path));
  if (request.stop) {
    if (request.from || request.keep || request.once)
      co_return fail(Code::kInvalid,
                     "--stop reads no events; give it without --from, --keep and --once");
    CO_TRY_VOID(co_await nodes::change_feed(context.client, {.path = path, .ends = true}));
    context.output.object({{"stopped", path}});
    co_return Result<void>();
  }
  if (request.from) CO_TRY_VOID(feed.seek(*request.from));
  if (const auto found = co_await context.client.attributes(path);
      found && found->kind == metadata::EntryKind::kFile)
    co_return fail(Code::kPrecondition, "{} is a file; watch its directory", printable(path));
  if (request.keep) {
    CO_TRY(keep, parse_kept_events(*request.keep));
    CO_TRY_VOID(co_await nodes::change_feed(context.client,
                                            {.path = '/' + feed.bucket(), .events_max = keep}));
  }
  CO_TRY_VOID(co_await feed.open(request.from.value_or("")));
  co_return co_await print_feed(context, feed, request.once);
}

}  // namespace

void add_watch_command(CLI::App& app, Output& output) {
  auto [command, request] = add_client_command(
      app, output, "watch", "Show the changes below a directory as they happen", run_watch_command);
  command.argument("PATH", request->path, "A bucket, or a directory in a bucket")
      .option("--from", request->from, "A cursor of an earlier run, or start [default: now]")
      .flag("--once", request->once, "End after the changes so far")
      .option("--keep", request->keep,
              "Events that the bucket keeps in each metadata group, or all")
      .flag("--stop", request->stop, "Make the bucket stop keeping events for watchers");
}

}  // namespace dogfs::tool
