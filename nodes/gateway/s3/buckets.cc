// Buckets: the directories of the root.

#include <algorithm>

#include "core/http/date.h"
#include "core/namespace/objects/key_path.h"
#include "core/s3/encryption.h"
#include "core/s3/object_lock.h"
#include "core/s3/requests.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/key_walk.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/s3/acl.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/locks.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::EntryKind;
using s3::ErrorCode;

// Names of Amazon S3, "Bucket naming rules".
bool is_bucket_name(std::string_view name) {
  constexpr size_t kNameMin = 3;
  constexpr size_t kNameMax = 63;
  const auto alphanumeric = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  const auto allowed = [&](char c) { return alphanumeric(c) || c == '-' || c == '.'; };
  const bool address = name.find_first_not_of("0123456789.") == name.npos;
  return name.size() >= kNameMin && name.size() <= kNameMax && alphanumeric(name.front()) &&
         alphanumeric(name.back()) && std::ranges::all_of(name, allowed) && !name.contains("..") &&
         !name.contains(".-") && !name.contains("-.") && !address;
}

bool is_listed(const S3Call& call, const metadata::ListEntry& entry, std::string_view prefix) {
  if (entry.attributes.kind != EntryKind::kDirectory || entry.name.starts_with('.') ||
      !entry.name.starts_with(prefix))
    return false;
  if (call.caller.root) return true;
  if (call.caller.anonymous()) return false;
  const AccessQuestion listing{.action = "s3:ListBucket", .bucket = entry.name, .key = {}};
  return bucket_access_of(entry.name, entry.attributes).owner == call.caller.id ||
         call.access->allowed_by_own_policies(call.caller, listing);
}

// What a new bucket says of itself from the beginning.
Task<s3::Result<Labels>> new_bucket_labels(S3Call& call) {
  Labels out;
  const std::string& owner = call.caller.id;
  CO_TRY(asked, s3::read_acl_headers(call.headers(), owner, owner));
  CO_TRY(acl, co_await resolve_grantees(call, std::move(asked)));
  if (acl != s3::private_acl(std::string(kRootId)))
    out.push_back({metadata::LabelKind::kXattr, std::string(kAclLabel), s3::acl_text(acl)});
  const std::string ownership(call.headers().get("x-amz-object-ownership"));
  if (!ownership.empty() && !s3::is_ownership(ownership))
    co_return s3::refuse(ErrorCode::kInvalidArgument,
                         "x-amz-object-ownership must be BucketOwnerEnforced, "
                         "BucketOwnerPreferred or ObjectWriter");
  if (ownership == s3::kOwnerEnforced && acl != s3::private_acl(owner))
    co_return s3::refuse(ErrorCode::kInvalidBucketAclWithObjectOwnership,
                         "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced "
                         "setting");
  if (!ownership.empty())
    out.push_back({metadata::LabelKind::kXattr, std::string(kOwnershipLabel), ownership});
  co_return out;
}

// One with labels is made beside the buckets and moved to its name: it never is there without them.
Task<Result<Changed>> make_bucket(S3Call& call, Labels labels) {
  if (labels.empty())
    co_return co_await call.client.make_directory(call.bucket_path(), false, std::nullopt);
  const std::string place = fmt::format("/.users/new/{:016x}", call.env.random().next());
  CO_TRY_VOID(co_await call.client.make_directory(place, true, std::nullopt));
  metadata::SetAttributes change;
  change.path = place;
  for (metadata::Label& label : labels)
    change.labels.push_back({label.kind, std::move(label.name), std::move(label.value)});
  CO_TRY_VOID(co_await call.client.set_attributes(std::move(change)));
  auto moved = co_await call.client.rename(place, call.bucket_path(), true);
  if (!moved && !moved.error().is(Code::kUnknown))
    (void)co_await call.client.remove(place, false, true);
  co_return moved;
}

// In this region of S3 a bucket that one has already is no error, if it is as asked for.
Task<Done> check_same_bucket(S3Call& call, Labels labels) {
  CO_TRY(lock, co_await bucket_label(call, std::string(kLockConfigurationLabel)));
  const bool lacks_lock =
      lock.empty() && find_label(labels, metadata::LabelKind::kXattr, kLockConfigurationLabel);
  call.access->forget_bucket(call.bucket);
  CO_TRY(there, co_await call.access->bucket(call.bucket));
  const auto acl = find_label(labels, metadata::LabelKind::kXattr, kAclLabel);
  const std::string asked = acl.value_or(s3::acl_text(s3::private_acl(std::string(kRootId))));
  if (s3::acl_text(there.acl) == asked && !lacks_lock) co_return Done();
  co_return s3::refuse(ErrorCode::kBucketAlreadyExists,
                       "The requested bucket name is not available. The bucket namespace is shared "
                       "by all users of the system. Please select a different name and try again.");
}

}  // namespace

