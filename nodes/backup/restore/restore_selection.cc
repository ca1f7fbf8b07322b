#include "nodes/backup/restore/restore_selection.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/namespace/api/path.h"
#include "nodes/backup/entries.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::backup {
namespace {

constexpr size_t kChunksAtOnce = 4;

bool covers(const Manifest& manifest, std::string_view path) {
  return path.empty() || manifest.path == "/" || manifest.path == path ||
         procedures::is_below(path, manifest.path);
}

Result<Manifest> choose_manifest(const Manifests& all, std::optional<uint64_t> number,
                                 std::string_view path) {
  const Manifest* chosen = nullptr;
  const Manifest* of_other_cluster = nullptr;
  for (const Manifest& manifest : all.intact) {
    if (!covers(manifest, path) || (number ? manifest.number != number : !manifest.is_complete()))
      continue;
    if (chosen != nullptr && path.empty() && chosen->path != manifest.path)
      return fail(Code::kInvalid, "the store has backups of {:?} and of {:?}; name a path",
                  chosen->path, manifest.path);
    if (chosen != nullptr && chosen->cluster != manifest.cluster) of_other_cluster = chosen;
    chosen = &manifest;
  }
  // Do not guess between clusters: the newest backup may be of the empty cluster being restored.
  if (!number && of_other_cluster != nullptr)
    return fail(Code::kInvalid,
                "the store has backups of several clusters; give --backup {} for cluster {:016x}, "
                "or --backup {} for cluster {:016x}; see: dogfs backup list",
                of_other_cluster->number, of_other_cluster->cluster.value, chosen->number,
                chosen->cluster.value);
  for (const Manifest& damaged : all.damaged)
    if (number ? damaged.number == number : chosen == nullptr || damaged.number > chosen->number)
      return fail(Code::kCorrupt, "the object {} is damaged; choose another backup with --backup",
                  damaged.object);
  if (chosen != nullptr) return *chosen;
  return fail(Code::kNotFound, "the store has no {}{}; see: dogfs backup list",
              number ? fmt::format("backup {}", *number) : "complete backup",
              path.empty() ? "" : " of " + metadata::shown(path));
}

// Looks up `name` in a saved directory. Damage to the records of other names is ignored.
Task<Result<Record>> saved_entry(Repository& repository, Record directory, std::string name,
                                 Error missing) {
  if (!directory.image.is_directory) co_return fail(missing);
  for (SavedEntries entries(repository, std::move(directory.blobs));;) {
    const auto next = co_await entries.peek();
    if (!next && !is_damage(next.error())) co_return fail(next.error());
    if (!next)
      missing = next.error().in(fmt::format("the listing with {:?}", name));
    else if (*next == nullptr || is_history(**next) || (*next)->name > name)
      co_return fail(missing);
    else if (Record record = entries.take(); record.name == name)
      co_return record;
  }
}

}  // namespace

std::vector<metadata::EntryImage> RestoreSelection::parents(bool is_private) const {
  std::vector<metadata::EntryImage> images = manifest.parents;
  images.resize(metadata::parse_path(manifest.path)->size(),
                {.is_directory = true, .modified = manifest.taken});
  if (is_private && lacks_parents()) {
    const std::string& owner = manifest.root.image.attributes.owner;
    images.back().attributes = {.owner = owner.empty() ? "root" : owner, .mode = 0700};
  }
  for (size_t i = 0; i + 1 < way.size(); ++i) images.push_back(way[i].image);
  return images;
}

Task<Result<RestoreSelection>> select(Repository& repository, std::optional<uint64_t> number,
                                      std::string path) {
  CO_TRY_VOID(co_await repository.open());
  CO_TRY(all, co_await repository.manifests());
  CO_TRY(manifest, choose_manifest(all, number, path));
  if (path.empty()) path = manifest.path;
  RestoreSelection out{manifest, path, {manifest.root}, 0, number.has_value()};
  for (const Manifest& later : all.intact)
    if (!number && later.number > manifest.number && covers(later, path))
      out.newer_incomplete = later.number;
  if (out.newer_incomplete != 0)
    repository.options().notice(
        fmt::format("backup {} is newer, but incomplete", out.newer_incomplete));
  const auto is_later = [&](const Manifest& other) {
    return other.is_complete() && covers(other, path) && other.taken > manifest.taken;
  };
  if (const auto later = std::ranges::find_if(all.intact, is_later);
      !number && later != all.intact.end())
    repository.options().notice(fmt::format(
        "backup {} has a later date than backup {}, which is used; see: dogfs backup list",
        later->number, manifest.number));
  CO_TRY(names, saved_names(path));
  CO_TRY_VOID(co_await repository.load_index(Repository::Doomed::kRead));
  const Error missing{
      Code::kNotFound,
      fmt::format("backup {} has no {:?}; choose another backup with --backup. For a deleted "
                  "object's noncurrent versions, restore its bucket with --into and --versions",
                  manifest.number, path)};
  for (size_t i = metadata::parse_path(manifest.path)->size(); i < names.size(); ++i) {
    CO_TRY(next, co_await saved_entry(repository, out.way.back(), names[i], missing));
    out.way.push_back(std::move(next));
  }
  co_return out;
}

Task<Result<void>> SavedBytes::fetch(size_t ahead) {
  CO_TRY(chunk, co_await repository_.read(record_.blobs[next_blob_ + ahead]));
  chunks_[chunks_.size() - 1 - ahead] = std::move(chunk);
  co_return Result<void>();
}

Task<Result<Buffer>> SavedBytes::read(size_t max) {
  if (chunks_.empty()) {
    chunks_.resize(std::min(kChunksAtOnce, record_.blobs.size() - next_blob_));
    if (chunks_.empty()) co_return Buffer();
    state_ = co_await try_each(repository_.env(), kChunksAtOnce, chunks_.size(),
                               [this](size_t ahead) { return fetch(ahead); });
    next_blob_ += chunks_.size();
  }
  if (!state_) co_return fail(state_.error());
  Buffer piece = chunks_.back().slice(0, std::min(max, chunks_.back().size()));
  chunks_.back() = chunks_.back().suffix(piece.size());
  if (chunks_.back().empty()) chunks_.pop_back();
  co_return piece;
}

}  // namespace dogfs::backup
