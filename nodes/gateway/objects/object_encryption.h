#pragma once
// Server-side encryption of S3 in terms of the cluster's encrypted files. The file says with which
// key it is encrypted; labels add only what S3 says beyond that. Plain functions.

#include <optional>
#include <string>
#include <string_view>

#include "core/s3/encryption.h"
#include "nodes/access/bucket.h"
#include "nodes/client/client.h"
#include "nodes/gateway/objects/object_labels.h"

namespace dogfs::nodes {

using StoredEncryption = std::optional<metadata::FileEncryption>;  // absent: plain bytes

// The label of an upload or an object with aws:kms: the id of the key, as the client spelled it.
inline constexpr std::string_view kKmsKeyLabel = "s3.kms-key";

// The encryption of a new object whose request asks for `asked`. kAccessDenied: the bucket blocks
// customer keys; kInvalidArgument: no key is named; kNotImplemented: the cluster's version is too
// old.
s3::Result<s3::Encryption> choose_encryption(const Bucket& bucket, s3::Encryption asked);

PutEncryption key_for_put(const s3::Encryption& encryption);
bool have_same_key(const s3::Encryption& a, const s3::Encryption& b);
// How S3 names the encryption of an object or an upload. A customer's key is taken from `offered`.
s3::Encryption encryption_of(const StoredEncryption& stored, const Labels& labels,
                             const s3::Encryption& offered);
void set_kms_label(Labels& labels, const s3::Encryption& encryption);
// kInvalidRequest: the customer's key is missing, is wrong, or is not needed.
s3::Result<> check_customer_key(const StoredEncryption& stored, const s3::Encryption& offered);

// Records a multipart upload's encryption in its labels, so that all its parts use that key.
void set_upload_encryption(Env& env, Labels& labels, const s3::Encryption& encryption);
StoredEncryption upload_encryption(const metadata::BegunUpload& upload);

// With a plain digest, whoever has the disks could confirm a guess of the bytes. So an object
// with a customer's key has a keyed ETag, and its checksums are encrypted. Without a customer's key
// these three functions change nothing.
std::string keyed_etag(std::string md5, const s3::Encryption& encryption, std::string_view salt);
void seal_checksums(Env& env, Labels& labels, const s3::Encryption& encryption);
void open_checksums(Labels& labels, const s3::Encryption& encryption);

}  // namespace dogfs::nodes
