#include "nodes/backup/backup_scan.h"

#include <algorithm>

#include <fmt/format.h>

#include "nodes/client/procedures/paths.h"

namespace dogfs::backup {

BackupScan::BackupScan(Repository& repository)
    : readable(repository.index().size(), true),
      needed(readable.size()),
      repository_(repository),
      walked_(readable.size()) {}

Task<Result<BackupScan::Health>> BackupScan::walk(Manifest manifest, ProgressObserver observer) {
  backup_ = manifest.number;
  return walk_entry(manifest.root, manifest.path, observer);
}

Task<Result<BackupScan::Health>> BackupScan::walk_entry(Record record, std::string path,
                                                        ProgressObserver observer) {
  Health health = Health::kIntact;
  for (const BlobId& id : record.blobs) {
    const auto number = repository_.index().find(id);
    if (number) needed[*number] = true;
    if (!record.image.is_directory) {
      if (!number || !readable[*number]) health = Health::kLacksData;
    } else if (!number || !walked_[*number]) {
      CO_TRY(below, co_await walk_records(id, path, observer));
      if (number) walked_[*number] = below == Health::kIntact;
      health = std::max(health, below);
    }
  }
  if (!record.image.is_directory && health != Health::kIntact)
    observer.fails({Code::kCorrupt,
                    fmt::format("backup {}: the data of {}{:?} are missing or damaged", backup_,
                                record.sequence == 0 ? "" : "a noncurrent version of ", path)});
  co_return health;
}

Task<Result<BackupScan::Health>> BackupScan::walk_records(BlobId id, std::string path,
                                                          ProgressObserver observer) {
  const auto bytes = co_await repository_.read(id);
  const auto records = bytes ? decode_records(bytes->text()) : fail(bytes.error());
  if (!records) {
    if (!is_damage(records.error())) co_return fail(records.error());
    observer.fails(
        records.error().in(fmt::format("backup {}: the listing of {:?}", backup_, path)));
    co_return Health::kLacksRecords;
  }
  Health health = Health::kIntact;
  for (const Record& record : *records) {
    CO_TRY(own, co_await walk_entry(record, procedures::path_below(path, record.name), observer));
    health = std::max(health, own);
  }
  co_return health;
}

}  // namespace dogfs::backup
