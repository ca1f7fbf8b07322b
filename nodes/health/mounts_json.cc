#include "nodes/health/mounts_json.h"

#include <map>

#include <nlohmann/json.hpp>

namespace dogfs::nodes {
namespace {

// A mount counts as unresponsive after missing two of its announcements, which come every 30 s.
constexpr Duration kMountUnresponsiveAfter = 75s;

const char* mount_state_of(const metadata::ListedMount& mount, WallTime now) {
  if (mount.evicted) return "evicted";
  if (mount.description.token == 0) return "unannounced";
  return Duration(now.nanoseconds - mount.heard.nanoseconds) > kMountUnresponsiveAfter
             ? "unresponsive"
             : "active";
}

std::map<ClientId, std::string> hosts_of_mounts(const procedures::LeaseScan& survey) {
  std::map<ClientId, std::string> hosts;
  for (const metadata::ListedMount& mount : survey.mounts)
    hosts[mount.session] = mount.description.host;
  return hosts;
}

std::string lock_range_text(const metadata::FileLock& lock) {
  if (lock.last < INT64_MAX) return fmt::format("{}-{}", lock.first, lock.last);
  return lock.first == 0 ? "all" : fmt::format("{}-end", lock.first);
}

}  // namespace

nlohmann::json mounts_json(const procedures::LeaseScan& survey, WallTime now, TimeFormatter time) {
  std::map<ClientId, uint64_t> claims;
  std::map<ClientId, uint64_t> locks;
  for (const metadata::ListedLease& lease : survey.leases) {
    if (lease.kind == metadata::LeaseKind::kClaim) ++claims[lease.session];
    locks[lease.session] += lease.lock_count;
  }
  auto directories = survey.leased_directories;
  auto out = nlohmann::json::array();
  for (const metadata::ListedMount& mount : survey.mounts)
    out.push_back({{"mount", std::to_string(mount.session.value)},
                   {"host", mount.description.host},
                   {"mount_point", mount.description.mount_point},
                   {"path", mount.description.path},
                   {"user", mount.user},
                   {"state", mount_state_of(mount, now)},
                   {"last_seen", time(mount.heard)},
                   {"open_files", claims[mount.session]},
                   {"locks", locks[mount.session]},
                   {"leased_directories", directories[mount.description.token]}});
  return out;
}

nlohmann::json locks_json(const procedures::LeaseScan& survey) {
  auto hosts = hosts_of_mounts(survey);
  auto out = nlohmann::json::array();
  for (const metadata::ListedLease& lease : survey.leases)
    for (const metadata::FileLock& lock : lease.locks)
      out.push_back({{"path", lease.path},
                     {"mount", std::to_string(lease.session.value)},
                     {"host", hosts[lease.session]},
                     {"process", lock.process},
                     {"call", lock.whole ? "flock" : "fcntl"},
                     {"type", lock.type == metadata::LockType::kShared ? "shared" : "exclusive"},
                     {"range", lock_range_text(lock)}});
  return out;
}

nlohmann::json leases_json(const procedures::LeaseScan& survey, TimeFormatter time) {
  auto hosts = hosts_of_mounts(survey);
  auto out = nlohmann::json::array();
  for (const metadata::ListedLease& lease : survey.leases)
    out.push_back({{"kind", metadata::lease_kind_name(lease.kind)},
                   {"session", std::to_string(lease.session.value)},
                   {"host", hosts[lease.session]},
                   {"since", time(lease.since)},
                   {"file", fmt::format("{}", lease.file)},
                   {"path", lease.path},
                   {"locks", lease.lock_count}});
  return out;
}

}  // namespace dogfs::nodes
