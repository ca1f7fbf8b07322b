// The commands for files that S3 has no request for. In a bucket that keeps versions each of them
// makes a version.

#include <algorithm>
#include <utility>

#include "sim/check/s3/evaluation.h"

namespace dogfs::sim::model {

// Models a directory as an empty object, whose key ends with a slash.
void Evaluation::make_directory() {
  refuse_if(before_.live(request_.key) != nullptr, Status::kPathRefused);
  store(requested_object());
}

void Evaluation::rewrite() {
  const Verb verb = request_.verb;
  const Version* current = before_.live(request_.key);
  const Version* source = before_.live(request_.source);
  refuse_if(current == nullptr || (verb == Verb::kConcatenate && source == nullptr),
            Status::kNoSuchKey);
  if (!certain_.empty()) return;
  if (moment_.joins) {
    refuse_if(current->writers.empty(), Status::kNoSuchKey);
    Version& joined = after_.keys[request_.key].versions.front();
    joined.promised = std::max(joined.promised, before_.default_retention);
    joined.unfinished = joined.unfinished || joined.promised != LockMode::kNone;
    return joined.writers.push_back(request_.content_number);
  }
  Version object = *current;
  if (verb == Verb::kTruncate) {
    refuse_if(*request_.length > object.bytes.length(), Status::kInvalid);
    if (*request_.length >= object.bytes.length()) return;
    object.bytes.cut(*request_.length);
  }
  after_.keys[request_.key].versions.front().writers.clear();  // they move to the new version
  object.supersedes_writers = verb != Verb::kOpenAppend && !object.writers.empty();
  if (verb == Verb::kOpenAppend) object.writers.push_back(request_.content_number);
  if (verb == Verb::kConcatenate) {
    object.bytes.append(source->bytes);
    delete_current(request_.source, false);
  }
  const bool changed = object.bytes.length() != current->bytes.length();
  object.serial = moment_.serial;
  object.etag_when_opened = current->etag;
  object.wrong_etag = changed ? current->etag : "";
  object.etag = placeholder('e', moment_.serial);
  object.etag_is_digest = false;
  object.upload.clear();
  object.retention = {};
  object.legal_hold = false;
  store(std::move(object));
}

// Appends the record to the version that its writer opened, even if that was moved since.
void Evaluation::append() {
  const auto is_open = [this](const Version& version) {
    return has_item(version.writers, request_.content_number);
  };
  const auto extend = [&](Version& version) {
    if (!is_open(version)) return;
    version.bytes.append(Pieces(request_.content, request_.content_number));
    version.wrong_etag = is_placeholder(version.etag) ? version.etag_when_opened : version.etag;
    version.etag = placeholder('e', moment_.serial);
  };
  const Version* current = before_.live(request_.key);
  may_refuse_if(current == nullptr || !is_open(*current) || current->supersedes_writers,
                Status::kNoSuchKey);
  may_refuse_if(current != nullptr && is_locked(*current, Instant(), false), Status::kDenied);
  for (auto& [key, state] : after_.keys) std::ranges::for_each(state.versions, extend);
  for (Trashed& entry : after_.trash) extend(entry.object);
}

// Models a directory's rename: all versions move, but multipart uploads stay at their old keys.
void Evaluation::move_tree() {
  for (const auto& [key, state] : before_.keys) {
    if (!key.starts_with(request_.source)) continue;
    after_.keys[request_.key + key.substr(request_.source.size())] = {
        state.versions, {}, state.ids};
    after_.keys[key].versions.clear();
  }
}

void Evaluation::restore() {
  const auto entry = std::ranges::find(after_.trash, request_.id, &Trashed::id);
  refuse_if(entry == after_.trash.end(), Status::kNoSuchKey);
  if (entry == after_.trash.end()) return;
  Version object = std::move(entry->object);
  after_.trash.erase(entry);
  require_right(right_to(site_, before_,
                         {.who = request_.who,
                          .action = "s3:PutObject",
                          .key = request_.key,
                          .request_tag = object.tag}));
  // A user may be unable to read the trash entry, and does not see those of an earlier bucket.
  may_refuse_if(request_.who != Requester::kRoot, Status::kDenied);
  may_refuse_if(request_.who != Requester::kRoot, Status::kNoSuchKey);
  object.serial = moment_.serial;
  object.sses = kept_encryption(object);
  if (!object.etag_is_digest) object.etag = placeholder('e', moment_.serial);
  store(std::move(object));
}

}  // namespace dogfs::sim::model
