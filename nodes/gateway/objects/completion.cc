#include "nodes/gateway/objects/completion.h"

#include <algorithm>
#include <charconv>
#include <numeric>

#include "core/namespace/api/objects/lock_labels.h"

namespace dogfs::nodes {
namespace {

// The bytes that each block adds to a file's row, which also has to fit one log entry of an import.
constexpr size_t kBytesPerBlock = 16;

using FoundParts = std::vector<const metadata::UploadedPart*>;

const metadata::UploadedPart* find_part(const metadata::PartListing& upload, uint32_t number) {
  const auto found =
      std::ranges::lower_bound(upload.parts, number, {}, &metadata::UploadedPart::number);
  return found != upload.parts.end() && found->number == number ? &*found : nullptr;
}

s3::Result<FoundParts> find_parts(const metadata::PartListing& upload, const Completion& asked) {
  const StoredEncryption fixed = upload_encryption(upload.upload);
  FoundParts out;
  for (const s3::CompletedPart& named : asked.parts) {
    const metadata::UploadedPart* part = find_part(upload, named.number);
    // A gateway of an earlier release stores parts without their encryption.
    if (part == nullptr || part->etag != named.tag || (fixed && !part->encryption))
      return s3::with_detail(
          s3::refuse(s3::ErrorCode::kInvalidPart,
                     "Part {} was not uploaded, or has another ETag. ListParts shows the parts.",
                     named.number),
          "PartNumber", std::to_string(named.number));
    const auto checksum = checksum_of(part->labels);
    if (named.checksum && checksum && named.checksum != checksum)
      return s3::with_detail(s3::refuse(s3::ErrorCode::kInvalidPart,
                                        "The checksum of part {} does not match", named.number),
                             "PartNumber", std::to_string(named.number));
    out.push_back(part);
  }
  for (const metadata::UploadedPart* part : out)
    if (part != out.back() && part->length < kPartBytesMin)
      return s3::with_detail(
          s3::refuse(s3::ErrorCode::kEntityTooSmall,
                     "Part {} has {} bytes, and only the last part may have less than {}",
                     part->number, part->length, kPartBytesMin),
          "PartNumber", std::to_string(part->number));
  return out;
}

// The object has a checksum only if all parts have one of the same algorithm.
std::optional<Checksum> join_checksums(const FoundParts& parts,
                                       std::optional<s3::ChecksumKind> kind, ObjectParts& list) {
  const auto first = checksum_of(parts.front()->labels);
  if (!kind && first) kind = s3::usual_kind(first->first);
  if (!kind) return std::nullopt;
  s3::JoinedChecksum sum(*kind);
  for (const metadata::UploadedPart* part : parts) {
    const auto checksum = checksum_of(part->labels);
    const auto bytes = checksum ? s3::from_base64(checksum->second) : std::nullopt;
    if (!bytes || checksum->first != kind->algorithm) return std::nullopt;
    sum.add(*bytes, part->length);
    list.checksums += *bytes;
  }
  list.algorithm = kind->algorithm;
  return Checksum(kind->algorithm, sum.end());
}

s3::Result<> check_whole(const Completion& asked, const metadata::CompleteMultipart& plan) {
  const auto checksum = checksum_of(plan.labels);
  // Clients may leave out the number of parts behind a composite checksum.
  const auto digits = [](const Checksum& one) {
    return one.second.substr(0, one.second.find('-'));
  };
  if (asked.checksum &&
      (!checksum || (*checksum != *asked.checksum &&
                     Checksum(checksum->first, digits(*checksum)) != *asked.checksum)))
    return s3::refuse(s3::ErrorCode::kBadDigest,
                      "The {} you specified did not match the calculated checksum.",
                      s3::checksum_name(asked.checksum->first));
  if (!asked.checksum_type.empty() && checksum &&
      asked.checksum_type != s3::checksum_type_of(checksum->second))
    return s3::refuse(s3::ErrorCode::kInvalidRequest,
                      "The upload was not begun with the checksum type {}", asked.checksum_type);
  if (asked.length.value_or(plan.length) == plan.length) return {};
  return s3::refuse(s3::ErrorCode::kInvalidRequest,
                    "The object has {} bytes, and not x-amz-mp-object-size", plan.length);
}

Labels labels_for_object(const metadata::BegunUpload& upload) {
  Labels out = upload.labels;
  std::erase_if(out, [](const metadata::Label& label) {
    return label.kind == metadata::LabelKind::kXattr && label.name != metadata::kAclLabel &&
           label.name != metadata::kPartsLabel && label.name != kFirstHeadersLabel &&
           label.name != kKmsKeyLabel && !is_lock_label(label);
  });
  set_label(out, metadata::LabelKind::kXattr, metadata::kUploadLabel, upload.id);
  return out;
}

}  // namespace

std::string multipart_etag(const std::vector<s3::CompletedPart>& parts) {
  const auto md5 = s3::Digest::make(s3::Algorithm::kMd5);
  for (const s3::CompletedPart& part : parts) {
    std::string bytes;
    for (size_t i = 0; i + 1 < part.tag.size(); i += 2) {
      uint8_t byte = 0;
      std::from_chars(&part.tag[i], &part.tag[i + 2], byte, 16);
      bytes += static_cast<char>(byte);
    }
    md5->add(bytes);
  }
  return fmt::format("{}-{}", s3::to_hex(md5->end()), parts.size());
}

s3::Result<metadata::CompleteMultipart> plan_completion(const metadata::PartListing& upload,
                                                        const Completion& asked,
                                                        size_t label_bytes) {
  const auto out_of_order = [](const auto& a, const auto& b) { return a.number >= b.number; };
  if (asked.parts.empty() ||
      std::ranges::adjacent_find(asked.parts, out_of_order) != asked.parts.end())
    return s3::refuse(s3::ErrorCode::kInvalidPartOrder,
                      "Name at least one part, in ascending order");
  metadata::CompleteMultipart plan{
      .to = {}, .parts = {}, .labels = labels_for_object(upload.upload)};
  const std::string etag = multipart_etag(asked.parts);
  set_label(plan.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel, etag);
  // On an old cluster, an interrupted completion has joined some parts to the first part already,
  // and has noted the object's checksum and list of parts in the upload's labels.
  if (find_label(upload.upload.labels, metadata::LabelKind::kXattr, kJoiningLabel) == etag) {
    for (const s3::CompletedPart& named : asked.parts)
      if (const auto* part = find_part(upload, named.number))
        plan.parts.push_back({part->number, part->file});
    const std::vector<uint64_t> sizes = parts_of(plan.labels).sizes;
    plan.length = std::accumulate(sizes.begin(), sizes.end(), uint64_t{0});
    if (!plan.parts.empty()) return plan;
  }
  TRY(parts, find_parts(upload, asked));
  ObjectParts list;
  size_t blocks = 0;
  plan.length = 0;
  for (const metadata::UploadedPart* part : parts) {
    plan.parts.push_back({part->number, part->file});
    plan.length += part->length;
    blocks += part->blocks;
    list.sizes.push_back(part->length);
  }
  if (const auto checksum = join_checksums(parts, checksum_kind_of(upload.upload), list))
    set_checksum(plan.labels, *checksum);
  TRY_VOID(check_whole(asked, plan));
  const size_t bytes = bytes_of(plan.labels) + parts_text(list).size();
  if (bytes > label_bytes || bytes + (blocks * kBytesPerBlock) > limits::kImportBytesMax)
    list.algorithm.reset();
  set_label(plan.labels, metadata::LabelKind::kXattr, metadata::kPartsLabel, parts_text(list));
  return plan;
}

}  // namespace dogfs::nodes
