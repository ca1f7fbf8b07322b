#include "nodes/gateway/objects/multipart.h"

#include <numeric>

#include "core/namespace/objects/versions.h"
#include "core/s3/key_path.h"
#include "core/s3/object_lock.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/gateway/objects/object_versions.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

constexpr std::string_view kKeyLabel = "s3.key";
constexpr std::string_view kUploadLabel = "s3.upload";      // of the object: which upload it was
constexpr std::string_view kJoiningLabel = "s3.joining";    // of the directory: the object's tag
constexpr std::string_view kChecksumLabel = "s3.checksum";  // likewise: "SHA256 COMPOSITE"
// Checksums of parts are kept if so much is left for what else the object may get.
constexpr size_t kLabelBytesLeft = 2 * limits::kKiB;

std::string uploads_path(const S3Call& call) {
  return fmt::format("{}/{}", call.bucket_path(), s3::kUploads);
}

std::string part_path(const std::string& upload, uint64_t number) {
  return fmt::format("{}/{:05}", upload, number);
}

bool is_id(std::string_view id) {
  return id.size() == 32 && id.find_first_not_of("0123456789abcdef") == id.npos;
}

std::unexpected<s3::Error> no_such_upload() {
  return s3::refuse(ErrorCode::kNoSuchUpload,
                    "The specified upload does not exist. The upload ID may be invalid, or the "
                    "upload may have been aborted or completed.");
}

// The MD5 of the parts' MD5s, and how many there are.
std::string joined_tag(const std::vector<s3::CompletedPart>& parts) {
  const auto md5 = s3::Digest::make(s3::Algorithm::kMd5);
  for (const s3::CompletedPart& part : parts) {
    std::string bytes;
    for (size_t i = 0; i + 1 < part.tag.size(); i += 2)
      bytes += static_cast<char>(std::strtoul(part.tag.substr(i, 2).c_str(), nullptr, 16));
    md5->add(bytes);
  }
  return fmt::format("{}-{}", s3::to_hex(md5->end()), parts.size());
}

s3::Result<> check_part(const s3::CompletedPart& asked, const Parts& there, bool last) {
  const auto part = there.find(asked.number);
  if (part == there.end() || tag_of(part->second) != asked.tag)
    return s3::refuse(ErrorCode::kInvalidPart,
                      "One or more of the specified parts could not be found. The part {} may not "
                      "have been uploaded, or the specified entity tag may not match.",
                      asked.number);
  const auto checksum = checksum_of(part->second.inode.labels);
  if (asked.checksum && checksum && asked.checksum != checksum)
    return s3::refuse(ErrorCode::kInvalidPart, "The checksum of part {} does not match",
                      asked.number);
  if (last || part->second.length >= kPartBytesMin) return {};
  return s3::refuse(ErrorCode::kEntityTooSmall,
                    "Your proposed upload is smaller than the minimum allowed size: part {} has {} "
                    "bytes, and only the last one may have less than {}",
                    asked.number, part->second.length, kPartBytesMin);
}

// Sizes and checksums of the parts, and the checksum of the object from them.
struct Joined {
  ObjectParts parts;
  std::optional<Checksum> checksum;
};

Joined join_checksums(const std::vector<s3::CompletedPart>& asked, const Parts& there,
                      std::optional<s3::ChecksumKind> kind) {
  Joined out;
  const auto first = checksum_of(there.at(asked.front().number).inode.labels);
  if (!kind && first) kind = s3::usual_kind(first->first);
  s3::JoinedChecksum sum(kind.value_or(s3::ChecksumKind()));
  for (const s3::CompletedPart& part : asked) {
    const metadata::Attributes& attributes = there.at(part.number);
    out.parts.sizes.push_back(attributes.length);
    const auto checksum = checksum_of(attributes.inode.labels);
    const auto bytes = checksum ? s3::from_base64(checksum->second) : std::nullopt;
    if (!bytes || !kind || checksum->first != kind->algorithm) {
      kind.reset();  // one part has none: so has the object
      continue;
    }
    sum.add(*bytes, attributes.length);
    out.parts.checksums += *bytes;
  }
  if (!kind) return out;
  out.parts.algorithm = kind->algorithm;
  out.checksum = std::pair(kind->algorithm, sum.end());
  return out;
}

