#pragma once
// StrandedFiles: the files whose open append block has most of its replicas on the victims of a
// planned outage. Such a block survives only one lost server, so a service limit can excuse the
// requests that need it. Owned by a workload; it causes no event.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class StrandedFiles {
 public:
  // `directories` names the workload's directories, which are entries of the root.
  StrandedFiles(const RunContext& run, std::function<std::vector<std::string>()> directories);
  StrandedFiles(const StrandedFiles&) = delete;
  StrandedFiles& operator=(const StrandedFiles&) = delete;

  // Whether this file, or any path with this prefix, was stranded at some time from `since` on.
  bool has(const std::string& path, Instant since) const;
  bool has_prefix(std::string_view prefix, Instant since) const;

 private:
  void look(const std::set<std::string>& victims, Instant until);

  const RunContext& run_;
  const std::function<std::vector<std::string>()> directories_;
  std::map<std::string, Instant> stranded_until_;
};

}  // namespace dogfs::sim
