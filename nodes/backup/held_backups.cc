#include "nodes/backup/held_backups.h"

#include <utility>

#include <fmt/format.h>

#include "nodes/backup/backup_scan.h"

namespace dogfs::backup {

// Without all listings, the backup may need any pack. Listings are also out of reach if this run
// has already moved them.
Task<Result<void>> HeldBackups::spare_packs_of(Manifest manifest) {
  BackupScan survey(repository_);
  CO_TRY(health, co_await survey.walk(std::move(manifest), {}));
  BlobIndex& index = repository_.index();
  for (Pack& pack : index.packs()) {
    pack.held = pack.held || health == BackupScan::Health::kLacksRecords;
    for (size_t number = pack.first; number < pack.end && !pack.held; ++number)
      pack.held = survey.needed[*index.find(index[number].id)];
  }
  co_return Result<void>();
}

Task<Result<void>> HeldBackups::refresh() {
  CO_TRY(holds, co_await finder_.new_holds());
  const auto& notice = repository_.options().notice;
  for (const BackupHold& hold : holds) {
    if (hold.manifests.empty() && !std::exchange(holds_store_, true)) {
      notice("a verify is reading the store, so its backups and data stay until the next prune");
      for (Pack& pack : repository_.index().packs()) pack.held = true;
    }
    for (const Manifest& manifest : hold.manifests) {
      if (holds_store_ || !manifests_.insert(manifest.object).second) continue;
      notice(fmt::format("a restore is reading backup {}, so this run passes over it and its data",
                         manifest.number));
      CO_TRY_VOID(co_await spare_packs_of(manifest));
    }
  }
  co_return Result<void>();
}

}  // namespace dogfs::backup