// What the request to complete the upload says of the object.
s3::Result<> check_object(const S3Call& call, const Joined& joined) {
  const http::Headers& headers = call.headers();
  ObjectBody::Expected expected;
  TRY_VOID(ObjectBody::read_digests(headers, expected));
  if (expected.checksum && expected.checksum_value &&
      joined.checksum != std::pair(*expected.checksum, *expected.checksum_value))
    return s3::refuse(ErrorCode::kBadDigest,
                      "The {} you specified did not match the calculated checksum.",
                      s3::checksum_name(*expected.checksum));
  const std::string_view type = headers.get("x-amz-checksum-type");
  if (!type.empty() && joined.checksum && type != s3::checksum_type_of(joined.checksum->second))
    return s3::refuse(ErrorCode::kInvalidRequest,
                      "The upload was not begun with the checksum type {}", type);
  const std::vector<uint64_t>& sizes = joined.parts.sizes;
  const uint64_t length = std::accumulate(sizes.begin(), sizes.end(), uint64_t{0});
  const std::string_view size = headers.get("x-amz-mp-object-size");
  if (size.empty() || size == std::to_string(length)) return {};
  return s3::refuse(ErrorCode::kInvalidRequest,
                    "The object has {} bytes, and not x-amz-mp-object-size", length);
}

// What the object is to have, noted in the directory before the first part is joined: from then on
// the parts are not what they were.
Task<s3::Result<>> begin_joining(S3Call& call, Upload& upload,
                                 std::vector<s3::CompletedPart>& asked) {
  CO_TRY(there, co_await read_parts(call, upload.path));
  for (const s3::CompletedPart& part : asked)
    CO_TRY_VOID(check_part(part, there, &part == &asked.back()));
  Joined joined = join_checksums(asked, there, upload.checksum());
  CO_TRY_VOID(check_object(call, joined));
  if (bytes_of(upload.labels) + parts_text(joined.parts).size() + kLabelBytesLeft >
      limits::kLabelsBytesMax)
    joined.parts.algorithm.reset();
  metadata::SetAttributes note;
  note.path = upload.path;
  note.labels = {{LabelKind::kXattr, std::string(kJoiningLabel), joined_tag(asked)},
                 {LabelKind::kXattr, std::string(kPartsLabel), parts_text(joined.parts)}};
  if (const auto& checksum = joined.checksum)
    note.labels.push_back({LabelKind::kHeader,
                           fmt::format("{}{}", kChecksumHeader, s3::checksum_name(checksum->first)),
                           checksum->second});
  for (const metadata::LabelChange& change : note.labels)
    set_label(upload.labels, change.kind, change.name, *change.value);
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(note))));
  co_return s3::Result<>();
}

// How many of the parts the first one has by now, its own bytes counted.
s3::Result<size_t> joined_so_far(const std::vector<uint64_t>& sizes, uint64_t length) {
  uint64_t sum = 0;
  size_t joined = 0;
  for (size_t i = 0; i < sizes.size(); ++i) {
    sum += sizes[i];
    if (sum == length) joined = i + 1;
  }
  if (joined > 0) return joined;
  return s3::refuse(ErrorCode::kInternalError,
                    "The parts of this upload were changed; abort the upload and start again");
}

