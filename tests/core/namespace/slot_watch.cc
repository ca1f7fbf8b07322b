#include "tests/core/namespace/slot_watch.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/namespace/store/schema.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/slot_reasons.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kRowsMax = 300;  // looking at all rows after each entry has to stay cheap

std::map<Slot, uint64_t> digests_of(const BTreeView& rows) {
  std::map<Slot, uint64_t> digests;
  for (Cursor at = rows.seek(""); at.valid(); at.next()) {
    const auto key = key::parse(at.key());
    if (key->tag == Tag::kSession) continue;
    digests[slot_of(InodeId(key->id))] += Digest().add(at.key()).add(at.value()).value();
  }
  return digests;
}

size_t differences(const std::map<Slot, uint64_t>& before, const std::map<Slot, uint64_t>& after) {
  const auto missing = [&](const auto& slot) { return !after.contains(slot.first); };
  const auto changed = [&](const auto& slot) {
    const auto found = before.find(slot.first);
    return found == before.end() || found->second != slot.second;
  };
  return static_cast<size_t>(std::ranges::count_if(before, missing) +
                             std::ranges::count_if(after, changed));
}

}  // namespace

void SlotWatch::applied(const StateMachine& machine, const Operation& operation) {
  const BTreeView& rows = machine.tables().local().tree();
  const bool known = known_;
  known_ = rows.size() <= kRowsMax;
  if (!known_) return;
  auto digests = digests_of(rows);
  const size_t slots = known ? differences(digests_, digests) : 0;
  digests_ = std::move(digests);
  if (slots < 2) return;
  const std::string name(operation_name(operation));
  seen_.insert(name);
  CHECK_MESSAGE(slot_reasons().contains(name),
                name << " wrote to " << slots << " slots: keep it to one, or give the reason in "
                     << "core/namespace/api/operations/several_slots.def");
}

}  // namespace dogfs::metadata
