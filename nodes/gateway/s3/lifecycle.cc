#include "nodes/gateway/s3/lifecycle.h"

#include "core/http/date.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {

Task<> add_expiration_header(S3Call& call, Labels labels, uint64_t size, int64_t modified) {
  const auto bucket = co_await call.access->bucket(call.bucket);
  if (!bucket || !bucket->lifecycle || call.has("versionId")) co_return;
  const s3::Expiry expiry =
      bucket->lifecycle->of_current({call.key, size, tags_of(labels)}, modified);
  if (expiry.rule.empty()) co_return;
  call.exchange.add_header("x-amz-expiration", fmt::format(R"(expiry-date="{}", rule-id="{}")",
                                                           http::http_date(expiry.at),
                                                           http::percent_encode(expiry.rule)));
}

Task<Done> get_lifecycle(S3Call& call) {
  CO_TRY(document, co_await bucket_label(call, std::string(kLifecycleLabel)));
  if (document.empty())
    co_return s3::refuse(s3::ErrorCode::kNoSuchLifecycleConfiguration,
                         "The bucket has no lifecycle");
  co_return co_await call.answer_document(std::move(document));
}

Task<Done> put_lifecycle(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(lifecycle, s3::read_lifecycle(body));
  CO_TRY_VOID(
      co_await set_bucket_label(call, std::string(kLifecycleLabel), std::move(lifecycle.document)));
  co_return co_await call.answer(200);
}

Task<Done> delete_lifecycle(S3Call& call) {
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kLifecycleLabel), std::nullopt));
  co_return co_await call.answer(204);
}

}  // namespace dogfs::nodes::s3api
