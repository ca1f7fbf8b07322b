// Tree snapshots over REST. Their files are for the root key; users read them through S3.

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/reserved_names.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/snapshots/snapshot_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/gateway/rest/files/places.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"
#include "nodes/health/schedules.h"

namespace dogfs::nodes::rest {
namespace {

// `of` is the snapshot's directory, since a snapshot nearer to the file may have the same name.
Task<Result<metadata::TreeSnapshot>> snapshot_for_root(RestCall& call, std::string of,
                                                       std::string name) {
  if (!call.caller.root)
    co_return fail(Code::kDenied,
                   "only the root key may use the files of a snapshot here; read them through S3, "
                   "in the bucket BUCKET--snap-NAME");
  CO_TRY_VOID(metadata::check_snapshot_name(name));
  co_return co_await find_tree_snapshot(call.client, std::move(of), std::move(name));
}

}  // namespace

Task<Result<void>> list_snapshots(RestCall& call) {
  CO_TRY_VOID(co_await call.exchange.reserve(4 * kListingMemory));
  CO_TRY(parts, co_await snapshot_parts(call.client, call.parameter("path", "/")));
  CO_TRY(status, co_await procedures::status_with_schedules(call.client));
  nlohmann::json answer{{"snapshots", nlohmann::json::array()},
                        {"schedules", nlohmann::json::array()},
                        {"held_bytes", status.counters.held_bytes},
                        {"metadata_bytes", status.counters.old_row_bytes}};
  Result<ExclusiveSnapshotBytes> sizes;
  if (!parts.empty()) sizes = co_await exclusive_snapshot_bytes(call.client);
  for (const SnapshotPart& part : parts) {
    nlohmann::json& row = answer["snapshots"].emplace_back(snapshot_json(part.snapshot, time_text));
    if (sizes) row["exclusive_bytes"] = (*sizes)[part.snapshot.number];
  }
  for (const metadata::Schedule& schedule : status.schedules)
    answer["schedules"].push_back(schedule_json(schedule, status.schedules_at, time_text));
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> create_snapshot(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(name, text_of(body, "name"));
  CO_TRY_VOID(metadata::parse_path(path));
  call.exchange.request().note->path = path;
  CO_TRY(made, co_await create_tree_snapshot(call.client, {path, name}));
  co_return co_await call.answer(snapshot_json(
      {.name = name, .path = path, .created = made.created, .unsealed_files = made.unsealed_files},
      time_text));
}

Task<Result<void>> delete_snapshot(RestCall& call) {
  const std::string path = call.parameter("path");
  const std::string name = call.parameter("name");
  CO_TRY_VOID(metadata::parse_path(path));
  call.exchange.request().note->path = path;
  CO_TRY_VOID(co_await delete_named_snapshot(call.client, path, name, call.flag("force")));
  co_return co_await call.answer({{"path", path}, {"name", name}});
}

Task<Result<void>> keep_snapshot(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(name, text_of(body, "name"));
  CO_TRY(date, text_of(body, "keep_until"));
  CO_TRY_VOID(metadata::parse_path(path));
  call.exchange.request().note->path = path;
  constexpr int64_t kSecondNanoseconds = 1'000'000'000;
  const auto seconds = http::parse_iso_date(date);
  if (!seconds || *seconds < 0 || *seconds > INT64_MAX / kSecondNanoseconds)
    co_return fail(Code::kInvalid,
                   "keep_until {} is not a time in the next 100 years; give one such as "
                   "2040-01-31T00:00:00Z",
                   metadata::shown(date));
  CO_TRY(kept, co_await keep_named_snapshot(call.client, path, name,
                                            WallTime{*seconds * kSecondNanoseconds}));
  co_return co_await call.answer(snapshot_json(kept, time_text));
}

Task<Result<void>> list_snapshot_files(RestCall& call) {
  const std::string path = call.parameter("path", "/");
  CO_TRY(snapshot,
         co_await snapshot_for_root(call, call.parameter("of", path), call.parameter("name")));
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  CO_TRY_VOID(co_await call.exchange.reserve(kListingMemory));
  const auto then = call.client.at_snapshot(snapshot.number);
  CO_TRY(page, co_await then->list(path, call.parameter("after"), limit));
  nlohmann::json answer{{"entries", nlohmann::json::array()},
                        {"more", page.listing.more},
                        {"last", call.parameter("after")}};
  for (const metadata::ListEntry& entry : page.listing.entries) {
    answer["last"] = entry.name;
    if (!metadata::is_bookkeeping(path_in(path, entry.name)))
      answer["entries"].push_back(entry_json(entry.name, entry.attributes));
  }
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> restore_snapshot_file(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(name, text_of(body, "name"));
  const std::string to = body.value("to", path);
  CO_TRY_VOID(metadata::parse_path(to));
  call.exchange.request().note->path = to;
  CO_TRY(snapshot, co_await snapshot_for_root(call, body.value("of", path), name));
  const auto then = call.client.at_snapshot(snapshot.number);
  CO_TRY(source, co_await then->attributes(path));
  if (source.kind == metadata::EntryKind::kDirectory)
    co_return fail(Code::kPrecondition,
                   "{} is a directory; restore it with: dogfs snapshot restore",
                   metadata::shown(path));
  CO_TRY(present, co_await attributes_at(call, to));
  if (present && !flag_of(body, "replace"))
    co_return fail(Code::kExists, "{} exists; replace it, or give another path",
                   metadata::shown(to));
  nlohmann::json answer{{"path", to}};
  Result<void> outcome;
  procedures::RestoreOptions options{.to = to};
  options.observer.fails = [&](const Error& error) { outcome = fail(error); };
  options.report.saved = [&](const metadata::TreeSnapshot& saved) { answer["saved"] = saved.name; };
  CO_TRY_VOID(co_await procedures::restore_tree_snapshot(call.client, snapshot, path, options));
  CO_TRY_VOID(outcome);
  co_return co_await call.answer(std::move(answer));
}

}  // namespace dogfs::nodes::rest
