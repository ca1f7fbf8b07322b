#include "nodes/metadata/leader/trash.h"

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::nodes {

static constexpr Duration kCountEvery = 30s;
static constexpr Duration kCountRetentionsEvery = 1s;

Duration Trash::pause() const { return kCountRetentionsEvery; }

Task<> Trash::begin_term() {
  counted_ = env_.now();
  co_await env_.sleep(pause());
}

Task<> Trash::turn(Term term) {
  if (metadata::trash_needs_spreading(current().tables())) {
    const uint64_t clock = current().state().trash_clock();
    (void)co_await current().propose(
        metadata::AdvanceTrash{clock, clock});  // tried again in a second
    if (!group_.leads(term)) co_return;
  }
  const bool retains = !current().tables().backlog().retentions.empty();
  if (!retains && !needed()) {
    counted_ = env_.now();
    co_return;
  }
  if (!retains && env_.now() - counted_ < kCountEvery) co_return;
  auto passed = std::chrono::duration_cast<std::chrono::seconds>(env_.now() - counted_);
  counted_ += passed;
  for (bool more = true; more && group_.leads(term); passed = {}) {
    const uint64_t from = current().state().trash_clock();
    auto step = co_await current().propose(
        metadata::AdvanceTrash{from, from + static_cast<uint64_t>(passed.count())});
    if (!step && step.error().is(Code::kTooLarge))
      env_.log().warning("the trash is not emptied: {}", step.error());
    else if (!step)
      env_.log().debug("trash: {}", step.error());
    const auto* taken = step ? std::get_if<metadata::StepTaken>(&*step) : nullptr;
    more = taken != nullptr && taken->more;
    if (more) co_await rest();
  }
}

// The clocks of all groups run all the time, and so stay close: one group may stamp what another
// counts the age of.
bool Trash::needed() const {
  if (current().tables().local().partitioned()) return true;
  if (current().tables().local().snapshots().any()) return true;
  const bool stamped = current().state().settings().cluster_version >= metadata::kWasteVersion;
  return current().state().trash_pending() || (stamped && deletion_.waiting());
}

}  // namespace dogfs::nodes
