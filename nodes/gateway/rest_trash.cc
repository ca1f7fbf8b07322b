// The trash over REST: what was removed, and the way back.

#include <nlohmann/json.hpp>

#include "core/namespace/path.h"
#include "core/namespace/trash_order.h"
#include "nodes/gateway/rest_handlers.h"
#include "nodes/gateway/rest_json.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

constexpr std::string_view kTrash = "/.trash";

struct Removed {
  std::string place;  // in the trash
  std::string was;
  bool directory = false;
};

// By its place in the trash, or by the path of before: then the one removed last is meant.
Task<Result<Removed>> find_removed(RestCall& call, std::string path) {
  std::optional<Removed> found;
  std::string after;
  for (bool more = true; more;) {
    CO_TRY(page, co_await call.client.list(std::string(kTrash), after, limits::kListPageMax));
    more = page.listing.more;
    for (const auto& entry : page.listing.entries) {
      after = entry.name;
      std::string place = fmt::format("{}/{}", kTrash, entry.name);
      const std::string was = entry.attributes.removed ? entry.attributes.removed->path : "";
      const bool newer = !found || metadata::removed_before(found->place, place);
      if (newer && (path == place || path == was))
        found = Removed{std::move(place), was,
                        entry.attributes.kind == metadata::EntryKind::kDirectory};
    }
  }
  if (found) co_return *std::move(found);
  co_return fail(Code::kNotFound, "{} is not in the trash", metadata::shown(path));
}

// Of the root key all; of others what lay in buckets that they may list.
Task<bool> may_see(RestCall& call, metadata::Attributes attributes) {
  if (call.caller.root) co_return true;
  if (!attributes.removed || attributes.removed->path.size() < 2) co_return false;
  const std::string& was = attributes.removed->path;
  const auto may = co_await call.may("s3:ListBucket", was.substr(0, was.find('/', 1)));
  co_return may.has_value();
}

}  // namespace

Task<Result<void>> list_trash(RestCall& call) {
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  CO_TRY(status, co_await call.client.cluster_status());
  json answer = {
      {"kept_seconds", status.settings.trash_seconds}, {"entries", json::array()}, {"more", false}};
  const auto page = co_await call.client.list(std::string(kTrash), call.parameter("after"), limit);
  if (!page && !page.error().is(Code::kNotFound)) co_return fail(page.error());
  if (page) {  // else nothing was ever removed
    for (const auto& entry : page->listing.entries) {
      answer["last"] = entry.name;
      if (!co_await may_see(call, entry.attributes)) continue;
      answer["entries"].push_back(entry_json(entry.name, entry.attributes));
    }
    answer["more"] = page->listing.more;
  }
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> restore_path(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(found, co_await find_removed(call, path));
  if (body.contains("to")) {
    CO_TRY_VOID(call.must_be_root(path));
    CO_TRY(to, text_of(body, "to"));
    found.was = std::move(to);
  }
  if (found.was.empty())
    co_return fail(Code::kPrecondition,
                   "it is not known where {} was before; name a place with \"to\"",
                   metadata::shown(path));
  if (found.directory) CO_TRY_VOID(call.must_be_root(found.was));
  CO_TRY_VOID(co_await call.may("s3:PutObject", found.was));
  const std::string parent = found.was.substr(0, found.was.rfind('/'));
  if (!parent.empty()) CO_TRY_VOID(co_await call.client.make_directory(parent, true, std::nullopt));
  const auto moved = co_await call.client.rename(found.place, found.was, true);
  if (!moved && moved.error().is(Code::kExists))
    co_return fail(Code::kExists,
                   "{} is there already; to have the removed one beside it, name another place",
                   metadata::shown(found.was));
  if (!moved) co_return fail(moved.error());
  co_return co_await call.answer({{"path", found.was}});
}

}  // namespace dogfs::nodes::rest
