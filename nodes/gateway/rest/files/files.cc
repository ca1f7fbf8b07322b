// Writes of single files over REST: `dogfs put` and `dogfs append`.

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "nodes/client/appender.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/files/conditions.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

Labels type_label(const RestCall& call) {
  const std::string type(call.headers().get("content-type"));
  if (type.empty()) return {};
  return {{metadata::LabelKind::kHeader, "content-type", type}};
}

Task<Result<void>> store_plain_file(RestCall& call) {
  PutOptions options = put_options(call.exchange.request(), call.exchange.request().length);
  options.attributes.labels = type_label(call);
  if (has_conditions(call)) {
    CO_TRY(version, co_await version_meeting_conditions(call));
    options.version = version;
    options.overwrite = version.has_value();
  }
  const auto stored = co_await call.client.put(call.path, call.exchange, std::move(options));
  if (stored) co_return co_await call.answer({{"path", call.path}, {"bytes", stored->bytes}});
  const bool overtaken = stored.error().is(Code::kExists) || stored.error().is(Code::kPrecondition);
  if (overtaken && has_conditions(call)) CO_TRY_VOID(co_await version_meeting_conditions(call));
  co_return fail(stored.error());
}

// An object that the append makes gets the labels that a put would give it.
Task<Result<AppendOptions>> admit_append(RestCall& call, BucketKey object) {
  ObjectRequest request = creation_request(call, std::move(object), {}, creation_facts(call, {}));
  CO_TRY_VOID(to_path_result(co_await call.objects.admit_with_fresh_settings(request), request));
  // Refuse appends in a versioned bucket, where each request would create a version.
  if (request.bucket->versioning != metadata::Versioning::kNever)
    co_return fail(Code::kPrecondition,
                   "{} is in a bucket with versions, which never change; upload a new version",
                   metadata::shown(call.path));
  AppendOptions options;
  options.attributes.labels = std::move(request.granted);
  co_return options;
}

}  // namespace

Task<Result<void>> store_file(RestCall& call) {
  CO_TRY(object, object_at(call, call.path));
  CO_TRY_VOID(call.check_body_unsigned());
  if (!object) co_return co_await store_plain_file(call);
  CO_TRY(conditions, conditions_of(call));
  const HttpRequest& http_request = call.exchange.request();
  ObjectRequest request =
      creation_request(call, *std::move(object), {}, creation_facts(call, conditions));
  ObjectBody body(call.env, call.exchange, {.length = http_request.length});
  const auto stored =
      co_await call.objects.put(request, body,
                                {.labels = type_label(call),
                                 .conditions = std::move(conditions),
                                 .transfer = put_options(http_request, http_request.length)});
  if (!stored) co_return fail(write_error(call, stored.error(), request));
  co_return co_await call.answer(
      {{"path", call.path}, {"bytes", stored->length}, {"etag", stored->etag}});
}

// The body is one record: it is appended whole, or not at all.
Task<Result<void>> append_record(RestCall& call) {
  CO_TRY(object, object_at(call, call.path));
  CO_TRY_VOID(call.check_body_unsigned());
  CO_TRY(record, co_await call.read_body(limits::kAppendRecordBytesMax));
  AppendOptions options;
  if (object) {  // authorised after reading the body, which may take long
    CO_TRY(admitted, co_await admit_append(call, *object));
    options = std::move(admitted);
  }
  const size_t bytes = record.size();
  if (bytes == 0) co_return fail(Code::kInvalid, "the body is empty; send the bytes to append");
  auto appender = co_await call.client.open_append(call.path, options);
  if (!appender && appender.error().is(Code::kNotFound) && object) {
    CO_TRY_VOID(co_await make_implied_parents(call, call.path));
    appender = co_await call.client.open_append(call.path, options);
  }
  if (!appender) co_return fail(appender.error());
  CO_TRY(offset, co_await (*appender)->append(Buffer::take(std::move(record))));
  co_return co_await call.answer({{"path", call.path}, {"offset", offset}, {"bytes", bytes}});
}

}  // namespace dogfs::nodes::rest
