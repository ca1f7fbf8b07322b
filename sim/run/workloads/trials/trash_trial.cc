// The trash: how long entries stay, who may restore them, and where plain files may go.

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "core/namespace/api/cluster_version.h"
#include "sim/run/workloads/objects/random_settings.h"
#include "sim/run/workloads/trials/trial_metadata.h"
#include "sim/run/workloads/trials/trials.h"

namespace dogfs::sim {
namespace {

class TrashTrial {
 public:
  TrashTrial(Random& random, Tally& tally)
      : random_(random), tally_(tally), metadata_(random, metadata::kAdmissionVersion) {}

  Result<> set_up() {
    for (const char* directory : kDirectories)
      TRY_VOID(metadata_.require(metadata::MakeDirectory{.path = directory}));
    metadata::ChangeKeyRing ring;
    ring.keys = {{.id = 1, .name = kKeyName, .fingerprint = 1, .master = 1, .wrapped = "key"}};
    TRY_VOID(metadata_.require(std::move(ring)));
    for (int i = 0; i < 6; ++i) TRY_VOID(put());
    return set_period();
  }

  Result<> step() {
    using T = TrashTrial;
    constexpr std::array kSteps{&T::put,    &T::put,     &T::put,     &T::remove,
                                &T::remove, &T::remove,  &T::restore, &T::restore,
                                &T::move,   &T::advance, &T::advance, &T::switch_encryption};
    TRY_VOID(random_.chance(1, 30) ? set_period() : (this->*pick_from(random_, kSteps))());
    return random_.chance(1, 3) ? compare() : Result<>();
  }

  // Reads the directories and the trash in small pages.
  Result<> compare() {
    std::vector<std::string> expected;
    std::vector<std::string> found;
    expected.reserve(live_.size() + trash_.size());
    for (const auto& [path, content] : live_) expected.push_back(path);
    for (const Removed& entry : trash_) expected.push_back(text_of(entry.path, entry.at));
    for (const char* directory : kDirectories) {
      TRY(entries, list(directory));
      for (const auto& entry : entries)
        found.push_back(fmt::format("{}/{}", directory, entry.name));
    }
    TRY(entries, list(kTrash));
    for (const auto& entry : entries) {
      const auto removal = entry.attributes.removed.value_or(metadata::Removal());
      found.push_back(text_of(removal.path, removal.at));
    }
    std::ranges::sort(expected);
    std::ranges::sort(found);
    if (found == expected) return {};
    return disagreement("at second {} of a trash that keeps {} s there are [{}] instead of [{}]",
                        clock_, period_, fmt::join(found, ", "), fmt::join(expected, ", "));
  }

 private:
  static constexpr std::array kDirectories{"/one", "/three", "/two"};
  static constexpr const char* kTrash = "/.trash";
  static constexpr const char* kKeyName = "trial";

  enum class Content : uint8_t { kPlainFile, kPlainTree, kEncryptedFile };
  struct Removed {
    std::string path;
    Content content;
    std::string user;  // empty: an administrator
    uint64_t clock;
    WallTime at;  // identifies the entry
  };

  static std::string text_of(const std::string& path, WallTime removed) {
    return fmt::format("{} removed by entry {}", path, removed.seconds());
  }
  static std::string directory_of(const std::string& path) {
    return path.substr(0, path.rfind('/'));
  }
  static std::optional<metadata::Asker> asker_of(const std::string& user) {
    return user.empty() ? std::nullopt : std::optional(metadata::Asker{.user = user});
  }

  std::string draw_path() {
    const char* directory = pick_from(random_, kDirectories);
    return fmt::format("{}/{}", directory, random_.below(4));
  }
  // One name begins with the other, and has the sign that ends a user in a name of the trash.
  std::string draw_user() { return pick_from(random_, std::array{"", "ann", "ann-b"}); }

  Result<std::vector<metadata::ListEntry>> list(const std::string& path) {
    metadata::ListQuery query{.path = path, .limit = static_cast<uint32_t>(random_.between(1, 4))};
    std::vector<metadata::ListEntry> all;
    for (bool more = true; more;) {
      auto page = metadata_.state().list(query);
      if (!page && page.error().is(Code::kNotFound)) break;
      TRY_VOID(page);
      more = page->more;
      const size_t count = page->entries.size();
      if (count > query.limit || (more && count == 0) ||
          (count > 0 && page->entries.front().name <= query.after))
        return disagreement("{} has a wrong page after '{}'", path, query.after);
      if (more) query.after = page->entries.back().name;
      std::ranges::move(page->entries, std::back_inserter(all));
    }
    return all;
  }

  Result<> put() {
    const std::string path = draw_path();
    if (live_.contains(path)) return {};
    metadata::PutInline file{.path = path, .content = "plain"};
    Content content = Content::kPlainFile;
    if (encrypted_.contains(directory_of(path))) {
      if (metadata_.apply(file)) return disagreement("the plain file {} is accepted", path);
      content = Content::kEncryptedFile;
      file.content.resize(metadata::stored_bytes_of(file.content.size()));
      file.key = {.ring_key = 1, .seed = std::string(metadata::kKeySeedBytes, 's')};
    } else if (random_.chance(1, 3)) {
      content = Content::kPlainTree;
      TRY_VOID(metadata_.require(metadata::MakeDirectory{.path = path}));
      file.path += "/file";
    }
    TRY_VOID(metadata_.require(std::move(file)));
    live_[path] = content;
    return {};
  }

