// Uploads over REST that can be resumed. They are the multipart uploads of S3, named by the
// parameters path and upload.

#include <algorithm>

#include <nlohmann/json.hpp>

#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

constexpr uint64_t kPartListMemory = limits::kPartsMax * limits::kKiB;

// The condition keys of a request that stores bytes, but creates no object yet.
AccessFacts part_facts(const RestCall& call) {
  return call.facts().add("s3:ObjectCreationOperation", "false");
}

// Parts and completion are authorised with the tags and the lock that the upload was begun with. A
// caller who is denied learns nothing of the lookup.
Task<ObjectRequest> later_step(RestCall& call, BucketKey object, AccessFacts facts) {
  ObjectRequest lookup{.bucket_name = object.bucket, .key = object.key};
  const auto found = co_await call.objects.list_parts(lookup, call.parameter("upload"), 0, 0);
  if (found) facts.add_labels(found->upload.labels, call.now());
  co_return request_for(call, std::move(object), "s3:PutObject", std::move(facts));
}

}  // namespace

Task<Result<void>> begin_upload(RestCall& call) {
  CO_TRY(object, required_object(call, call.parameter("path")));
  Labels labels;
  std::string type = call.parameter("type");
  if (std::ranges::any_of(type, [](char c) { return static_cast<unsigned char>(c) < 0x20; }))
    co_return fail(Code::kInvalid, "type has a control character; give a type such as video/mp4");
  if (!type.empty())
    set_label(labels, metadata::LabelKind::kHeader, "content-type", std::move(type));
  ObjectRequest request = creation_request(call, std::move(object), labels, part_facts(call));
  CO_TRY(id, to_path_result(co_await call.objects.begin_upload(request, labels, std::nullopt),
                            request));
  co_return co_await call.answer({{"upload", id}});
}

Task<Result<void>> show_upload(RestCall& call) {
  CO_TRY(object, required_object(call, call.parameter("path")));
  ObjectRequest request = request_for(call, std::move(object), "s3:ListMultipartUploadParts");
  CO_TRY_VOID(co_await call.exchange.reserve(kPartListMemory));
  auto parts = nlohmann::json::array();
  uint32_t after = 0;
  for (bool more = true; more;) {
    CO_TRY(page, to_path_result(co_await call.objects.list_parts(request, call.parameter("upload"),
                                                                 after, limits::kListPageMax),
                                request));
    for (const metadata::UploadedPart& part : page.parts) {
      parts.push_back({{"part", part.number}, {"bytes", part.length}, {"etag", part.etag}});
      after = part.number;
    }
    more = page.more;
  }
  nlohmann::json answer;
  answer["parts"] = std::move(parts);
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> store_upload_part(RestCall& call) {
  CO_TRY(object, required_object(call, call.parameter("path")));
  CO_TRY_VOID(call.check_body_unsigned());
  CO_TRY(number, call.number("part", 0, limits::kPartsMax));
  if (number == 0) co_return fail(Code::kInvalid, "give the number of the part, as in part=1");
  const HttpRequest& http_request = call.exchange.request();
  ObjectRequest request = co_await later_step(call, std::move(object), part_facts(call));
  ObjectBody body(call.env, call.exchange,
                  {.length = http_request.length, .bounds = {.most = kPartBytesMax}});
  CO_TRY_VOID(to_path_result(co_await call.objects.put_part(
                                 request, call.parameter("upload"), static_cast<uint32_t>(number),
                                 body, put_options(http_request, http_request.length)),
                             request));
  co_return co_await call.answer({{"etag", body.md5()}});
}

Task<Result<void>> complete_upload(RestCall& call) {
  CO_TRY(object, required_object(call, call.parameter("path")));
  CO_TRY(body, co_await call.read_json());
  const nlohmann::json& etags = body["etags"];
  if (etags.empty() || etags.size() > limits::kPartsMax)
    co_return fail(Code::kInvalid, R"("etags" must list the etag of each part, from part 1 on)");
  CO_TRY_VOID(co_await call.exchange.reserve(etags.size() * limits::kKiB));
  Completion completion;
  for (const nlohmann::json& etag : etags)
    completion.parts.push_back({.number = static_cast<uint32_t>(completion.parts.size() + 1),
                                .tag = etag.get<std::string>()});
  if (!flag_of(body, "replace")) completion.conditions.none_match = {"*"};
  ObjectRequest request =
      co_await later_step(call, std::move(object), creation_facts(call, completion.conditions));
  CO_TRY_VOID(to_path_result(co_await call.objects.complete_upload(
                                 request, call.parameter("upload"), std::move(completion)),
                             request));
  co_return co_await call.answer({{"path", call.parameter("path")}});
}

Task<Result<void>> abort_upload(RestCall& call) {
  CO_TRY(object, required_object(call, call.parameter("path")));
  ObjectRequest request = request_for(call, std::move(object), "s3:AbortMultipartUpload");
  const std::string upload = call.parameter("upload");
  CO_TRY_VOID(to_path_result(co_await call.objects.abort_upload(request, upload), request));
  co_return co_await call.answer({{"removed", upload}});
}

}  // namespace dogfs::nodes::rest
