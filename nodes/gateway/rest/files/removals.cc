// Removals over REST: `dogfs rm`.

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/files/conditions.h"
#include "nodes/gateway/rest/files/key_pages.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

using metadata::Versioning;

// Authorises a deletion, and sets `current` to the object, if any. Only that object may be deleted.
Task<s3::Result<>> admit_removal(RestCall& call, ObjectRequest& request, AccessFacts facts,
                                 std::optional<metadata::ObjectVersion>& current) {
  CO_TRY_VOID(co_await check_action(call, "s3:DeleteObject", request, std::move(facts)));
  CO_TRY(latest, co_await call.objects.look(request));
  current = latest && !latest->delete_marker ? std::move(latest) : std::nullopt;
  if (current) co_return s3::Result<>();
  CO_TRY(seen, to_s3_error(co_await may_see(call, request.bucket, request.key)));
  if (seen) co_return s3::refuse(s3::ErrorCode::kNoSuchKey, "The specified key does not exist.");
  co_return s3::Result<>();
}

// Gives the id of the version that has become noncurrent, or "". That there is no such object is an
// error only for a caller who could see that in a listing.
Task<Result<std::string>> remove_object(RestCall& call, BucketKey object) {
  CO_TRY(conditions, conditions_of(call));
  AccessFacts facts = call.facts();
  add_condition_facts(conditions, facts);
  std::optional<metadata::ObjectVersion> current;
  ObjectRequest request{
      .bucket_name = std::move(object.bucket),
      .key = std::move(object.key),
      .admit = [&](ObjectRequest& asked) { return admit_removal(call, asked, facts, current); }};
  const bool forever = call.flag("forever");
  CO_TRY_VOID(to_path_result(co_await (forever ? call.objects.admit_with_fresh_settings(request)
                                               : call.objects.admit(request)),
                             request));
  if (!conditions_hold(call, current ? std::optional(current->etag) : std::nullopt))
    co_return fail(failed_condition(call, call.path));
  const bool versioned = request.bucket->versioning != Versioning::kNever;
  if (forever && !versioned && current && !current->is_directory()) {  // S3 cannot bypass the trash
    CO_TRY_VOID(co_await call.client.remove(metadata::Remove{
        .path = current->path, .forever = true, .version = current->file_version()}));
    for (std::string above = parent_of(current->path); parent_of(above) != "/";
         above = parent_of(above))
      CO_TRY_VOID(co_await remove_if_bare(call, above));
    co_return "";
  }
  const auto removed = co_await call.objects.remove(request, {.conditions = std::move(conditions)});
  if (!removed) co_return fail(write_error(call, removed.error(), request));
  co_return removed->delete_marker&& current ? current->version : "";
}

Task<Result<void>> remove_if_exists(RestCall& call, BucketKey object) {
  const auto removed = co_await remove_object(call, std::move(object));
  if (removed || removed.error().is(Code::kNotFound)) co_return Result<void>();
  co_return fail(removed.error());
}

// All keys are authorised before the first is removed, so that a refusal changes nothing.
Task<Result<void>> remove_keys(RestCall& call, Folder folder) {
  for (KeyPages pages(call, folder); !pages.at_end();) {
    CO_TRY(objects, co_await pages.next());
    for (metadata::ObjectVersion& object : objects) {
      ObjectRequest request =
          request_for(call, {folder.bucket, std::move(object.key)}, "s3:DeleteObject");
      CO_TRY_VOID(to_path_result(co_await call.objects.admit(request), request));
    }
  }
  for (KeyPages pages(call, folder); !pages.at_end();) {
    CO_TRY(objects, co_await pages.next());
    for (metadata::ObjectVersion& object : objects)
      CO_TRY_VOID(co_await remove_if_exists(call, {folder.bucket, std::move(object.key)}));
  }
  co_return co_await remove_if_bare(call, call.path);
}

