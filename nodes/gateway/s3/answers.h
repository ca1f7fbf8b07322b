#pragma once
// The response headers and XML elements that several S3 operations share. Plain functions. Those
// that take an S3Call need its bucket, which is set only after a successful ObjectStore call.

#include <optional>
#include <string>
#include <string_view>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

std::string quoted_etag(std::string_view etag);
// Formats a time for S3's XML responses.
std::string xml_time(WallTime time);
// The object's address at this gateway.
std::string object_url(const S3Call& call);

void write_user(s3::XmlWriter& xml, std::string_view element, const std::string& id);
// Writes Initiator, Owner, StorageClass and the kind of checksum.
void write_upload_details(s3::XmlWriter& xml, const Bucket& bucket,
                          const metadata::BegunUpload& upload);
// <ChecksumCRC32> or its like; the second function adds <ChecksumType>.
void write_checksum(s3::XmlWriter& xml, const std::optional<Checksum>& checksum);
void write_typed_checksum(s3::XmlWriter& xml, const std::optional<Checksum>& checksum);

// Adds x-amz-version-id, unless the bucket never kept versions.
void add_version_header(const S3Call& call, std::string_view version);
// Adds x-amz-expiration, if a lifecycle rule applies to the current version of the call's key.
void add_expiration_header(const S3Call& call, const Labels& labels, uint64_t length,
                           WallTime modified);
// The version, expiry and encryption of an object that the call has stored with `call.labels`.
void add_new_object_headers(const S3Call& call, const ChangedVersion& stored);

// Builds the kPreconditionFailed error of a conditional read, which names the failed header. For
// `prefix`, see http::evaluate_read_preconditions().
std::unexpected<s3::Error> read_condition_failed(const S3Call& call,
                                                 const metadata::ObjectVersion& object,
                                                 std::string_view prefix = "");

}  // namespace dogfs::nodes::s3api
