#include "nodes/gateway/s3/routes.h"

#include <algorithm>
#include <array>

#include "core/s3/vocabulary.h"
#include "nodes/gateway/s3/cors.h"
#include "nodes/gateway/s3/forms.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes {
namespace {

// Of every operation. Nobody pays for requests. The headers of encryption pass here because
// s3::check_no_encryption() refuses them with better advice.
constexpr std::string_view kCommonHeaders =
    "x-amz-expected-bucket-owner x-amz-request-payer x-amz-sdk-checksum-algorithm "
    "x-amz-server-side-encryption* x-amz-copy-source-server-side-encryption*";
// Of every request with a body.
constexpr std::string_view kBodyHeaders =
    "x-amz-decoded-content-length x-amz-trailer x-amz-checksum-algorithm x-amz-checksum-type "
    "x-amz-checksum-crc32 x-amz-checksum-crc32c x-amz-checksum-crc64nvme x-amz-checksum-sha1 "
    "x-amz-checksum-sha256";
constexpr std::string_view kAclHeaders =
    "x-amz-acl x-amz-grant-read x-amz-grant-write x-amz-grant-read-acp x-amz-grant-write-acp "
    "x-amz-grant-full-control";
// What a new object is to be like. Every storage class is stored as STANDARD, and no object has
// annotations. Clients repeat these headers with the parts of a multipart upload, send directives
// without a copy, and send back the last three when they change an object's metadata.
constexpr std::string_view kObjectHeaders =
    "x-amz-meta-* x-amz-tagging x-amz-storage-class x-amz-website-redirect-location "
    "x-amz-object-lock-mode x-amz-object-lock-retain-until-date x-amz-object-lock-legal-hold "
    "x-amz-metadata-directive=COPY x-amz-metadata-directive=REPLACE "
    "x-amz-tagging-directive=COPY x-amz-tagging-directive=REPLACE "
    "x-amz-object-annotation-directive x-amz-tagging-count x-amz-expiration x-amz-mp-parts-count";
constexpr std::string_view kSourceHeaders =
    "x-amz-copy-source x-amz-copy-source-if-match x-amz-copy-source-if-none-match "
    "x-amz-copy-source-if-modified-since x-amz-copy-source-if-unmodified-since "
    "x-amz-source-expected-bucket-owner";
constexpr std::string_view kConditionHeaders = "if-match if-none-match";
constexpr std::string_view kBypassHeader = "x-amz-bypass-governance-retention";
// It asks for the status of restores from archives, which no object has.
constexpr std::string_view kListHeader = "x-amz-optional-object-attributes";
// After an upload from a form, the gateway adds bucket, key and etag to the address that it
// redirects to, and that may be an object or a listing.
constexpr std::string_view kReadParameters =
    "bucket key etag versionId partNumber response-cache-control response-content-disposition "
    "response-content-encoding response-content-language response-content-type response-expires";

struct S3Route {
  std::string_view name;
  std::string_view method;
  std::string_view selector;  // the query parameter that names the operation, if there is any
  S3Handler handler;
  // NOLINTNEXTLINE(readability-redundant-member-init): rows may leave the member out
  std::string_view parameters = {};              // beside the selector
  std::array<std::string_view, 4> headers = {};  // beside kCommonHeaders and kBodyHeaders
  bool copies = false;                           // x-amz-copy-source names the operation, too
};

// In each table the first route that fits is the operation.
// clang-format off
constexpr std::array kServiceRoutes = {
    S3Route{"ListBuckets", "GET", "", s3api::list_buckets,
            "max-buckets continuation-token prefix bucket-region"}};

constexpr std::array kBucketRoutes = {
    S3Route{"GetBucketLocation", "GET", "location", s3api::get_location},
    S3Route{"GetBucketVersioning", "GET", "versioning", s3api::get_versioning},
    S3Route{"PutBucketVersioning", "PUT", "versioning", s3api::put_versioning},
    S3Route{"GetBucketAcl", "GET", "acl", s3api::get_acl},
    S3Route{"PutBucketAcl", "PUT", "acl", s3api::put_acl, "", {kAclHeaders}},
    S3Route{"GetBucketTagging", "GET", "tagging", s3api::get_tags},
    S3Route{"PutBucketTagging", "PUT", "tagging", s3api::put_tags},
    S3Route{"DeleteBucketTagging", "DELETE", "tagging", s3api::delete_tags},
    S3Route{"GetBucketPolicy", "GET", "policy", s3api::get_policy},
    S3Route{"PutBucketPolicy", "PUT", "policy", s3api::put_policy, "",
            {"x-amz-confirm-remove-self-bucket-access"}},
    S3Route{"DeleteBucketPolicy", "DELETE", "policy", s3api::delete_policy},
    S3Route{"GetBucketPolicyStatus", "GET", "policyStatus", s3api::get_policy_status},
    S3Route{"GetPublicAccessBlock", "GET", "publicAccessBlock", s3api::get_public_access_block},
    S3Route{"PutPublicAccessBlock", "PUT", "publicAccessBlock", s3api::put_public_access_block},
    S3Route{"DeletePublicAccessBlock", "DELETE", "publicAccessBlock",
            s3api::delete_public_access_block},
    S3Route{"GetBucketOwnershipControls", "GET", "ownershipControls", s3api::get_ownership},
    S3Route{"PutBucketOwnershipControls", "PUT", "ownershipControls", s3api::put_ownership},
    S3Route{"DeleteBucketOwnershipControls", "DELETE", "ownershipControls",
            s3api::delete_ownership},
    S3Route{"GetBucketCors", "GET", "cors", s3api::get_cors},
    S3Route{"PutBucketCors", "PUT", "cors", s3api::put_cors},
    S3Route{"DeleteBucketCors", "DELETE", "cors", s3api::delete_cors},
    S3Route{"GetBucketLifecycleConfiguration", "GET", "lifecycle", s3api::get_lifecycle},
    S3Route{"PutBucketLifecycleConfiguration", "PUT", "lifecycle", s3api::put_lifecycle, "",
            {"x-amz-transition-default-minimum-object-size"}},
    S3Route{"DeleteBucketLifecycle", "DELETE", "lifecycle", s3api::delete_lifecycle},
    S3Route{"GetBucketEncryption", "GET", "encryption", s3api::answer_encryption},
    S3Route{"PutBucketEncryption", "PUT", "encryption", s3api::answer_encryption},
    S3Route{"DeleteBucketEncryption", "DELETE", "encryption", s3api::answer_encryption},
    S3Route{"GetObjectLockConfiguration", "GET", "object-lock", s3api::get_lock_configuration},
    S3Route{"PutObjectLockConfiguration", "PUT", "object-lock", s3api::put_lock_configuration, "",
            {"x-amz-bucket-object-lock-token"}},
    S3Route{"ListMultipartUploads", "GET", "uploads", s3api::list_uploads,
            "prefix delimiter encoding-type key-marker upload-id-marker max-uploads"},
    S3Route{"ListObjectVersions", "GET", "versions", s3api::list_versions,
            "prefix delimiter encoding-type key-marker version-id-marker max-keys", {kListHeader}},
    S3Route{"DeleteObjects", "POST", "delete", s3api::delete_objects, "", {kBypassHeader}},
    // MinIO's clients ask every server for metadata, and work without it.
    S3Route{"ListObjectsV2", "GET", "list-type=2", s3api::list_objects_v2,
            "prefix delimiter encoding-type max-keys continuation-token start-after fetch-owner "
            "metadata=true", {kListHeader}},
    S3Route{"ListObjects", "GET", "", s3api::list_objects,
            "prefix delimiter encoding-type max-keys marker bucket key etag", {kListHeader}},
    S3Route{"HeadBucket", "HEAD", "", s3api::head_bucket},
    S3Route{"CreateBucket", "PUT", "", s3api::create_bucket, "",
            {kAclHeaders, "x-amz-bucket-object-lock-enabled x-amz-object-ownership "
                          "x-amz-bucket-namespace=global"}},
    S3Route{"DeleteBucket", "DELETE", "", s3api::delete_bucket}};

constexpr std::array kObjectRoutes = {
    S3Route{"GetObjectAcl", "GET", "acl", s3api::get_acl, "versionId"},
    S3Route{"PutObjectAcl", "PUT", "acl", s3api::put_acl, "versionId", {kAclHeaders}},
    S3Route{"GetObjectTagging", "GET", "tagging", s3api::get_tags, "versionId"},
    S3Route{"PutObjectTagging", "PUT", "tagging", s3api::put_tags, "versionId"},
    S3Route{"DeleteObjectTagging", "DELETE", "tagging", s3api::delete_tags, "versionId"},
    S3Route{"GetObjectRetention", "GET", "retention", s3api::get_retention, "versionId"},
    S3Route{"PutObjectRetention", "PUT", "retention", s3api::put_retention, "versionId",
            {kBypassHeader}},
    S3Route{"GetObjectLegalHold", "GET", "legal-hold", s3api::get_legal_hold, "versionId"},
    S3Route{"PutObjectLegalHold", "PUT", "legal-hold", s3api::put_legal_hold, "versionId"},
    S3Route{"GetObjectAttributes", "GET", "attributes", s3api::get_attributes, "versionId",
            {"x-amz-object-attributes x-amz-max-parts x-amz-part-number-marker"}},
    S3Route{"CreateMultipartUpload", "POST", "uploads", s3api::create_upload, "",
            {kAclHeaders, kObjectHeaders}},
    S3Route{"UploadPartCopy", "PUT", "uploadId", s3api::copy_part, "partNumber",
            {kAclHeaders, kObjectHeaders, kSourceHeaders, "x-amz-copy-source-range"}, true},
    S3Route{"UploadPart", "PUT", "uploadId", s3api::upload_part, "partNumber",
            {kAclHeaders, kObjectHeaders}},
    S3Route{"ListParts", "GET", "uploadId", s3api::list_parts,
            "max-parts part-number-marker encoding-type"},
    S3Route{"CompleteMultipartUpload", "POST", "uploadId", s3api::complete_upload, "",
            {kAclHeaders, kObjectHeaders, kConditionHeaders, "x-amz-mp-object-size"}},
    S3Route{"AbortMultipartUpload", "DELETE", "uploadId", s3api::abort_upload},
    S3Route{"CopyObject", "PUT", "", s3api::copy_object, "",
            {kAclHeaders, kObjectHeaders, kConditionHeaders, kSourceHeaders}, true},
    S3Route{"PutObject", "PUT", "", s3api::put_object, "",
            {kAclHeaders, kObjectHeaders, kConditionHeaders}},
    S3Route{"GetObject", "GET", "", s3api::get_object, kReadParameters, {"x-amz-checksum-mode"}},
    S3Route{"HeadObject", "HEAD", "", s3api::head_object, kReadParameters, {"x-amz-checksum-mode"}},
    S3Route{"DeleteObject", "DELETE", "", s3api::delete_object, "versionId",
            {kBypassHeader, "if-match x-amz-if-match-size x-amz-if-match-last-modified-time"}}};
// clang-format on

constexpr S3Route kFormRoute{"PostObject", "POST", "", s3api::post_form};

// Only for messages: the subject of operations that S3 has and the gateway lacks.
struct MissingSubject {
  std::string_view selector;
  std::string_view name;
};
constexpr std::array kMissingSubjects = {
    MissingSubject{"accelerate", "BucketAccelerateConfiguration"},
    MissingSubject{"analytics", "BucketAnalyticsConfiguration"},
    MissingSubject{"annotation", "ObjectAnnotation"},
    MissingSubject{"intelligent-tiering", "BucketIntelligentTieringConfiguration"},
    MissingSubject{"inventory", "BucketInventoryConfiguration"},
    MissingSubject{"logging", "BucketLogging"},
    MissingSubject{"metrics", "BucketMetricsConfiguration"},
    MissingSubject{"notification", "BucketNotificationConfiguration"},
    MissingSubject{"replication", "BucketReplication"},
    MissingSubject{"requestPayment", "BucketRequestPayment"},
    MissingSubject{"torrent", "ObjectTorrent"},
    MissingSubject{"website", "BucketWebsite"}};

std::unexpected<s3::Error> not_supported(std::string_view what) {
  return s3::refuse(s3::ErrorCode::kNotImplemented,
                    "{} is not supported. The manual lists the supported operations.", what);
}

template <size_t kCount>
const S3Route* find_in(const std::array<S3Route, kCount>& routes, const S3Call& call) {
  const auto found = std::ranges::find_if(routes, [&](const S3Route& route) {
    const std::string_view selector = route.selector.substr(0, route.selector.find('='));
    return route.method == call.exchange.request().method &&
           (selector.empty() || call.has(selector)) &&
           (!route.copies || call.headers().has("x-amz-copy-source"));
  });
  return found == routes.end() ? nullptr : &*found;
}

const S3Route* find_route(const S3Call& call) {
  if (s3api::is_form(call)) return &kFormRoute;
  if (call.bucket.empty()) return find_in(kServiceRoutes, call);
  return call.key.empty() ? find_in(kBucketRoutes, call) : find_in(kObjectRoutes, call);
}

std::optional<s3::UnknownName> find_unknown_in(const S3Call& call, const S3Route& route) {
  const std::string& method = call.exchange.request().method;
  const std::string parameters = route.selector.empty()
                                     ? std::string(route.parameters)
                                     : fmt::format("{} {}", route.selector, route.parameters);
  const std::string common = fmt::format("{} {}", kCommonHeaders, kBodyHeaders);
  const auto& own = route.headers;
  return s3::find_unknown({parameters, {common, own[0], own[1], own[2], own[3]}}, method,
                          call.query, call.headers());
}

// "PutBucketWebsite", or "PUT on a bucket with the query parameter abac".
std::string describe_request(const S3Call& call, const std::optional<s3::UnknownName>& unknown) {
  const std::string& method = call.exchange.request().method;
  const bool has_verb = method == "GET" || method == "PUT" || method == "DELETE";
  for (const MissingSubject& subject : kMissingSubjects)
    if (has_verb && call.has(subject.selector))
      return fmt::format("{}{}{}", method[0], http::lower_case(method.substr(1)), subject.name);
  std::string_view target = call.key.empty() ? "a bucket" : "an object";
  if (call.bucket.empty()) target = "the service";
  return fmt::format("{} on {}{}", method, target, unknown ? " with " + unknown->text() : "");
}

}  // namespace

// A browser asks with OPTIONS for the address of any request, and nothing is changed.
s3::Result<S3Handler> find_handler(const S3Call& call) {
  if (call.exchange.request().method == "OPTIONS") return s3api::answer_preflight;
  const S3Route* route = find_route(call);
  const auto unknown = find_unknown_in(call, route != nullptr ? *route : kFormRoute);
  if (route != nullptr && !unknown) return route->handler;
  // An unknown parameter may name another operation than the route's.
  if (route != nullptr && unknown->header)
    return not_supported(fmt::format("{} with {}", route->name, unknown->text()));
  return not_supported(describe_request(call, unknown));
}

s3::Result<> check_form_fields(const http::Headers& fields) {
  const auto unknown = s3::find_unknown(
      {"", {kCommonHeaders, kBodyHeaders, kAclHeaders, kObjectHeaders}}, "POST", {}, fields);
  if (!unknown) return {};
  return not_supported(fmt::format("PostObject with {} as a field", unknown->text()));
}

}  // namespace dogfs::nodes
