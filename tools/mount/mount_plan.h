#pragma once
// MountPlan: what is mounted where, and how, after the command line has been checked.
// A plain value, which the supervisor and its workers inherit.

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/env/log.h"
#include "core/env/network.h"
#include "core/trust/trust.h"
#include "nodes/client/client.h"
#include "nodes/mount/requests.h"

namespace dogfs::tool {

struct MountPlan {
  std::filesystem::path directory;  // absolute, without symbolic links
  std::string source;               // the device name that df(1) and mount(8) show
  std::vector<std::string> flags;   // mount(8) options, such as "noexec"
  mount::MountOptions options;
  std::string snapshot;  // the snapshot to mount, if any; probe_cluster() resolves the name
  bool kernel_checks_modes = true;
  bool in_background = false;  // the supervisor leaves the session of its caller

  nodes::ClientOptions client;
  std::map<Address, Address> moved;
  std::shared_ptr<trust::Trust> trust;

  std::optional<Address> metrics;
  LogLevel log_level = LogLevel::kInfo;
};

}  // namespace dogfs::tool
