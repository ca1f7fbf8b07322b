// How a RequestSource generates one request.

#include <algorithm>
#include <utility>

#include "core/s3/checksums/digest.h"
#include "sim/run/workloads/objects/random_policies.h"
#include "sim/run/workloads/objects/random_settings.h"
#include "sim/run/workloads/objects/request_source.h"

namespace dogfs::sim {

class RequestSource::RequestGenerator {
  using Interface = model::Interface;
  using Verb = model::Verb;

 public:
  RequestGenerator(RequestSource& source, Random random, Instant now)
      : source_(source), random_(random), now_(now) {}

  RequestStep step() && {
    if (source_.opened_ < source_.opening_.size()) return {{source_.opening_[source_.opened_]}};
    if (source_.winding_up_ && random_.chance(7, 8)) return {{begin_teardown()}};
    request_.who = caller();
    request_.key = pick_from(random_, source_.keys_);
    (this->*(source_.replaced_ ? &RequestGenerator::race_with_part : kind()))();
    if (step_.requests.empty()) step_.requests.push_back(std::move(request_));
    return std::move(step_);
  }

 private:
  using Kind = void (RequestGenerator::*)();

  Kind kind() {
    const RequestSource& s = source_;
    const bool can_join = std::ranges::any_of(s.uploads_seen_, &KnownUpload::can_join);
    const bool files = s.files_ && !s.options_.old_cluster;
    // Favours trash requests in the few buckets in which a restore over REST can be tested.
    const uint32_t restores = s.shared_ || s.owner_ == model::Requester::kRoot ? 12 : 48;
    const std::pair<Kind, uint32_t> weights[] = {
        {&RequestGenerator::put, 16},
        {&RequestGenerator::get, 10},
        {&RequestGenerator::copy, 4},
        {&RequestGenerator::remove, 8},
        {&RequestGenerator::remove_many, 1},
        {&RequestGenerator::label, s.shared_ ? 6 : 3},
        {&RequestGenerator::list, 8},
        {&RequestGenerator::list_all, 5},
        {&RequestGenerator::configure, s.shared_ || s.suspends_ || s.quota_ ? 5 : 2},
        {&RequestGenerator::configure_encryption, s.encrypts_ ? 4 : 0},
        {&RequestGenerator::lock, s.locks_ ? 10 : 0},
        {&RequestGenerator::upload, s.uploads_ ? 18 : 0},
        {&RequestGenerator::join_parts, can_join ? 200 : 0},
        {&RequestGenerator::file_command, files ? 24 : 0},
        {&RequestGenerator::tree_command, files && !s.quota_ ? 3 : 0},
        {&RequestGenerator::trash,
         s.options_.trash && !s.options_.old_cluster ? (s.versions_ ? 2 : restores) : 0},
        {&RequestGenerator::unsupported, 1}};
    uint64_t total = 0;
    for (const auto& [kind, weight] : weights) total += weight;
    uint64_t rest = random_.below(total);
    for (const auto& [kind, weight] : weights) {
      if (rest < weight) return kind;
      rest -= weight;
    }
    std::unreachable();
  }

  bool one_in(uint64_t count) { return random_.chance(1, count); }

  model::Requester caller() {
    if (source_.shared_ && !one_in(4))
      return static_cast<model::Requester>(random_.below(model::kCallers));
    return one_in(3) ? model::Requester::kRoot : source_.owner_;
  }

  model::Request begin_teardown() {
    std::vector<model::ListingItem>& left = source_.last_listing_;
    if (left.empty()) return {.verb = one_in(2) ? Verb::kDeleteBucket : Verb::kListVersions};
    const model::ListingItem item = left.back();
    left.pop_back();
    return {.verb = Verb::kDelete, .key = item.key, .id = item.id, .bypass = source_.locks_};
  }

  void name_version(std::string& key, std::string& id) {
    if (source_.versions_seen_.empty()) return;
    const model::ListingItem item = one_in(3) && !source_.last_listing_.empty()
                                        ? pick_from(random_, source_.last_listing_)
                                        : pick_from(random_, source_.versions_seen_);
    key = item.key;
    id = item.id;
  }
  void maybe_name_version() {
    if (one_in(source_.versions_ ? 2 : 8)) name_version(request_.key, request_.id);
  }

