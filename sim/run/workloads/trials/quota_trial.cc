// Quotas on the paths that make entries. Before each operation a directory gets a quota close to
// its use. An operation that succeeds must not take the directory beyond the quota. An operation
// that is refused is repeated without the quota, and must then go beyond it.

#include <array>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/labels.h"
#include "sim/run/workloads/objects/random_settings.h"
#include "sim/run/workloads/trials/trial_metadata.h"
#include "sim/run/workloads/trials/trials.h"

namespace dogfs::sim {
namespace {

class QuotaTrial {
 public:
  QuotaTrial(Random& random, Tally& tally)
      : random_(random),
        tally_(tally),
        metadata_(random, random.chance(1, 2) ? metadata::kAdmissionVersion
                                              : metadata::kLatestClusterVersion),
        keeps_versions_(random.chance(1, 3)) {}

  Result<> set_up() {
    metadata::CreateBucket bucket{.name = kBucket};
    if (keeps_versions_)
      set_label(bucket.labels, metadata::LabelKind::kXattr, metadata::kVersioningLabel, "Enabled");
    TRY_VOID(metadata_.require(std::move(bucket)));
    TRY_VOID(metadata_.require(metadata::MakeDirectory{.path = kLimited.back()}));
    return {};
  }

  Result<> step() {
    TRY(change, draw_change());
    const std::string directory = pick_from(random_, kLimited);
    TRY(before, metadata_.state().use(directory));
    metadata::Quota quota;
    if (random_.chance(2, 3))
      quota.entries = near(before.use.entries, 3);
    else
      quota.bytes = near(before.use.bytes, kBytesMax);
    TRY_VOID(metadata_.require(metadata::SetQuota{directory, quota}));
    auto answer = metadata_.apply(change.operation);
    TRY_VOID(metadata_.require(metadata::SetQuota{directory, {}}));
    const bool refused = !answer && answer.error().is(ErrorReason::kQuota);
    if (refused) answer = metadata_.apply(change.operation);
    TRY(after, metadata_.state().use(directory));
    const uint64_t most = quota.entries ? *quota.entries : *quota.bytes;
    const uint64_t had = quota.entries ? before.use.entries : before.use.bytes;
    const uint64_t has = quota.entries ? after.use.entries : after.use.bytes;
    // A delete marker needs no room, so that a full bucket can be cleared.
    const uint64_t marker = quota.entries && keeps_versions_ && change.deletes ? 1 : 0;
    // Before cluster version 20, a move or a completion made its directories without a check.
    const bool is_unchecked =
        quota.entries && change.moves && metadata_.state().settings().cluster_version < 20;
    if (refused) ++tally_["trials.quota_refusals"];
    // With versions, a delete marker and a new directory are charged for hidden directories, too.
    const bool is_estimate =
        change.moves ||
        (keeps_versions_ && (std::holds_alternative<metadata::DeleteObject>(change.operation) ||
                             std::holds_alternative<metadata::MakeDirectory>(change.operation)));
    const bool is_right = refused ? has > std::max(had, most) || is_estimate || !took_effect(answer)
                                  : has <= std::max(had, most) + marker || is_unchecked;
    if (is_right) return {};
    return disagreement("{} {} is {}, and takes {} from {} to {} {} with a quota of {}{}",
                        metadata::operation_name(change.operation), change.text,
                        refused ? "refused" : "allowed", directory, had, has,
                        quota.entries ? "entries" : "bytes", most,
                        keeps_versions_ ? ", with versions" : "");
  }

 private:
  static constexpr const char* kBucket = "pail";
  static constexpr std::array kLimited{"/", "/pail", "/pail/in"};
  static constexpr uint64_t kBytesMax = 6;

  struct Change {
    metadata::Operation operation;
    std::string text;
    bool deletes = false;  // a key
    // An object or parts. A quota gives no credit for the directories that they leave empty.
    bool moves = false;
  };

  static std::string path_of(const std::string& key) { return fmt::format("/{}/{}", kBucket, key); }
  static metadata::ObjectName name_of_key(const std::string& key) { return {{kBucket}, key}; }

  uint64_t near(uint64_t used, uint64_t room_max) {
    return used > 0 && random_.chance(1, 8) ? used - 1 : used + random_.below(room_max + 1);
  }

  std::string draw_key() {
    std::string key = random_.chance(1, 2) ? "in/" : "";
    for (uint64_t depth = random_.below(random_.between(1, 5)); depth > 0; --depth)
      key += pick_from(random_, std::array{"a/", "b/", "c/"});
    return key + pick_from(random_, std::array{"a", "f", "g"});
  }

  Result<Change> draw_change() {
    const std::string to = draw_key();
    const std::string from = keys_.empty() ? to : pick_from(random_, keys_);
    const std::string both = fmt::format("from {} to {}", from, to);
    const std::string content(random_.below(kBytesMax + 1), 'q');
    const metadata::ObjectWrite object{name_of_key(to)};
    keys_.push_back(to);
    switch (random_.below(14)) {
      case 0: return Change{metadata::PutInline{.path = path_of(to), .content = content}, to};
      case 1: return Change{metadata::PutInline{.path = path_of(from), .content = content}, from};
      case 2:
        return Change{metadata::MakeDirectory{
                          .path = path_of(to), .parents = true, .implied = random_.chance(1, 2)},
                      to};
      case 3: return Change{metadata::Copy{.from = path_of(from), .to = path_of(to)}, both};
      case 4: return Change{metadata::Rename{path_of(from), path_of(to)}, both, true};
      case 5: return Change{metadata::CopyObject{.from = name_of_key(from), .to = object}, both};
      case 6:
        return Change{metadata::CopyObject{.from = name_of_key(from), .to = object, .move = true},
                      both, true, true};
      case 7: return Change{metadata::DeleteObject{name_of_key(from)}, from, true};
      case 8: return Change{metadata::BeginMultipart{.name = object.name}, to};
      case 9: return draw_multipart(object);
      case 10:
        return Change{metadata::PutInline{.content = content,
                                          .object = metadata::ObjectWrite{name_of_key(from)}},
                      from};
      default: return Change{metadata::PutInline{.content = content, .object = object}, to};
    }
  }

  // Begins an upload, and returns its first part or its completion. Only an empty part needs no
  // chunk server.
  Result<Change> draw_multipart(metadata::ObjectWrite object) {
    TRY(begun, metadata_.require(metadata::BeginMultipart{.name = object.name}));
    object.upload = std::get<metadata::ObjectChanged>(begun).version;
    metadata::PutInline part{.object = object};
    part.object->part = 1;
    if (random_.chance(1, 4))
      return Change{std::move(part), "a part of " + object.name.key, false, true};
    TRY_VOID(metadata_.require(std::move(part)));
    TRY(listed, metadata_.read<metadata::PartListing>(metadata::PartsQuery{
                    .name = object.name, .upload = object.upload, .limit = 1}));
    if (listed.parts.empty()) return disagreement("the part of {} is missing", object.name.key);
    return Change{
        metadata::CompleteMultipart{.to = object, .parts = {{1, listed.parts.front().file}}},
        object.name.key, false, true};
  }

  Random& random_;
  Tally& tally_;
  TrialMetadata metadata_;
  const bool keeps_versions_;
  std::vector<std::string> keys_;  // that may exist
};

}  // namespace

Result<> try_quotas(Random& random, Tally& tally) {
  QuotaTrial trial(random, tally);
  TRY_VOID(trial.set_up());
  for (int step = 0; step < 40; ++step) TRY_VOID(trial.step());
  return {};
}

}  // namespace dogfs::sim
