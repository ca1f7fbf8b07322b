// Uploads in parts. Each is a directory in the bucket, "%s3-uploads/ID", with a file for each part
// and, as its labels, the key and what the object is to have. To complete one, its parts are joined
// into the first of them, which then gets the name: no bytes are copied. Every step can be
// repeated, by who asks again after a lost answer.

#include <algorithm>
#include <map>
#include <numeric>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/s3/checksum.h"
#include "core/s3/key_path.h"
#include "core/s3/requests.h"
#include "nodes/gateway/object_store.h"
#include "nodes/gateway/s3_handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

constexpr uint64_t kPartBytesMin = 5 * limits::kMiB;
constexpr uint64_t kPartBytesMax = 5 * limits::kGiB;
constexpr uint64_t kPartsMax = 10'000;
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

struct Upload {
  std::string id;
  std::string path;
  Labels labels;
  // As the client chose it when the upload began.
  std::optional<s3::ChecksumKind> checksum() const {
    const std::string text = find_label(labels, LabelKind::kXattr, kChecksumLabel).value_or("");
    const size_t space = std::min(text.find(' '), text.size());
    const auto kind = s3::read_checksum_kind(text.substr(0, space),
                                             text.substr(std::min(space + 1, text.size())));
    return kind.value_or(std::nullopt);
  }
};

bool is_id(std::string_view id) {
  return id.size() == 32 && id.find_first_not_of("0123456789abcdef") == id.npos;
}

std::unexpected<s3::Error> no_such_upload() {
  return s3::refuse(ErrorCode::kNoSuchUpload,
                    "The specified upload does not exist. The upload ID may be invalid, or the "
                    "upload may have been aborted or completed.");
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

// One that takes parts.
Task<s3::Result<Upload>> find_open_upload(S3Call& call) {
  auto upload = co_await find_upload(call);
  if (upload && find_label(upload->labels, LabelKind::kXattr, kJoiningLabel))
    co_return s3::refuse(ErrorCode::kInvalidRequest,
                         "The upload is being completed, and takes no more parts");
  co_return upload;
}

using Parts = std::map<uint64_t, metadata::Attributes>;

Task<s3::Result<Parts>> read_parts(S3Call& call, std::string upload) {
  Parts out;
  std::string after;
  for (bool more = true; more;) {
    metadata::ListQuery query{.path = upload, .after = after, .limit = limits::kListPageMax};
    query.labels = {"etag",
                    "x-amz-checksum-crc32",
                    "x-amz-checksum-crc32c",
                    "x-amz-checksum-crc64nvme",
                    "x-amz-checksum-sha1",
                    "x-amz-checksum-sha256"};
    CO_TRY(listed, translate(co_await call.client.list(std::move(query))));
    for (metadata::ListEntry& entry : listed.listing.entries) {
      after = entry.name;
      out.emplace(std::strtoull(entry.name.c_str(), nullptr, 10), std::move(entry.attributes));
    }
    more = listed.listing.more;
  }
  co_return out;
}

void write_checksum(s3::XmlWriter& xml, const Labels& labels) {
  if (const auto checksum = checksum_of(labels))
    xml.text(s3::checksum_element(checksum->first), checksum->second);
}

void write_part(s3::XmlWriter& xml, uint64_t number, const metadata::Attributes& part) {
  const auto element = xml.in("Part");
  xml.number("PartNumber", number);
  xml.text("LastModified", http::iso_date(modified_of(part)));
  xml.text("ETag", '"' + tag_of(part) + '"').number("Size", part.length);
  write_checksum(xml, part.inode.labels);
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
                    "The parts of this upload were changed by somebody; abort it and begin anew");
}