  std::string known_etag() {
    const auto found = source_.etags_.find(request_.key);
    return found == source_.etags_.end() ? std::string(32, '0') : found->second;
  }
  // Often a list, in which `etag` has any place among ETags that no object has.
  std::string etag_list(std::string etag) {
    for (uint64_t left = random_.below(3); left > 0; --left) {
      const std::string other(32, static_cast<char>('0' + left));
      etag = one_in(2) ? etag + ',' + other : other + ',' + etag;
    }
    return etag;
  }
  void maybe_write_condition() {
    if (one_in(6))
      request_.if_none_match = "*";
    else if (one_in(4))
      request_.if_match = etag_list(known_etag());
    else if (one_in(5))
      request_.if_none_match = etag_list(one_in(2) ? known_etag() : std::string(32, 'f'));
  }

  void fill(uint64_t size) {
    request_.content_number = random_.next();
    step_.bytes = make_bytes(size, request_.content_number);
    request_.content = content_of(step_.bytes.text());
    request_.etag = s3::to_hex(s3::Digest::of(s3::Algorithm::kMd5, step_.bytes.text()));
    maybe_pause();
  }
  uint64_t size() {
    const uint64_t most = source_.options_.size_max;
    if (source_.lifecycle_ && one_in(6))
      return std::min(most, random_.between(1, 3) * kLifecycleSizeStep);
    return one_in(12) ? 0 : random_.between(1, one_in(4) ? most : std::min<uint64_t>(most, 2000));
  }
  void maybe_pause() {
    if (one_in(12)) step_.pause = std::chrono::milliseconds(random_.between(10, 1500));
  }

  model::Retention retention() {
    using std::chrono::seconds;
    const auto mode = one_in(3) ? model::LockMode::kCompliance : model::LockMode::kGovernance;
    if (source_.options_.short_retentions && one_in(2))
      return {mode, std::chrono::ceil<seconds>(now_) + seconds(random_.between(2, 4))};
    return {mode, Instant(std::chrono::days(one_in(2) ? 3 : 10))};
  }
  void maybe_labels() {
    if (one_in(3)) request_.tag = generate_tag(random_);
    if (source_.shared_ && one_in(3)) request_.acl = static_cast<model::Acl>(random_.below(4));
    if (one_in(source_.locks_ ? 3 : 60)) request_.retention = retention();
    request_.legal_hold = source_.locks_ && one_in(8);
    if (source_.encrypts_ && one_in(2))
      request_.sse = static_cast<model::Sse>(random_.between(1, 4));
  }

  // Usually returns the SSE-C key that the object needs, as far as that is known.
  model::Sse offered_key(model::Sse needed) {
    constexpr model::Sse kKeys[] = {model::Sse::kNone, model::Sse::kCustomerA,
                                    model::Sse::kCustomerB};
    return source_.encrypts_ && one_in(5) ? pick_from(random_, kKeys) : needed;
  }
  model::Sse offered_key(const std::string& key) {
    const auto found = source_.customer_keys_.find(key);
    return offered_key(found == source_.customer_keys_.end() ? model::Sse::kNone : found->second);
  }

  void configure_encryption() {
    request_.key.clear();
    request_.verb = one_in(4) ? Verb::kGetEncryption : Verb::kSetEncryption;
    if (request_.verb == Verb::kGetEncryption) return;
    request_.sse = static_cast<model::Sse>(random_.below(3));
    request_.enables = request_.sse != model::Sse::kNone && one_in(5);
  }

  void put() {
    request_.verb = Verb::kPut;
    fill(size());
    request_.checksum = one_in(3);
    request_.bad_digest = one_in(30);
    maybe_labels();
    maybe_write_condition();
  }

  void get() {
    request_.verb = one_in(4) ? Verb::kHead : Verb::kGet;
    maybe_name_version();
    if (one_in(4))
      (one_in(2) ? request_.if_match : request_.if_none_match) = etag_list(known_etag());
    if (request_.verb == Verb::kGet && one_in(6)) request_.length = random_.between(1, 3000);
    request_.sse = offered_key(request_.key);
    maybe_pause();
  }

  void copy() {
    request_.verb = Verb::kCopy;
    request_.source = pick_from(random_, source_.keys_);
    if (one_in(3)) name_version(request_.source, request_.source_id);
    if (may_restore_version() && one_in(2)) return restore_version();
    request_.source_sse = offered_key(request_.source);
    maybe_labels();
    maybe_write_condition();
  }

