#include "sim/check/storage/weakening_watch.h"

#include <algorithm>
#include <string>
#include <variant>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/store/recoded_generation.h"

namespace dogfs::sim {
namespace {

bool file_leads_to_block(const metadata::Tables& tables, metadata::FileHandle file, BlockId block) {
  for (std::vector<metadata::FileHandle> left{file}; !left.empty();) {
    const auto row = tables.file(left.back());
    left.pop_back();
    if (!row || row->pack) continue;
    if (std::ranges::count(row->extents, block, &metadata::Extent::block) > 0) return true;
    if (row->posix.link) left.push_back(row->posix.link->file);
    for (const metadata::FileHandle span : row->spans()) left.push_back(span);
  }
  return false;
}

// Several entries ask so many files, and a file may move between two of them.
bool has_files_for_several_entries(const metadata::Tables& tables, BlockId block) {
  size_t files = 0;
  for (auto file = tables.first_referrer(block, {}); file;
       file = tables.first_referrer(block, InodeId(file->file.value + 1)))
    ++files;
  return files > limits::kConversionStepMax;
}

// The path of a file that has the block, in a directory that demands more; empty if there is none.
std::string path_demanding_more(const metadata::Tables& tables, BlockId block,
                                const placement::Policy& policy) {
  std::vector<std::pair<InodeId, std::string>> left{{metadata::kRootDirectory, ""}};
  while (!left.empty()) {
    const auto [directory, path] = std::move(left.back());
    left.pop_back();
    const bool demands_more = policy.is_weaker_than(layout_in(tables, directory).policy);
    const metadata::KeyInterval names =
        metadata::key::all_of(directory.value, metadata::Tag::kDentry);
    for (auto at = tables.local().tree().seek(names.begin); at.valid() && at.key() < names.end;
         at.next()) {
      const metadata::DentryRow entry = *metadata::decode_dentry(at.value(), directory);
      const auto below = [&] {
        return path + '/' + std::string(at.key().substr(names.begin.size()));
      };
      if (entry.kind == metadata::EntryKind::kDirectory)
        left.emplace_back(entry.id, below());
      else if (demands_more && file_leads_to_block(tables, entry.file(), block))
        return below();
    }
  }
  return {};
}

}  // namespace

void WeakeningWatch::follow(const CommittedCommand& committed, const metadata::Tables& tables) {
  const auto* commit = std::get_if<metadata::CommitConversion>(&committed.command.operation);
  if (commit == nullptr || !committed.response ||
      !std::holds_alternative<metadata::Done>(*committed.response) ||
      !metadata::recoded_in(commit->generation) ||
      !judged_.emplace(commit->block, commit->generation).second || tables.local().partitioned() ||
      tables.settings().settings.cluster_version < metadata::kNeededDataVersion)
    return;
  const auto row = tables.block(commit->block);
  if (!row || !row->append || row->append->former.empty()) return;
  const placement::Policy before = row->append->policy_of(row->append->former.front().generation);
  if (!row->policy.is_weaker_than(before) || has_files_for_several_entries(tables, commit->block))
    return;
  if (const std::string path = path_demanding_more(tables, commit->block, row->policy);
      !path.empty())
    violations_.add({.oracle = Oracle::kDurability, .when = committed.when},
                    "block {} goes from {} to {}, though {:?} has it in a stronger directory",
                    commit->block, before.text(), row->policy.text(), path);
}

}  // namespace dogfs::sim