Task<Result<void>> remove_empty_folder(RestCall& call, Folder folder) {
  ObjectRequest request = request_for(call, {folder.bucket, folder.prefix}, "s3:DeleteObject");
  CO_TRY_VOID(to_path_result(co_await call.objects.admit(request), request));
  // The root key removes the directory itself, and with it the directory's quota.
  if (call.caller.root && request.bucket->versioning == Versioning::kNever) {
    const auto removed = co_await call.client.remove(call.path, false, call.flag("forever"));
    if (removed) co_return Result<void>();
    // A directory that is not empty may hold only its own marker object "DIR/", so check its keys.
    if (!removed.error().is(Code::kPrecondition)) co_return fail(removed.error());
  }
  CO_TRY(keys, co_await first_keys(call, folder, 2));
  if (!keys.empty() && keys.back() != folder.prefix)
    co_return fail(Code::kPrecondition, "{} is not empty; add recursive=true to remove all of it",
                   metadata::shown(call.path));
  if (!keys.empty()) CO_TRY_VOID(co_await remove_if_exists(call, {folder.bucket, folder.prefix}));
  co_return co_await remove_if_bare(call, call.path);
}

Task<Result<void>> remove_directory(RestCall& call) {
  CO_TRY(folder, folder_at(call, call.path));
  if (!conditions_hold(call, std::nullopt)) co_return fail(failed_condition(call, call.path));
  if (call.headers().has("if-none-match"))
    co_return fail(Code::kUnsupported, "If-None-Match is for files, and {} is a directory",
                   metadata::shown(call.path));
  const bool recursive = call.flag("recursive");
  if (!folder || (call.caller.root && (recursive || folder->prefix.empty()))) {
    CO_TRY_VOID(co_await call.client.remove(call.path, recursive, call.flag("forever")));
    co_return Result<void>();
  }
  if (!folder->prefix.empty())
    co_return co_await (recursive ? remove_keys(call, *folder)
                                  : remove_empty_folder(call, *folder));
  if (recursive) co_return call.require_root(call.path);
  ObjectRequest request = request_for(call, {folder->bucket, ""}, "s3:DeleteBucket");
  co_return to_path_result(co_await call.objects.delete_bucket(request), request);
}

Task<Result<void>> remove_plain_file(RestCall& call) {
  metadata::Remove removal{.path = call.path, .forever = call.flag("forever")};
  CO_TRY_VOID(co_await call.client.attributes(call.path));
  if (has_conditions(call)) {
    CO_TRY(version, co_await version_meeting_conditions(call));
    if (!version) co_return fail(Code::kNotFound, "there is no {}", metadata::shown(call.path));
    removal.version = version;
  }
  const auto removed = co_await call.client.remove(std::move(removal));
  if (removed) co_return Result<void>();
  if (removed.error().is(Code::kPrecondition) && has_conditions(call))
    CO_TRY_VOID(co_await version_meeting_conditions(call));
  co_return fail(removed.error());
}

}  // namespace

Task<Result<void>> remove_path(RestCall& call) {
  nlohmann::json answer = {{"removed", call.path}};
  CO_TRY(directory, co_await is_known_directory(call, call.path));
  if (directory) {
    // A user's files enter the trash one by one, so tell the client from where to undo that.
    if (!call.caller.root) {
      CO_TRY(since, co_await latest_removal(call));
      answer["since"] = since;
    }
    CO_TRY_VOID(co_await remove_directory(call));
    co_return co_await call.answer(std::move(answer));
  }
  CO_TRY(object, object_at(call, call.path));
  if (!object) {
    CO_TRY_VOID(co_await remove_plain_file(call));
    co_return co_await call.answer(std::move(answer));
  }
  // Refuse a path that the user cannot list: it may be a directory, and must not seem removed.
  if (call.flag("recursive") && !call.caller.root) {
    CO_TRY(bucket, from_s3(co_await call.objects.bucket(object->bucket)));
    CO_TRY(seen, co_await may_see(call, std::move(bucket), object->key));
    if (!seen)
      co_return fail(Code::kDenied, "no access policy lets {} list {}; remove single files instead",
                     call.caller.name, metadata::shown(call.path));
  }
  CO_TRY(version, co_await remove_object(call, *std::move(object)));
  if (!version.empty()) answer["version"] = version;
  co_return co_await call.answer(std::move(answer));
}

}  // namespace dogfs::nodes::rest
