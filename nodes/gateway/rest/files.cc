// Files and directories over REST: what `dogfs put`, `get`, `ls`, `mv`, `cp` and `rm` do.

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/http/range.h"
#include "core/namespace/objects/lock_labels.h"
#include "core/namespace/path.h"
#include "core/s3/signature.h"
#include "nodes/client/appender.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"
#include "nodes/gateway/rest/objects.h"

namespace dogfs::nodes::rest {
namespace {

using metadata::EntryKind;
using nlohmann::json;

constexpr uint64_t kShareSecondsMax = uint64_t{7} * 86'400;  // as S3 has it

// What somebody stored is never a page of this site: a browser saves it, and runs nothing of it.
void keep_harmless(std::string_view path, http::Headers& headers) {
  headers.set("content-disposition",
              fmt::format("attachment; filename*=UTF-8''{}",
                          http::percent_encode(path.substr(path.rfind('/') + 1))));
  headers.set("content-security-policy", "default-src 'none'; sandbox");
  headers.set("x-content-type-options", "nosniff");
  // Chromium cuts a range to the length of the copy it has kept, even if the file has grown since.
  headers.set("cache-control", "no-store");
}

// Begins the answer with the first bytes: until then an error can be told.
class FileAnswer final : public ByteSink {
 public:
  FileAnswer(HttpExchange& exchange, HttpResponse response, uint64_t length)
      : exchange_(exchange), response_(std::move(response)), length_(length) {}

  Task<Result<void>> write(Buffer bytes) override {
    if (!exchange_.answered()) CO_TRY_VOID(co_await exchange_.begin(response_, length_));
    co_return co_await exchange_.write(std::move(bytes));
  }