  Result<> remove() {
    if (live_.empty()) return {};
    const auto [path, content] =
        *std::next(live_.begin(), static_cast<ptrdiff_t>(random_.below(live_.size())));
    const std::string user = draw_user();
    const metadata::Remove removal{
        .path = path, .recursive = true, .forever = random_.chance(1, 8)};
    TRY_VOID(metadata_.apply(removal, asker_of(user)));
    if (!removal.forever && period_ > 0)
      trash_.push_back({path, content, user, clock_, metadata_.now()});
    live_.erase(path);
    return {};
  }

  // The refusal of a move. `is_at_home`: the content stays in its directory, or returns to its
  // path.
  std::optional<Code> refusal_of(Content content, const std::string& to, bool is_at_home) {
    if (live_.contains(to)) return Code::kExists;
    if (content == Content::kEncryptedFile || !encrypted_.contains(directory_of(to))) return {};
    ++tally_[is_at_home ? "trials.plain_moves_allowed" : "trials.plain_moves_refused"];
    return is_at_home ? std::nullopt : std::optional(Code::kPrecondition);
  }

  Result<> rename(const std::string& from, const std::string& to, const std::string& user,
                  std::optional<Code> refusal) {
    const auto moved = metadata_.apply(metadata::Rename{.from = from, .to = to, .no_replace = true},
                                       asker_of(user));
    if (moved ? !refusal : refusal == moved.error().code) return {};
    return disagreement("the move of {} to {} by '{}' is {} instead of {}", from, to, user,
                        moved ? "done" : moved.error().message,
                        refusal ? code_name(*refusal) : "done");
  }

  Result<> move() {
    const std::string from = draw_path();
    const std::string to = draw_path();
    if (!live_.contains(from) || from == to) return {};
    const auto refusal = refusal_of(live_[from], to, directory_of(from) == directory_of(to));
    TRY_VOID(rename(from, to, "", refusal));
    if (refusal) return {};
    live_[to] = live_[from];
    live_.erase(from);
    return {};
  }

  Result<> restore() {
    if (trash_.empty()) return {};
    const auto entry =
        std::next(trash_.begin(), static_cast<ptrdiff_t>(random_.below(trash_.size())));
    TRY(listed, list(kTrash));
    const auto named = std::ranges::find_if(listed, [&](const metadata::ListEntry& each) {
      return each.attributes.removed && each.attributes.removed->at == entry->at;
    });
    if (named == listed.end()) return compare();
    const std::string to = random_.chance(1, 3) ? entry->path : draw_path();
    const std::string user = random_.chance(1, 2) ? entry->user : draw_user();
    const auto refusal = user.empty() || user == entry->user
                             ? refusal_of(entry->content, to, to == entry->path)
                             : Code::kDenied;
    TRY_VOID(rename(fmt::format("{}/{}", kTrash, named->name), to, user, refusal));
    if (refusal) return {};
    live_[to] = entry->content;
    trash_.erase(entry);
    return {};
  }

  Result<> advance() {
    const uint64_t from = std::exchange(clock_, clock_ + random_.below(4));
    TRY_VOID(metadata_.require(metadata::AdvanceTrash{.from = from, .to = clock_}));
    if (from != clock_ && metadata_.apply(metadata::AdvanceTrash{.from = from, .to = clock_ + 9}))
      return disagreement("the clock advances twice from second {}", from);
    const size_t expired = std::erase_if(
        trash_, [&](const Removed& entry) { return entry.clock + period_ <= clock_; });
    if (expired > 0 && !trash_.empty()) ++tally_["trials.partial_expiries"];
    return compare();
  }

  Result<> set_period() {
    period_ = random_.below(8);
    TRY_VOID(metadata_.require(metadata::SetTrash{period_}));
    return {};
  }

  Result<> switch_encryption() {
    metadata::SetLayout change{.path = pick_from(random_, kDirectories)};
    change.inherit_encryption = encrypted_.erase(change.path) > 0;
    if (!change.inherit_encryption) {
      change.layout.encryption_key = kKeyName;
      encrypted_.insert(change.path);
    }
    TRY_VOID(metadata_.require(std::move(change)));
    return {};
  }

  Random& random_;
  Tally& tally_;
  TrialMetadata metadata_;
  std::map<std::string, Content> live_;
  std::vector<Removed> trash_;
  std::set<std::string> encrypted_;
  uint64_t clock_ = 0;
  uint64_t period_ = 0;
};

}  // namespace

Result<> try_trash(Random& random, Tally& tally) {
  TrashTrial trial(random, tally);
  TRY_VOID(trial.set_up());
  for (int step = 0; step < 70; ++step) TRY_VOID(trial.step());
  return trial.compare();
}

}  // namespace dogfs::sim
