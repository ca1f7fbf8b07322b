// The operations on objects and their versions.

#include <algorithm>
#include <utility>

#include "sim/check/s3/evaluation.h"

namespace dogfs::sim::model {

// The objects of the root key and of anonymous callers belong to the owner of the bucket.
Version Evaluation::blank_object() const {
  const bool is_user = request_.who != Requester::kRoot && request_.who != Requester::kAnonymous;
  return {.serial = moment_.serial,
          .etag = placeholder('e', moment_.serial),
          .owner = is_user && !before_.owner_enforced ? request_.who : before_.owner,
          .made = moment_.earliest};
}

// A WRITE grant in the ACL of the bucket covers the tags and the ACL of a new object.
RightsVerdict Evaluation::right_to_create(std::string_view action) const {
  return right_to(site_, before_,
                  {.who = request_.who,
                   .action = action,
                   .key = request_.key,
                   .request_tag = request_.tag.value_or(""),
                   .of_new_object = true});
}

// Builds the object with the requested tag, ACL and lock. Each needs its own permission.
Version Evaluation::requested_object() {
  Version object = blank_object();
  object.tag = request_.tag.value_or("");
  object.acl = request_.acl;
  object.retention = request_.retention;
  object.legal_hold = request_.legal_hold;
  object.sses = new_encryption(request_.sse);
  require_right("s3:PutObject");
  if (!object.tag.empty()) require_right(right_to_create("s3:PutObjectTagging"));
  if (object.acl != Acl::kPrivate) {
    require_right(right_to_create("s3:PutObjectAcl"));
    check_acl_allowed();
  }
  if (object.retention.mode != LockMode::kNone) require_right("s3:PutObjectRetention");
  if (object.legal_hold) require_right("s3:PutObjectLegalHold");
  const bool locks = object.legal_hold || object.retention.mode != LockMode::kNone;
  refuse_if(locks && !before_.object_lock, Status::kInvalid);
  return object;
}

void Evaluation::store(Version object) {
  check_write_conditions();
  // A version that is being appended to gets its retention when it is finished.
  object.unfinished =
      request_.verb == Verb::kOpenAppend && before_.default_retention != LockMode::kNone;
  object.promised = object.unfinished ? before_.default_retention : LockMode::kNone;
  if (request_.verb != Verb::kOpenAppend && object.retention.mode == LockMode::kNone &&
      before_.default_retention != LockMode::kNone)
    object.retention = {before_.default_retention, kDefaultRetentionEnds};
  const Version& stored = after_.add(request_.key, std::move(object), moment_.earliest);
  check_quotas(stored.bytes.length());
  answer_.id = stored.id;
  answer_.etag = stored.etag;
  answer_.sses = stored.sses;
}

void Evaluation::delete_current(const std::string& key, bool to_trash) {
  answer_.marker = before_.versioning != Versioning::kNever;
  if (before_.versioning == Versioning::kNever) return after_.discard(key, to_trash);
  Version marker = blank_object();
  marker.marker = true;
  marker.etag.clear();
  answer_.id = after_.add(key, std::move(marker), moment_.earliest).id;
}

void Evaluation::get() {
  const Verb verb = request_.verb;
  const Version* object = open(request_.key, request_.id,
                               verb == Verb::kGetTag ? "s3:GetObjectTagging" : "s3:GetObject");
  if (object == nullptr) return;
  if (verb != Verb::kGetTag) check_customer_key(object->sses, request_.sse);
  answer_.sses = object->sses;
  check_etag(*object, request_.if_match, true, Status::kConditionFailed);
  check_etag(*object, request_.if_none_match, false, Status::kNotModified);
  bytes_ = object->bytes;
  if (request_.length) {
    refuse_if(bytes_.length() == 0, Status::kInvalid);
    bytes_.cut(std::min(*request_.length, bytes_.length()));
  }
  answer_.id = object->id;
  answer_.etag = object->etag;
  answer_.length = bytes_.length();
  answer_.tag = object->tag;
  answer_.legal_hold = object->legal_hold;
  // Leaves the retention unchecked: a long pause in appends may have applied the default.
  if (object->unfinished && moment_.latest - object->made >= 10min) return;
  // The answer may or may not report an expired retention.
  if (object->retention.mode == LockMode::kNone || object->retention.until > moment_.latest)
    answer_.retention = object->retention;
}

void Evaluation::put() {
  Version object = requested_object();
  object.bytes = Pieces(request_.content, request_.content_number);
  object.etag_is_digest = is_s3();
  if (is_s3()) object.etag = request_.etag;
  hide_digest(object);
  store(std::move(object));
}

void Evaluation::copy() {
  Version object = requested_object();
  const bool moves = request_.verb == Verb::kMove;
  if (moves) require_right(right("s3:DeleteObject", request_.source, nullptr));
  const Version* source = source_read_ahead();
  after_.sources_read.erase(moment_.serial);
  if (source == nullptr) source = open(request_.source, request_.source_id, "s3:GetObject");
  if (source == nullptr) return check_write_conditions();
  object.bytes = source->bytes;
  object.etag_is_digest = source->etag_is_digest;
  if (source->etag_is_digest) object.etag = source->etag;
  if (is_s3()) check_customer_key(source->sses, request_.source_sse);
  if (!is_s3()) object.sses = kept_encryption(*source);
  hide_digest(object);
  if (!request_.tag) object.tag = source->tag;
  // Copied tags may need the rights to read and to write tags.
  const bool copies_tag = !request_.tag && !source->tag.empty();
  may_refuse_if(copies_tag && request_.who != Requester::kRoot, Status::kDenied);
  if (request_.via == Interface::kNative) {  // a native copy or move keeps owner and ACL
    object.owner = source->owner;
    object.acl = source->acl;
  }
  if (moves) {
    object.made = source->made;
    object.writers = std::exchange(after_.keys[request_.source].versions.front().writers, {});
  }
  if (moves) delete_current(request_.source, false);
  answer_.marker.reset();
  store(std::move(object));
}

void Evaluation::remove() {
  const std::string& key = request_.key;
  require_right(request_.id.empty() ? "s3:DeleteObject" : "s3:DeleteObjectVersion");
  const Version* version = request_.id.empty() ? before_.live(key) : before_.find(key, request_.id);
  const RightsVerdict bypass = right("s3:BypassGovernanceRetention", key, nullptr);
  may_refuse_if(request_.bypass && bypass != RightsVerdict::kYes, Status::kDenied);
  need_to_compare(version, request_.id.empty() ? "s3:GetObject" : "s3:GetObjectVersion");
  if (version != nullptr) {
    check_etag(*version, request_.if_match, true, Status::kConditionFailed);
    check_etag(*version, request_.if_none_match, false, Status::kConditionFailed);
    const uint64_t length = version->bytes.length();
    refuse_if(request_.if_length.value_or(length) != length || request_.if_ancient,
              Status::kConditionFailed);
  }
  if (version == nullptr && !request_.if_match.empty()) {
    for (const Status status : {Status::kNoSuchKey, Status::kConditionFailed}) {
      may_refuse_if(true, status);
      refuse_if(request_.id.empty(), status);
    }
    return;
  }
  if (request_.id.empty()) {
    const bool of_tree = request_.verb == Verb::kRemoveTree;
    // REST does not tell that a file is missing to a user who may not see it.
    const bool missing = version == nullptr && !is_s3() && !of_tree;
    may_refuse_if(missing, Status::kNoSuchKey);
    refuse_if(missing && request_.who == Requester::kRoot, Status::kNoSuchKey);
    // A removed tree is one entry in the real trash. The model's trash omits such entries.
    if (version != nullptr || !of_tree) delete_current(key, site_.trash && !of_tree);
    return;
  }
  if (version == nullptr) return;
  check_unlocked(before_.finished(*version), request_.bypass && bypass == RightsVerdict::kYes);
  answer_.marker = version->marker;
  answer_.id = version->id;
  after_.erase(key, request_.id);
}

void Evaluation::label() {
  const Verb verb = request_.verb;
  std::string_view action = "s3:PutObjectAcl";
  if (verb == Verb::kSetTag)
    action = request_.tag == "" ? "s3:DeleteObjectTagging" : "s3:PutObjectTagging";
  if (verb == Verb::kSetRetention) action = "s3:PutObjectRetention";
  if (verb == Verb::kSetLegalHold) action = "s3:PutObjectLegalHold";
  const bool locks = verb == Verb::kSetRetention || verb == Verb::kSetLegalHold;
  refuse_if(locks && !before_.object_lock, Status::kInvalid);
  if (verb == Verb::kSetAcl) check_acl_allowed();
  if (request_.bypass)
    may_refuse_if(
        right("s3:BypassGovernanceRetention", request_.key, nullptr) != RightsVerdict::kYes,
        Status::kDenied);
  const Version* found = open(request_.key, request_.id, action);
  if (found == nullptr) return;
  Version& version =
      *std::ranges::find(after_.keys[request_.key].versions, found->id, &Version::id);
  if (verb == Verb::kSetTag) version.tag = request_.tag.value_or("");
  if (verb == Verb::kSetAcl) version.acl = request_.acl;
  if (verb == Verb::kSetLegalHold) version.legal_hold = request_.legal_hold;
  if (verb == Verb::kSetRetention) set_retention(version);
}

// Extending a retention is always allowed. Other changes need the version to be deletable.
void Evaluation::set_retention(Version& version) {
  version.retention = before_.finished(version).retention;
  version.promised = LockMode::kNone;
  const Retention& asked = request_.retention;
  if (asked.mode != version.retention.mode || asked.until < version.retention.until) {
    const RightsVerdict bypass = right("s3:BypassGovernanceRetention", request_.key, nullptr);
    const Version retained{.retention = version.retention};
    const bool tightens =
        asked.mode == LockMode::kCompliance && asked.until >= version.retention.until;
    const bool bypasses = request_.bypass && bypass == RightsVerdict::kYes;
    if (tightens)
      may_refuse_if(is_locked(retained, Instant(), bypasses), Status::kDenied);
    else
      check_unlocked(retained, bypasses);
  }
  version.retention = asked;
}

}  // namespace dogfs::sim::model