// Appends all parts to the first one, as many at once as one log entry may. It says how long that
// one has to be, so that no part is joined twice.
Task<s3::Result<>> join_parts(S3Call& call, Upload& upload, std::vector<s3::CompletedPart>& asked) {
  const std::vector<uint64_t> sizes = parts_of(upload.labels).sizes;
  const std::string first = part_path(upload.path, asked.front().number);
  CO_TRY(there, co_await read_parts(call, upload.path));
  std::optional<uint64_t> refused_at;  // twice at one length: nobody gets on
  for (;;) {
    const auto found = co_await call.client.stat(first);
    if (!found && found.error().is(Code::kNotFound)) co_return s3::Result<>();  // it has its name
    CO_TRY_VOID(translate(found));
    const uint64_t length = found->attributes.length;
    CO_TRY(next, joined_so_far(sizes, length));
    if (next >= asked.size()) co_return s3::Result<>();
    std::vector<std::string> sources;
    for (size_t blocks = 0; next < asked.size() && sources.size() < limits::kJoinedFilesMax;
         ++next) {
      CO_TRY_VOID(check_part(asked[next], there, true));
      blocks += there.at(asked[next].number).blocks;
      if (blocks > limits::kSharedPerEntry) break;
      sources.push_back(part_path(upload.path, asked[next].number));
    }
    const auto joined = co_await call.client.concatenate(first, std::move(sources), length);
    // Somebody else completes the same upload, or this one did in an earlier attempt.
    const bool changed =
        !joined && (joined.error().is(Code::kPrecondition) || joined.error().is(Code::kNotFound));
    if (!changed || std::exchange(refused_at, length) == length) CO_TRY_VOID(translate(joined));
  }
}

// The lock that the upload asked for, else that of its bucket. A retention counts from now.
Labels lock_of_upload(const Upload& upload, const NewVersion& version, int64_t now) {
  Labels out;
  if (auto hold = find_label(upload.labels, LabelKind::kXattr, metadata::kLegalHoldLabel))
    set_label(out, LabelKind::kXattr, metadata::kLegalHoldLabel, *std::move(hold));
  auto retention = metadata::retention_request_of(upload.labels);
  if (!retention) retention = metadata::retention_request_of(version.lock);
  if (!retention) return out;
  retention->asked_at = now;
  out.push_back(retention->label());
  return out;
}

// A copy gets its lock with its name. A part that is locked first could not be aborted when the
// move is refused; only one with too many blocks for a copy takes that risk.
Task<Result<Changed>> name_joined(S3Call& call, metadata::Rename move, Labels labels) {
  if (std::ranges::any_of(labels, metadata::is_lock_label)) {
    metadata::Copy copy{.from = move.from,
                        .to = move.to,
                        .version = move.version.value_or(metadata::FileVersion()),
                        .attributes = metadata::InodeAttributes{.labels = labels},
                        .keep = move.keep};
    if (move.no_replace) copy.condition = metadata::PublishCondition::kIfAbsent;
    if (move.version) copy.condition = metadata::PublishCondition::kIfVersion;
    auto copied = co_await call.client.copy(std::move(copy));
    if (copied || !copied.error().is(Code::kTooLarge)) co_return copied;
  }
  metadata::SetAttributes change{.path = move.from, .modified = call.env.wall_now()};
  for (const metadata::Label& label : labels)
    change.labels.push_back({label.kind, label.name, label.value});
  CO_TRY_VOID(co_await call.client.set_attributes(std::move(change)));
  co_return co_await call.client.rename(std::move(move));
}

