// Server-side encryption: which kind a new object gets, and which key a request has to offer.

#include "sim/check/s3/evaluation.h"

namespace dogfs::sim::model {

void Evaluation::configure_encryption() {
  if (request_.verb == Verb::kGetEncryption) {
    answer_.sses = sse_set_of(before_.default_sse);
    return require_right("s3:GetEncryptionConfiguration");
  }
  after_.default_sse = request_.sse;
  after_.blocks_customer_keys = request_.enables;
  if (request_.sse != Sse::kNone) after_.former_sses |= sse_set_of(request_.sse);
  require_right("s3:PutEncryptionConfiguration");
}

// Returns the kinds of encryption that a new object may get. Native clients may use the bucket's
// former default for a second, and so may a gateway if the bucket now has no default.
SseSet Evaluation::new_encryption(Sse asked) {
  refuse_if(is_customer(asked) && before_.blocks_customer_keys, Status::kDenied);
  if (asked != Sse::kNone) return sse_set_of(asked);
  if (before_.default_sse == Sse::kNone) return sse_set_of(Sse::kNone) | before_.former_sses;
  if (request_.via != Interface::kNative) return sse_set_of(before_.default_sse);
  return request_.content.length > 0 ? before_.former_sses
                                     : sse_set_of(Sse::kNone) | before_.former_sses;
}

void Evaluation::check_customer_key(SseSet stored, Sse offered) {
  refuse_if(customer_key_of(stored) != offered, Status::kInvalid);
}

// The ETag of an object with a customer's key is anything but the digest of its bytes.
void Evaluation::hide_digest(Version& object) const {
  if (customer_key_of(object.sses) == Sse::kNone) return;
  if (!is_placeholder(object.etag)) object.wrong_etag = object.etag;
  object.etag = placeholder('e', moment_.serial);
  object.etag_is_digest = false;
}

// Returns the encryption after a REST or native copy or move: the source's, except that no plain
// bytes enter an encrypted bucket. A bucket that blocks SSE-C refuses a REST copy of an SSE-C
// object, and may refuse its move.
SseSet Evaluation::kept_encryption(const Version& source) {
  const bool blocked = request_.via == Interface::kRest && before_.blocks_customer_keys &&
                       customer_key_of(source.sses) != Sse::kNone;
  refuse_if(blocked && request_.verb == Verb::kCopy, Status::kDenied);
  may_refuse_if(blocked, Status::kDenied);
  if (!has(source.sses, Sse::kNone) || before_.default_sse == Sse::kNone) return source.sses;
  may_refuse_if(request_.via == Interface::kNative, Status::kPathRefused);
  if (request_.verb != Verb::kCopy || source.bytes.length() == 0) return source.sses;
  return (source.sses | before_.former_sses) & ~sse_set_of(Sse::kNone);
}

// Models the first half of a copy that may re-encrypt: it reads its source now, and writes later.
void Evaluation::read_ahead_of_copy() {
  const Version* source = open(request_.source, request_.source_id, "s3:GetObject");
  if (source == nullptr) return;
  if (is_s3()) check_customer_key(source->sses, request_.source_sse);
  const bool may_get_default = request_.sse == Sse::kNone && before_.former_sses.any();
  // Copying an encrypted object onto itself re-encrypts it with the newest encryption key.
  const bool may_renew = request_.source == request_.key && source->sses != sse_set_of(Sse::kNone);
  refuse_if(source->sses == sse_set_of(request_.sse) && !may_get_default && !may_renew,
            Status::kOther);
  after_.sources_read.insert_or_assign(moment_.serial, *source);
}

}  // namespace dogfs::sim::model
