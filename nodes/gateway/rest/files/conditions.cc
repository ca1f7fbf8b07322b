#include "nodes/gateway/rest/files/conditions.h"

#include "core/http/etag.h"
#include "core/namespace/api/path.h"
#include "nodes/gateway/rest/files/places.h"

namespace dogfs::nodes::rest {

Result<metadata::ObjectConditions> conditions_of(const RestCall& call) {
  metadata::ObjectConditions out;
  if (const auto header = call.headers().find("if-match")) {
    TRY(etags, from_s3(condition_etags(*header, true)));
    if (etags.empty()) return fail(Code::kInvalid, "If-Match names no ETag");
    out.match = std::move(etags);
  }
  if (const auto header = call.headers().find("if-none-match")) {
    TRY(etags, from_s3(condition_etags(*header, false)));
    out.none_match = std::move(etags);
  }
  return out;
}

bool conditions_hold(const RestCall& call, const std::optional<std::string>& etag) {
  const auto match = call.headers().find("if-match");
  if (!etag) return !match;
  if (match && !http::etag_list_matches(*match, *etag, http::EtagComparison::kStrong)) return false;
  return !http::etag_list_matches(call.headers().get("if-none-match"), *etag);
}

bool has_conditions(const RestCall& call) {
  return call.headers().has("if-match") || call.headers().has("if-none-match");
}

Error failed_condition(RestCall& call, std::string_view path) {
  call.error_status = 412;
  if (call.headers().get("if-none-match") == "*" && !call.headers().has("if-match"))
    return {Code::kExists, fmt::format("{} exists already", metadata::shown(path))};
  return {Code::kPrecondition,
          fmt::format("{} does not meet the conditions of the request; read its ETag again",
                      metadata::shown(path))};
}

Error write_error(RestCall& call, const s3::Error& error, const ObjectRequest& request) {
  const bool unmatched = error.code == s3::ErrorCode::kNoSuchKey &&
                         call.exchange.request().method == "PUT" && call.headers().has("if-match");
  if (unmatched || error.code == s3::ErrorCode::kPreconditionFailed)
    return failed_condition(call, call.path);
  return to_path_error(error, request);
}

std::string file_etag(const metadata::Attributes& attributes) {
  std::string etag =
      find_label(attributes.inode.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel)
          .value_or(fmt::format("{:x}-{}", attributes.id.value, attributes.changes + 1));
  return attributes.appending ? fmt::format("{:x}.{}", attributes.length, etag) : etag;
}

Task<Result<std::optional<metadata::FileVersion>>> version_meeting_conditions(RestCall& call) {
  const auto found = co_await call.client.stat(call.path);
  if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
  const bool is_file = found && found->attributes.kind == metadata::EntryKind::kFile;
  if (!conditions_hold(call, is_file ? std::optional(file_etag(found->attributes)) : std::nullopt))
    co_return fail(failed_condition(call, call.path));
  co_return is_file ? std::optional(found->attributes.version()) : std::nullopt;
}

}  // namespace dogfs::nodes::rest
