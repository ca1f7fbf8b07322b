// Uploads over REST that go on after an interruption. They are the uploads in parts of S3, named
// by the parameters path and upload.

#include <algorithm>

#include <nlohmann/json.hpp>

#include "nodes/gateway/objects/multipart.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/objects.h"

namespace dogfs::nodes::rest {
namespace {

Task<Result<std::unique_ptr<InternalCall>>> upload_target(RestCall& call) {
  const std::string path = call.parameter("path");
  CO_TRY_VOID(co_await call.may("s3:PutObject", path));
  CO_TRY(object, required_object(call, path));
  object->call.query = {{"uploadId", call.parameter("upload")}};
  co_return std::move(object);
}

}  // namespace

Task<Result<void>> begin_upload(RestCall& call) {
  CO_TRY(object, co_await upload_target(call));
  Labels labels;
  std::string type = call.parameter("type");
  if (std::ranges::any_of(type, [](char c) { return static_cast<unsigned char>(c) < 0x20; }))
    co_return fail(Code::kInvalid, "type has a control character; give a type such as video/mp4");
  if (!type.empty())
    set_label(labels, metadata::LabelKind::kHeader, "content-type", std::move(type));
  CO_TRY(id, from_s3(co_await s3api::begin_upload(object->call, std::move(labels))));
  co_return co_await call.answer({{"upload", id}});
}

Task<Result<void>> show_upload(RestCall& call) {
  CO_TRY(object, co_await upload_target(call));
  CO_TRY(upload, from_s3(co_await s3api::find_upload(object->call)));
  CO_TRY(parts, from_s3(co_await s3api::read_parts(object->call, upload.path)));
  auto told = nlohmann::json::array();
  for (const auto& [number, part] : parts)
    told.push_back({{"part", number}, {"bytes", part.length}, {"etag", tag_of(part)}});
  co_return co_await call.answer({{"parts", told}});
}

Task<Result<void>> store_upload_part(RestCall& call) {
  CO_TRY(object, co_await upload_target(call));
  CO_TRY_VOID(call.check_body_unsigned());
  CO_TRY(number, call.number("part", 0, s3api::kPartsMax));
  if (number == 0) co_return fail(Code::kInvalid, "give the number of the part, as in part=1");
  CO_TRY(upload, from_s3(co_await s3api::find_open_upload(object->call)));
  ObjectBody body(
      call.env, call.exchange,
      {.length = call.exchange.request().length, .bounds = {.most = s3api::kPartBytesMax}});
  CO_TRY_VOID(from_s3(co_await s3api::store_part(object->call, upload, number, body)));
  co_return co_await call.answer({{"etag", body.md5()}});
}

Task<Result<void>> complete_upload(RestCall& call) {
  CO_TRY(object, co_await upload_target(call));
  CO_TRY(body, co_await call.read_json());
  const nlohmann::json& tags = body["etags"];
  std::vector<s3::CompletedPart> parts;
  for (const nlohmann::json& tag : tags)
    if (tag.is_string())
      parts.push_back(
          {.number = static_cast<uint32_t>(parts.size() + 1), .tag = tag.get<std::string>()});
  if (!tags.is_array() || parts.empty() || parts.size() != tags.size())
    co_return fail(Code::kInvalid, R"("etags" must list the etag of each part, from part 1 on)");
  const WriteCondition condition{.absent = !flag_of(body, "replace")};
  CO_TRY_VOID(from_s3(co_await s3api::join_upload(object->call, std::move(parts), condition)));
  co_return co_await call.answer({{"path", call.parameter("path")}});
}

Task<Result<void>> abort_upload(RestCall& call) {
  CO_TRY(object, co_await upload_target(call));
  CO_TRY(upload, from_s3(co_await s3api::find_upload(object->call)));
  CO_TRY_VOID(from_s3(co_await s3api::remove_upload(object->call, upload.id)));
  co_return co_await call.answer({{"removed", upload.id}});
}

}  // namespace dogfs::nodes::rest
