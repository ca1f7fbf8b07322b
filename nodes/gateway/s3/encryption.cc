// This file also has the handlers of Get, Put and DeleteBucketEncryption.

#include "nodes/gateway/s3/encryption.h"

#include "core/s3/policy/policy_address.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/settings/settings.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::EncryptionKind;

// A proxy on this machine connects from loopback, too, but its client may be anywhere.
bool comes_from_this_machine(const HttpRequest& request) {
  for (const std::string_view name : {"x-forwarded-for", "x-forwarded-proto", "forwarded"})
    if (request.headers.has(name)) return false;
  if (request.local) return true;
  std::string_view host = request.peer.host;
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  const auto peer = s3::AddressRange::parse(host);
  return peer && (s3::AddressRange::parse("127.0.0.0/8")->contains(*peer) ||
                  s3::AddressRange::parse("::1")->contains(*peer));
}

Done take_encryption(S3Call& call) {
  TRY(asked, s3::read_encryption(call.headers));
  TRY(of_source, s3::read_encryption(call.headers, s3::kSourceEncryptionHeader));
  const bool reads = call.method() == "GET" || call.method() == "HEAD";
  if (reads && call.headers.has(s3::kEncryptionHeader))
    return s3::invalid_argument(s3::kEncryptionHeader, call.headers.get(s3::kEncryptionHeader),
                                "A read takes no encryption method: the object knows its key");
  const HttpRequest& request = call.exchange.request();
  const bool has_key =
      asked.kind == EncryptionKind::kCustomer || of_source.kind == EncryptionKind::kCustomer;
  if (has_key && !request.secure && !comes_from_this_machine(request))
    return s3::refuse(s3::ErrorCode::kInvalidArgument,
                      "A customer key (SSE-C) needs HTTPS, so do not use this key again. A proxy "
                      "that ends TLS must be among the gateway's --trusted-proxies.");
  call.request.encryption = std::move(asked);
  call.source_encryption = std::move(of_source);
  return {};
}

LabelChanges encryption_changes(std::optional<std::string> document) {
  return {.labels = {{metadata::LabelKind::kXattr, std::string(kBucketEncryptionLabel),
                      std::move(document)}}};
}

}  // namespace

Task<Done> read_encryption_headers(S3Call& call) {
  Done taken = take_encryption(call);
  if (!taken) CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  co_return taken;
}

void add_encryption_headers(const S3Call& call, const s3::Encryption& encryption) {
  for (const http::Header& header : s3::encryption_headers(encryption))
    call.add_header(header.name, header.value);
}

Done unlock_object(const S3Call& call, metadata::ObjectVersion& object) {
  TRY_VOID(check_customer_key(object.encryption, call.request.encryption));
  open_checksums(object.labels, call.request.encryption);
  return {};
}

Task<Done> get_encryption(S3Call& call) {
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  const s3::BucketEncryption& setting = call.bucket().encryption;
  if (setting.by_default.kind == EncryptionKind::kNone && !setting.blocks_customer_keys)
    co_return s3::refuse(s3::ErrorCode::kServerSideEncryptionConfigurationNotFoundError,
                         "The bucket has no encryption");
  co_return co_await call.answer(setting.document());
}

// A configuration that only blocks SSE-C leaves the bucket's default encryption key unchanged.
Task<Done> put_encryption(S3Call& call) {
  CO_TRY(body, co_await admit_document(call));
  CO_TRY(setting, s3::read_bucket_encryption(body));
  const std::string key_name = s3::ring_key_name(setting.by_default);
  LabelChanges changes = encryption_changes(setting.document().end());
  if (!key_name.empty()) {
    CO_TRY_VOID(co_await call.objects.check_ring_key(key_name));
    changes.encryption_key = key_name;
  }
  co_return co_await change_settings(call, std::move(changes), 200);
}

Task<Done> delete_encryption(S3Call& call) {
  CO_TRY_VOID(co_await call.objects.change_bucket(call.request, [&call] {
    LabelChanges changes = encryption_changes(std::nullopt);
    // A cluster that is too old for encryption has no key to remove.
    if (!call.bucket().info.encryption_key.empty()) changes.encryption_key = "";
    return changes;
  }));
  co_return co_await call.answer(204);
}

}  // namespace dogfs::nodes::s3api