  bool may_restore_version() const {
    return !request_.source_id.empty() && is_plain_key(request_.source) &&
           request_.who != model::Requester::kAnonymous && !source_.options_.old_cluster;
  }
  // REST restores a version as a copy onto its own key.
  void restore_version() {
    request_.via = Interface::kRest;
    request_.key = request_.source;
  }

  void remove() {
    request_.verb = Verb::kDelete;
    maybe_name_version();
    request_.bypass = source_.locks_ && one_in(2);
    if (!request_.id.empty() || !one_in(3)) return;
    request_.if_match = one_in(3) ? "*" : etag_list(known_etag());
    request_.if_ancient = one_in(6);
    for (const model::ListingItem& item : source_.last_listing_)
      if (item.key == request_.key && item.latest && one_in(2))
        request_.if_length = item.length + (one_in(3) ? 1 : 0);
  }

  void remove_many() {
    request_.verb = Verb::kDelete;
    for (int i = 0; i < 3; ++i) {
      request_.key = pick_from(random_, source_.keys_);
      request_.id.clear();
      maybe_name_version();
      if (std::ranges::count(step_.requests, request_.key, &model::Request::key) == 0)
        step_.requests.push_back(request_);
    }
  }

  void label() {
    maybe_name_version();
    request_.verb = one_in(2) ? Verb::kGetTag : Verb::kSetTag;
    if (source_.shared_ && one_in(3)) request_.verb = Verb::kSetAcl;
    if (request_.verb == Verb::kSetTag) request_.tag = one_in(4) ? "" : generate_tag(random_);
    if (request_.verb == Verb::kSetAcl) request_.acl = static_cast<model::Acl>(random_.below(4));
  }

  void lock() {
    maybe_name_version();
    if (one_in(3)) {
      request_.verb = Verb::kGetLock;
      request_.sse = offered_key(request_.key);
      request_.who = model::Requester::kRoot;
    } else if (one_in(3)) {
      request_.verb = Verb::kSetLegalHold;
      request_.legal_hold = one_in(3);
    } else {
      request_.verb = Verb::kSetRetention;
      request_.bypass = one_in(2);
      if (!one_in(5)) request_.retention = retention();
    }
  }

  void list() {
    if (source_.next_page_ && !one_in(4)) {
      request_ = *std::exchange(source_.next_page_, std::nullopt);
      return;
    }
    constexpr std::string_view kDelimiters[] = {"", "", "", "/", "/", "/", "b", "//"};
    const std::string key = std::exchange(request_.key, "");
    request_.verb = one_in(source_.versions_ ? 3 : 1) ? Verb::kList : Verb::kListVersions;
    if (source_.uploads_ && one_in(4)) request_.verb = Verb::kListUploads;
    request_.prefix = one_in(6) ? key : generate_prefix(random_);
    request_.delimiter = pick_from(random_, kDelimiters);
    if (!one_in(4)) request_.limit = static_cast<uint32_t>(random_.between(1, 3));
    if (one_in(4)) request_.after = pick_from(random_, source_.keys_);
    if (request_.verb == Verb::kListVersions && one_in(3))
      name_version(request_.after, request_.id);
  }

  void list_all() {
    request_ = {.verb = source_.uploads_ && one_in(4) ? Verb::kListUploads : Verb::kListVersions};
  }

  void configure() {
    const RequestSource& s = source_;
    request_.key.clear();
    if (s.quota_ && one_in(2)) {
      request_ = {.verb = Verb::kSetQuota, .via = Interface::kNative};
      request_.may_lack_path = one_in(2);
      request_.prefix = request_.may_lack_path ? "d/" : "";
      request_.length = random_.below(6 * std::min<uint64_t>(s.options_.size_max, 2000));
    } else if (s.locks_ && one_in(2)) {
      request_.verb = Verb::kSetDefaultRetention;
      request_.retention.mode = static_cast<model::LockMode>(random_.below(3));
    } else if (s.lifecycle_ && one_in(3)) {
      request_.verb = Verb::kSetLifecycle;
      if (!one_in(6)) request_.lifecycle = generate_lifecycle(random_);
    } else if (s.shared_ && one_in(5)) {
      request_.verb = one_in(2) ? Verb::kSetOwnership : Verb::kSetPublicAccessBlock;
      request_.enables = one_in(2);
    } else if (s.shared_ && one_in(3)) {
      request_.verb = Verb::kSetBucketAcl;
      request_.acl = static_cast<model::Acl>(random_.below(4));
    } else if (s.shared_ && !one_in(3)) {
      request_.verb = Verb::kSetPolicy;
      if (!one_in(6)) request_.policy = generate_bucket_policy(random_);
    } else if (s.versions_ && !one_in(4)) {
      request_.verb = Verb::kSetVersioning;
      request_.versioning =
          s.suspends_ && one_in(2) ? model::Versioning::kSuspended : model::Versioning::kEnabled;
    } else if (one_in(3)) {
      request_ = {.verb = Verb::kListBuckets,
                  .who = static_cast<model::Requester>(random_.below(3))};
    } else {
      request_.verb = one_in(2) ? Verb::kGetVersioning : Verb::kDeleteBucket;
    }
  }

