#include "nodes/gateway/auth/disabled_list.h"

#include <utility>

#include "core/env/env.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/access/user_texts.h"
#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kListBytesMax = 15 << 10;
constexpr int kListChangesMax = 16;  // attempts, when others write concurrently
// Long enough for several Raft heartbeats of the root group to reach its followers.
constexpr Duration kUntilFollowersKnow = 1s;

std::string list_in(const metadata::Attributes& file) {
  for (const metadata::Label& label : file.inode.labels)
    if (label.name == kRecordLabel) return label.value;
  return {};
}

}  // namespace

Task<Result<std::string>> DisabledList::read() {
  const auto found = co_await client_.attributes(std::string(kDisabledListPath));
  if (!found && found.error().is(Code::kNotFound)) co_return std::string();
  CO_TRY_VOID(found);
  co_return list_in(*found);
}

Task<Result<void>> DisabledList::add(std::string entry, Error cause) {
  const auto status = co_await client_.cluster_status();
  if (!status || status->settings.cluster_version < metadata::kLocalGroupsVersion)
    co_return fail(std::move(cause));
  co_return co_await change(std::move(entry), true);
}

Task<Result<void>> DisabledList::remove(std::string entry) {
  return change(std::move(entry), false);
}

Task<Result<void>> DisabledList::change(std::string entry, bool listed) {
  for (int attempt = 1;; ++attempt) {
    const auto done = co_await try_change(entry, listed);
    if (done) break;
    const bool overtaken = done.error().is(Code::kPrecondition) || done.error().is(Code::kExists);
    if (!overtaken || attempt == kListChangesMax) co_return done;
  }
  co_await env_.sleep(kUntilFollowersKnow);
  co_return Result<void>();
}

Task<Result<void>> DisabledList::try_change(std::string entry, bool listed) {
  const std::string path(kDisabledListPath);
  const auto found = co_await client_.attributes(path);
  if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
  std::string list = found ? list_in(*found) : std::string();
  if (list.contains(entry) == listed) co_return Result<void>();
  if (listed)
    list += entry;
  else
    list.erase(list.find(entry), entry.size());
  if (list.size() > kListBytesMax)
    co_return fail(Code::kTooLarge,
                   "too many users and keys were disabled while a metadata group is lost; bring "
                   "the group back, see: dogfs status");
  if (found) {
    metadata::SetAttributes changes;
    changes.path = path;
    changes.version = found->version();
    changes.labels = {{metadata::LabelKind::kXattr, std::string(kRecordLabel), list}};
    CO_TRY_VOID(co_await client_.set_attributes(std::move(changes)));
    co_return Result<void>();
  }
  MemorySource nothing{std::string()};
  PutOptions options;
  options.overwrite = false;
  options.pack = false;
  options.attributes.labels = {{metadata::LabelKind::kXattr, std::string(kRecordLabel), list}};
  CO_TRY_VOID(co_await client_.put(path, nothing, std::move(options)));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
