#pragma once
// UnaffectedCallers: concurrent callers that share one client, and use only the metadata groups
// that keep their quorum while another group loses it. Each sends requests at a steady rate and
// catches up after delays, so their rate falls only if they are blocked. Lives in the operator's
// process.

#include <string>
#include <vector>

#include "nodes/gateway/objects/object_store.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs {
class Nursery;
}

namespace dogfs::sim {

inline constexpr const char* kFolderBucket = "top";
inline constexpr uint32_t kFolderInlineBytes = 512;

enum class CallerTask : uint8_t { kInlinePut, kObjectPut, kPackedPut, kListing };

// Returns "/top/FOLDER".
std::string folder_path(const std::string& folder);
// Performs one operation: a put of the file `name` in `folder`, or a listing of `folder`.
Task<Result<void>> run_errand(OperatorClients clients, nodes::ObjectStore& objects,
                              CallerTask errand, std::string folder, std::string name);

class UnaffectedCallers {
 public:
  // Two thirds of the callers use the first folder.
  UnaffectedCallers(OperatorClients clients, nodes::ObjectStore& objects,
                    std::vector<std::string> folders)
      : clients_(clients), objects_(objects), folders_(std::move(folders)) {}

  // Sends unmeasured requests, so that the client finds the leaders and opens its small-file packs.
  Task<Result<void>> warm_up();
  // Returns the mean number of operations completed per second, or the first error.
  Task<Result<uint64_t>> measure(Duration length);

 private:
  Task<> call(uint32_t caller, Instant end);

  const OperatorClients clients_;
  nodes::ObjectStore& objects_;
  const std::vector<std::string> folders_;
  uint64_t done_ = 0;
  Result<void> failure_;
};

}  // namespace dogfs::sim
