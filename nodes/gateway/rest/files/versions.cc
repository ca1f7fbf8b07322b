// Versions over REST: those of a file, and the files whose latest version is a delete marker.

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/files/copies.h"
#include "nodes/gateway/rest/files/key_pages.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"

namespace dogfs::nodes::rest {
namespace {

// Allows listing a key's versions if the caller may list its folder, or the key as a prefix.
Task<s3::Result<>> admit_versions(RestCall& call, ObjectRequest& request, std::string key) {
  const std::string action = "s3:ListBucketVersions";
  const std::string folder = key.substr(0, key.rfind('/') + 1);
  if (co_await check_action(call, action, request, listing_facts(call, folder)))
    co_return s3::Result<>();
  co_return co_await check_action(call, action, request, listing_facts(call, std::move(key)));
}

Task<s3::Result<>> admit_version_removal(RestCall& call, ObjectRequest& request) {
  CO_TRY_VOID(co_await check_action(call, "s3:DeleteObject", request, call.facts()));
  if (!call.flag("bypass")) co_return s3::Result<>();
  co_return co_await check_action(call, "s3:BypassGovernanceRetention", request, call.facts());
}

// Refuses an empty version id, which would address the current object instead.
Result<std::string> required_version(std::string version) {
  if (!version.empty()) return version;
  return fail(Code::kInvalid, "the version is empty; GET /api/v1/versions lists the versions");
}

}  // namespace

Task<Result<void>> list_versions(RestCall& call) {
  const std::string path = call.parameter("path");
  CO_TRY(object, required_object(call, path));
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  std::string last = call.parameter("after");
  if (last.size() > limits::kVersionIdBytesMax)
    co_return fail(Code::kInvalid, "after must be the \"last\" of the page before");
  ObjectRequest request{.bucket_name = object.bucket, .admit = [&](ObjectRequest& asked) {
                          return admit_versions(call, asked, object.key);
                        }};
  const metadata::KeyRange range{.prefix = object.key,
                                 .delimiter = "/",
                                 .after = last.empty() ? "" : object.key,
                                 .after_id = last,
                                 .limit = static_cast<uint32_t>(limit)};
  CO_TRY_VOID(co_await call.exchange.reserve(kListingMemory));
  CO_TRY(page, to_path_result(co_await call.objects.list(request, range, true), request));
  auto versions = nlohmann::json::array();
  for (const metadata::ObjectVersion& version : page.objects) {
    if (version.key != object.key) break;
    versions.push_back({{"version", version.version},
                        {"latest", version.latest},
                        {"deleted", version.delete_marker},
                        {"bytes", version.length},
                        {"modified", time_text(version.modified)}});
    last = version.version;
  }
  const bool more = page.more && page.last == object.key;
  co_return co_await call.answer({{"path", path},
                                  {"versions", std::move(versions)},
                                  {"more", more},
                                  {"last", more ? page.last_id : last}});
}

Task<Result<void>> remove_version(RestCall& call) {
  const std::string path = call.parameter("path");
  CO_TRY(object, required_object(call, path));
  CO_TRY(version, required_version(call.parameter("version")));
  ObjectRequest request{
      .bucket_name = std::move(object.bucket),
      .key = std::move(object.key),
      .version = version,
      .admit = [&call](ObjectRequest& asked) { return admit_version_removal(call, asked); }};
  call.exchange.request().note->detail = "version " + metadata::shown(version);
  CO_TRY_VOID(to_path_result(
      co_await call.objects.remove(request, {.bypass_governance = call.flag("bypass")}), request));
  nlohmann::json answer = {{"removed", path}, {"version", version}};
  const std::string warning =
      co_await warning_of_current_version(call.client, request.bucket_name, request.key);
  if (!warning.empty()) answer["warning"] = warning;
  co_return co_await call.answer(std::move(answer));
}

// As in S3, a copy of the version becomes the latest, and all others stay.
Task<Result<void>> restore_version(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(named, text_of(body, "version"));
  CO_TRY(version, required_version(std::move(named)));
  CO_TRY(object, required_object(call, path));
  CO_TRY_VOID(co_await copy_object(call, object, object, {.replace = true, .version = version}));
  co_return co_await call.answer({{"path", path}});
}

Task<Result<void>> list_deleted(RestCall& call) {
  const std::string path = call.parameter("path", "/");
  const std::string after = call.parameter("after");
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  nlohmann::json answer = {
      {"path", path}, {"entries", nlohmann::json::array()}, {"more", false}, {"last", after}};
  if (path == "/") co_return co_await call.answer(std::move(answer));
  CO_TRY(folder, folder_at(call, path));
  if (!folder) co_return co_await call.answer(std::move(answer));
  const metadata::KeyRange range{.prefix = folder->prefix + call.parameter("prefix"),
                                 .delimiter = "/",
                                 .after = after.empty() ? "" : folder->prefix + after,
                                 .limit = static_cast<uint32_t>(limit)};
  if (call.parameter("prefix").contains('/'))
    co_return fail(Code::kInvalid, "prefix is the beginning of a name, and has no slash");
  ObjectRequest request = request_for(call, {folder->bucket, ""}, "s3:ListBucketVersions",
                                      listing_facts(call, range.prefix));
  CO_TRY_VOID(co_await call.exchange.reserve(kListingMemory));
  CO_TRY(page, to_path_result(co_await call.objects.list(request, range, true), request));
  CO_TRY(deleted, co_await prefixes_without_keys(call, *folder,
                                                 {page.prefixes.begin(), page.prefixes.end()}));
  const size_t start = folder->prefix.size();
  for (const std::string& prefix : deleted)
    if (const std::string name = prefix.substr(start, prefix.size() - start - 1); !name.empty())
      answer["entries"].push_back({{"name", name}, {"type", "directory"}});
  for (const metadata::ObjectVersion& object : page.objects)
    if (object.latest && object.delete_marker && object.key.size() > start)
      answer["entries"].push_back({{"name", object.key.substr(start)},
                                   {"type", "file"},
                                   {"version", object.version},
                                   {"modified", time_text(object.modified)}});
  // The cursor has no version, so the next page skips the noncurrent versions of the last key. For
  // the folder's own key it is the least text that is not empty.
  answer["more"] = page.more;
  if (page.more)
    answer["last"] = page.last.size() > start ? page.last.substr(start) : std::string(1, '\0');
  co_return co_await call.answer(std::move(answer));
}

}  // namespace dogfs::nodes::rest
