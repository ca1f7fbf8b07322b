// Converts the model's requests to REST, and the answers back. The keys are plain paths.

#include <string>
#include <string_view>
#include <utility>

#include "sim/run/workloads/objects/wire.h"

namespace dogfs::sim {
namespace {

nodes::S3Request rest_post(std::string_view route, std::string json) {
  nodes::S3Request out{.path = fmt::format("/api/v1/{}", route)};
  out.method = "POST";
  out.headers.add("content-type", "application/json");
  out.body = Buffer::take(std::move(json));
  return out;
}

}  // namespace

nodes::S3Request to_rest(const WireContext& context, const model::Request& request,
                         const Buffer& bytes) {
  using model::Verb;
  const std::string path = fmt::format("/{}/{}", context.bucket, request.key);
  if (request.verb == Verb::kRestore)
    return rest_post("trash/restore",
                     fmt::format(R"({{"path":"/.trash/{}","to":"{}"}})", request.id, path));
  if (request.verb == Verb::kCopy && !request.source_id.empty())
    return rest_post("versions/restore",
                     fmt::format(R"({{"path":"{}","version":"{}"}})", path, request.source_id));
  if (request.verb == Verb::kCopy || request.verb == Verb::kMove)
    return rest_post(request.verb == Verb::kCopy ? "copy" : "move",
                     fmt::format(R"({{"from":"/{}/{}","to":"{}","replace":{}}})", context.bucket,
                                 request.source, path, request.if_none_match.empty()));
  nodes::S3Request out{.path = "/api/v1/files" + path};
  add_conditions(request, out.headers);
  if (request.verb == Verb::kDelete) out.method = "DELETE";
  if (request.verb == Verb::kPut) {
    out.method = "PUT";
    out.body = bytes;
  }
  return out;
}

model::Answer from_rest(const model::Request& request, const nodes::S3Answer& answer) {
  using model::Status;
  if (answer.good() && request.verb == model::Verb::kGet)
    return {.status = Status::kDone,
            .etag = without_quotes(answer.headers.get("etag")),
            .content = content_of(answer.body)};
  if (answer.good()) return {.status = Status::kDone};
  const auto refusal = [&](Status status) {
    return model::Answer{.status = status, .text = answer.body.substr(0, answer.body.find('\n'))};
  };
  // Like S3's ConditionalRequestConflict: the request conflicted with a concurrent request.
  if (answer.status == 409 && answer.body.contains("; try again")) return refusal(Status::kUnknown);
  switch (answer.status) {
    case 304: return refusal(Status::kNotModified);
    case 400:
    case 416: return refusal(Status::kInvalid);
    case 403: return refusal(Status::kDenied);
    case 404:
    case 409:
    case 412: return refusal(Status::kPathRefused);
    case 507: return refusal(lack_of_space(answer.body));
    case 500:
    case 503:
    case 504: return refusal(Status::kUnknown);
    default: return refusal(Status::kOther);
  }
}

}  // namespace dogfs::sim
