#include "nodes/gateway/rest/files/downloads.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/path.h"
#include "core/s3/signature.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/client/read/read_path.h"
#include "nodes/gateway/http/download.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/objects/growing_files.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/files/conditions.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

constexpr uint64_t kShareSecondsMax = uint64_t{7} * 86'400;  // S3's limit for presigned URLs
constexpr int kReadAttempts = 5;  // retries if a file is replaced before its first byte is read

struct PreviewType {
  std::string_view extension;
  std::string_view type;
};
// Types that are safe to preview. HTML, SVG and XML are left out, since browsers run them as pages.
constexpr auto kPreviewTypes = std::to_array<PreviewType>({{".pdf", "application/pdf"},
                                                           {".png", "image/png"},
                                                           {".jpg", "image/jpeg"},
                                                           {".jpeg", "image/jpeg"},
                                                           {".gif", "image/gif"},
                                                           {".webp", "image/webp"},
                                                           {".avif", "image/avif"},
                                                           {".mp4", "video/mp4"},
                                                           {".m4v", "video/mp4"},
                                                           {".mov", "video/quicktime"},
                                                           {".webm", "video/webm"},
                                                           {".ogv", "video/ogg"},
                                                           {".mp3", "audio/mpeg"},
                                                           {".m4a", "audio/mp4"},
                                                           {".ogg", "audio/ogg"},
                                                           {".wav", "audio/wav"},
                                                           {".flac", "audio/flac"}});

std::string_view preview_type(std::string_view name, std::string_view stored_type) {
  const std::string type =
      http::lower_case(http::trimmed(stored_type.substr(0, stored_type.find(';'))));
  const auto* found = std::ranges::find(kPreviewTypes, type, &PreviewType::type);
  if (found == kPreviewTypes.end())
    found =
        std::ranges::find_if(kPreviewTypes, [lower = http::lower_case(name)](const auto& known) {
          return lower.ends_with(known.extension);
        });
  return found == kPreviewTypes.end() ? "text/plain; charset=utf-8" : found->type;
}

// The sandbox gives the document an origin of its own, and no scripts.
void set_preview_headers(std::string_view name, http::Headers& headers) {
  headers.set("content-type", preview_type(name, headers.get("content-type")));
  headers.set("content-disposition",
              fmt::format("inline; filename*=UTF-8''{}", http::percent_encode(name)));
  headers.set("content-security-policy",
              "default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'; "
              "frame-ancestors 'self'; sandbox");
}

Result<metadata::ObjectVersion> refuse_directory(std::string_view path) {
  return fail(Code::kPrecondition, "{} is a directory; GET /api/v1/list lists its entries",
              metadata::shown(path));
}

// A mount changes a file in place, so the ETag and the location must come from one answer. Older
// servers lack that query, but they have no mounts either.
Task<Result<std::optional<metadata::FileLocation>>> locate_with_attributes(
    Client& client, std::string path, metadata::WantedBytes wanted,
    metadata::Attributes& attributes) {
  if (wanted.at_end) wanted.offset = attributes.length - std::min(wanted.length, attributes.length);
  const metadata::InodeQuery query{
      .path = std::move(path), .labels = true, .locate = {{wanted.offset, wanted.length}}};
  auto found = co_await inspect_with_tail(client, query);
  if (!found && !found.error().is(Code::kUnsupported) && !found.error().is(Code::kInvalid))
    co_return fail(found.error());
  if (!found) co_return std::nullopt;
  if (found->obstacle != metadata::Obstacle::kNone) {
    // The query hides pack files. They need no such check, since no mount can write to them.
    if (query.path.starts_with(fmt::format("{}/", metadata::kPacksDirectory)))
      co_return std::nullopt;
    co_return fail(Code::kNotFound, "there is no file or directory {}",
                   metadata::shown(query.path));
  }
  if (found->status.is_directory()) co_return fail(refuse_directory(query.path).error());
  attributes.home = found->status.file.home;
  attributes.id = found->status.file.file;
  attributes.appending = found->status.appending;
  attributes.changes = found->status.changes;
  attributes.length = found->status.length;
  attributes.modified = found->status.modified;
  attributes.inode.labels = std::move(found->labels);
  co_return std::move(found->location);
}

