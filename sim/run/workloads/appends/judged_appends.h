#pragma once
// JudgedAppends: appends records and reads them back for a workload, and keeps the history that the
// oracle of appends (sim/check/appends.h) judges. No two of these objects share a file. Owned by a
// workload, outlives the processes; one thread.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/env/task.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "sim/check/appends.h"
#include "sim/run/workloads/appends/stranded_files.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class JudgedAppends {
 public:
  // The directory of all such files. The other oracles keep out of it.
  static constexpr const char* kDirectory = "/appended";

  // The default is the checker.
  struct Caller {
    uint32_t number = 0;
    std::string host = {};
  };

  explicit JudgedAppends(const RunContext& run) : run_(run) {}

  Task<Result<std::unique_ptr<nodes::Appender>>> open(nodes::Client& client, Caller caller,
                                                      std::string path);
  // Appends a new record of `size` bytes, and returns its offset.
  Task<Result<uint64_t>> append(nodes::Appender& appender, Caller caller, std::string path,
                                uint64_t size);
  // Returns the file's bytes. kNotFound is judged as an empty file.
  Task<Result<std::string>> read(nodes::Client& client, Caller caller, std::string path);
  // For the healed cluster: insists on one more append, and then on the file's last read. In a
  // randomised run it also sends a record several times at once.
  Task<> check(Env& env, nodes::Client& client, std::string path);

  // `checked`: check() has ended for every file.
  void find_violations(bool checked);
  void count(Tally& tally) const;

 private:
  Task<> insist_on_append(Env& env, nodes::Client& client, std::string path);
  Task<> append_repeatedly(Env& env, nodes::Client& client, std::string path);
  Task<Result<std::string>> read_into(std::vector<AppendedRead>& reads, nodes::Client& client,
                                      Caller caller, std::string path);
  // Logs a request that needs the end of the file, unless that end is stranded.
  template <class Answer>
  Task<Answer> timed(std::string host, std::string verb, std::string path, Task<Answer> task);

  const RunContext& run_;
  AppendHistory history_;
  std::vector<AppendedRead> last_reads_;
  uint64_t last_number_ = 0;
  uint64_t repetitions_ = 0;  // acknowledged
  StrandedFiles stranded_{run_, [] { return std::vector<std::string>{kDirectory}; }};
};

}  // namespace dogfs::sim
