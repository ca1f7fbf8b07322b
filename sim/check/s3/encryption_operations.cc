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

// A gateway knows the key of the bucket at the moment of the put. Native clients follow a change
// only within a second, and so does a gateway when the bucket has no key.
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

// REST and native commands keep the encryption of a file, but bring no plain bytes into an
// encrypted bucket. Through REST a copy is a new object, and a move may be, so a block of customer
// keys holds for them.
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

// A copy that may get another key reads its source first, and stores the bytes later.
void Evaluation::read_ahead_of_copy() {
  const Version* source = open(request_.source, request_.source_id, "s3:GetObject");
  if (source == nullptr) return;
  if (is_s3()) check_customer_key(source->sses, request_.source_sse);
  const bool may_get_default = request_.sse == Sse::kNone && before_.former_sses.any();
  // A copy onto itself also gets the newest version of its key.
  const bool may_renew = request_.source == request_.key && source->sses != sse_set_of(Sse::kNone);
  refuse_if(source->sses == sse_set_of(request_.sse) && !may_get_default && !may_renew,
            Status::kOther);
  after_.sources_read.insert_or_assign(moment_.serial, *source);
}

}  // namespace dogfs::sim::model
