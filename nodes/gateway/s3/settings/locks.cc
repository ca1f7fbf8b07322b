#include "nodes/gateway/s3/settings/locks.h"

#include "core/http/date.h"
#include "core/namespace/api/cluster_version.h"
#include "core/s3/object_lock.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/reads.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/rights.h"
#include "nodes/gateway/s3/settings/settings.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

Task<Done> check_bucket_lock(ObjectRequest& request) {
  if (request.bucket->has_lock()) co_return Done();
  co_return s3::refuse(ErrorCode::kInvalidRequest,
                       "The bucket has no object lock; enable it with PutObjectLockConfiguration");
}

Task<Done> change_lock(S3Call& call, metadata::Label label) {
  call.labels = {label};
  guard(call, check_bucket_lock);
  return change_object(
      call, [label] { return LabelChanges{.labels = {{label.kind, label.name, label.value}}}; },
      200);
}

}  // namespace

Task<Done> check_cluster_locks(S3Call& call) {
  CO_TRY(status, to_s3_error(co_await call.client.cluster_status()));
  if (status.settings.cluster_version >= metadata::kLocksVersion) co_return Done();
  co_return s3::refuse(
      ErrorCode::kNotImplemented,
      "Object lock needs cluster version {}; when all servers run this build: dogfs admin upgrade",
      metadata::kLocksVersion);
}

Task<Done> get_lock_configuration(S3Call& call) {
  CO_TRY(document,
         co_await read_setting(call, std::string(metadata::kLockConfigurationLabel),
                               ErrorCode::kObjectLockConfigurationNotFoundError, "object lock"));
  co_return co_await call.answer_document(std::move(document));
}

Task<Done> put_lock_configuration(S3Call& call) {
  CO_TRY(body, co_await admit_document(call));
  CO_TRY(asked, s3::read_lock_configuration(body));
  CO_TRY_VOID(co_await check_cluster_locks(call));
  co_return co_await change_setting(call, std::string(metadata::kLockConfigurationLabel),
                                    asked.document().end(), 200);
}

Task<Done> get_retention(S3Call& call) {
  guard(call, check_bucket_lock);
  CO_TRY(object, co_await find_object(call));
  const auto retention = metadata::retention_of(object.labels);
  if (!retention)
    co_return s3::refuse(ErrorCode::kNoSuchObjectLockConfiguration, "The object has no retention");
  s3::XmlWriter xml("Retention");
  xml.text("Mode", retention_mode_name(retention->mode))
      .text("RetainUntilDate", http::iso_date(retention->until));
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_retention(S3Call& call) {
  CO_TRY(body, co_await read_document(call));
  CO_TRY(asked, s3::read_retention(body, call.now()));
  asked.bypass = call.header_is_true(kBypassHeader);
  co_return co_await change_lock(call, asked.label());
}

Task<Done> get_legal_hold(S3Call& call) {
  guard(call, check_bucket_lock);
  CO_TRY(object, co_await find_object(call));
  const auto hold =
      find_label(object.labels, metadata::LabelKind::kXattr, metadata::kLegalHoldLabel);
  if (!hold)
    co_return s3::refuse(ErrorCode::kNoSuchObjectLockConfiguration, "The object has no legal hold");
  s3::XmlWriter xml("LegalHold");
  xml.text("Status", *hold);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_legal_hold(S3Call& call) {
  CO_TRY(body, co_await read_document(call));
  CO_TRY(hold, s3::read_legal_hold(body));
  co_return co_await change_lock(call, hold);
}

}  // namespace dogfs::nodes::s3api
