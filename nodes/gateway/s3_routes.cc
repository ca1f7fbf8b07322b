#include "nodes/gateway/s3_routes.h"

#include <algorithm>
#include <array>

#include "nodes/gateway/s3_cors.h"
#include "nodes/gateway/s3_forms.h"
#include "nodes/gateway/s3_handlers.h"

namespace dogfs::nodes {
namespace {

enum class On : uint8_t { kService, kBucket, kObject };

// The first row that fits is the operation. `parameter` is one of the query, or a header.
struct Row {
  On on;
  std::string_view method;
  std::string_view parameter;
  S3Handler handler;
};

constexpr std::array kRows = {
    Row{On::kService, "GET", "", s3api::list_buckets},

    Row{On::kBucket, "GET", "location", s3api::get_location},
    Row{On::kBucket, "GET", "versioning", s3api::get_versioning},
    Row{On::kBucket, "PUT", "versioning", s3api::put_versioning},
    Row{On::kBucket, "GET", "acl", s3api::get_acl},
    Row{On::kBucket, "PUT", "acl", s3api::put_acl},
    Row{On::kBucket, "GET", "tagging", s3api::get_tags},
    Row{On::kBucket, "PUT", "tagging", s3api::put_tags},
    Row{On::kBucket, "DELETE", "tagging", s3api::delete_tags},
    Row{On::kBucket, "GET", "policy", s3api::get_policy},
    Row{On::kBucket, "PUT", "policy", s3api::put_policy},
    Row{On::kBucket, "DELETE", "policy", s3api::delete_policy},
    Row{On::kBucket, "GET", "policyStatus", s3api::get_policy_status},
    Row{On::kBucket, "GET", "publicAccessBlock", s3api::get_public_access_block},
    Row{On::kBucket, "PUT", "publicAccessBlock", s3api::put_public_access_block},
    Row{On::kBucket, "DELETE", "publicAccessBlock", s3api::delete_public_access_block},
    Row{On::kBucket, "GET", "ownershipControls", s3api::get_ownership},
    Row{On::kBucket, "PUT", "ownershipControls", s3api::put_ownership},
    Row{On::kBucket, "DELETE", "ownershipControls", s3api::delete_ownership},
    Row{On::kBucket, "GET", "cors", s3api::get_cors},
    Row{On::kBucket, "PUT", "cors", s3api::put_cors},
    Row{On::kBucket, "DELETE", "cors", s3api::delete_cors},
    Row{On::kBucket, "GET", "lifecycle", s3api::get_lifecycle},
    Row{On::kBucket, "PUT", "lifecycle", s3api::put_lifecycle},
    Row{On::kBucket, "DELETE", "lifecycle", s3api::delete_lifecycle},
    Row{On::kBucket, "GET", "encryption", s3api::answer_encryption},
    Row{On::kBucket, "PUT", "encryption", s3api::answer_encryption},
    Row{On::kBucket, "DELETE", "encryption", s3api::answer_encryption},
    Row{On::kBucket, "GET", "object-lock", s3api::get_lock_configuration},
    Row{On::kBucket, "PUT", "object-lock", s3api::put_lock_configuration},
    Row{On::kBucket, "GET", "uploads", s3api::list_uploads},
    Row{On::kBucket, "GET", "versions", s3api::list_versions},
    Row{On::kBucket, "POST", "delete", s3api::delete_objects},
    Row{On::kBucket, "GET", "list-type", s3api::list_objects_v2},
    Row{On::kBucket, "GET", "", s3api::list_objects},
    Row{On::kBucket, "HEAD", "", s3api::head_bucket},
    Row{On::kBucket, "PUT", "", s3api::create_bucket},
    Row{On::kBucket, "DELETE", "", s3api::delete_bucket},

    Row{On::kObject, "GET", "acl", s3api::get_acl},
    Row{On::kObject, "PUT", "acl", s3api::put_acl},
    Row{On::kObject, "GET", "tagging", s3api::get_tags},
    Row{On::kObject, "PUT", "tagging", s3api::put_tags},
    Row{On::kObject, "DELETE", "tagging", s3api::delete_tags},
    Row{On::kObject, "GET", "retention", s3api::get_retention},
    Row{On::kObject, "PUT", "retention", s3api::put_retention},
    Row{On::kObject, "GET", "legal-hold", s3api::get_legal_hold},
    Row{On::kObject, "PUT", "legal-hold", s3api::put_legal_hold},
    Row{On::kObject, "GET", "attributes", s3api::get_attributes},
    Row{On::kObject, "POST", "uploads", s3api::create_upload},
    Row{On::kObject, "GET", "uploadId", s3api::list_parts},
    Row{On::kObject, "POST", "uploadId", s3api::complete_upload},
    Row{On::kObject, "DELETE", "uploadId", s3api::abort_upload},
    Row{On::kObject, "GET", "", s3api::get_object},
    Row{On::kObject, "HEAD", "", s3api::head_object},
    Row{On::kObject, "DELETE", "", s3api::delete_object},
};

// Parameters that name an operation: without a row above it is not there.
constexpr std::array<std::string_view, 33> kOperations = {"accelerate",
                                                          "acl",
                                                          "analytics",
                                                          "attributes",
                                                          "cors",
                                                          "delete",
                                                          "encryption",
                                                          "intelligent-tiering",
                                                          "inventory",
                                                          "legal-hold",
                                                          "lifecycle",
                                                          "location",
                                                          "logging",
                                                          "metrics",
                                                          "notification",
                                                          "object-lock",
                                                          "ownershipControls",
                                                          "policy",
                                                          "policyStatus",
                                                          "publicAccessBlock",
                                                          "replication",
                                                          "requestPayment",
                                                          "restore",
                                                          "retention",
                                                          "select",
                                                          "tagging",
                                                          "torrent",
                                                          "uploadId",
                                                          "uploads",
                                                          "versioning",
                                                          "versions",
                                                          "website",
                                                          "metadataTable"};

bool names_operation(const S3Call& call) {
  return std::ranges::any_of(kOperations, [&](std::string_view name) { return call.has(name); });
}

// PUT of an object is four operations.
const Row* find_put(const S3Call& call) {
  static constexpr Row kPart{On::kObject, "PUT", "uploadId", s3api::upload_part};
  static constexpr Row kCopiedPart{On::kObject, "PUT", "uploadId", s3api::copy_part};
  static constexpr Row kWhole{On::kObject, "PUT", "", s3api::put_object};
  static constexpr Row kCopied{On::kObject, "PUT", "", s3api::copy_object};
  const bool copies = call.headers().has("x-amz-copy-source");
  if (call.has("uploadId")) return copies ? &kCopiedPart : &kPart;
  return copies ? &kCopied : &kWhole;
}

const Row* find_row(const S3Call& call) {
  const std::string& method = call.exchange.request().method;
  const On on = call.bucket.empty() ? On::kService : call.key.empty() ? On::kBucket : On::kObject;
  const bool named = names_operation(call);
  for (const Row& row : kRows)
    if (row.on == on && row.method == method &&
        (row.parameter.empty() ? !named : call.has(row.parameter)))
      return &row;
  const bool put = on == On::kObject && method == "PUT" && (!named || call.has("uploadId"));
  return put ? find_put(call) : nullptr;
}

}  // namespace

// Whoever sends a form, or asks with OPTIONS, is not known yet: no other handler may see them.
S3Handler find_handler(const S3Call& call) {
  if (call.exchange.request().method == "OPTIONS") return s3api::answer_preflight;
  if (s3api::is_form(call)) return s3api::post_form;
  const Row* row = find_row(call);
  return row == nullptr ? nullptr : row->handler;
}

}  // namespace dogfs::nodes
