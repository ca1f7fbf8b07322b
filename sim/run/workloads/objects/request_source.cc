// How a RequestSource picks its features and learns from answers. See request_generator.cc for the
// rest.

#include "sim/run/workloads/objects/request_source.h"

#include <algorithm>

#include "sim/run/workloads/objects/random_policies.h"
#include "sim/run/workloads/objects/random_settings.h"

namespace dogfs::sim {

RequestSource::RequestSource(Random random, const SourceOptions& options)
    : options_(options), keys_(generate_keys(random, options.keys)) {
  using model::Verb;
  const bool any = !options.old_cluster;
  if (random.chance(1, 4)) owner_ = model::Requester::kRoot;
  const uint64_t versioned_of_6 = options.trash ? 3 : 4;  // versions keep files out of the trash
  versions_ = random.chance(any ? versioned_of_6 : 5, 6);
  locks_ = versions_ && random.chance(1, 4);
  suspends_ = versions_ && random.chance(1, 2);
  lifecycle_ = any && options.lifecycles && random.chance(1, 4);
  shared_ = random.chance(2, 5);
  quota_ = any && random.chance(1, 6);
  if (quota_ && std::ranges::count(keys_, "d/e") == 0) keys_.back() = "d/e";
  files_ = random.chance(1, 2);
  uploads_ = !any || options.large_parts > 0 || random.chance(1, 2);

  opening_.push_back(
      {.verb = Verb::kCreateBucket, .who = owner_, .object_lock = locks_ && random.chance(3, 4)});
  if (versions_ && random.chance(2, 3))
    opening_.push_back({.verb = Verb::kSetVersioning, .versioning = model::Versioning::kEnabled});
  // An old cluster has little time before its upgrade, and keeps null versions in another way.
  if (!any && suspends_ && random.chance(2, 3))
    opening_.push_back({.verb = Verb::kSetVersioning, .versioning = model::Versioning::kSuspended});
  if (lifecycle_)
    opening_.push_back({.verb = Verb::kSetLifecycle, .lifecycle = generate_lifecycle(random)});
  if (shared_)
    opening_.push_back({.verb = Verb::kSetPolicy, .policy = generate_bucket_policy(random)});
  encrypts_ = any && options.encryption && random.chance(1, 3);
}

void RequestSource::learn(const model::Exchange& exchange) {
  using model::Verb;
  const auto& [request, answer, began, ended, client] = exchange;
  if (exchange.open()) return;
  if (opened_ < opening_.size() && request.verb == opening_[opened_].verb) ++opened_;
  if (answer.status == model::Status::kNoSuchBucket && opened_ == opening_.size()) opened_ = 0;
  if (request.verb >= Verb::kBeginUpload && request.verb <= Verb::kAbort) learn_upload(exchange);
  if (answer.status != model::Status::kDone) return;
  if (request.verb >= Verb::kList && request.verb <= Verb::kListUploads) learn_listing(exchange);
  if (answer.sses.any() && answer.etag && request.verb != Verb::kPutPart)
    customer_keys_[request.key] = model::customer_key_of(answer.sses);
  if (request.verb == Verb::kListTrash) trash_ = answer.items;
  if (request.verb == Verb::kDeleteBucket) winding_up_ = false;
  if (request.verb != Verb::kBeginUpload && request.verb != Verb::kPutPart &&
      (answer.etag || answer.marker))
    remember(request.key, answer.id.value_or(""), answer.etag.value_or(""));
}

void RequestSource::remember(const std::string& key, const std::string& id,
                             const std::string& etag) {
  constexpr size_t kRemembered = 12;
  if (!etag.empty()) etags_[key] = etag;
  if (id.empty()) return;
  std::erase_if(versions_seen_, [&](const auto& item) { return item.key == key && item.id == id; });
  versions_seen_.push_back({.key = key, .id = id});
  if (versions_seen_.size() > kRemembered) versions_seen_.pop_front();
}

void RequestSource::learn_listing(const model::Exchange& exchange) {
  const auto& [request, answer, began, ended, client] = exchange;
  if (request.verb == model::Verb::kListVersions) {
    last_listing_ = answer.items;
    for (const model::ListingItem& item : answer.items)
      if (item.latest) remember(item.key, item.id, item.etag);
  }
  if (!answer.more || (answer.items.empty() && answer.prefixes.empty())) return;
  model::Request page = request;
  page.token = answer.token;
  page.after = answer.prefixes.empty() ? "" : answer.prefixes.back();
  page.id.clear();
  if (!answer.items.empty() && answer.items.back().key > page.after) {
    page.after = answer.items.back().key;
    page.id = answer.items.back().id;
  }
  next_page_ = std::move(page);
}

// Tracks multipart uploads. Finished uploads stay known for a while, to generate late requests.
void RequestSource::learn_upload(const model::Exchange& exchange) {
  constexpr size_t kRemembered = 3;
  const auto& [request, answer, began, ended, client] = exchange;
  const auto upload = std::ranges::find(uploads_seen_, request.id, &KnownUpload::id);
  if (answer.status == model::Status::kNoSuchUpload && upload != uploads_seen_.end())
    uploads_seen_.erase(upload);
  else if (upload != uploads_seen_.end())
    upload->can_join =
        answer.status == model::Status::kDone && request.verb == model::Verb::kPutPart &&
        (request.part == 1 ? request.content.length >= model::kPartBytesMin : upload->can_join);
  if (answer.status != model::Status::kDone) return;
  if (request.verb == model::Verb::kBeginUpload) {
    uploads_seen_.push_back({request.key, answer.id.value_or(""), request.checksum,
                             model::customer_key_of(sse_set_of(request.sse))});
    if (uploads_seen_.size() > kRemembered) uploads_seen_.pop_front();
  } else if (request.verb == model::Verb::kPutPart && upload != uploads_seen_.end()) {
    upload->parts[request.part] = request.parts.front();
    if (is_customer(request.sse)) upload->parts[request.part].keyed_etag = answer.etag.value_or("");
  }
}

}  // namespace dogfs::sim