Task<Result<ReadableFile>> find_plain_file(RestCall& call, std::string path,
                                           std::optional<metadata::WantedBytes> wanted) {
  CO_TRY(attributes, co_await call.client.attributes(path));
  const bool lacks_end =
      attributes.appending && wanted &&
      co_await is_before_unknown_end(call.client.read_path().calls, call.client.put_parts().session,
                                     {attributes.home, attributes.id}, attributes.length, *wanted);
  if (attributes.appending && !lacks_end) {
    CO_TRY(measured, co_await call.client.stat(path));
    attributes = std::move(measured.attributes);
  }
  if (attributes.kind == metadata::EntryKind::kDirectory)
    co_return fail(refuse_directory(path).error());
  ReadableFile out;
  if (wanted && !lacks_end) {
    CO_TRY(location, co_await locate_with_attributes(call.client, path, *wanted, attributes));
    out.request.location = std::move(location);
  }
  metadata::ObjectVersion& file = out.file;
  file.file = {.home = attributes.home, .file = attributes.id};
  file.changes = attributes.changes;
  file.length = attributes.length;
  file.modified = attributes.modified;
  file.appending = lacks_end;
  if (!lacks_end) file.etag = file_etag(attributes);
  file.labels = std::move(attributes.inode.labels);
  file.encryption = std::move(attributes.encryption);
  co_return out;
}

Task<Result<metadata::ObjectVersion>> find_object(RestCall& call, ObjectRequest& request,
                                                  std::string path) {
  auto found = to_path_result(co_await call.objects.find(request), request);
  if (found && found->delete_marker)
    found = fail(to_path_error({s3::ErrorCode::kNoSuchKey, ""}, request));
  if (found || !found.error().is(Code::kNotFound)) co_return found;
  CO_TRY(directory, co_await is_known_directory(call, path));
  co_return directory ? refuse_directory(path) : found;
}

Task<Result<http::Headers>> stored_headers(RestCall& call, ReadableFile& readable) {
  Labels& labels = readable.file.labels;
  if (readable.request.bucket && !tags_of(labels).empty()) {
    CO_TRY(reads_tags, co_await would_allow(call, "s3:GetObjectTagging", readable.request, labels));
    if (!reads_tags)
      std::erase_if(labels,
                    [](const auto& label) { return label.kind == metadata::LabelKind::kTag; });
  }
  http::Headers headers;
  add_headers(labels, headers);
  set_attachment_headers(name_of(call.path), headers);
  if (call.flag("preview")) set_preview_headers(name_of(call.path), headers);
  co_return headers;
}

Task<Result<void>> send_file(RestCall& call, ReadableFile readable) {
  const metadata::ObjectVersion& file = readable.file;
  CO_TRY_VOID(check_needs_no_key(file, call.path));
  CO_TRY_VOID(check_needs_no_end(file, call.headers()));
  const http::CacheValidators there{.tag = file.etag, .modified = file.modified.seconds()};
  const http::PreconditionResult verdict = http::evaluate_read_preconditions(call.headers(), there);
  if (verdict == http::PreconditionResult::kPreconditionFailed)
    co_return fail(failed_condition(call, call.path));
  CO_TRY(headers, co_await stored_headers(call, readable));
  HttpResponse response{.status = verdict == http::PreconditionResult::kGoOn ? 200 : 304,
                        .headers = std::move(headers)};
  if (!has_unknown_end(file)) response.headers.set("etag", '"' + there.tag + '"');
  response.headers.set("last-modified", http::http_date(there.modified));
  response.headers.set("accept-ranges", "bytes");
  const bool sends = response.status == 200 && call.exchange.request().method == "GET";
  const http::RangeAnswer asked =
      sends ? http::requested_range(call.headers(), there, file.length) : http::RangeAnswer();
  if (asked.unsatisfiable) {
    call.error_status = 416;
    call.exchange.add_header("content-range", fmt::format("bytes */{}", file.length));
    co_return fail(Code::kInvalid, "the range begins behind the {} bytes of the file", file.length);
  }
  const http::ByteRange bytes = asked.range.value_or(http::ByteRange{0, file.length});
  if (asked.range) {
    response.status = 206;
    response.headers.set("content-range", content_range_of(file, bytes));
  }
  if (!sends || bytes.length == 0) {
    if (response.status == 200) response.headers.set("content-length", std::to_string(file.length));
    (void)co_await call.exchange.answer(std::move(response), {});
    co_return Result<void>();
  }
  Download answer(call.env, call.exchange, {std::move(response), bytes.length});
  GetOptions options = get_options(call.exchange.request(), bytes);
  CO_TRY_VOID(co_await call.objects.read(readable.request, file, answer, std::move(options)));
  co_return Result<void>();
}