Task<Done> list_buckets(S3Call& call) {
  constexpr uint64_t kBucketsMax = 10'000;
  CO_TRY(most, call.number("max-buckets", UINT32_MAX, kBucketsMax));
  const std::string prefix = call.parameter("prefix");
  metadata::ListQuery query{.path = "/", .after = call.parameter("continuation-token")};
  query.labels = {std::string(kAclLabel)};
  DirectoryPages pages(call.client, query);
  std::string last;
  uint64_t told = 0;
  const std::string region = call.parameter("bucket-region");
  bool more = region.empty() || region == call.region;  // all buckets are in one region
  s3::XmlWriter xml("ListAllMyBucketsResult");
  call.write_owner(xml);
  {
    const auto buckets = xml.in("Buckets");
    while (more && told < most) {
      CO_TRY(entries, translate(co_await pages.next()));
      more = !pages.at_end();
      for (const metadata::ListEntry& entry : entries) {
        if (!is_listed(call, entry, prefix)) continue;
        more = more || told == most;
        if (told == most) break;
        const auto bucket = xml.in("Bucket");
        xml.text("Name", entry.name);
        xml.text("CreationDate", http::iso_date(modified_of(entry.attributes)));
        last = entry.name;
        ++told;
      }
    }
  }
  if (!prefix.empty()) xml.text("Prefix", prefix);
  if (more) xml.text("ContinuationToken", last);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> create_bucket(S3Call& call) {
  if (!is_bucket_name(call.bucket))
    co_return s3::refuse(
        ErrorCode::kInvalidBucketName,
        "The specified bucket is not valid: a name has 3 to 63 lower-case letters, "
        "digits, dots and dashes");
  CO_TRY(body, co_await call.read_xml());
  CO_TRY_VOID(s3::read_location(body));
  CO_TRY(labels, co_await new_bucket_labels(call));
  if (http::lower_case(call.headers().get("x-amz-bucket-object-lock-enabled")) == "true") {
    CO_TRY_VOID(co_await check_cluster_locks(call));
    set_label(labels, metadata::LabelKind::kXattr, kLockConfigurationLabel,
              s3::LockConfiguration().document().end());
    set_label(labels, metadata::LabelKind::kXattr, kVersioningLabel, "Enabled");
  }
  const auto made = co_await make_bucket(call, labels);
  call.access->forget_bucket(call.bucket);
  if (!made && !made.error().is(Code::kExists)) co_return std::unexpected(translate(made.error()));
  if (!made) CO_TRY_VOID(co_await check_same_bucket(call, std::move(labels)));
  http::Headers headers;
  headers.add("location", call.bucket_path());
  co_return co_await call.answer(200, std::move(headers));
}

Task<Done> head_bucket(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  http::Headers headers;
  headers.add("x-amz-bucket-region", call.region);
  co_return co_await call.answer(200, std::move(headers));
}

// Uploads that nobody completed are no objects, and go with it.
Task<Done> delete_bucket(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  KeyWalk walk(call.client, call.bucket_path(), {});
  CO_TRY(first, co_await walk.next());
  const std::string uploads = fmt::format("{}/{}", call.bucket_path(), s3::kUploads);
  if (!first) (void)co_await call.client.remove(uploads, true, true);
  if (!first) co_await prune_below(call, call.bucket_path());
  const auto removed = co_await call.client.remove(call.bucket_path(), false, true);
  if (first || (!removed && removed.error().is(Code::kPrecondition)))
    co_return s3::refuse(ErrorCode::kBucketNotEmpty, "The bucket you tried to delete is not empty");
  CO_TRY_VOID(translate(removed));
  call.access->forget_bucket(call.bucket);
  co_return co_await call.answer(204);
}

// Where Amazon began has no name here.
Task<Done> get_location(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  const std::string region = call.region == "us-east-1" ? "" : call.region;
  co_return co_await call.answer(s3::XmlWriter("LocationConstraint").content(region));
}

// No bucket has encryption, and none can get it.
Task<Done> answer_encryption(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  const std::string& method = call.exchange.request().method;
  if (method == "PUT") co_return s3::no_encryption();
  if (method == "DELETE") co_return co_await call.answer(204);
  co_return s3::refuse(ErrorCode::kServerSideEncryptionConfigurationNotFoundError,
                       "The bucket has no encryption");
}

}  // namespace dogfs::nodes::s3api
