#include "nodes/gateway/s3/forms.h"

#include <algorithm>

#include "core/http/form_reader.h"
#include "core/namespace/objects/key_path.h"
#include "core/s3/encryption.h"
#include "core/s3/form_policy.h"
#include "core/s3/requests.h"
#include "core/s3/signature.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/gateway/s3/acl.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/locks.h"
#include "nodes/gateway/s3/routes.h"

namespace dogfs::nodes::s3api {
namespace {

using http::FormReader;
using s3::ErrorCode;

constexpr size_t kFieldsBytesMax = 64 * limits::kKiB;
constexpr size_t kFieldsReadAtOnce = 16 * limits::kKiB;

std::unexpected<s3::Error> broken_form() {
  return s3::refuse(ErrorCode::kMalformedPostRequest,
                    "The body of your POST request is not well-formed multipart/form-data.");
}

// Fields become headers of the upload, and x-amz-meta-* headers of later answers. Other fields,
// such as "user[name]", are only compared with the policy.
s3::Result<> check_field_name(std::string_view name) {
  const bool control = std::ranges::any_of(
      name, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
  if (!control && (http::is_token(name) || !name.starts_with("x-amz-"))) return {};
  return s3::refuse(ErrorCode::kInvalidArgument,
                    "The form field {} has a character that is not allowed in the name of a "
                    "header. Use letters, digits and dashes.",
                    http::percent_encode(name));
}

// The form as it comes, and, once its fields were read, a request that puts the file: the fields
// are its headers, and the file its body.
class FormExchange final : public HttpExchange {
 public:
  FormExchange(HttpExchange& form, std::string boundary)
      : form_(form), reader_(boundary), request_(form.request()) {}

  // All fields in front of the file; those behind it count for nothing.
  Task<s3::Result<s3::FormFields>> read_fields() {
    s3::FormFields fields;
    std::string* value = nullptr;
    for (size_t bytes = 0, parts = 0; bytes <= kFieldsBytesMax && parts <= http::kHeadersMax;) {
      switch (reader_.next()) {
        case FormReader::Event::kWaits:
          if (!co_await more(kFieldsReadAtOnce)) co_return broken_form();
          break;
        case FormReader::Event::kPart: {
          const std::string name = http::lower_case(reader_.part().name);
          if (name == "file") co_return fields;
          CO_TRY_VOID(check_field_name(name));
          ++parts;
          value = &fields[name];
          value->clear();
          bytes += name.size();
          break;
        }
        case FormReader::Event::kBytes: {
          const std::string piece = reader_.take();
          *value += piece;
          bytes += piece.size();
          break;
        }
        case FormReader::Event::kPartEnd: break;
        case FormReader::Event::kEnd:
          co_return s3::refuse(ErrorCode::kInvalidArgument,
                               "POST requires exactly one file upload per request.");
        case FormReader::Event::kBroken: co_return broken_form();
      }
    }
    co_return s3::refuse(ErrorCode::kMaxPostPreDataLengthExceeded,
                         "Your POST request fields preceding the upload file were too large.");
  }

  // As the browser names it, without folders.
  std::string filename() const {
    const std::string name = reader_.part().filename.value_or("");
    return name.substr(name.find_last_of("/\\") + 1);
  }

  void put(const S3Call& call, const s3::FormFields& fields) {
    const std::string host(form_.request().headers.get("host"));
    request_ = {
        .method = "PUT",
        .path = fmt::format("{}/{}", call.bucket_path(), http::percent_encode(call.key, true)),
        .query = {},
        .headers = {},
        .length = {},
        .peer = request_.peer,
        .number = request_.number,
        .of_answer = form_.request().of_answer,
        .note = request_.note,
        .memory = request_.memory,
        .secure = request_.secure};
    request_.headers.add("host", host);
    if (const auto owner = form_.request().headers.find("x-amz-expected-bucket-owner"))
      request_.headers.add("x-amz-expected-bucket-owner", *owner);
    for (const auto& [name, value] : fields)
      if (http::is_token(name)) request_.headers.add(name == "acl" ? "x-amz-acl" : name, value);
  }

  const HttpRequest& request() const override { return request_; }
  Task<Result<void>> answer(HttpResponse response, std::string body) override {
    return form_.answer(std::move(response), std::move(body));
  }
  Task<Result<void>> begin(HttpResponse response, uint64_t length) override {
    return form_.begin(std::move(response), length);
  }
  Task<Result<void>> write(Buffer bytes) override { return form_.write(std::move(bytes)); }
  bool answered() const override { return form_.answered(); }

  Task<Result<Buffer>> read(size_t max) override {
    while (rest_.empty()) {
      const FormReader::Event event = reader_.next();
      if (event == FormReader::Event::kPartEnd) co_return Buffer();
      if (event == FormReader::Event::kBytes)
        rest_ = Buffer::take(reader_.take());
      else if (event != FormReader::Event::kWaits || !co_await more(max))
        co_return fail(Code::kClosed, "the form broke off before the end of the file");
    }
    Buffer next = rest_.slice(0, std::min(max, rest_.size()));
    rest_ = rest_.suffix(next.size());
    co_return next;
  }

 private:
  Task<bool> more(size_t max) {
    const auto bytes = co_await form_.read(max);
    if (bytes) reader_.add(bytes->text());
    co_return bytes && !bytes->empty();
  }

  HttpExchange& form_;
  FormReader reader_;
  HttpRequest request_;
  Buffer rest_;
};

s3::Result<std::string> key_of(const s3::FormFields& fields, std::string_view filename) {
  constexpr std::string_view kFilename = "${filename}";
  std::string key(s3::field(fields, "key"));
  if (const size_t at = key.find(kFilename); at != key.npos)
    key.replace(at, kFilename.size(), filename);
  if (!key.empty()) return key;
  return s3::refuse(ErrorCode::kUserKeyMustBeSpecified,
                    "The bucket POST must contain the specified field name. If it is specified, "
                    "please check the order of the fields.");
}

s3::Result<Labels> labels_of_form(const S3Call& call, const s3::FormFields& fields) {
  TRY(labels, labels_of(call.headers()));
  const std::string_view tagging = s3::field(fields, "tagging");
  if (tagging.empty()) return labels;
  TRY(tags, s3::read_tags(tagging, kObjectTagsMax));
  std::ranges::move(labels_of(tags), std::back_inserter(labels));
  return in_order(std::move(labels));
}

// Who signed the policy, if anybody did, has to be allowed to put the object.
Task<s3::Result<>> admit(S3Call& call, s3::FormFields& fields) {
  CO_TRY(authorization, s3::read_form_authorization(fields));
  if (authorization) {
    CO_TRY(holder, co_await call.access->find_key(authorization->access_key));
    const bool old = authorization->scope.date.empty();
    const std::string key =
        old ? holder.secret : s3::signing_key(holder.secret, authorization->scope);
    CO_TRY_VOID(s3::verify_policy(s3::field(fields, "policy"), *authorization, key));
    call.authorization = *std::move(authorization);
    call.caller = std::move(holder.caller);
    call.owner = call.caller.id;
  }
  RequestNote& note = *call.exchange.request().note;
  note.user = call.caller.name;
  note.path = call.bucket_path() + '/' + call.key;
  CO_TRY_VOID(co_await call.may("s3:PutObject", call.key));
  CO_TRY_VOID(co_await check_expected_owner(call, "x-amz-expected-bucket-owner"));
  CO_TRY_VOID(co_await authorize_lock_headers(call));
  CO_TRY_VOID(s3::check_no_encryption("PUT", call.headers()));
  co_return co_await prepare_ownership(call, acl_headers(call.headers()));
}

bool is_address(std::string_view text) {
  return text.starts_with("http://") || text.starts_with("https://");
}

// The browser goes on to a page of the owner's, or is told what the form asked for.
Task<s3::Result<>> answer_form(S3Call& call, s3::FormFields fields, std::string md5) {
  const std::string tag = '"' + md5 + '"';
  const std::string location = fmt::format("{}/{}/{}", call.exchange.request().origin(),
                                           call.bucket, http::percent_encode(call.key, true));
  http::Headers headers;
  headers.add("etag", tag);
  const std::string_view redirect = s3::field(
      fields, fields.contains("success_action_redirect") ? "success_action_redirect" : "redirect");
  if (is_address(redirect)) {
    headers.add("location",
                fmt::format("{}{}bucket={}&key={}&etag={}", redirect,
                            redirect.find('?') == redirect.npos ? '?' : '&', call.bucket,
                            http::percent_encode(call.key), http::percent_encode(tag)));
    co_return co_await call.answer(303, std::move(headers));
  }
  headers.add("location", location);
  const std::string_view status = s3::field(fields, "success_action_status");
  if (status != "201") co_return co_await call.answer(status == "200" ? 200 : 204, headers);
  s3::XmlWriter xml("PostResponse", false);
  xml.text("Location", location).text("Bucket", call.bucket).text("Key", call.key);
  xml.text("ETag", tag);
  call.exchange.add_header("etag", tag);
  call.exchange.add_header("location", location);
  co_return co_await call.answer(std::move(xml), 201);
}

}  // namespace

bool is_form(const S3Call& call) {
  const HttpRequest& request = call.exchange.request();
  return request.method == "POST" && !call.bucket.empty() && call.key.empty() &&
         !call.has("delete") &&
         request.headers.get("content-type").starts_with("multipart/form-data");
}

Task<Done> post_form(S3Call& call) {
  const auto boundary = FormReader::boundary(call.headers().get("content-type"));
  if (!boundary) co_return broken_form();
  FormExchange form(call.exchange, *boundary);
  CO_TRY(fields, co_await form.read_fields());
  AccessExchange::Hook label;  // sets the ACL; a redirection is an answer, too
  S3Call put{.env = call.env,
             .client = call.client,
             .exchange = form,
             .region = call.region,
             .query = {},
             .bucket = call.bucket,
             .key = {},
             .authorization = {},
             .signing_key = {},
             .access = call.access,
             .before_answer = &label};
  CO_TRY(key, key_of(fields, form.filename()));
  put.key = fields["key"] = std::move(key);
  fields["bucket"] = call.bucket;
  form.put(put, fields);
  CO_TRY_VOID(check_form_fields(put.headers()));
  CO_TRY_VOID(co_await admit(put, fields));
  ObjectBody::Expected expected;
  if (const std::string_view policy = s3::field(fields, "policy"); !policy.empty()) {
    const int64_t now = call.env.wall_now().nanoseconds / 1'000'000'000;
    CO_TRY(bounds, s3::check_form(fields, policy, now));
    expected.bounds = bounds;
  }
  CO_TRY_VOID(ObjectBody::read_digests(put.headers(), expected));
  CO_TRY(labels, labels_of_form(put, fields));
  CO_TRY(path, file_path(put, put.key));
  CO_TRY(version, co_await new_version(put, put.key));
  ObjectBody body(call.env, form, std::move(expected));
  CO_TRY_VOID(co_await store(put, body,
                             {.path = std::move(path),
                              .labels = std::move(labels),
                              .condition = {},
                              .version = version,
                              .in_blocks = false}));
  if (label) CO_TRY_VOID(co_await label(body.md5()));
  if (version.versioning == Versioning::kSuspended) co_await forget_null(put, put.key);
  if (!version.id.empty()) put.exchange.add_header("x-amz-version-id", version.id);
  co_return co_await answer_form(put, std::move(fields), body.md5());
}

}  // namespace dogfs::nodes::s3api
