#pragma once
// SpaceCounts: byte totals from which the report of space usage is built
// (nodes/health/space_ledger.h). Each metadata group counts its own rows; the cluster sums them.

#include <cstdint>

namespace dogfs::metadata {

// Metadata groups exchange these counts by position, so add new members at the end.
struct SpaceCounts {
  // Lengths of files. The first three are parts of ClusterStatus::file_bytes.
  uint64_t version_bytes = 0;  // noncurrent versions outside the trash
  uint64_t trash_bytes = 0;
  uint64_t part_bytes = 0;     // parts of multipart uploads
  uint64_t upload_bytes = 0;   // running puts, including blocks that are only allocated
  uint64_t removed_bytes = 0;  // unlinked files that are still open, or are being freed
  // Bytes of blocks in use, without redundancy.
  uint64_t allocated_bytes = 0;  // blocks that are allocated but not committed yet
  uint64_t data_bytes = 0;       // block bytes that are known to be stored
  uint64_t dead_bytes = 0;       // the part of data_bytes that no current file uses
  uint64_t snapshot_bytes = 0;   // the part of data_bytes that only snapshots use
  // Bytes on disks.
  uint64_t shard_bytes = 0;     // size of the shards that store data_bytes
  uint64_t pack_log_bytes = 0;  // replicas of small-file blocks, until shortly after re-encoding
  void describe(auto& fields) {
    fields(1, "version_bytes", version_bytes);
    fields(2, "trash_bytes", trash_bytes);
    fields(3, "part_bytes", part_bytes);
    fields(4, "upload_bytes", upload_bytes);
    fields(5, "removed_bytes", removed_bytes);
    fields(6, "allocated_bytes", allocated_bytes);
    fields(7, "data_bytes", data_bytes);
    fields(8, "dead_bytes", dead_bytes);
    fields(9, "snapshot_bytes", snapshot_bytes);
    fields(10, "shard_bytes", shard_bytes);
    fields(11, "pack_log_bytes", pack_log_bytes);
  }
  bool operator==(const SpaceCounts&) const = default;
};

}  // namespace dogfs::metadata
