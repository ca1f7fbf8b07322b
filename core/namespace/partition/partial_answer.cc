#include "core/namespace/partition/partial_answer.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/rules/objects/object_reads.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

// A folder with more keys than this in one metadata group is listed only when the merge reaches it.
constexpr uint64_t kKeysOfSmallFolder = 32;

class OwnKeys {
 public:
  OwnKeys(const Tables& tables, const ObjectsQuery& query, InodeId bucket,
          const KeyPortion& portion, PartialAnswerNotes& notes)
      : tables_(tables),
        query_(query),
        notes_(notes),
        page_(query.range),
        walk_(tables, bucket, query.versions),
        usual_(portion.usual),
        may_follow_(portion.follows) {
    page_.markers = &notes.markers;
    walk_.skip_to(std::max(page_.floor(), portion.from));
  }

  KeyListing list() && {
    while (const auto found = walk_.next(query_.range.prefix)) {
      const size_t entries = page_.size();
      const size_t objects = page_.out.objects.size();
      if (!add(*found)) break;
      if (page_.out.objects.size() > objects && follows(found->home.directory)) continue;
      taken_ += page_.size() - entries;
      // The copies of other metadata groups' folders give no entries, and there may be very many.
      if (notes_.ahead == 0 && taken_ < usual_ &&
          ++examined_ <= uint64_t{2} * query_.range.limit + kKeysOfSmallFolder)
        continue;
      notes_.reached = found->key;
      break;
    }
    return std::move(page_.out);
  }

 private:
  // Returns false if the page is full.
  bool add(const KeyWalk::Candidate& found) {
    const KeyLocation& home = found.home;
    if (query_.versions && !page_.common_prefix(found.key) && names_shared_directory(home)) {
      const VersionHistory history(tables_, home);
      if (history.current() || history.newest_noncurrent()) notes_.joint_keys.push_back(found.key);
      return true;
    }
    const bool stands_in =
        home.name == kLastPiece &&
        !tables_.local().slots().contains(slot_of_name(tables_, home.directory, home.name));
    if (stands_in && found.key == query_.range.after) return true;  // the previous page had it
    const size_t objects = page_.out.objects.size();
    const bool has_room = list_key(tables_, query_, found, walk_, page_);
    if (stands_in && page_.out.objects.size() > objects)
      notes_.stand_ins.push_back(static_cast<uint32_t>(objects));
    return has_room;
  }

  // Whether the key names a directory that spans groups, so that its versions may be in two groups.
  bool names_shared_directory(const KeyLocation& home) const {
    const auto entry = tables_.dentry(home.directory, home.name);
    return entry && tables_.local().is_shared_directory(*entry);
  }

  // Whether the directory is in the large folder that this partial answer lists whole. Another
  // large folder sets PartialAnswerNotes::ahead.
  bool follows(InodeId directory) {
    if (directory == followed_directory_) return true;
    const InodeId folder = folder_of(directory);
    const Use below = tables_.unguarded().usage().below(folder);
    const uint64_t keys = below.keys + (query_.versions ? below.versions : 0);
    if (keys <= kKeysOfSmallFolder) return false;
    if (std::exchange(may_follow_, false)) followed_ = folder;
    if (folder != followed_) {
      notes_.ahead = keys - 1;
      return false;
    }
    followed_directory_ = directory;
    return true;
  }

  // The highest ancestor whose keys are all in this metadata group; 0 if the keys are striped.
  InodeId folder_of(InodeId directory) const {
    if (const SharedDirectory* mark = tables_.unguarded().shared(directory))
      return mark->naming == NameSlotMapping::kAtHome ? directory : InodeId();
    for (InodeId above = tables_.parent(directory);
         above && tables_.unguarded().shared(above) == nullptr; above = tables_.parent(above))
      directory = above;
    return directory;
  }

  const Tables& tables_;
  const ObjectsQuery& query_;
  PartialAnswerNotes& notes_;
  KeyPage page_;
  KeyWalk walk_;
  const size_t usual_;
  bool may_follow_;
  InodeId followed_;
  InodeId followed_directory_;  // the last directory seen in the folder being listed whole
  size_t taken_ = 0;
  size_t examined_ = 0;
};

}  // namespace

KeyListing list_own_keys(const Tables& tables, const ObjectsQuery& query, const KeyPortion& portion,
                         PartialAnswerNotes& notes) {
  notes = {};
  const FoundBucket bucket = find_bucket(tables, query.bucket);
  if (!bucket.id || query.range.limit == 0) return KeyListing{bucket.outcome};
  return OwnKeys(tables, query, bucket.id, portion, notes).list();
}

PartialAnswer list_cross_group_key(const Tables& view, const ObjectsQuery& query,
                                   const std::string& key) {
  // Files created outside S3 may have invalid keys, which are simply split at slashes below.
  const InodeId bucket = find_bucket(view, query.bucket).id;
  if (!bucket) return {KeyListing{ObjectOutcome::kNoSuchBucket}};
  std::vector<std::string> names;
  if (auto usual = names_of_key(key)) {
    names = *std::move(usual);
  } else {
    for (const auto name : std::views::split(key, '/'))
      names.emplace_back(name.begin(), name.end());
  }
  PartialAnswer share;
  KeyPage page(query.range);
  page.markers = &share.notes.markers;
  KeyWalk unused(view, bucket, false);
  list_key(view, query, {key, key_location_of(view, place_of(view, bucket, std::move(names)))},
           unused, page);
  share.answer = std::move(page.out);
  return share;
}

}  // namespace dogfs::metadata
