#include "core/namespace/rules/events/event_sight.h"

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/rules/tree/permissions.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kForeignStepsPerPageMax = 3;
constexpr uint16_t kAllListAndEnter = 0555;

// The directories below the bucket that hold the names in `key`. The last name of "a/b/" is b.
std::optional<std::vector<std::string>> directories_with_names_of(std::string_view key) {
  if (key.empty()) return std::vector<std::string>();
  auto names = names_of_key(key);
  if (!names) return std::nullopt;
  if (names->size() > 1 && names->back() == kLastPiece) names->pop_back();
  names->pop_back();
  return *std::move(names);
}

}  // namespace

std::optional<PathRights> rights_on_path(const Tables& tables, InodeId bucket,
                                         std::string_view key) {
  const auto names = directories_with_names_of(key);
  if (!names) return std::nullopt;
  PathRights closed;
  InodeId at = bucket;
  for (uint32_t depth = 1; depth <= names->size(); ++depth) {
    const auto entry = tables.dentry(at, (*names)[depth - 1]);
    if (!entry || entry->kind != EntryKind::kDirectory) break;
    at = entry->id;
    const InodeAttributes inode = tables.directory(at)->attributes;
    if (inode.protection.acl.empty() &&
        (inode.mode.value_or(kAllListAndEnter) & kAllListAndEnter) == kAllListAndEnter)
      continue;
    InodeAttributes rights{.owner = inode.owner, .group = inode.group, .mode = inode.mode};
    rights.protection.acl = inode.protection.acl;
    // Of two directories with equal rights, the deeper one is judged at least as strictly.
    if (!closed.empty() && closed.back().rights == rights) closed.pop_back();
    closed.push_back({depth, std::move(rights)});
  }
  if (closed.size() > kClosedDirectoriesMax) return std::nullopt;
  return closed;
}

EventSight::EventSight(const Tables& tables, const Asker* asker, InodeId bucket, std::string prefix)
    : tables_(tables), asker_(asker != nullptr && !asker->root ? asker : nullptr), bucket_(bucket) {
  prefix.resize(prefix.rfind('/') + 1);
  watched_ = directories_with_names_of(prefix + 'x').value_or(std::vector<std::string>());
}

bool EventSight::admits(const InodeAttributes& directory, size_t depth) const {
  const auto may = [&](Access access) {
    return check_access(asker_, directory, EntryKind::kDirectory, access, {}).has_value();
  };
  return may(Access::kEnter) && (depth < watched_.size() || may(Access::kRead));
}

EventSight::Step EventSight::step_into(InodeId parent, const std::string& name, size_t depth) {
  if (const auto known = steps_.find({parent, name}); known != steps_.end()) return known->second;
  const LocalRows own = tables_.local();
  if (const std::string key = key::dentry(parent, name);
      !own.tree().find(key) && !own.owns_slot(last_owner(own.tree(), *key::parse(key))))
    ++foreign_steps_;
  Step step;
  if (const auto entry = tables_.dentry(parent, name);
      entry && entry->kind == EntryKind::kDirectory)
    step = {entry->id, admits(tables_.directory(entry->id)->attributes, depth)};
  return steps_[{parent, name}] = step;
}

EventSight::Verdict EventSight::walk(const std::vector<std::string>& directories) {
  if (!directories.empty() && !check_directory(tables_, asker_, bucket_, Access::kEnter, {}))
    return Verdict::kHidden;
  Step at{bucket_};
  for (size_t depth = 1; depth <= directories.size(); ++depth) {
    at = step_into(at.directory, directories[depth - 1], depth);
    if (!at.directory) return Verdict::kInDoubt;
    if (!at.is_open) return Verdict::kHidden;
  }
  return Verdict::kShown;
}

bool EventSight::may_list_prefix() {
  return asker_ == nullptr || walk(watched_) != Verdict::kHidden;
}

EventSight::Verdict EventSight::judge(std::string_view key, const std::optional<PathRights>& then) {
  if (asker_ == nullptr) return Verdict::kShown;
  if (then)
    for (const ClosedDirectory& closed : *then)
      if (!admits(closed.rights, closed.depth)) return Verdict::kHidden;
  const auto directories = directories_with_names_of(key);
  if (!directories) return Verdict::kInDoubt;
  const Verdict today = walk(*directories);
  return today == Verdict::kInDoubt && then ? Verdict::kShown : today;
}

bool EventSight::has_read_enough() const { return foreign_steps_ >= kForeignStepsPerPageMax; }

}  // namespace dogfs::metadata
