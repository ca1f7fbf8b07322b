#include "sim/run/workloads/backup/home_tree.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"
#include "sim/check/content.h"

namespace dogfs::sim {
namespace {

constexpr int kHomeChanges = 6;
constexpr uint32_t kUnsetHomeMode = 0777;

metadata::Operation generate_home_setting(Random& random, const std::string& top,
                                          const std::string& directory) {
  constexpr std::array<uint16_t, 4> kModes{0700, 0750, 0751, 0755};
  if (random.chance(1, 2))
    return metadata::SetAttributes{.path = directory,
                                   .mode = kModes.at(random.below(kModes.size()))};
  if (random.chance(1, 3))
    return metadata::SetQuota{directory, {.entries = random.between(100, 103)}};
  return home_policy_change(top, random.chance(1, 2));
}

// Returns the execute bits for group and others that every directory above `path` has.
uint32_t home_search_bits(const HomeTree& tree, const std::string& path) {
  uint32_t bits = 011;
  for (const auto& [above, entry] : tree)
    if (path.starts_with(above + '/')) bits &= entry.mode;
  return bits;
}

// Describes what the restore got wrong about `path`, or returns null if the entry is correct.
const char* flaw_of_home_entry(const HomeRestore& restore, const std::string& path) {
  const auto in = [&](const HomeTree& tree) {
    return tree.contains(path) ? &tree.at(path) : nullptr;
  };
  const HomeEntry* saved = in(restore.saved);
  const HomeEntry* before = in(restore.before);
  const HomeEntry* after = in(restore.after);
  const bool is_inside = metadata::is_at_or_below(path, restore.path);
  const bool is_missing_parent = before == nullptr && restore.path.starts_with(path + '/');
  if (is_inside && saved == nullptr && restore.mirror)
    return after == nullptr ? nullptr : "was not removed";
  if (saved == nullptr || (!is_inside && !is_missing_parent)) {
    const bool is_same =
        before != nullptr && after != nullptr ? *before == *after : before == after;
    return is_same ? nullptr : "has changed, though the backup does not cover it";
  }
  if (after == nullptr) return "is missing";
  if (after->bytes != saved->bytes) return "has other bytes";
  if ((home_search_bits(restore.after, path + '/') &
       ~home_search_bits(restore.saved, path + '/')) != 0 &&
      is_inside)
    return "is more open than in the backup";
  // Exempts the restored root, whose mode may be narrowed to make up for a more open parent.
  if ((before == nullptr || restore.mirror) && path != restore.path && after->mode != saved->mode)
    return "lacks its saved mode";
  if (before == nullptr)
    return after->settings == saved->settings ? nullptr : "lacks its saved settings";
  if (after->mode != before->mode && !restore.reported.contains(path + " mode"))
    return "has another mode, which was not reported";
  if (restore.mirror)
    return path == restore.path || after->settings == saved->settings ? nullptr
                                                                      : "lacks its saved settings";
  if ((after->mode & ~before->mode) != 0) return "is more open than before";
  return after->settings == before->settings ? nullptr : "has lost its present settings";
}

}  // namespace

metadata::SetAttributes home_policy_change(const std::string& top, bool is_public) {
  metadata::LabelChange policy{
      metadata::LabelKind::kXattr, std::string(metadata::kPolicyLabel), {}};
  if (is_public)
    policy.value = fmt::format(R"({{"Statement": [{{"Effect": "Allow", "Principal": "*", )"
                               R"("Action": "s3:GetObject", "Resource": "arn:aws:s3:::{}/*"}}]}})",
                               top.substr(1));
  return metadata::SetAttributes{.path = top, .labels = {policy}};
}

Task<Result<void>> change_home_tree(Random& random, nodes::Client& client, std::string top) {
  for (const char* leaf : {"/ben", "/ann/mail"})
    CO_TRY_VOID(co_await client.make_directory(top + leaf, true, {}));
  for (int i = 0; i < kHomeChanges; ++i) {
    const std::string directory = top + kHomeDirectories.at(random.below(kHomeDirectories.size()));
    const std::string file = directory + (random.chance(2, 3) ? "/notes" : "/todo");
    if (random.chance(1, 2)) {
      CO_TRY_VOID(co_await client.put_parts().session.execute(
          generate_home_setting(random, top, directory)));
    } else if (random.chance(1, 5)) {
      const auto removed = co_await client.remove(file, true, true);
      if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
    } else {
      // All files have the same length, so only their bytes tell them apart.
      nodes::MemorySource source(make_bytes(700, random.next()));
      CO_TRY_VOID(co_await client.put(file, source, {}));
    }
  }
  co_return Result<void>();
}

Task<Result<HomeTree>> read_home_tree(nodes::Client& client, std::string top) {
  HomeTree tree;
  for (std::vector<std::string> waiting{top}; !waiting.empty();) {
    const std::string directory = std::move(waiting.back());
    waiting.pop_back();
    const auto found = co_await client.attributes(directory);
    if (!found && found.error().is(Code::kNotFound)) continue;
    if (!found) co_return fail(found.error());
    CO_TRY(use, co_await client.use(directory));
    tree[directory] = {true, found->inode.mode.value_or(kUnsetHomeMode), "",
                       fmt::format("{} {}", has_label(found->inode.labels, metadata::kPolicyLabel),
                                   use.use.quota.entries.value_or(0))};
    CO_TRY(page, co_await client.list(directory, "", limits::kListPageMax));
    for (const metadata::ListEntry& entry : page.listing.entries) {
      const std::string path = fmt::format("{}/{}", directory, entry.name);
      if (entry.attributes.kind == metadata::EntryKind::kDirectory) {
        waiting.push_back(path);
        continue;
      }
      nodes::MemorySink sink;
      CO_TRY_VOID(co_await client.get(path, sink, {}));
      tree[path] = {false, entry.attributes.inode.mode.value_or(kUnsetHomeMode), sink.bytes};
    }
  }
  co_return tree;
}

HomeTree home_subtree(HomeTree tree, const std::string& top) {
  std::erase_if(tree,
                [&](const auto& entry) { return !metadata::is_at_or_below(entry.first, top); });
  for (auto& [path, entry] : tree) entry.settings.clear();
  return tree;
}

void check_home_restore(const HomeRestore& restore, Violations& violations) {
  std::set<std::string> paths;
  for (const HomeTree* tree : {&restore.saved, &restore.before, &restore.after})
    for (const auto& [path, entry] : *tree) paths.insert(path);
  for (const std::string& path : paths)
    if (const char* flaw = flaw_of_home_entry(restore, path))
      violations.add(Oracle::kBackup, "after a {} of {}, {} {}",
                     restore.mirror ? "mirror" : "restore", restore.path, path, flaw);
}

}  // namespace dogfs::sim
