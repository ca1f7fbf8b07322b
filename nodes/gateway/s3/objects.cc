// PutObject and CopyObject.

#include <algorithm>

#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/s3/answers.h"
#include "nodes/gateway/s3/copy_source.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/new_object.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/rights.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;

constexpr std::string_view kRedirectHeader = "x-amz-website-redirect-location";

// Whether a label of the copy comes from the source and not from the request. Locks, the ACL, the
// storage class and the redirect are never copied, and the store passes on the digests.
bool comes_from_source(const S3Call& call, const metadata::Label& label) {
  if (label.kind == LabelKind::kTag)
    return call.headers.get("x-amz-tagging-directive") != "REPLACE";
  const bool own = label.name.starts_with("s3.") || label.name == kRedirectHeader ||
                   label.name == kStorageClassHeader || metadata::describes_content(label);
  return !own && call.headers.get("x-amz-metadata-directive") != "REPLACE";
}

Labels merged_labels(const S3Call& call, const Labels& asked, const Labels& source) {
  Labels out;
  for (const metadata::Label& label : asked)
    if (!comes_from_source(call, label)) out.push_back(label);
  for (const metadata::Label& label : source)
    if (comes_from_source(call, label)) out.push_back(label);
  return sorted_labels(std::move(out));
}

Done check_copy_changes(const S3Call& call, const ObjectRequest& source) {
  const http::Headers& headers = call.headers;
  const bool onto_itself = source.bucket_name == call.bucket_name() && source.key == call.key() &&
                           source.version.empty();
  if (!onto_itself || headers.get("x-amz-metadata-directive") == "REPLACE" ||
      headers.has(kStorageClassHeader) || headers.has(kRedirectHeader) ||
      headers.has("x-amz-checksum-algorithm") || call.request.encryption != s3::Encryption() ||
      source.encryption != s3::Encryption())
    return {};
  return s3::refuse(s3::ErrorCode::kInvalidRequest,
                    "A copy of an object onto itself has to change something. Send "
                    "x-amz-metadata-directive: REPLACE with the new metadata.");
}

struct CopyPlan {
  CopySource source;
  Labels asked;  // the labels that the request's headers ask for
};

// Policies can depend on the source's tags, so the read and the write are both authorised with the
// labels of the version that is copied.
Task<s3::Result<Labels>> prepare_copy(S3Call& call, CopyPlan& plan,
                                      metadata::ObjectVersion source) {
  CO_TRY_VOID(check_source_conditions(call, source));
  call.labels = merged_labels(call, plan.asked, source.labels);
  CO_TRY_VOID(co_await check_source_rights(call, plan.source.request));
  if (source.labels != plan.source.object.labels) call.request.admitted = false;
  CO_TRY_VOID(co_await call.objects.admit(call.request));
  plan.source.object = source;
  co_return call.labels;
}

}  // namespace

Task<Done> put_object(S3Call& call) {
  CO_TRY_VOID(read_new_object(call));
  CO_TRY(expected, expected_bytes(call));
  CO_TRY_VOID(co_await store_object(call, call.exchange, std::move(expected)));
  co_return co_await call.answer(200);
}

Task<Done> copy_object(S3Call& call) {
  CO_TRY(source, co_await find_copy_source(call));
  CO_TRY_VOID(check_copy_changes(call, source.request));
  CO_TRY_VOID(read_new_object(call));
  CO_TRY(conditions, write_conditions(call));
  CopyPlan plan{.source = std::move(source), .asked = call.labels};
  call.labels = merged_labels(call, plan.asked, plan.source.object.labels);
  ObjectCopy how{
      .labels =
          [&call, &plan](metadata::ObjectVersion version) {
            return prepare_copy(call, plan, std::move(version));
          },
      .conditions = std::move(conditions),
      .keeps_key = false,
      .transfer = [&call](uint64_t length) { return copy_options(call.exchange, length); }};
  if (const auto name = call.headers.find("x-amz-checksum-algorithm")) {
    CO_TRY(algorithm, s3::read_algorithm(*name));
    how.checksum = algorithm;
  }
  CO_TRY(copy, co_await call.objects.copy(plan.source.request, call.request, std::move(how)));
  add_new_object_headers(call, copy);
  add_source_version_header(call, plan.source);
  s3::XmlWriter xml("CopyObjectResult");
  xml.text("LastModified", xml_time(copy.modified)).text("ETag", quoted_etag(copy.etag));
  write_typed_checksum(xml, copy.checksum);
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