// The first part, which has all bytes now, gets what the object is to have, and its name.
Task<s3::Result<>> publish(S3Call& call, Upload& upload, std::string first,
                           WriteCondition condition) {
  CO_TRY(version, co_await new_version(call, call.key));
  CO_TRY(joined, translate(co_await call.client.stat(first)));
  if (!version.id.empty() && metadata::counts_as_locked(joined.attributes.inode.labels))
    version.id = version_id(joined.attributes);  // by an earlier attempt
  version.lock = lock_of_upload(upload, version, call.env.wall_now().seconds());
  Labels labels = upload.labels;
  std::erase_if(labels, [](const metadata::Label& label) {
    return label.kind == LabelKind::kXattr && label.name != kPartsLabel;
  });
  set_label(labels, LabelKind::kXattr, kUploadLabel, upload.id);
  set_label(labels, LabelKind::kHeader, "etag",
            find_label(upload.labels, LabelKind::kXattr, kJoiningLabel).value_or(""));
  version.label(labels);
  CO_TRY(path, file_path(call, call.key));
  CO_TRY_VOID(co_await place(call, path, condition, [&](std::string at) {
    return name_joined(call,
                       {.from = first,
                        .to = std::move(at),
                        .no_replace = condition.absent,
                        .version = condition.version,
                        .keep = version.keep},
                       labels);
  }));
  if (version.versioning == Versioning::kSuspended) co_await forget_null(call, call.key);
  co_return s3::Result<>();
}

// Whether this upload became the object that is there.
Task<bool> was_completed(S3Call& call) {
  const auto found = co_await find_object(call, call.key);
  co_return found&& find_label(found->attributes.inode.labels, LabelKind::kXattr, kUploadLabel) ==
      call.parameter("uploadId");
}

}  // namespace

std::optional<s3::ChecksumKind> Upload::checksum() const {
  const std::string text = find_label(labels, LabelKind::kXattr, kChecksumLabel).value_or("");
  const size_t space = std::min(text.find(' '), text.size());
  const auto kind =
      s3::read_checksum_kind(text.substr(0, space), text.substr(std::min(space + 1, text.size())));
  return kind.value_or(std::nullopt);
}

Task<s3::Result<std::string>> begin_upload(S3Call& call, Labels labels) {
  CO_TRY_VOID(co_await new_version(call, call.key));  // the bucket is there, and takes the lock
  CO_TRY(lock, s3::read_lock_headers(call.headers(), call.env.wall_now().seconds()));
  labels.insert(labels.end(), lock.begin(), lock.end());
  CO_TRY(checksum, s3::read_checksum_kind(call.headers().get("x-amz-checksum-algorithm"),
                                          call.headers().get("x-amz-checksum-type")));
  CO_TRY_VOID(file_path(call, call.key));
  const uint64_t high = call.env.random().next();
  const std::string id = fmt::format("{:016x}{:016x}", high, call.env.random().next());
  const std::string path = fmt::format("{}/{}", uploads_path(call), id);
  CO_TRY_VOID(translate(co_await call.client.make_directory(path, true, std::nullopt)));
  metadata::SetAttributes note;
  note.path = path;
  note.labels = {{LabelKind::kXattr, std::string(kKeyLabel), call.key}};
  if (checksum) {
    const std::string algorithm = s3::checksum_element(checksum->algorithm).substr(8);
    const std::string_view type = s3::checksum_type(checksum->whole);
    call.exchange.add_header("x-amz-checksum-algorithm", algorithm);
    call.exchange.add_header("x-amz-checksum-type", type);
    note.labels.push_back(
        {LabelKind::kXattr, std::string(kChecksumLabel), fmt::format("{} {}", algorithm, type)});
  }
  for (metadata::Label& label : labels)
    note.labels.push_back({label.kind, std::move(label.name), std::move(label.value)});
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(note))));
  co_return id;
}

Task<s3::Result<Upload>> find_upload(S3Call& call) {
  Upload out{.id = call.parameter("uploadId"), .path = {}, .labels = {}};
  if (!is_id(out.id)) co_return no_such_upload();
  out.path = fmt::format("{}/{}", uploads_path(call), out.id);
  auto found = co_await call.client.stat(out.path);
  if (!found && !found.error().is(Code::kNotFound))
    co_return std::unexpected(translate(found.error()));
  if (!found) {
    CO_TRY_VOID(co_await check_bucket(call));
    co_return no_such_upload();
  }
  out.labels = std::move(found->attributes.inode.labels);
  if (find_label(out.labels, LabelKind::kXattr, kKeyLabel) != call.key) co_return no_such_upload();
  co_return out;
}