// Appends all parts to the first one, as many at once as one log entry may. It says how long that
// one has to be, so that no part is joined twice.
Task<s3::Result<>> join_parts(S3Call& call, Upload& upload, std::vector<s3::CompletedPart>& asked) {
  const std::vector<uint64_t> sizes = parts_of(upload.labels).sizes;
  const std::string first = part_path(upload.path, asked.front().number);
  CO_TRY(there, co_await read_parts(call, upload.path));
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
    if (!changed) CO_TRY_VOID(translate(joined));
  }
}

// The first part, which has all bytes now, gets what the object is to have, and its name.
Task<s3::Result<>> publish(S3Call& call, Upload& upload, std::string first,
                           WriteCondition condition) {
  CO_TRY(version, co_await new_version(call, call.key));
  metadata::SetAttributes change;
  change.path = first;
  change.modified = call.env.wall_now();
  change.labels = {
      {LabelKind::kXattr, std::string(kUploadLabel), upload.id},
      {LabelKind::kHeader, "etag", find_label(upload.labels, LabelKind::kXattr, kJoiningLabel)}};
  for (const metadata::Label& label : upload.labels)
    if (label.kind != LabelKind::kXattr || label.name == kPartsLabel)
      change.labels.push_back({label.kind, label.name, label.value});
  if (!version.id.empty())
    change.labels.push_back({LabelKind::kXattr, std::string(metadata::kVersionLabel), version.id});
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  CO_TRY(path, file_path(call, call.key));
  CO_TRY_VOID(co_await place(call, path, condition.version.has_value(), [&](std::string at) {
    return call.client.rename(metadata::Rename{.from = first,
                                               .to = std::move(at),
                                               .no_replace = condition.absent,
                                               .version = condition.version,
                                               .keep = version.keep});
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

Task<Done> answer_completion(S3Call& call) {
  CO_TRY(found, co_await find_object(call, call.key));
  if (const std::string version = version_id(found.attributes); version != "null")
    call.exchange.add_header("x-amz-version-id", version);
  s3::XmlWriter xml("CompleteMultipartUploadResult");
  xml.text("Location", fmt::format("http://{}/{}/{}", call.headers().get("host"), call.bucket,
                                   http::percent_encode(call.key, true)));
  xml.text("Bucket", call.bucket).text("Key", call.key);
  xml.text("ETag", '"' + tag_of(found.attributes) + '"');
  write_checksum(xml, found.attributes.inode.labels);
  if (const auto checksum = checksum_of(found.attributes.inode.labels))
    xml.text("ChecksumType", s3::checksum_type_of(checksum->second));
  co_return co_await call.answer(std::move(xml));
}

s3::Result<uint64_t> part_number(const S3Call& call) {
  TRY(number, call.number("partNumber", 0, UINT32_MAX));
  if (number >= 1 && number <= kPartsMax) return number;
  return s3::refuse(ErrorCode::kInvalidArgument,
                    "Part number must be an integer between 1 and {}, inclusive", kPartsMax);
}

// Each part gets the checksum that the upload was begun with, also if its client sent none.
s3::Result<> expect_checksum(const Upload& upload, ObjectBody::Expected& part) {
  const auto kind = upload.checksum();
  if (!kind) return {};
  const s3::Algorithm sent = part.checksum.value_or(kind->algorithm);
  part.checksum = kind->algorithm;
  if (sent == kind->algorithm) return {};
  return s3::refuse(ErrorCode::kInvalidRequest,
                    "Checksum Type mismatch occurred, expected checksum Type: {}, actual checksum "
                    "Type: {}",
                    s3::checksum_name(kind->algorithm), s3::checksum_name(sent));
}

Task<s3::Result<>> store_part(S3Call& call, Upload& upload, uint64_t number, ObjectBody& body) {
  const auto stored = co_await store(
      call, body,
      {.path = part_path(upload.path, number), .labels = {}, .condition = {}, .in_blocks = true});
  if (!stored && stored.error().code == ErrorCode::kNoSuchKey) co_return no_such_upload();
  co_return stored;
}

// "bytes=0-9", all of it: a part that would be shorter than asked for is an error.
s3::Result<std::pair<uint64_t, uint64_t>> copied_range(const S3Call& call, uint64_t size) {
  const std::string_view text = call.headers().get("x-amz-copy-source-range");
  if (text.empty()) return std::pair<uint64_t, uint64_t>(0, size);
  unsigned long long first = 0;
  unsigned long long last = 0;
  char rest = 0;
  const std::string range(text);
  const bool read = std::sscanf(range.c_str(), "bytes=%llu-%llu%c", &first, &last, &rest) == 2;
  if (!read || first > last)
    return s3::refuse(
        ErrorCode::kInvalidArgument,
        "The x-amz-copy-source-range value must be of the form bytes=first-last where "
        "first and last are the zero-based offsets of the first and last bytes to copy");
  if (last >= size)
    return s3::refuse(ErrorCode::kInvalidRange,
                      "Range specified is not valid for source object of size: {}", size);
  return std::pair<uint64_t, uint64_t>(first, last - first + 1);
}

}  // namespace

Task<Done> create_upload(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  CO_TRY(labels, labels_of(call.headers()));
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
  s3::XmlWriter xml("InitiateMultipartUploadResult");
  xml.text("Bucket", call.bucket).text("Key", call.key).text("UploadId", id);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> upload_part(S3Call& call) {
  CO_TRY(number, part_number(call));
  CO_TRY(upload, co_await find_open_upload(call));
  CO_TRY(expected, ObjectBody::expected(call));
  if (expected.length.value_or(0) > kPartBytesMax)
    co_return s3::refuse(ErrorCode::kEntityTooLarge, "A part may have {} bytes at most",
                         kPartBytesMax);
  CO_TRY_VOID(expect_checksum(upload, expected));
  ObjectBody body(call.env, call.exchange, std::move(expected));
  CO_TRY_VOID(co_await store_part(call, upload, number, body));
  http::Headers headers;
  headers.add("etag", '"' + body.md5() + '"');
  add_checksum(body, headers);
  co_return co_await call.answer(200, std::move(headers));
}

Task<Done> copy_part(S3Call& call) {
  CO_TRY(number, part_number(call));
  CO_TRY(upload, co_await find_open_upload(call));
  CO_TRY(source, co_await find_copy_source(call));
  CO_TRY(range, copied_range(call, source.object.attributes.length));
  FileSource bytes(call.client, source.object.file(), range.first, range.second);
  ObjectBody::Expected expected;
  expected.length = range.second;
  CO_TRY_VOID(expect_checksum(upload, expected));
  ObjectBody body(call.env, bytes, std::move(expected));
  CO_TRY_VOID(co_await store_part(call, upload, number, body));
  s3::XmlWriter xml("CopyPartResult");
  xml.text("LastModified", http::iso_date(call.env.wall_now().nanoseconds / 1'000'000'000));
  xml.text("ETag", '"' + body.md5() + '"');
  if (const auto& checksum = body.checksum())
    xml.text(s3::checksum_element(checksum->first), checksum->second);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> list_parts(S3Call& call) {
  CO_TRY(upload, co_await find_upload(call));
  CO_TRY(most, call.number("max-parts", 1000, INT32_MAX));
  CO_TRY(marker, call.number("part-number-marker", 0, INT32_MAX));
  CO_TRY(parts, co_await read_parts(call, upload.path));
  most = std::min<uint64_t>(most, 1000);
  s3::XmlWriter xml("ListPartsResult");
  xml.text("Bucket", call.bucket).text("Key", call.key).text("UploadId", upload.id);
  xml.number("PartNumberMarker", marker).number("MaxParts", most).text("StorageClass", "STANDARD");
  uint64_t told = 0;
  uint64_t last = marker;
  auto part = parts.upper_bound(marker);
  for (; part != parts.end() && told < most; ++part, ++told) {
    write_part(xml, part->first, part->second);
    last = part->first;
  }
  xml.number("NextPartNumberMarker", last).flag("IsTruncated", part != parts.end());
  co_return co_await call.answer(std::move(xml));
}

Task<Done> complete_upload(S3Call& call) {
  CO_TRY(text, co_await call.read_xml());
  CO_TRY(asked, s3::read_completion(text));
  auto upload = co_await find_upload(call);
  if (!upload && upload.error().code == ErrorCode::kNoSuchUpload && co_await was_completed(call))
    co_return co_await answer_completion(call);
  CO_TRY_VOID(upload);
  CO_TRY(condition, co_await write_condition(call));
  const auto joining = find_label(upload->labels, LabelKind::kXattr, kJoiningLabel);
  if (joining != joined_tag(asked)) CO_TRY_VOID(co_await begin_joining(call, *upload, asked));
  CO_TRY_VOID(co_await join_parts(call, *upload, asked));
  const std::string first = part_path(upload->path, asked.front().number);
  const auto published = co_await publish(call, *upload, first, condition);
  if (!published && !co_await was_completed(call)) co_return published;
  (void)co_await call.client.remove(upload->path, true, true);
  (void)co_await call.client.remove(uploads_path(call), false, true);  // when it was the last
  co_return co_await answer_completion(call);
}

Task<Done> abort_upload(S3Call& call) {
  CO_TRY(upload, co_await find_upload(call));
  CO_TRY_VOID(translate(co_await call.client.remove(upload.path, true, true)));
  (void)co_await call.client.remove(uploads_path(call), false, true);
  co_return co_await call.answer(204);
}

// In the order of keys, those of one key by id. All are read for that: they are few.
Task<Done> list_uploads(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  CO_TRY(most, call.number("max-uploads", 1000, INT32_MAX));
  const std::string prefix = call.parameter("prefix");
  const std::pair marker(call.parameter("key-marker"), call.parameter("upload-id-marker"));
  std::map<std::pair<std::string, std::string>, metadata::Attributes> uploads;
  std::string after;
  for (bool more = true; more;) {
    metadata::ListQuery query{
        .path = uploads_path(call), .after = after, .limit = limits::kListPageMax};
    query.labels = {std::string(kKeyLabel)};
    auto listed = co_await call.client.list(std::move(query));
    if (!listed && listed.error().is(Code::kNotFound)) break;
    CO_TRY_VOID(translate(listed));
    for (metadata::ListEntry& entry : listed->listing.entries) {
      after = entry.name;
      const auto key = find_label(entry.attributes.inode.labels, LabelKind::kXattr, kKeyLabel);
      if (key && key->starts_with(prefix))
        uploads.emplace(std::pair(*key, entry.name), std::move(entry.attributes));
    }
    more = listed->listing.more;
  }
  s3::XmlWriter xml("ListMultipartUploadsResult");
  xml.text("Bucket", call.bucket).text("KeyMarker", marker.first);
  xml.text("UploadIdMarker", marker.second).text("Prefix", prefix).number("MaxUploads", most);
  // Without an id the marker stands for all uploads of its key.
  const auto behind = marker.second.empty() ? std::pair(marker.first, std::string("~")) : marker;
  auto next = marker.first.empty() ? uploads.begin() : uploads.upper_bound(behind);
  uint64_t told = 0;
  for (; next != uploads.end() && told < std::min<uint64_t>(most, 1000); ++next, ++told) {
    const auto element = xml.in("Upload");
    xml.text("Key", next->first.first).text("UploadId", next->first.second);
    xml.text("StorageClass", "STANDARD");
    xml.text("Initiated", http::iso_date(modified_of(next->second)));
  }
  xml.flag("IsTruncated", next != uploads.end());
  if (next != uploads.end() && told > 0) {
    const auto last = std::prev(next);
    xml.text("NextKeyMarker", last->first.first).text("NextUploadIdMarker", last->first.second);
  }
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
