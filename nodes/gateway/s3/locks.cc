#include "nodes/gateway/s3/locks.h"

#include "core/http/date.h"
#include "core/namespace/cluster_version.h"
#include "core/s3/object_lock.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

std::unexpected<s3::Error> bucket_without_lock() {
  return s3::refuse(ErrorCode::kInvalidRequest,
                    "The bucket has no object lock; enable it with PutObjectLockConfiguration");
}

Task<s3::Result<FoundObject>> find_lockable(S3Call& call) {
  CO_TRY(lock, co_await bucket_label(call, std::string(kLockConfigurationLabel)));
  if (lock.empty()) co_return bucket_without_lock();
  co_return co_await find_object(call, call.key);
}

Task<Done> set_lock_label(S3Call& call, FoundObject object, metadata::Label label) {
  if (object.is_directory())
    co_return s3::refuse(ErrorCode::kInvalidRequest,
                         "This key is a directory, which cannot be locked; lock the objects in it");
  metadata::SetAttributes change;
  change.path = std::move(object.path);
  change.version = object.attributes.version();
  change.labels = {{label.kind, std::move(label.name), std::move(label.value)}};
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  co_return Done();
}

Task<s3::Result<bool>> bypasses(S3Call& call, std::string key, std::string version) {
  if (http::lower_case(call.headers().get("x-amz-bypass-governance-retention")) != "true")
    co_return false;
  CO_TRY_VOID(
      co_await call.may("s3:BypassGovernanceRetention", std::move(key), std::move(version)));
  co_return true;
}

// Judged as an object of the bucket's owner: this one is not there yet.
Task<s3::Result<metadata::Attributes>> object_to_come() { co_return metadata::Attributes(); }

}  // namespace

Task<Done> check_cluster_locks(S3Call& call) {
  CO_TRY(status, translate(co_await call.client.cluster_status()));
  if (status.settings.cluster_version >= metadata::kLocksVersion) co_return Done();
  co_return s3::refuse(
      ErrorCode::kNotImplemented,
      "Object lock needs cluster version {}; when all servers run this build: dogfs admin upgrade",
      metadata::kLocksVersion);
}

s3::Result<Labels> lock_of_new_object(const S3Call& call, const Labels& bucket) {
  const int64_t now = call.env.wall_now().seconds();
  TRY(labels, s3::read_lock_headers(call.headers(), now));
  const auto document = find_label(bucket, LabelKind::kXattr, kLockConfigurationLabel);
  if (!document && !labels.empty()) return bucket_without_lock();
  if (!document || metadata::retention_request_of(labels)) return labels;
  TRY(usual, s3::read_lock_configuration(*document));
  if (usual.mode != metadata::RetentionMode::kNone)
    labels.push_back(metadata::RetentionRequest{usual.mode, now + usual.seconds(), now}.label());
  return labels;
}

Task<Done> authorize_lock_headers(S3Call& call) {
  for (const auto& [header, action] :
       {std::pair("x-amz-object-lock-mode", "s3:PutObjectRetention"),
        std::pair("x-amz-object-lock-legal-hold", "s3:PutObjectLegalHold")}) {
    if (!call.headers().has(header)) continue;
    AccessQuestion question{.action = action,
                            .bucket = call.bucket,
                            .key = call.key,
                            .request = &call.exchange.request(),
                            .find = object_to_come};
    CO_TRY_VOID(co_await call.access->check(call.caller, std::move(question)));
  }
  co_return Done();
}

// Under a legal hold the removal will be refused: then the retention stays, too.
Task<Done> bypass_governance(S3Call& call, std::string key, FoundObject object) {
  const Labels& labels = object.attributes.inode.labels;
  const auto retention = metadata::retention_of(labels);
  if (!retention || retention->released ||
      retention->mode != metadata::RetentionMode::kGovernance || metadata::has_legal_hold(labels))
    co_return Done();
  CO_TRY(bypass, co_await bypasses(call, std::move(key), version_id(object.attributes)));
  if (!bypass) co_return Done();
  co_return co_await set_lock_label(call, std::move(object),
                                    metadata::RetentionRequest{.bypass = true}.label());
}

Task<> add_lock_headers(S3Call& call, Labels labels) {
  const auto hold = find_label(labels, LabelKind::kXattr, metadata::kLegalHoldLabel);
  if (hold && co_await call.may("s3:GetObjectLegalHold", call.key))
    call.exchange.add_header("x-amz-object-lock-legal-hold", *hold);
  const auto retention = metadata::retention_of(labels);
  if (!retention || !co_await call.may("s3:GetObjectRetention", call.key)) co_return;
  call.exchange.add_header("x-amz-object-lock-mode", retention_mode_name(retention->mode));
  call.exchange.add_header("x-amz-object-lock-retain-until-date", http::iso_date(retention->until));
}

Task<Done> get_lock_configuration(S3Call& call) {
  CO_TRY(document, co_await bucket_label(call, std::string(kLockConfigurationLabel)));
  if (document.empty())
    co_return s3::refuse(ErrorCode::kObjectLockConfigurationNotFoundError,
                         "The bucket has no object lock");
  co_return co_await call.answer_document(std::move(document));
}

Task<Done> put_lock_configuration(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(asked, s3::read_lock_configuration(body));
  CO_TRY(versioning, co_await versioning_of(call));
  if (versioning != Versioning::kEnabled)
    co_return s3::refuse(ErrorCode::kInvalidBucketState,
                         "Object lock needs versioning; enable it with PutBucketVersioning");
  CO_TRY_VOID(co_await check_cluster_locks(call));
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kLockConfigurationLabel),
                                        asked.document().end()));
  co_return co_await call.answer(200);
}

Task<Done> get_retention(S3Call& call) {
  CO_TRY(found, co_await find_lockable(call));
  const auto retention = metadata::retention_of(found.attributes.inode.labels);
  if (!retention)
    co_return s3::refuse(ErrorCode::kNoSuchObjectLockConfiguration, "The object has no retention");
  s3::XmlWriter xml("Retention");
  xml.text("Mode", retention_mode_name(retention->mode))
      .text("RetainUntilDate", http::iso_date(retention->until));
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_retention(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(found, co_await find_lockable(call));
  CO_TRY(asked, s3::read_retention(body, call.env.wall_now().seconds()));
  CO_TRY(bypass, co_await bypasses(call, call.key, version_id(found.attributes)));
  asked.bypass = bypass;
  CO_TRY_VOID(co_await set_lock_label(call, std::move(found), asked.label()));
  co_return co_await call.answer(200);
}

Task<Done> get_legal_hold(S3Call& call) {
  CO_TRY(found, co_await find_lockable(call));
  const auto hold =
      find_label(found.attributes.inode.labels, LabelKind::kXattr, metadata::kLegalHoldLabel);
  if (!hold)
    co_return s3::refuse(ErrorCode::kNoSuchObjectLockConfiguration, "The object has no legal hold");
  s3::XmlWriter xml("LegalHold");
  xml.text("Status", *hold);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_legal_hold(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(found, co_await find_lockable(call));
  CO_TRY(hold, s3::read_legal_hold(body));
  CO_TRY_VOID(co_await set_lock_label(call, std::move(found), std::move(hold)));
  co_return co_await call.answer(200);
}

}  // namespace dogfs::nodes::s3api