Task<s3::Result<Upload>> find_open_upload(S3Call& call) {
  auto upload = co_await find_upload(call);
  if (upload && find_label(upload->labels, LabelKind::kXattr, kJoiningLabel))
    co_return s3::refuse(ErrorCode::kInvalidRequest,
                         "The upload is being completed, and takes no more parts");
  co_return upload;
}

Task<s3::Result<Parts>> read_parts(S3Call& call, std::string upload) {
  Parts out;
  metadata::ListQuery query{.path = upload, .after = {}};
  query.labels = {"etag",
                  "x-amz-checksum-crc32",
                  "x-amz-checksum-crc32c",
                  "x-amz-checksum-crc64nvme",
                  "x-amz-checksum-sha1",
                  "x-amz-checksum-sha256"};
  for (DirectoryPages pages(call.client, query); !pages.at_end();) {
    CO_TRY(entries, translate(co_await pages.next()));
    for (metadata::ListEntry& entry : entries)
      out.emplace(std::strtoull(entry.name.c_str(), nullptr, 10), std::move(entry.attributes));
  }
  co_return out;
}

Task<s3::Result<>> store_part(S3Call& call, Upload& upload, uint64_t number, ObjectBody& body) {
  const auto stored = co_await store(
      call, body,
      {.path = part_path(upload.path, number), .labels = {}, .condition = {}, .in_blocks = true});
  if (!stored && stored.error().code == ErrorCode::kNoSuchKey) co_return no_such_upload();
  co_return stored;
}

Task<s3::Result<Uploads>> open_uploads(S3Call& call, std::string prefix) {
  Uploads uploads;
  metadata::ListQuery query{.path = uploads_path(call), .after = {}};
  query.labels = {std::string(kKeyLabel), std::string(kAclLabel)};
  for (DirectoryPages pages(call.client, query); !pages.at_end();) {
    auto listed = co_await pages.next();
    if (!listed && listed.error().is(Code::kNotFound)) break;
    CO_TRY_VOID(translate(listed));
    for (metadata::ListEntry& entry : *listed) {
      const auto key = find_label(entry.attributes.inode.labels, LabelKind::kXattr, kKeyLabel);
      if (key && key->starts_with(prefix))
        uploads.emplace(std::pair(*key, entry.name), std::move(entry.attributes));
    }
  }
  co_return uploads;
}

Task<s3::Result<>> join_upload(S3Call& call, std::vector<s3::CompletedPart> asked,
                               std::optional<WriteCondition> only) {
  auto upload = co_await find_upload(call);
  if (!upload && upload.error().code == ErrorCode::kNoSuchUpload && co_await was_completed(call))
    co_return s3::Result<>();
  CO_TRY_VOID(upload);
  CO_TRY(condition, only ? *only : co_await write_condition(call));
  const auto joining = find_label(upload->labels, LabelKind::kXattr, kJoiningLabel);
  if (joining != joined_tag(asked)) CO_TRY_VOID(co_await begin_joining(call, *upload, asked));
  CO_TRY_VOID(co_await join_parts(call, *upload, asked));
  const std::string first = part_path(upload->path, asked.front().number);
  const auto published = co_await publish(call, *upload, first, condition);
  if (!published && !co_await was_completed(call)) co_return published;
  std::ignore = co_await remove_upload(call, upload->id);
  co_return s3::Result<>();
}

Task<s3::Result<>> remove_upload(S3Call& call, std::string id) {
  CO_TRY_VOID(translate(co_await call.client.remove(uploads_path(call) + '/' + id, true, true)));
  std::ignore =
      co_await call.client.remove(uploads_path(call), false, true);  // when it was the last
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes::s3api
