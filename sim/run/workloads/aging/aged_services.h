#pragma once
// AgedServices: the monthly work of an S3 client, a mount and a backup in an aging cluster. The
// gateway and the mount run only during that work, because skipped time ends their sessions. A
// failed write makes its bytes unknown. Lives in an operator's process; one thread.

#include <cstdint>
#include <map>
#include <string>

#include "sim/run/workloads/backup/backup_site.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

inline constexpr const char* kAgedObjects = "/aged-objects";
inline constexpr const char* kAgingHost = "aging-checker";

class AgedServices {
 public:
  AgedServices(const RunContext& run, OperatorClients clients, Tally& figures);

  // Creates the bucket, and retries until that succeeds.
  Task<> begin();
  // Replaces and deletes objects, overwrites pages of a database, and backs up the bucket.
  Task<> work_month();
  // Adds a violation for wrong bytes of an object or a page, and for a damaged backup.
  Task<> read_all();

 private:
  Task<> serve_gateway();
  Task<> change_objects();
  Task<> serve_mount(OperatorClients clients, mount::MountOptions options);
  Task<> overwrite_pages(posix::Kernel& kernel);
  Task<> back_up();
  Task<Result<void>> compare();

  const RunContext& run_;
  OperatorClients clients_;
  Tally& figures_;
  Random random_;
  Tally site_figures_;  // kept apart, since they would count for the floors of the backup workload
  BackupSite site_;
  std::map<std::string, Buffer> objects_;
  std::map<uint64_t, Buffer> pages_;  // by offset
};

}  // namespace dogfs::sim
