#include "nodes/client/copy_steps.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/base/outcome.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/queries.h"

namespace dogfs::nodes {
namespace {

// Blocks per step of a copy. Across groups, their rows and the file's must fit in one log entry.
constexpr uint32_t kCopyStepBlocks = 256;
constexpr int kCopyBeginningsMax = 8;
// The steps of one copy may share or release this many blocks.
constexpr size_t kCopyWorkMax = kCopyBeginningsMax * limits::kFileBlocksMax;

std::optional<metadata::CopySteps>* steps_of(metadata::Operation& operation) {
  if (auto* copy = std::get_if<metadata::Copy>(&operation)) return &copy->steps;
  auto* object = std::get_if<metadata::CopyObject>(&operation);
  return object != nullptr ? &object->steps : nullptr;
}

Task<Result<Session::At<metadata::Reply>>> take_copy_steps(LeaseParts leases, Session& session,
                                                           metadata::Operation operation,
                                                           uint32_t blocks) {
  metadata::CopySteps& steps = steps_of(operation)->emplace(metadata::CopySteps{.blocks = blocks});
  std::optional<Lease> lease;
  int beginnings = 0;
  for (size_t work = 0; beginnings <= kCopyBeginningsMax && work < kCopyWorkMax;
       work += std::min<size_t>(blocks, limits::kSharedPerEntry)) {
    auto answer = co_await session.execute(operation);
    const auto* more = answer ? std::get_if<metadata::UploadStarted>(&answer->value) : nullptr;
    if (more != nullptr && steps.upload == more->file) continue;
    // Do not wait again for unresponsive servers just to abandon the lease: it expires by itself.
    if (lease && !answer && !is_transient(answer.error())) co_await lease->abandon();
    if (lease) lease->hand_over();
    if (more == nullptr) co_return answer;
    // The cluster restarts the copy if the source file was replaced, or the lease was lost.
    ++beginnings;
    steps.upload = more->file;
    lease.emplace(leases, more->file, more->epoch).keep();
  }
  co_await lease->abandon();
  co_return fail(Code::kUnavailable, "the file changes faster than it is copied; try again");
}

}  // namespace

Task<Result<Session::At<metadata::Reply>>> execute_in_steps(LeaseParts leases, Session& session,
                                                            metadata::Operation operation,
                                                            uint32_t step_blocks) {
  if (steps_of(operation) == nullptr) co_return co_await session.execute(std::move(operation));
  if (step_blocks == 0) {
    auto at_once = co_await session.execute(operation);
    if (at_once || !at_once.error().is(Code::kTooLarge)) co_return at_once;
    // Check the cluster version first: an older leader would ignore the split into steps, while its
    // newer followers would apply it.
    Session questions(session, {});
    CO_TRY(status, co_await questions.query_for<metadata::ClusterStatus>(metadata::StatusQuery{}));
    if (status.value.settings.cluster_version < metadata::kLocalGroupsVersion) co_return at_once;
    step_blocks = kCopyStepBlocks;
  }
  co_return co_await take_copy_steps(leases, session, std::move(operation), step_blocks);
}

}  // namespace dogfs::nodes
