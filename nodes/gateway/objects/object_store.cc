#include "nodes/gateway/objects/object_store.h"

#include <algorithm>

#include "core/base/mutation.h"
#include "core/env/compute.h"
#include "core/http/etag.h"
#include "core/s3/digest.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/http/transfer_options.h"

namespace dogfs::nodes {
namespace {

using metadata::LabelKind;
using metadata::PublishCondition;
using s3::ErrorCode;

constexpr size_t kCopiedAtOnce = 8 * limits::kMiB;

std::string checksum_header(s3::Algorithm algorithm) {
  return fmt::format("x-amz-checksum-{}", s3::checksum_name(algorithm));
}

// What is refused for the body's sake is no reason to look for another place.
Error refused_body(const ObjectBody& body, Error error) {
  if (body.refusal()) error.code = Code::kInvalid;
  return error;
}

Task<Result<PutResult>> put_once(S3Call& call, ObjectBody& body, StoreRequest& request,
                                 std::string path) {
  if (!body.rewind())
    co_return fail(Code::kUnavailable, "the bucket was changed meanwhile; send the object again");
  PutOptions options = put_options(call.exchange.request(), body.length());
  options.overwrite = !request.condition.absent || MUTANT("M110");
  options.version = request.condition.version;
  options.in_blocks = request.in_blocks;
  options.pack = !request.in_blocks;
  options.keep = request.version.keep;
  options.attributes.labels = request.labels;
  request.version.label(options.attributes.labels);
  options.complete = [&body](metadata::InodeAttributes& attributes) {
    Labels& labels = attributes.labels;
    set_label(labels, LabelKind::kHeader, "etag", body.md5());
    if (const auto& checksum = body.checksum())
      set_label(labels, LabelKind::kHeader, checksum_header(checksum->first), checksum->second);
  };
  auto put = co_await call.client.put(std::move(path), body, std::move(options));
  if (!put) co_return fail(refused_body(body, std::move(put).error()));
  co_return put;
}

Task<s3::Result<metadata::Attributes>> attributes_at(S3Call& call, std::string path) {
  CO_TRY(found, translate(co_await call.client.stat(std::move(path))));
  co_return std::move(found.attributes);
}

// The object gets other labels, and its bytes stay where they are.
Task<s3::Result<metadata::Attributes>> relabel(S3Call& call, FoundObject& object, Labels& labels) {
  metadata::SetAttributes change;
  change.path = object.path;
  change.version = object.attributes.version();
  change.modified = call.env.wall_now();
  for (const metadata::Label& old : object.attributes.inode.labels)
    if (!find_label(labels, old.kind, old.name)) change.labels.push_back({old.kind, old.name, {}});
  for (const metadata::Label& label : labels)
    change.labels.push_back({label.kind, label.name, label.value});
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  co_return co_await attributes_at(call, object.path);
}

Task<Result<Changed>> copy_once(S3Call& call, CopySource& source, Labels& labels,
                                WriteCondition& condition, NewVersion& version, std::string path) {
  metadata::Copy operation{.from = source.object.path, .to = std::move(path)};
  if (condition.absent) operation.condition = PublishCondition::kIfAbsent;
  if (condition.version) operation.condition = PublishCondition::kIfVersion;
  operation.version = condition.version.value_or(metadata::FileVersion());
  operation.from_version = source.object.attributes.version();
  operation.keep = version.keep;
  operation.attributes = source.object.attributes.inode;
  operation.attributes->labels = labels;
  auto copied = co_await call.client.copy(operation);
  if (copied || !copied.error().is(Code::kTooLarge)) co_return copied;
  // Too many blocks to be shared at once: the bytes go through the gateway.
  FileSource bytes(call.client, source.object.file(), 0, source.object.attributes.length);
  CO_TRY_VOID(co_await call.exchange.reserve(kUploadMemory + kDownloadMemory));
  PutOptions options = put_options(call.exchange.request(), source.object.attributes.length);
  options.overwrite = !condition.absent;
  options.version = condition.version;
  options.keep = version.keep;
  options.attributes = *operation.attributes;
  CO_TRY(put, co_await call.client.put(std::move(operation.to), bytes, std::move(options)));
  co_return Changed{put.position};
}

}  // namespace

Task<s3::Result<>> store(S3Call& call, ObjectBody& body, StoreRequest request) {
  const auto stored = co_await place(call, request.path, request.condition, [&](std::string path) {
    return put_once(call, body, request, std::move(path));
  });
  if (stored) co_return s3::Result<>();
  co_return std::unexpected(body.refusal().value_or(stored.error()));
}

void add_checksum(const ObjectBody& body, http::Headers& headers) {
  if (const auto& checksum = body.checksum()) {
    headers.add(checksum_header(checksum->first), checksum->second);
    headers.add("x-amz-checksum-type", "FULL_OBJECT");
  }
}

Task<s3::Result<CopySource>> find_copy_source(S3Call& call) {
  std::string_view text = call.headers().get("x-amz-copy-source");
  constexpr std::string_view kVersion = "?versionId=";
  const size_t question = std::min(text.rfind(kVersion), text.size());
  const std::string version(text.substr(std::min(question + kVersion.size(), text.size())));
  std::string source = http::percent_decode(text.substr(0, question)).value_or("");
  if (source.starts_with('/')) source.erase(0, 1);
  const size_t slash = source.find('/');
  if (slash == source.npos || slash == 0 || slash + 1 == source.size())
    co_return s3::refuse(
        ErrorCode::kInvalidArgument,
        "Copy Source must mention the source bucket and key: sourcebucket/sourcekey");
  CopySource out{.bucket = source.substr(0, slash), .key = source.substr(slash + 1), .object = {}};
  S3Call other{.env = call.env,
               .client = call.client,
               .exchange = call.exchange,
               .region = call.region,
               .query = {},
               .bucket = out.bucket,
               .key = out.key,
               .authorization = call.authorization,
               .signing_key = {}};
  auto object = version.empty() ? co_await find_latest(other, out.key)
                                : co_await find_version(other, out.key, version);
  CO_TRY_VOID(object);
  if (is_marker(object->attributes))
    co_return s3::refuse(ErrorCode::kInvalidRequest,
                         "The source is a delete marker; copy another version");
  out.object = *std::move(object);
  const http::Validators there{.tag = tag_of(out.object.attributes),
                               .modified = modified_of(out.object.attributes)};
  if (http::judge_read(call.headers(), there, "x-amz-copy-source-") != http::Verdict::kGoOn)
    co_return s3::refuse(ErrorCode::kPreconditionFailed,
                         "At least one of the pre-conditions you specified did not hold");
  co_return out;
}

Task<s3::Result<metadata::Attributes>> copy(S3Call& call, CopySource& source, Labels labels,
                                            WriteCondition condition, NewVersion version) {
  version.label(labels);
  CO_TRY(path, file_path(call, call.key));
  const bool itself = source.object.path == path;
  if (itself && !version.keep) co_return co_await relabel(call, source.object, labels);
  if (source.object.is_directory())
    co_return s3::refuse(
        ErrorCode::kNotImplemented,
        "Copying a directory marker is not supported. Create the new marker with PutObject.");
  std::string reached = path;
  CO_TRY_VOID(co_await place(call, path, condition, [&](std::string at) {
    reached = at;
    return copy_once(call, source, labels, condition, version, std::move(at));
  }));
  co_return co_await attributes_at(call, std::move(reached));
}

Task<Result<Buffer>> SummedSource::read(size_t max) {
  CO_TRY(bytes, co_await source_.read(max));
  if (bytes.empty() && md5_.empty()) md5_ = s3::to_hex(sum_->end());
  if (!bytes.empty())
    co_await offload(env_, bytes.size(), [sum = sum_, bytes] {
      sum->add(bytes.text());
      return true;
    });
  co_return bytes;
}

Task<Result<Buffer>> FileSource::read(size_t max) {
  const uint64_t length = std::min<uint64_t>({max, kCopiedAtOnce, left_});
  if (length == 0) co_return Buffer();
  MemorySink sink;
  GetOptions options;
  options.offset = offset_;
  options.length = length;
  options.file = file_;
  CO_TRY(read, co_await client_.get("/", sink, std::move(options)));
  if (read.bytes != length) co_return fail(Code::kUnavailable, "the source was changed meanwhile");
  offset_ += length;
  left_ -= length;
  co_return Buffer::take(std::move(sink.bytes));
}

}  // namespace dogfs::nodes
