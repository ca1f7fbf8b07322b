#pragma once
// Acl: an access control list of S3: the owner of an object or a bucket, and the grants to others.
// A plain value; its XML; and the two settings of a bucket that limit ACLs: the public access block
// and object ownership.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/headers.h"
#include "core/s3/error.h"
#include "core/s3/xml.h"

namespace dogfs::s3 {

enum class Permission : uint8_t { kRead, kWrite, kReadAcp, kWriteAcp, kFullControl };

// Grantees beside the ids of users: the groups AllUsers and AuthenticatedUsers.
inline constexpr std::string_view kEverybody = "*";
inline constexpr std::string_view kEveryUser = "+";
inline constexpr size_t kGrantsMax = 100;  // the same limit as in S3

struct Grant {
  std::string grantee;
  Permission permission = Permission::kRead;
  bool by_mail = false;  // the grantee is still an email address, and has to be looked up
  bool operator==(const Grant&) const = default;
};

struct Acl {
  std::string owner;
  std::vector<Grant> grants;

  // Whether the ACL grants the permission to user `id` ("": anonymous). `public_too` counts groups.
  bool allows(std::string_view id, Permission permission, bool public_too) const;
  // Whether the ACL grants any permission to a group.
  bool is_public() const;
  bool operator==(const Acl&) const = default;
};

// An ACL that grants full control to the owner, and nothing to others.
Acl private_acl(const std::string& owner);
inline constexpr std::string_view kOwnerFullControl = "bucket-owner-full-control";
// Whether the canned ACL grants access only to the owners of the object and the bucket.
bool is_owners_only_acl(std::string_view name);
// Builds a canned ACL such as "private" or "public-read". kInvalidArgument for an unknown name.
Result<Acl> canned_acl(std::string_view name, const std::string& owner,
                       const std::string& bucket_owner);
// The ACL that the headers x-amz-acl and x-amz-grant-* ask for; "private" when there are none.
Result<Acl> read_acl_headers(const http::Headers& headers, const std::string& owner,
                             const std::string& bucket_owner);
bool is_acl_header(const http::Header& header);
bool has_acl_headers(const http::Headers& headers);
// Parses an AccessControlPolicy document.
Result<Acl> read_acl(std::string_view xml);
XmlWriter acl_document(const Acl& acl);

// The ACL's stored form, owner first: "alice.5f3c8d10a2b4e697 READ=* FULL_CONTROL=alice.5f3c...".
std::string acl_text(const Acl& acl);
std::optional<Acl> parse_acl_text(std::string_view text);

// Extracts the display name from a user id, which is a name, a dot and a unique number.
std::string name_of_id(std::string_view id);
// The id of a person who comes by single sign-on: this prefix and 32 hexadecimal digits. The
// cluster has no list of these people.
inline constexpr std::string_view kPersonPrefix = "sso:";
bool is_person_id(std::string_view id);

// The four flags of S3's PublicAccessBlockConfiguration.
struct PublicAccessBlock {
  bool block_acls = false;
  bool ignore_acls = false;
  bool block_policy = false;
  bool restrict_buckets = false;
  bool operator==(const PublicAccessBlock&) const = default;
};
Result<PublicAccessBlock> read_public_access_block(std::string_view xml);
XmlWriter public_access_block_document(const PublicAccessBlock& block);

// Object ownership: who owns an object that is put into another's bucket. "": it is not set.
inline constexpr std::string_view kOwnerEnforced = "BucketOwnerEnforced";
inline constexpr std::string_view kOwnerPreferred = "BucketOwnerPreferred";
inline constexpr std::string_view kObjectWriter = "ObjectWriter";
bool is_ownership(std::string_view text);
Result<std::string> read_ownership(std::string_view xml);

}  // namespace dogfs::s3
