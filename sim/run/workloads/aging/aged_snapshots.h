#pragma once
// AgedSnapshots: the snapshots of an aging cluster, and the clients' count of the space that files
// and snapshots need. The count uses only listings and the contents that the clients have sent, and
// no block or counter of the cluster. Lives in an operator's process; one thread.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "nodes/client/encryption/stored_files.h"
#include "sim/run/workloads/aging/aged_files.h"

namespace dogfs::sim {

class AgedSnapshots {
 public:
  AgedSnapshots(const RunContext& run, OperatorClients clients, const AgedFiles& files)
      : run_(run), clients_(clients), files_(files) {}

  // Schedules snapshots. Also takes a lasting snapshot of one directory, whose files share their
  // packs with all other directories. These three methods retry until they succeed.
  Task<> begin();
  // Deletes the snapshots of all aged files, as an operator does when the disks are full.
  Task<> make_room();
  // Checks the bytes of the lasting snapshot, and deletes all schedules and snapshots.
  Task<> end();

  // The bytes on disks that the storage policies need for each distinct content, once.
  Task<Result<uint64_t>> needed_bytes();
  // How many snapshots needed_bytes() has seen.
  uint64_t seen() const { return listed_.size(); }

 private:
  using Listing = std::vector<nodes::StoredFile>;

  std::vector<metadata::ScheduleSnapshots> schedules() const;
  Task<Result<void>> delete_snapshots(std::string path);
  Task<Result<void>> check_lasting();
  void count(const Listing& listing, std::map<uint64_t, uint64_t>& needs) const;

  const RunContext& run_;
  OperatorClients clients_;
  const AgedFiles& files_;
  std::map<metadata::SnapshotNumber, Listing> listed_;
};

}  // namespace dogfs::sim
