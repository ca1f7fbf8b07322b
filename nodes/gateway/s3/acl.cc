// Who owns objects and buckets, and what others are granted: labels of their files and directories.
//
// An object that belongs to the owner of its bucket, and to nobody else, has no label. Others get
// theirs right after they were stored, before the answer: until then they are the bucket owner's.

#include "nodes/gateway/s3/acl.h"

#include <algorithm>

#include "core/namespace/objects/key_path.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

constexpr std::string_view kFullControlOfOwner = "bucket-owner-full-control";

std::unexpected<s3::Error> acl_not_supported() {
  return s3::refuse(ErrorCode::kAccessControlListNotSupported, "The bucket does not allow ACLs");
}

std::unexpected<s3::Error> public_acl_blocked() {
  return s3::refuse(ErrorCode::kAccessDenied,
                    "Access Denied: the bucket's public access block refuses public ACLs");
}

// Absent: none is needed. What the root key stores, and what nobody signed, is the bucket owner's.
Task<s3::Result<std::optional<std::string>>> wanted_label(S3Call& call, http::Headers headers) {
  const bool asks = headers.size() > 0;
  if (call.caller.root && !asks) co_return std::nullopt;
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  const bool gives_all = headers.get("x-amz-acl") == kFullControlOfOwner;
  if (bucket.ownership == s3::kOwnerEnforced) {
    if (asks && !gives_all) co_return acl_not_supported();
    co_return std::nullopt;
  }
  const bool of_bucket = call.caller.root || call.caller.anonymous() ||
                         (gives_all && bucket.ownership == s3::kOwnerPreferred);
  const std::string owner = of_bucket ? bucket.owner : call.caller.id;
  CO_TRY(asked, s3::read_acl_headers(headers, owner, bucket.owner));
  if (asked.is_public() && bucket.block.block_acls) co_return public_acl_blocked();
  CO_TRY(acl, co_await resolve_grantees(call, std::move(asked)));
  if (acl == s3::private_acl(bucket.owner)) co_return std::nullopt;
  co_return s3::acl_text(acl);
}

// Said once in the life of a bucket; until then nobody has to look at its objects' labels.
Task<Done> note_object_acls(S3Call& call) {
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  if (bucket.object_acls) co_return Done();
  metadata::SetAttributes change;
  change.path = call.bucket_path();
  change.labels = {{LabelKind::kXattr, std::string(kObjectAclsLabel), ""}};
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  call.access->forget_bucket(call.bucket);
  co_return Done();
}

// `said`: what the answer tells of the object, its tag too. Another that took its place meanwhile
// is none of this request's business.
Task<Done> label_object(S3Call& call, std::optional<std::string> label, std::string said) {
  const auto found = co_await find_object(call, call.key);
  if (!found && found.error().code == ErrorCode::kNoSuchKey) co_return Done();
  CO_TRY_VOID(found);
  const auto there = find_label(found->attributes.inode.labels, LabelKind::kXattr, kAclLabel);
  if (there == label || !said.contains(tag_of(found->attributes))) co_return Done();
  if (label) CO_TRY_VOID(co_await note_object_acls(call));
  metadata::SetAttributes change;
  change.path = found->path;
  if (!found->is_directory()) change.version = found->attributes.version();
  change.labels = {{LabelKind::kXattr, std::string(kAclLabel), label}};
  const auto changed = co_await call.client.set_attributes(std::move(change));
  const bool replaced =
      !changed && (changed.error().is(Code::kPrecondition) || changed.error().is(Code::kNotFound));
  if (!replaced) CO_TRY_VOID(translate(changed));
  co_return Done();
}

std::string upload_path(const S3Call& call, std::string_view id) {
  return fmt::format("{}/{}/{}", call.bucket_path(), s3::kUploads, id);
}

// Kept with the upload, whose id the answer tells.
Task<Done> label_upload(S3Call& call, std::string label, std::string xml) {
  constexpr std::string_view kBegin = "<UploadId>";
  const size_t begin = xml.find(kBegin) + kBegin.size();
  metadata::SetAttributes change;
  change.path = upload_path(call, xml.substr(begin, xml.find('<', begin) - begin));
  change.labels = {{LabelKind::kXattr, std::string(kAclLabel), std::move(label)}};
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  co_return Done();
}

}  // namespace

http::Headers acl_headers(const http::Headers& headers) {
  http::Headers out;
  for (const http::Header& header : headers)
    if (s3::is_acl_header(header)) out.add(header.name, header.value);
  return out;
}

