#include "nodes/gateway/s3/answers.h"

#include "core/http/date.h"
#include "core/http/etag.h"
#include "nodes/gateway/s3/encryption.h"

namespace dogfs::nodes::s3api {

std::string quoted_etag(std::string_view etag) { return fmt::format("\"{}\"", etag); }

// Whole seconds, as Last-Modified has them: clients compare the two.
std::string xml_time(WallTime time) { return http::iso_date(time.seconds()); }

std::string object_url(const S3Call& call) {
  const HttpRequest& request = call.exchange.request();
  const std::string key = http::percent_encode(call.key(), true);
  if (!call.host.bucket.empty()) return fmt::format("{}/{}", request.origin(), key);
  return fmt::format("{}/{}/{}", request.origin(), http::percent_encode(call.bucket_name()), key);
}

void write_user(s3::XmlWriter& xml, std::string_view element, const std::string& id) {
  const auto user = xml.in(element);
  xml.text("ID", id).text("DisplayName", s3::name_of_id(id));
}

void write_upload_details(s3::XmlWriter& xml, const Bucket& bucket,
                          const metadata::BegunUpload& upload) {
  const std::string owner = bucket.acl_of(upload.labels).owner;
  write_user(xml, "Initiator", owner);
  write_user(xml, "Owner", owner);
  xml.text("StorageClass", storage_class_of(upload.labels));
  if (const auto kind = checksum_kind_of(upload))
    xml.text("ChecksumAlgorithm", s3::algorithm_name(kind->algorithm))
        .text("ChecksumType", s3::checksum_type(kind->whole));
}

void write_checksum(s3::XmlWriter& xml, const std::optional<Checksum>& checksum) {
  if (checksum) xml.text(s3::checksum_element(checksum->first), checksum->second);
}

void write_typed_checksum(s3::XmlWriter& xml, const std::optional<Checksum>& checksum) {
  write_checksum(xml, checksum);
  if (checksum) xml.text("ChecksumType", s3::checksum_type_of(checksum->second));
}

void add_version_header(const S3Call& call, std::string_view version) {
  const bool kept = call.bucket().versioning != metadata::Versioning::kNever;
  if (!version.empty() && (kept || version != metadata::kNullVersion))
    call.add_header("x-amz-version-id", version);
}

void add_expiration_header(const S3Call& call, const Labels& labels, uint64_t length,
                           WallTime modified) {
  const auto& lifecycle = call.bucket().lifecycle;
  if (!lifecycle) return;
  const s3::LifecycleExpiry expiry =
      lifecycle->expiry_of_current({call.key(), length, tags_of(labels)}, modified.seconds());
  if (expiry.rule.empty()) return;
  call.add_header("x-amz-expiration",
                  fmt::format(R"(expiry-date="{}", rule-id="{}")", http::http_date(expiry.at),
                              http::percent_encode(expiry.rule)));
}

// While versioning is suspended, S3 names no version for a new object.
void add_new_object_headers(const S3Call& call, const ChangedVersion& stored) {
  if (stored.version != metadata::kNullVersion) add_version_header(call, stored.version);
  add_expiration_header(call, call.labels, stored.length, stored.modified);
  add_encryption_headers(call, stored.encryption);
}

// If-Match overrides If-Unmodified-Since, and If-None-Match overrides If-Modified-Since.
std::unexpected<s3::Error> read_condition_failed(const S3Call& call,
                                                 const metadata::ObjectVersion& object,
                                                 std::string_view prefix) {
  const bool unchanged =
      http::evaluate_read_preconditions(call.headers, {object.etag, object.modified.seconds()},
                                        prefix) == http::PreconditionResult::kNotModified;
  std::string name = fmt::format("{}{}", prefix, unchanged ? "If-None-Match" : "If-Match");
  if (!call.headers.has(http::lower_case(name)))
    name = fmt::format("{}{}", prefix, unchanged ? "If-Modified-Since" : "If-Unmodified-Since");
  return s3::with_detail(
      s3::refuse(s3::ErrorCode::kPreconditionFailed,
                 "At least one of the pre-conditions you specified did not hold"),
      "Condition", name);
}

}  // namespace dogfs::nodes::s3api
