#pragma once
// AgedFiles: creates and changes files as users would over many simulated months. It remembers the
// bytes of each file. A file whose change has failed is forgotten, because the change may or may
// not have happened. Lives in an operator's process; one thread.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/placement/policy.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

inline constexpr const char* kAgedDirectory = "/aged-files";
inline constexpr Duration kAgedRetryPause = 300ms;

// Tries a read a few times, and adds a violation if a durable cluster never serves it.
Task<> demand_aged_read(RunContext run, Env& env, std::string subject,
                        std::function<Task<Result<void>>()> read);

class AgedFiles {
 public:
  AgedFiles(const RunContext& run, OperatorClients clients);

  // These three methods retry until they succeed.
  Task<> make_directories();
  Task<> store_missing();  // stores files until their number is Aging::files
  Task<> convert(placement::Policy policy);

  // Makes a month's changes: removes, truncates and copies files; grows a log and a versioned file.
  Task<> churn();
  // Removes this percentage of the files, bypassing the trash.
  Task<> remove_fraction(uint32_t percent);
  // Stores one more file. With `pack`, the file may share a block with other small files.
  Task<Result<void>> store(uint64_t length, bool pack);
  // Returns a file that does not have the new storage policy yet, or "" if there is none.
  std::string find_unconverted(const metadata::StateMachine& state) const;
  // Adds a violation for a file that has wrong bytes, or cannot be read.
  Task<> read_all();

  // The seed of the bytes that were ever sent to this path. Copies and cut files keep their seed.
  std::optional<uint64_t> content_of(const std::string& path) const;
  std::optional<placement::Policy> converted_to() const { return converted_to_; }

 private:
  struct File {
    std::string path;
    uint64_t length = 0;
    uint64_t number = 0;  // the seed of the content, for make_bytes()
  };

  Task<> repeat(size_t times, std::function<Task<>()> work);
  Task<> store_until_done();
  Task<> change_any();
  Task<> remove_any(bool forever);
  Task<Result<void>> read(File file);
  Task<Result<void>> put(File file, bool pack);
  File take_random_file();
  File new_file(uint64_t length, uint64_t number);

  const RunContext& run_;
  const Aging& aging_;
  Env& env_;
  nodes::Client& client_;
  Random random_;
  const uint32_t directories_;
  std::vector<File> files_;
  std::map<std::string, uint64_t> contents_;
  uint64_t paths_ = 0;
  std::optional<placement::Policy> converted_to_;
};

}  // namespace dogfs::sim
