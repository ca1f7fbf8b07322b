#include "sim/check/s3/evaluation.h"

#include <algorithm>
#include <utility>

#include "sim/check/s3/expirations.h"

namespace dogfs::sim::model {
namespace {

// Returns the policy action that replaces `action` when the request has a version id.
std::string action_on_version(std::string_view action) {
  std::string text(action);
  if (action.contains("Retention") || action.contains("LegalHold")) return text;
  constexpr std::string_view kObject = "Object";
  return text.insert(text.find(kObject) + kObject.size(), "Version");
}

// HEAD, REST and native commands have fewer error codes than other requests.
Status status_for_interface(const Request& request, Status status) {
  const bool missing = status == Status::kNoSuchBucket || status == Status::kNoSuchVersion;
  if (request.verb == Verb::kHead && missing) return Status::kNoSuchKey;
  const bool of_path =
      missing || status == Status::kNoSuchKey || status == Status::kConditionFailed;
  return request.via != Interface::kS3 && of_path ? Status::kPathRefused : status;
}

}  // namespace

ExpectedResult Evaluation::rule() && {
  const Verb verb = request_.verb;
  if (before_.exists || verb == Verb::kCreateBucket || verb == Verb::kListTrash ||
      verb == Verb::kListBuckets || verb == Verb::kAppend)
    dispatch();
  else
    refuse_if(verb != Verb::kRemoveTree, Status::kNoSuchBucket);
  // These refusals do not depend on the bucket's state.
  refuse_if(verb == Verb::kUnsupported, Status::kNotImplemented);
  refuse_if(request_.bad_digest, Status::kBadDigest);
  may_refuse_if(request_.may_lack_path, Status::kPathRefused);
  may_refuse_if(
      !before_.exists && request_.via == Interface::kRest && request_.who != Requester::kRoot,
      Status::kDenied);
  const Retention& retention = request_.retention;
  may_refuse_if(retention.until != Instant() && retention.until <= moment_.latest + 1s,
                Status::kInvalid);

  ExpectedResult ruling;
  ruling.may_succeed = certain_.empty();
  if (request_.overdue && !expirations(site_, before_, kNever, Instant()).empty())
    ruling.may_succeed = false;
  certain_.merge(possible_);
  for (const Status status : certain_)
    ruling.refusals.insert(status_for_interface(request_, status));
  ruling.after = std::move(after_);
  ruling.answers = std::move(pages_);
  if (ruling.answers.empty()) ruling.answers.push_back(std::move(answer_));
  ruling.bytes = std::move(bytes_);
  return ruling;
}

void Evaluation::dispatch() {
  switch (request_.verb) {
    case Verb::kUnsupported:
      return may_refuse_if(request_.who != Requester::kRoot, Status::kDenied);
    case Verb::kCreateBucket: return create_bucket();
    case Verb::kDeleteBucket: return delete_bucket();
    case Verb::kGetVersioning:
    case Verb::kSetVersioning:
    case Verb::kSetDefaultRetention:
    case Verb::kSetPolicy:
    case Verb::kSetBucketAcl:
    case Verb::kSetOwnership:
    case Verb::kSetPublicAccessBlock:
    case Verb::kSetLifecycle:
    case Verb::kSetQuota: return configure();
    case Verb::kGetEncryption:
    case Verb::kSetEncryption: return configure_encryption();
    case Verb::kList:
    case Verb::kListVersions:
    case Verb::kListUploads: return list();
    case Verb::kListBuckets: return list_buckets();
    case Verb::kListTrash: return list_trash();
    case Verb::kGet:
    case Verb::kHead:
    case Verb::kGetTag:
    case Verb::kGetLock: return get();
    case Verb::kPut: return put();
    case Verb::kCopy: return moment_.joins ? read_ahead_of_copy() : copy();
    case Verb::kMove: return copy();
    case Verb::kDelete:
    case Verb::kRemoveTree: return remove();
    case Verb::kSetTag:
    case Verb::kSetAcl:
    case Verb::kSetRetention:
    case Verb::kSetLegalHold: return label();
    case Verb::kBeginUpload: return begin_upload();
    case Verb::kPutPart:
    case Verb::kListParts:
    case Verb::kComplete:
    case Verb::kAbort: return use_upload();
    case Verb::kMakeDirectory: return make_directory();
    case Verb::kTruncate:
    case Verb::kConcatenate:
    case Verb::kOpenAppend: return rewrite();
    case Verb::kAppend: return append();
    case Verb::kMoveTree: return move_tree();
    case Verb::kRestore: return restore();
  }
}

void Evaluation::refuse_if(bool certain, Status status) {
  if (certain) certain_.insert(status);
}

void Evaluation::may_refuse_if(bool possible, Status status) {
  if (possible) possible_.insert(status);
}

RightsVerdict Evaluation::right(std::string_view action, const std::string& key,
                                const Version* object) const {
  RightsQuestion question{.who = request_.who, .action = action, .key = key, .object = object};
  if (request_.tag) question.request_tag = *request_.tag;
  // A copy is authorized with the tag that it inherits from its source.
  const Version* source = source_read_ahead();
  if (source == nullptr) source = before_.find(request_.source, request_.source_id);
  if (!request_.tag && source != nullptr) question.request_tag = source->tag;
  // The steps of a multipart upload are authorized with the tag that it was begun with, and after
  // its completion with the tag of its object.
  const bool is_step = request_.verb == Verb::kPutPart || request_.verb == Verb::kComplete;
  const Version* current = before_.live(key);
  if (const Upload* upload = before_.find_upload(key, request_.id))
    question.request_tag = upload->object.tag;
  else if (is_step && current != nullptr && current->upload == request_.id)
    question.request_tag = current->tag;
  if (!request_.prefix.empty()) question.list_prefix = request_.prefix;
  return right_to(site_, before_, question);
}

const Version* Evaluation::source_read_ahead() const {
  const auto found = before_.sources_read.find(moment_.serial);
  return found == before_.sources_read.end() ? nullptr : &found->second;
}

void Evaluation::require_right(RightsVerdict right) {
  refuse_if(right == RightsVerdict::kNo, Status::kDenied);
  may_refuse_if(right == RightsVerdict::kUnspecified, Status::kDenied);
}

void Evaluation::require_right(std::string_view action, const Version* object) {
  require_right(right(action, request_.key, object));
}

// Returns the version that a request reads or labels. If none exists, refuses and returns null.
const Version* Evaluation::open(const std::string& key, const std::string& id,
                                std::string_view action) {
  const Version* version = before_.find(key, id);
  const bool there = version != nullptr && !version->marker;
  const RightsVerdict allowed = right(id.empty() ? std::string(action) : action_on_version(action),
                                      key, there ? version : nullptr);
  if (there) {
    require_right(allowed);
    return version;
  }
  // Only a caller who may list the bucket learns that an object is missing.
  const RightsQuestion listing{.who = request_.who, .action = "s3:ListBucket", .list_prefix = key};
  const bool lists = right_to(site_, before_, listing) == RightsVerdict::kYes;
  refuse_if(!lists || allowed != RightsVerdict::kYes, Status::kDenied);
  if (!lists && (allowed == RightsVerdict::kNo || action == "s3:GetObject")) return nullptr;
  refuse_if(id.empty(), Status::kNoSuchKey);
  refuse_if(!id.empty() && (version == nullptr || allowed != RightsVerdict::kYes),
            Status::kNoSuchVersion);
  const bool reads = action == "s3:GetObject";
  const bool copies = request_.verb == Verb::kCopy;
  const Status of_copy = is_s3() ? Status::kInvalid : Status::kNoSuchKey;
  if (version != nullptr && (!id.empty() || !reads))
    refuse_if(true, copies ? of_copy : Status::kDeleteMarker);
  return nullptr;
}

// An ETag that no answer has revealed yet may have any value.
void Evaluation::check_etag(const Version& object, const std::string& etag, bool must_match,
                            Status status) {
  if (etag.empty()) return;
  if (etag != "*" && is_placeholder(object.etag)) return may_refuse_if(true, status);
  const bool matches = etag == "*" || std::ranges::count(etags_in(etag), object.etag) > 0;
  refuse_if(matches != must_match, status);
}

// A change that names an ETag, a size or a time needs the right to read the object.
void Evaluation::need_to_compare(const Version* object, std::string_view action) {
  const auto names_etag = [](const std::string& header) {
    return !header.empty() && header != "*";
  };
  if (!names_etag(request_.if_match) && !names_etag(request_.if_none_match) &&
      !request_.if_length && !request_.if_ancient)
    return;
  if (object != nullptr && !object->marker) return require_right(action, object);
  may_refuse_if(request_.who != Requester::kRoot, Status::kDenied);
}

void Evaluation::check_write_conditions() {
  const Version* current = before_.live(request_.key);
  need_to_compare(current, "s3:GetObject");
  if (current == nullptr) return refuse_if(!request_.if_match.empty(), Status::kNoSuchKey);
  check_etag(*current, request_.if_match, true, Status::kConditionFailed);
  check_etag(*current, request_.if_none_match, false, Status::kConditionFailed);
}

// A locked version must be refused. An expired one may be, since the cluster's time can lag.
void Evaluation::check_unlocked(const Version& version, bool bypass) {
  refuse_if(is_locked(version, moment_.latest, bypass), Status::kDenied);
  may_refuse_if(is_locked(version, Instant(), bypass), Status::kDenied);
}

void Evaluation::check_acl_allowed() {
  refuse_if(before_.owner_enforced, Status::kInvalid);
  refuse_if(before_.blocks_public_acls && request_.acl != Acl::kPrivate, Status::kDenied);
}

// Call after applying the change. The cluster may refuse `added` bytes even if others are freed.
void Evaluation::check_quotas(uint64_t added) {
  for (const auto& [prefix, quota] : before_.quotas) {
    if (!request_.key.starts_with(prefix)) continue;
    const uint64_t used = before_.bytes_below(prefix);
    may_refuse_if(used + added > quota, Status::kQuotaExceeded);
    refuse_if(after_.bytes_below(prefix) > std::max(used, quota), Status::kQuotaExceeded);
  }
}

}  // namespace dogfs::sim::model