  void upload() {
    if (source_.uploads_seen_.empty() || one_in(5)) {
      request_.verb = Verb::kBeginUpload;
      request_.checksum = one_in(3);
      return maybe_labels();
    }
    const KnownUpload known = pick_from(random_, source_.uploads_seen_);
    if (!one_in(20)) request_.key = known.key;
    request_.id = known.id;
    if (one_in(5))
      request_.verb = one_in(source_.shared_ ? 4 : 2) ? Verb::kListParts : Verb::kAbort;
    else if (known.parts.empty() || one_in(known.parts.size() == 1 ? 2 : 4))
      put_part(known);
    else
      complete(known);
  }

  void put_part(const KnownUpload& known) {
    request_.verb = Verb::kPutPart;
    request_.part = known.parts.size() == 1 && (known.can_join || one_in(2)) ? 2 : 1;
    request_.checksum = known.checksum;
    request_.sse = offered_key(known.customer_key);
    if (known.parts.contains(request_.part)) source_.replaced_ = known;
    const bool large = request_.part == 1 && source_.options_.large_parts > 0;
    source_.options_.large_parts -= large ? 1 : 0;
    if (large) act_rightly_on(known);
    fill(large ? model::kPartBytesMin : size());
    model::NamedPart& named =
        request_.parts.emplace_back(model::NamedPart{request_.part, request_.etag});
    if (known.checksum)
      named.crc32 = s3::to_base64(s3::Digest::of(s3::Algorithm::kCrc32, step_.bytes.text()));
  }

  // Large parts are costly and therefore few, so their requests avoid needless refusals.
  void act_rightly_on(const KnownUpload& known) {
    request_.who = model::Requester::kRoot;
    request_.key = known.key;
    request_.id = known.id;
    request_.sse = known.customer_key;
  }

  // Only an upload with a large first part can become an object of several parts.
  void join_parts() {
    const KnownUpload known = *std::ranges::find_if(source_.uploads_seen_, &KnownUpload::can_join);
    known.parts.size() == 1 ? put_part(known) : complete(known);
    act_rightly_on(known);
  }

  void race_with_part() {
    const KnownUpload known = *std::exchange(source_.replaced_, std::nullopt);
    request_.key = known.key;
    request_.id = known.id;
    step_.delay = std::chrono::microseconds(random_.below(6000));
    complete(known);
  }

  void complete(const KnownUpload& known) {
    request_.verb = Verb::kComplete;
    request_.sse = offered_key(known.customer_key);
    std::string digests;
    for (const auto& [number, part] : known.parts) {
      if (number > 1 && !known.can_join && one_in(2)) break;
      request_.parts.push_back(part);
      for (size_t at = 0; at < part.etag.size(); at += 2)
        digests += static_cast<char>(std::stoi(part.etag.substr(at, 2), nullptr, 16));
    }
    request_.etag = fmt::format("{}-{}", s3::to_hex(s3::Digest::of(s3::Algorithm::kMd5, digests)),
                                request_.parts.size());
    maybe_write_condition();
  }

  // Whether the path of the key can be a directory.
  bool has_keys_below(const std::string& key) const {
    return std::ranges::any_of(
        source_.keys_, [&](const std::string& other) { return other.starts_with(key + '/'); });
  }
  // Picks a key that is a plain path, or "" if none is. With `file`, it is never a directory.
  std::string plain_key(bool file) {
    std::vector<std::string> keys = source_.keys_;
    std::erase_if(keys, [&](const std::string& key) {
      return !is_plain_key(key) || (file && has_keys_below(key)) || key == request_.key;
    });
    return keys.empty() ? "" : pick_from(random_, keys);
  }