 private:
  HttpExchange& exchange_;
  const HttpResponse response_;
  const uint64_t length_;
};

HttpResponse describe_file(const RestCall& call, const metadata::Attributes& attributes,
                           http::ByteRange& bytes) {
  HttpResponse out;
  add_headers(attributes.inode.labels, out.headers);
  keep_harmless(call.path, out.headers);
  const http::Validators there{.tag = tag_of(attributes), .modified = modified_of(attributes)};
  out.headers.set("etag", '"' + there.tag + '"');
  out.headers.set("last-modified", http::http_date(there.modified));
  out.headers.set("accept-ranges", "bytes");
  bytes = {0, attributes.length};
  const http::Verdict verdict = http::judge_read(call.headers(), there);
  if (verdict != http::Verdict::kGoOn) {
    out.status = verdict == http::Verdict::kNotModified ? 304 : 412;
    bytes = {};
    return out;
  }
  const auto asked = http::parse_range(call.headers().get("range"), attributes.length);
  if (asked.unsatisfiable) {
    out.status = 416;
    out.headers.set("content-range", fmt::format("bytes */{}", attributes.length));
    bytes = {};
  } else if (asked.range) {
    out.status = 206;
    bytes = *asked.range;
    out.headers.set("content-range",
                    fmt::format("bytes {}-{}/{}", bytes.offset, bytes.offset + bytes.length - 1,
                                attributes.length));
  }
  return out;
}

// A directory goes with all that is in it.
Task<Result<void>> check_tree(RestCall& call, std::string path) {
  if (call.caller.root) co_return Result<void>();
  CO_TRY(found, co_await call.client.stat(path));
  if (found.attributes.kind == EntryKind::kFile) co_return Result<void>();
  co_return call.must_be_root(path);
}

// Absent unless it is a file, and a bucket with versions has one of the two paths.
Task<Result<std::optional<FoundObject>>> versioned_file(RestCall& call, std::string path,
                                                        std::string other) {
  CO_TRY(here, co_await version_at(call, path));
  CO_TRY(there, co_await version_at(call, std::move(other)));
  if (!here.keep && !there.keep) co_return std::nullopt;
  CO_TRY(found, co_await call.client.stat(path));
  if (found.attributes.kind == EntryKind::kFile)
    co_return FoundObject{std::move(path), std::move(found.attributes)};
  CO_TRY(below, co_await call.client.use(path));
  if (!here.keep || below.use.use.entries == 0) co_return std::nullopt;
  co_return fail(Code::kPrecondition,
                 "{} is in a bucket with versions, which belong to single files; move or remove "
                 "the files in it, as with: aws s3 rm --recursive",
                 metadata::shown(path));
}

Task<Result<void>> remove_file(RestCall& call, FoundObject file) {
  if (const auto object = object_at(call, file.path))
    CO_TRY_VOID(from_s3(co_await remove_key(object->call, object->call.key, file, true)));
  else
    CO_TRY_VOID(co_await call.client.remove(
        metadata::Remove{.path = file.path, .version = file.attributes.version()}));
  co_return Result<void>();
}

json limit_json(const std::optional<uint64_t>& limit) { return limit ? json(*limit) : json(); }

// Null and absent: no limit.
Result<std::optional<uint64_t>> limit_in(const json& body, const char* name) {
  const json limit = body.value(name, json());
  if (limit.is_null()) return std::nullopt;
  if (limit.is_number_unsigned()) return limit.get<uint64_t>();
  return fail(Code::kInvalid, "\"{}\" must be a whole number from 0 up, or null for no limit",
              name);
}

void add_protection(const Labels& labels, json& answer) {
  if (const auto state = find_label(labels, metadata::LabelKind::kXattr, kVersioningLabel))
    answer["versioning"] = *state;
  if (metadata::has_legal_hold(labels)) answer["legal_hold"] = true;
  if (const auto retention = metadata::retention_of(labels); retention && !retention->released)
    answer["retention"] = {{"mode", retention_mode_name(retention->mode)},
                           {"until", http::iso_date(retention->until)}};
}

}  // namespace

Task<Result<void>> read_file(RestCall& call) {
  CO_TRY(found, co_await find_readable(call, call.path, call.parameter("version")));
  const metadata::Attributes& attributes = found.attributes;
  if (attributes.kind == EntryKind::kDirectory)
    co_return fail(Code::kPrecondition, "{} is a directory; GET /api/v1/list lists its entries",
                   metadata::shown(call.path));
  http::ByteRange bytes;
  HttpResponse response = describe_file(call, attributes, bytes);
  if (call.exchange.request().method == "HEAD" || bytes.length == 0) {
    if (response.status < 300) response.headers.set("content-length", std::to_string(bytes.length));
    (void)co_await call.exchange.answer(std::move(response), {});
    co_return Result<void>();
  }
  FileAnswer answer(call.exchange, std::move(response), bytes.length);
  CO_TRY(options, co_await get_options(call.exchange, found.file(), bytes));
  const auto read = co_await call.client.get(call.path, answer, std::move(options));
  if (!read) co_return fail(read.error());
  co_return Result<void>();
}

Task<Result<void>> store_file(RestCall& call) {
  CO_TRY_VOID(co_await call.may("s3:PutObject", call.path));
  CO_TRY_VOID(call.check_body_unsigned());
  CO_TRY(version, co_await version_at(call, call.path));
  PutOptions options = put_options(call.exchange.request(), call.exchange.request().length);
  options.keep = version.keep;
  options.overwrite = call.headers().get("if-none-match") != "*";
  if (const auto type = call.headers().find("content-type"); type && !type->empty())
    options.attributes.labels = {
        {metadata::LabelKind::kHeader, "content-type", std::string(*type)}};
  version.label(options.attributes.labels);
  CO_TRY(stored, co_await call.client.put(call.path, call.exchange, std::move(options)));
  co_await finish_version(call, call.path, std::move(version));
  co_return co_await call.answer({{"path", call.path}, {"bytes", stored.bytes}});
}

Task<Result<void>> remove_path(RestCall& call) {
  CO_TRY_VOID(co_await call.may("s3:DeleteObject", call.path));
  if (call.flag("recursive")) CO_TRY_VOID(co_await check_tree(call, call.path));
  CO_TRY(file, co_await versioned_file(call, call.path, ""));
  if (file) {
    CO_TRY_VOID(co_await remove_file(call, *file));
    co_return co_await call.answer(
        {{"removed", call.path}, {"version", version_id(file->attributes)}});
  }
  CO_TRY_VOID(co_await call.client.remove(call.path, call.flag("recursive"), call.flag("forever")));
  co_return co_await call.answer({{"removed", call.path}});
}

Task<Result<void>> stat_path(RestCall& call) {
  const std::string path = call.parameter("path", "/");
  CO_TRY_VOID(co_await call.may(path == "/" ? "s3:ListAllMyBuckets" : "s3:ListBucket", path));
  CO_TRY(found, co_await call.client.stat(path));
  json answer = entry_json(path.substr(path.rfind('/') + 1), found.attributes);
  answer["path"] = path;
  add_protection(found.attributes.inode.labels, answer);
  if (found.attributes.kind == EntryKind::kDirectory) {
    CO_TRY(below, co_await call.client.use(path));
    answer["below"] = {{"bytes", below.use.use.bytes}, {"entries", below.use.use.entries}};
    answer["quota"] = {{"bytes", limit_json(below.use.quota.bytes)},
                       {"entries", limit_json(below.use.quota.entries)}};
  }
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> list_directory(RestCall& call) {
  const std::string path = call.parameter("path", "/");
  const std::string prefix = call.parameter("prefix");
  std::string after = call.parameter("after");
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  const bool root = path == "/";
  CO_TRY_VOID(co_await call.may(root ? "s3:ListAllMyBuckets" : "s3:ListBucket", path));
  CO_TRY_VOID(co_await call.exchange.reserve(kListingMemory));
  json entries = json::array();
  if (after < prefix) {  // the list begins behind the name that is the prefix
    const auto whole = co_await call.client.stat((path == "/" ? "" : path) + '/' + prefix);
    if (whole && (!root || co_await call.may("s3:ListBucket", '/' + prefix)))
      entries.push_back(entry_json(prefix, whole->attributes));
    after = prefix;
  }
  CO_TRY(page, co_await call.client.list(path, after, limit));
  bool more = page.listing.more;
  for (const auto& entry : page.listing.entries) {
    if (!entry.name.starts_with(prefix)) {
      more = false;
      break;
    }
    after = entry.name;
    if (root && !co_await call.may("s3:ListBucket", '/' + entry.name)) continue;
    entries.push_back(entry_json(entry.name, entry.attributes));
  }
  co_return co_await call.answer(
      {{"path", path}, {"entries", entries}, {"more", more}, {"last", after}});
}

Task<Result<void>> make_directory(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  if (path.rfind('/') == 0) CO_TRY_VOID(call.must_be_root(path));
  CO_TRY_VOID(co_await call.may("s3:PutObject", path));
  CO_TRY_VOID(co_await call.client.make_directory(path, flag_of(body, "parents"), std::nullopt));
  co_return co_await call.answer({{"path", path}});
}

Task<Result<void>> move_path(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(from, text_of(body, "from"));
  CO_TRY(to, text_of(body, "to"));
  CO_TRY_VOID(co_await call.may("s3:GetObject", from));
  CO_TRY_VOID(co_await call.may("s3:DeleteObject", from));
  CO_TRY_VOID(co_await call.may("s3:PutObject", to));
  CO_TRY_VOID(co_await check_tree(call, from));
  CO_TRY(file, co_await versioned_file(call, from, to));
  if (file && from != to) {  // versions belong to their key
    CO_TRY_VOID(co_await copy_to(call, *file, to, flag_of(body, "replace")));
    CO_TRY_VOID(co_await remove_file(call, *file));
  } else {
    CO_TRY_VOID(co_await call.client.rename(from, to, !flag_of(body, "replace")));
  }
  co_return co_await call.answer({{"path", to}});
}

Task<Result<void>> copy_file(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(from, text_of(body, "from"));
  CO_TRY(to, text_of(body, "to"));
  CO_TRY(source, co_await find_readable(call, from, ""));
  CO_TRY_VOID(co_await call.may("s3:PutObject", to));
  CO_TRY_VOID(co_await copy_to(call, std::move(source), to, flag_of(body, "replace")));
  co_return co_await call.answer({{"path", to}});
}

Task<Result<void>> share_file(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  const auto asked = body.find("seconds");
  const uint64_t seconds =
      asked != body.end() && asked->is_number_unsigned() ? asked->get<uint64_t>() : 0;
  if (seconds == 0 || seconds > kShareSecondsMax)
    co_return fail(Code::kInvalid, "\"seconds\" must be a number from 1 to {}", kShareSecondsMax);
  CO_TRY_VOID(co_await call.may("s3:GetObject", path));
  CO_TRY(found, co_await call.client.stat(path));
  if (found.attributes.kind == EntryKind::kDirectory || path.rfind('/') == 0)
    co_return fail(Code::kPrecondition,
                   "{} cannot be shared: a link leads to a file that lies in a bucket, which is a "
                   "directory of /",
                   metadata::shown(path));
  const int64_t now = call.env.wall_now().nanoseconds / 1'000'000'000;
  s3::Authorization authorization{
      .access_key = call.session.access_key,
      .scope = {http::compact_date(now).substr(0, 8), call.region, "s3"},
      .time = http::compact_date(now),
      .signed_headers = {"host"},
      .signature = {},
      .payload = "UNSIGNED-PAYLOAD",
      .expires = seconds};
  const std::string credential = authorization.access_key + '/' + authorization.scope.text();
  const std::string query = fmt::format(
      "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={}&X-Amz-Date={}&X-Amz-Expires={}"
      "&X-Amz-SignedHeaders=host",
      http::percent_encode(credential), authorization.time, seconds);
  const std::string encoded = http::percent_encode(path, true);
  http::Headers headers;
  headers.add("host", call.headers().get("host"));
  const std::string key = s3::signing_key(call.secret, authorization.scope);
  const std::string signature = s3::sign(
      {.method = "GET", .path = encoded, .query = query, .headers = headers}, authorization, key);
  co_return co_await call.answer(
      {{"url", fmt::format("{}{}?{}&X-Amz-Signature={}", call.origin(), encoded, query, signature)},
       {"ends", http::iso_date(now + static_cast<int64_t>(seconds))}});
}

// The body is one record: it lies in the file whole, or not at all.
Task<Result<void>> append_record(RestCall& call) {
  CO_TRY_VOID(co_await call.may("s3:PutObject", call.path));
  CO_TRY_VOID(call.check_body_unsigned());
  CO_TRY(version, co_await version_at(call, call.path));
  if (version.keep)
    co_return fail(Code::kPrecondition,
                   "{} is in a bucket with versions, which never change; upload a new version",
                   metadata::shown(call.path));
  CO_TRY(record, co_await call.read_body(limits::kAppendRecordBytesMax));
  const size_t bytes = record.size();
  if (bytes == 0) co_return fail(Code::kInvalid, "the body is empty; send the bytes to append");
  CO_TRY(appender, co_await call.client.open_append(call.path, {}));
  CO_TRY(offset, co_await appender->append(Buffer::take(std::move(record))));
  co_return co_await call.answer({{"path", call.path}, {"offset", offset}, {"bytes", bytes}});
}

Task<Result<void>> set_quota(RestCall& call) {
  CO_TRY_VOID(call.must_be_admin("admin:SetQuota"));
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(bytes, limit_in(body, "bytes"));
  CO_TRY(entries, limit_in(body, "entries"));
  CO_TRY_VOID(co_await call.client.set_quota(path, {bytes, entries}));
  co_return co_await call.answer({{"path", path}});
}

}  // namespace dogfs::nodes::rest
