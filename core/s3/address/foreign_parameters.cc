#include "core/s3/address/foreign_parameters.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "core/http/headers.h"

// tests/gateway/with_service_model.py compares these names with botocore's model of S3.

namespace dogfs::s3 {
namespace {

// The query parameters that S3 knows, in lower case, with a space on both sides of each name.
constexpr std::string_view kObjectParameters =
    " acl annotation annotation-prefix annotationname attributes encryption legal-hold "
    "max-annotation-results max-parts part part-number-marker partnumber renameobject restore "
    "retention select select-type tagging torrent uploadid uploads versionid ";
constexpr std::string_view kBucketChangeParameters =
    " abac accelerate analytics cors default-storage-class delete intelligent-tiering inventory "
    "lifecycle logging metadataannotationtable metadataconfiguration metadatainventorytable "
    "metadatajournaltable metadatatable metrics notification object-lock ownershipcontrols policy "
    "publicaccessblock replication requestpayment versioning website ";
constexpr std::string_view kBucketReadParameters = " location policystatus session versions ";
constexpr std::string_view kListingParameters =
    " bucket-region continuation-token delimiter encoding-type fetch-owner key-marker list-type "
    "marker max-buckets max-directory-buckets max-keys max-uploads prefix start-after "
    "upload-id-marker version-id-marker ";
// Headers that protect an existing object. They have no effect in a query.
constexpr std::string_view kMisplacedConditions =
    " content-range if-match if-none-match if-unmodified-since ";

bool is_parameter_of(std::string_view name, std::initializer_list<std::string_view> lists) {
  const std::string word = ' ' + http::lower_case(name) + ' ';
  return std::ranges::any_of(lists, [&](std::string_view list) { return list.contains(word); });
}

}  // namespace

bool bucket_read_ignores(std::string_view name) {
  return !is_parameter_of(name, {kObjectParameters, kBucketChangeParameters, kBucketReadParameters,
                                 kListingParameters});
}

// "?location" asks for an operation; "?location=footer" on an object is a page's own parameter.
bool object_read_ignores(std::string_view name, std::string_view value) {
  if (is_parameter_of(name, {kObjectParameters}))
    return http::lower_case(name) == "part" && !value.empty();  // S3 has no such parameter
  return !value.empty() || !is_parameter_of(name, {kBucketChangeParameters, kBucketReadParameters});
}

bool upload_ignores(std::string_view name, std::string_view value) {
  if (name.empty() || value.empty() || http::lower_case(name).starts_with("x-amz-")) return false;
  return !is_parameter_of(name, {kObjectParameters, kBucketChangeParameters, kMisplacedConditions});
}

}  // namespace dogfs::s3