std::string presigned_url(const RestCall& call, const ObjectRequest& object, uint64_t seconds,
                          int64_t now) {
  const s3::Authorization authorization{
      .access_key = call.session.access_key,
      .scope = {http::compact_date(now).substr(0, 8), call.region, "s3"},
      .time = http::compact_date(now),
      .signed_headers = {"host"},
      .signature = {},
      .payload = "UNSIGNED-PAYLOAD",
      .expires = seconds};
  const std::string credential = authorization.access_key + '/' + authorization.scope.text();
  std::string query = fmt::format(
      "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={}&X-Amz-Date={}&X-Amz-Expires={}"
      "&X-Amz-SignedHeaders=host",
      http::percent_encode(credential), authorization.time, seconds);
  if (call.caller.temporary()) query += "&X-Amz-Security-Token=" + call.session.session_token;
  const std::string path =
      http::percent_encode(fmt::format("/{}/{}", object.bucket_name, object.key), true);
  http::Headers headers;
  headers.add("host", call.headers().get("host"));
  const std::string signature =
      s3::sign({.method = "GET", .path = path, .query = query, .headers = headers}, authorization,
               s3::signing_key(call.secret, authorization.scope));
  return fmt::format("{}{}?{}&X-Amz-Signature={}", call.origin(), path, query, signature);
}

}  // namespace

Result<void> check_needs_no_key(const metadata::ObjectVersion& file, std::string_view name) {
  if (!file.encryption || !file.encryption->key.by_customer()) return {};
  return fail(Code::kInvalid,
              "{} is encrypted with a customer key (SSE-C), which the cluster does not have; get "
              "it through S3 with that key",
              metadata::shown(name));
}

Task<Result<ReadableFile>> find_readable(RestCall& call, std::string path, std::string version,
                                         std::optional<metadata::WantedBytes> wanted) {
  CO_TRY(object, object_at(call, path));
  if (!object && version.empty()) co_return co_await find_plain_file(call, path, wanted);
  CO_TRY(key, required_object(call, path));
  ObjectRequest request = request_for(call, std::move(key), "s3:GetObject");
  request.version = std::move(version);
  request.wanted = wanted;
  request.revalidates = revalidates(call.headers());
  request.trace = call.exchange.request().number;
  CO_TRY(file, co_await find_object(call, request, path));
  co_return ReadableFile{std::move(file), std::move(request)};
}

void set_attachment_headers(std::string_view name, http::Headers& headers) {
  headers.set("content-disposition",
              fmt::format("attachment; filename*=UTF-8''{}", http::percent_encode(name)));
  headers.set("content-security-policy", "default-src 'none'; sandbox");
  headers.set("x-content-type-options", "nosniff");
  // Forbid caching: Chromium clips a range to its cached length, even if the file has grown since.
  headers.set("cache-control", "no-store");
}

Task<Result<void>> read_file(RestCall& call) {
  std::optional<metadata::WantedBytes> wanted;
  if (call.exchange.request().method == "GET") wanted = wanted_bytes(call.headers());
  for (int attempt = 0; attempt < kReadAttempts; ++attempt) {
    CO_TRY(readable, co_await find_readable(call, call.path, call.parameter("version"), wanted));
    auto sent = co_await send_file(call, std::move(readable));
    if (sent || call.exchange.answered() || !sent.error().is(Code::kNotFound)) co_return sent;
  }
  co_return fail(Code::kUnavailable, "{} is replaced faster than it can be read; try again",
                 metadata::shown(call.path));
}

Task<Result<void>> share_file(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  const auto asked = body.find("seconds");
  const uint64_t seconds =
      asked != body.end() && asked->is_number_unsigned() ? asked->get<uint64_t>() : 0;
  if (seconds == 0 || seconds > kShareSecondsMax)
    co_return fail(Code::kInvalid, "\"seconds\" must be a number from 1 to {}", kShareSecondsMax);
  CO_TRY(readable, co_await find_readable(call, path, ""));
  CO_TRY_VOID(check_needs_no_key(readable.file, path));
  if (!readable.request.bucket)
    co_return fail(
        Code::kPrecondition,
        "{} cannot be shared: a link leads to a file in a bucket, which is a directory of /",
        metadata::shown(path));
  const int64_t now = call.access.signature_clock_now().seconds();
  const int64_t ends =
      std::min(now + static_cast<int64_t>(seconds), call.caller.ends.value_or(INT64_MAX));
  co_return co_await call.answer({{"url", presigned_url(call, readable.request, seconds, now)},
                                  {"ends", http::iso_date(ends)}});
}

}  // namespace dogfs::nodes::rest
