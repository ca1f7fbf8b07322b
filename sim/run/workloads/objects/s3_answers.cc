// Converts S3 responses to the model's answers.

#include <algorithm>
#include <utility>

#include <pugixml.hpp>

#include "core/http/date.h"
#include "sim/run/workloads/objects/wire.h"

namespace dogfs::sim {
namespace {

using model::Status;
using model::Verb;

// A set of tags that no request has sent becomes a tag that the model does not expect.
std::string tag_in(pugi::xml_node set) {
  std::vector<std::pair<std::string, std::string>> tags;
  for (const pugi::xml_node tag : set.children("Tag"))
    tags.emplace_back(tag.child_value("Key"), tag.child_value("Value"));
  const std::string first = tags.empty() ? "" : tags.front().second;
  return tags == tag_set_of(first) ? first : fmt::format("{} among {} tags", first, tags.size());
}

Status status_of_code(std::string_view code, std::string_view message) {
  constexpr std::pair<std::string_view, Status> kCodes[] = {
      {"AccessDenied", Status::kDenied},
      {"NoSuchBucket", Status::kNoSuchBucket},
      {"NoSuchKey", Status::kNoSuchKey},
      {"NoSuchVersion", Status::kNoSuchVersion},
      {"NoSuchUpload", Status::kNoSuchUpload},
      {"MethodNotAllowed", Status::kDeleteMarker},
      {"PreconditionFailed", Status::kConditionFailed},
      {"BucketAlreadyExists", Status::kBucketExists},
      {"BucketAlreadyOwnedByYou", Status::kBucketOwned},
      {"BucketNotEmpty", Status::kBucketNotEmpty},
      {"InvalidBucketState", Status::kBucketState},
      {"InvalidRequest", Status::kInvalid},
      {"InvalidArgument", Status::kInvalid},
      {"AccessControlListNotSupported", Status::kInvalid},
      {"InvalidBucketAclWithObjectOwnership", Status::kInvalid},
      {"InvalidRange", Status::kInvalid},
      {"InvalidPart", Status::kInvalidPart},
      {"EntityTooSmall", Status::kPartTooSmall},
      {"BadDigest", Status::kBadDigest},
      {"NotImplemented", Status::kNotImplemented},
      {"ServiceUnavailable", Status::kUnknown},
      {"ConditionalRequestConflict", Status::kUnknown},
      {"SlowDown", Status::kUnknown},
      {"InternalError", Status::kUnknown},
      {"RequestTimeout", Status::kUnknown},
      {"IncompleteBody", Status::kUnknown}};
  if (code == "QuotaExceeded") return lack_of_space(message);
  for (const auto& [name, status] : kCodes)
    if (name == code) return status;
  return Status::kOther;
}

model::Answer refusal_in(const pugi::xml_node& error) {
  const std::string_view code = error.child_value("Code");
  if (code == "ServerSideEncryptionConfigurationNotFoundError")
    return {.status = Status::kDone, .sses = sse_set_of(model::Sse::kNone)};
  const std::string_view message = error.child_value("Message");
  return {.status = status_of_code(code, message), .text = fmt::format("{}: {}", code, message)};
}

// A response without a body has no S3 error code, so only its HTTP status can be used.
Status status_without_body(int status) {
  constexpr std::pair<int, Status> kStatuses[] = {
      {304, Status::kNotModified}, {400, Status::kInvalid},      {403, Status::kDenied},
      {404, Status::kNoSuchKey},   {405, Status::kDeleteMarker}, {412, Status::kConditionFailed}};
  const auto* const found = std::ranges::find(kStatuses, status, &std::pair<int, Status>::first);
  return found == std::end(kStatuses) ? Status::kUnknown : found->second;
}

std::string decoded(std::string_view text) { return http::percent_decode(text, true).value_or(""); }

void read_listing(const pugi::xml_node& root, model::Answer& out) {
  for (const pugi::xml_node& node : root.children()) {
    const std::string_view name = node.name();
    if (name == "CommonPrefixes") out.prefixes.push_back(decoded(node.child_value("Prefix")));
    if (!node.child("Key") && name != "Part") continue;
    out.items.push_back({.key = decoded(node.child_value(name == "Part" ? "PartNumber" : "Key")),
                         .id = node.child_value(name == "Upload" ? "UploadId" : "VersionId"),
                         .etag = without_quotes(node.child_value("ETag")),
                         .length = node.child("Size").text().as_ullong(),
                         .marker = name == "DeleteMarker",
                         .latest = node.child("IsLatest").text().as_bool()});
  }
  out.more = root.child("IsTruncated").text().as_bool();
  out.token = root.child_value("NextContinuationToken");
}

model::Retention retention_in(const WireContext& context, const http::Headers& headers) {
  const std::string_view mode = headers.get("x-amz-object-lock-mode");
  if (mode.empty()) return {};
  const auto date = http::parse_iso_date(headers.get("x-amz-object-lock-retain-until-date"));
  Instant until{std::chrono::seconds(date.value_or(0) - context.epoch)};
  // Maps any date near a default retention's end to the model's value: clocks may be hours off.
  constexpr Duration kJumps = std::chrono::hours(12);
  if (until > model::kDefaultRetentionEnds - kJumps &&
      until < model::kDefaultRetentionEnds + kJumps)
    until = model::kDefaultRetentionEnds;
  return {mode == "GOVERNANCE" ? model::LockMode::kGovernance : model::LockMode::kCompliance,
          until};
}

model::Versioning versioning_in(std::string_view status) {
  if (status.empty()) return model::Versioning::kNever;
  return status == "Enabled" ? model::Versioning::kEnabled : model::Versioning::kSuspended;
}

model::Answer success_in(const WireContext& context, Verb verb, const nodes::S3Answer& answer,
                         const pugi::xml_node& root) {
  const http::Headers& headers = answer.headers;
  model::Answer out{.status = Status::kDone};
  out.id = headers.find("x-amz-version-id").value_or(model::kNullId);
  out.etag = without_quotes(root.child("ETag") ? root.child_value("ETag") : headers.get("etag"));
  const bool tells_encryption =
      verb == Verb::kGet || verb == Verb::kHead || verb == Verb::kGetLock || verb == Verb::kPut ||
      verb == Verb::kCopy || (verb >= Verb::kBeginUpload && verb <= Verb::kComplete);
  if (const auto sse = encryption_in(headers); sse && tells_encryption) out.sses = sse_set_of(*sse);
  switch (verb) {
    case Verb::kGetLock:
      out.retention = retention_in(context, headers);
      out.legal_hold = headers.get("x-amz-object-lock-legal-hold") == "ON";
      [[fallthrough]];
    case Verb::kGet: out.content = content_of(answer.body); return out;
    case Verb::kHead: out.length = http::parse_integer(headers.get("content-length")); return out;
    case Verb::kPut:
    case Verb::kCopy:
    case Verb::kPutPart:
    case Verb::kComplete: return out;
    case Verb::kDelete: out.marker = headers.get("x-amz-delete-marker") == "true"; break;
    case Verb::kBeginUpload: out.id = root.child_value("UploadId"); break;
    case Verb::kGetTag: out.tag = tag_in(root.child("TagSet")); break;
    case Verb::kGetVersioning: out.versioning = versioning_in(root.child_value("Status")); break;
    case Verb::kGetEncryption:
      out.sses = sse_set_of(sse_of_method(root.child("Rule")
                                              .child("ApplyServerSideEncryptionByDefault")
                                              .child_value("SSEAlgorithm")));
      break;
    case Verb::kListBuckets:
      for (const pugi::xml_node& bucket : root.child("Buckets").children())
        if (context.bucket == bucket.child_value("Name")) out.items.emplace_back();
      break;
    case Verb::kList:
    case Verb::kListVersions:
    case Verb::kListUploads:
    case Verb::kListParts: read_listing(root, out); break;
    default: break;
  }
  out.etag.reset();
  if (verb >= Verb::kGetVersioning && verb <= Verb::kSetQuota) out.id.reset();
  return out;
}

model::Answer deletion_in(const pugi::xml_node& root, const model::Request& request) {
  for (const pugi::xml_node& node : root.children()) {
    if (request.key != node.child_value("Key")) continue;
    if (std::string_view(node.name()) == "Error") return refusal_in(node);
    return {.status = Status::kDone,
            .id = node.child_value(request.id.empty() ? "DeleteMarkerVersionId" : "VersionId"),
            .marker = node.child("DeleteMarker").text().as_bool()};
  }
  return {.status = Status::kOther, .text = "DeleteObjects does not name the key"};
}

}  // namespace

std::string without_quotes(std::string_view etag) {
  std::string text(etag);
  std::erase(text, '"');
  return text;
}

Status lack_of_space(std::string_view message) {
  return message.contains("quota") ? Status::kQuotaExceeded : Status::kUnknown;
}

std::optional<Error> failure_behind(const nodes::S3Answer& answer) {
  if (answer.good() || answer.status == 501) return std::nullopt;
  const bool is_full = answer.status == 507 || answer.body.contains("<Code>QuotaExceeded");
  if (is_full ? lack_of_space(answer.body) == Status::kQuotaExceeded : answer.status < 500)
    return std::nullopt;
  // REST has no status of its own for an unknown outcome.
  const bool is_fault = answer.status == 500 && !answer.body.contains(R"("code":"unknown")");
  const Code outage = is_fault ? Code::kIo : Code::kUnknown;
  return fail(is_full ? Code::kNoSpace : outage, "HTTP {} {}", answer.status, answer.body).error();
}

std::vector<model::Answer> from_s3(const WireContext& context,
                                   const std::vector<model::Request>& requests,
                                   const nodes::S3Answer& answer) {
  const Verb verb = requests.front().verb;
  pugi::xml_document document;
  if (!answer.good() || (verb != Verb::kGet && verb != Verb::kGetLock))
    document.load_buffer(answer.body.data(), answer.body.size());
  const pugi::xml_node root = document.document_element();
  std::vector<model::Answer> answers;
  for (const model::Request& request : requests) {
    if (std::string_view(root.name()) == "Error")
      answers.push_back(refusal_in(root));
    else if (!answer.good())
      answers.push_back({.status = status_without_body(answer.status)});
    else
      answers.push_back(requests.size() > 1 ? deletion_in(root, request)
                                            : success_in(context, verb, answer, root));
  }
  return answers;
}

}  // namespace dogfs::sim