Task<s3::Result<>> prepare_ownership(S3Call& call, http::Headers headers) {
  const std::string upload = call.parameter("uploadId");
  const bool completes = call.exchange.request().method == "POST" && !upload.empty();
  if (!upload.empty() && !completes) co_return Done();  // a part
  std::optional<std::string> label;
  if (completes) {
    const auto found = co_await call.client.stat(upload_path(call, upload));
    if (found) label = find_label(found->attributes.inode.labels, LabelKind::kXattr, kAclLabel);
  } else {
    CO_TRY(wanted, co_await wanted_label(call, std::move(headers)));
    label = std::move(wanted);
  }
  const bool copies = call.headers().has("x-amz-copy-source");  // the source's label, too
  if (!label && !copies) co_return Done();
  const bool begins = call.has("uploads");
  *call.before_answer = [&call, label, begins](std::string said) {
    return begins ? label_upload(call, label.value_or(""), std::move(said))
                  : label_object(call, label, std::move(said));
  };
  co_return Done();
}

Task<s3::Result<>> check_expected_owner(S3Call& call, std::string header) {
  const auto expected = call.headers().find(header);
  if (!expected || call.bucket.empty()) co_return Done();
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  if (bucket.owner == *expected) co_return Done();
  co_return s3::refuse(ErrorCode::kAccessDenied, "Access Denied: the bucket has another owner");
}

Task<s3::Result<s3::Acl>> resolve_grantees(S3Call& call, s3::Acl acl) {
  Users& users = call.access->users();
  for (s3::Grant& grant : acl.grants) {
    const bool known = grant.grantee == acl.owner || grant.grantee == call.caller.id ||
                       grant.grantee == kRootId || grant.grantee == s3::kEverybody ||
                       grant.grantee == s3::kEveryUser;
    if (known && !grant.by_mail) continue;
    if (!grant.by_mail) {
      const auto user = co_await users.find_user(s3::name_of_id(grant.grantee));
      if (!user || user->id != grant.grantee)
        co_return s3::refuse(ErrorCode::kInvalidArgument, "Invalid id: there is no user {}",
                             grant.grantee);
      continue;
    }
    CO_TRY(all, translate(co_await users.list_users()));
    const auto user = std::ranges::find(all, grant.grantee, &User::mail);
    if (user == all.end())
      co_return s3::refuse(ErrorCode::kUnresolvableGrantByEmailAddress,
                           "The email address you provided does not match any account on record.");
    grant = {user->id, grant.permission};
  }
  co_return acl;
}

void write_upload_owner(const S3Call& call, s3::XmlWriter& xml, const Labels& labels) {
  const std::string label = find_label(labels, LabelKind::kXattr, kAclLabel).value_or("");
  std::string owner = s3::parse_acl_text(label).value_or(s3::Acl()).owner;
  if (owner.empty()) owner = call.owner;
  for (const std::string_view role : {"Initiator", "Owner"}) {
    const auto element = xml.in(role);
    xml.text("ID", owner).text("DisplayName", s3::name_of_id(owner));
  }
}

Task<Done> get_acl(S3Call& call) {
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  if (call.key.empty()) co_return co_await call.answer(s3::acl_document(bucket.acl));
  CO_TRY(found, co_await find_object(call, call.key));
  co_return co_await call.answer(s3::acl_document(object_acl_of(found.attributes, bucket)));
}

namespace {

// Of the body, or of headers. The owner stays who it is.
Task<s3::Result<s3::Acl>> asked_acl(S3Call& call, std::string owner, std::string bucket_owner) {
  CO_TRY(body, co_await call.read_xml());
  const bool by_headers = s3::has_acl_headers(call.headers());
  if (!by_headers && body.empty())
    co_return s3::refuse(ErrorCode::kMissingSecurityHeader,
                         "Your request was missing a required header: x-amz-acl");
  auto asked =
      by_headers ? s3::read_acl_headers(call.headers(), owner, bucket_owner) : s3::read_acl(body);
  CO_TRY_VOID(asked);
  if (!by_headers && !asked->owner.empty() && asked->owner != owner)
    co_return s3::refuse(ErrorCode::kAccessDenied, "Access Denied: an ACL keeps its owner");
  asked->owner = std::move(owner);
  co_return co_await resolve_grantees(call, *std::move(asked));
}

}  // namespace

Task<Done> put_acl(S3Call& call) {
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  const bool gives_all = call.headers().get("x-amz-acl") == kFullControlOfOwner;
  if (bucket.ownership == s3::kOwnerEnforced && !gives_all) co_return acl_not_supported();
  metadata::SetAttributes change;
  change.path = call.bucket_path();
  std::string owner = bucket.owner;
  if (!call.key.empty()) {
    CO_TRY(found, co_await find_object(call, call.key));
    change.path = found.path;
    if (!found.is_directory()) change.version = found.attributes.version();
    owner = object_acl_of(found.attributes, bucket).owner;
    CO_TRY_VOID(co_await note_object_acls(call));
  }
  CO_TRY(acl, co_await asked_acl(call, owner, bucket.owner));
  if (acl.is_public() && bucket.block.block_acls) co_return public_acl_blocked();
  change.labels = {{LabelKind::kXattr, std::string(kAclLabel), s3::acl_text(acl)}};
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  if (call.key.empty()) call.access->forget_bucket(call.bucket);
  co_return co_await call.answer(200);
}

}  // namespace dogfs::nodes::s3api
