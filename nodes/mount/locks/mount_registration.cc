#include "nodes/mount/locks/mount_registration.h"

#include <algorithm>
#include <tuple>

#include "core/namespace/api/cluster_version.h"
#include "nodes/transport/session.h"

namespace dogfs::mount {
namespace {

constexpr int kRenewalsPerAnnouncement = 6;

}  // namespace

Task<Result<void>> MountRegistration::announce() {
  const MountOptions& options = parts_.options;
  const auto cut = [](const std::string& text) {
    return text.substr(0, metadata::kMountTextBytesMax);
  };
  const metadata::AnnounceMount request{
      {parts_.handover.token, cut(options.host), cut(options.mount_point), cut(options.path)},
      has_ended_};
  const Instant announced = parts_.env.now();
  CO_TRY(answer, co_await parts_.puts.session.execute_for<metadata::InodeChanged>(request));
  parts_.clock.hear(answer.value.time, announced);
  parts_.cluster_version = std::max(parts_.cluster_version, metadata::kRegainedLocksVersion);
  if (answer.value.obstacle == metadata::Obstacle::kEvicted) claims_.note_eviction();
  co_return Result<void>();
}

// The crashed worker's lock holders are fenced, so others need not wait for its lease to expire.
Task<> MountRegistration::revoke(metadata::FileHandle claim) {
  std::ignore = co_await parts_.puts.session.execute(metadata::RevokeClaim{claim});
}

// An older cluster refuses the announcements until it is upgraded.
Task<> MountRegistration::run() {
  if (parts_.handover.token == 0) parts_.handover.token = parts_.env.random().next() | 1;
  parts_.handover.locks.for_each([this](uint32_t, const LockRecord& record) {
    if (const auto holder = table_.find(record.file.file, record.span); !holder->is_lost) return;
    ++parts_.counts.lost_locks;
    parts_.env.log().warning(
        "process {} has lost its locks on file {} with the last worker; the mount refuses changes "
        "by user {} until that file is unlocked or closed",
        record.span.process, record.file.file, record.users[0]);
  });
  for (const metadata::FileHandle claim : table_.inherited_claims()) parts_.spawn(revoke(claim));
  while (!has_ended_) {
    const auto announced = co_await announce();
    const bool is_outage = !announced && MountFailure(announced.error()).is_transient();
    co_await parts_.env.sleep(parts_.options.renew_every *
                              (is_outage ? 1 : kRenewalsPerAnnouncement));
  }
}

Task<> MountRegistration::end() {
  has_ended_ = true;
  if (claims_.can_regain()) std::ignore = co_await announce();
}

}  // namespace dogfs::mount