  void file_command() {
    constexpr Verb kVerbs[] = {Verb::kPut,      Verb::kPut,         Verb::kGet,
                               Verb::kCopy,     Verb::kMove,        Verb::kDelete,
                               Verb::kTruncate, Verb::kConcatenate, Verb::kOpenAppend};
    const Verb verb = pick_from(random_, kVerbs);
    const bool has_source =
        verb == Verb::kCopy || verb == Verb::kMove || verb == Verb::kConcatenate;
    request_.key.clear();
    request_.key = plain_key(verb == Verb::kDelete);
    if (has_source) request_.source = plain_key(true);
    // Encrypted files allow no appends, and can be concatenated only with equally encrypted files.
    if (source_.encrypts_ && verb >= Verb::kConcatenate) return list_all();
    // Lists instead if no key fits, or for an append under a quota, which counts appends late.
    if (request_.key.empty() || (has_source && request_.source.empty()) ||
        (verb == Verb::kOpenAppend && source_.quota_))
      return list_all();
    request_.verb = verb;
    // Avoids REST where the model differs: REST copies or moves into a directory at the target, and
    // its move of plain bytes in an encrypted bucket is not atomic.
    const bool rest = verb < (source_.encrypts_ ? Verb::kMove : Verb::kTruncate) &&
                      !(has_source && has_keys_below(request_.key)) &&
                      request_.who != model::Requester::kAnonymous && one_in(3);
    request_.via = rest ? Interface::kRest : Interface::kNative;
    if (!rest) request_.who = model::Requester::kRoot;
    const bool makes = verb == Verb::kPut || verb == Verb::kCopy || verb == Verb::kMove;
    // A concatenation may be refused, too, since small and large files cannot be joined.
    request_.may_lack_path = has_keys_below(request_.key) || verb == Verb::kConcatenate ||
                             (makes && request_.key.contains('/'));
    if (makes && one_in(5)) request_.if_none_match = "*";
    if (rest && verb == Verb::kDelete && one_in(2))
      request_.if_none_match = etag_list(one_in(3) ? known_etag() : std::string(32, 'f'));
    if (verb == Verb::kPut) fill(size());
    if (verb == Verb::kOpenAppend) fill(random_.between(1, 500));
    if (verb == Verb::kTruncate) request_.length = random_.between(1, 600);
  }

  void tree_command() {
    const std::string key = request_.key;
    request_ = {.via = Interface::kNative, .may_lack_path = true};
    if (key.ends_with('/') && is_plain_key(key.substr(0, key.size() - 1))) {
      request_.verb = Verb::kMakeDirectory;
      request_.key = key;
      return;
    }
    // Skips buckets with object locks or unmigrated versions, where a tree's move is not atomic.
    if (one_in(2) && !source_.locks_ && !source_.began_old_ && source_.unused_name_ <= 'z') {
      request_.verb = Verb::kMoveTree;
      request_.source = "d/";
      request_.key = {source_.unused_name_++, '/'};
      return;
    }
    request_.verb = Verb::kRemoveTree;
    request_.source = "d";
    for (const std::string& below : source_.keys_) {
      request_.key = below;
      if (below.starts_with("d/")) step_.requests.push_back(request_);
    }
    if (step_.requests.empty()) list_all();
  }

  void trash() {
    request_ = {.verb = Verb::kListTrash, .via = Interface::kNative};
    std::string key = plain_key(false);
    // Prefers a key without a slash, since only such keys are restored over REST.
    for (int i = 0; i < 2 && key.contains('/'); ++i) key = plain_key(false);
    if (source_.trash_.empty() || key.empty() || one_in(3)) return;
    request_.verb = Verb::kRestore;
    request_.key = key;
    const model::ListingItem entry = pick_from(random_, source_.trash_);
    request_.id = entry.id;
    request_.if_none_match = "*";
    request_.may_lack_path = has_keys_below(key) || key.contains('/');
    // REST takes several steps where it makes directories, drops an ACL, or makes the bucket again
    // for the root key. The model knows only requests that happen at one moment.
    if (key.contains('/') || source_.shared_ || source_.owner_ == model::Requester::kRoot) return;
    if (!is_plain_key(entry.key) || one_in(8)) return;
    request_.via = Interface::kRest;
    request_.who = source_.owner_;
  }

  void unsupported() {
    request_.verb = Verb::kUnsupported;
    request_.content_number = random_.next();
  }

  RequestSource& source_;
  Random random_;
  const Instant now_;
  model::Request request_;
  RequestStep step_;
};

RequestStep RequestSource::next(Random random, Instant now) {
  return RequestGenerator(*this, random, now).step();
}

}  // namespace dogfs::sim
