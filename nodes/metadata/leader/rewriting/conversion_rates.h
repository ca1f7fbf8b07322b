#pragma once
// ConversionRates: follows the conversions that own marks in this metadata group. A conversion may
// be recorded in another group, because packs and copies have blocks anywhere. Withdraws the marks
// of ended conversions. Owned by TreeConversions; one thread.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "core/namespace/store/schema.h"
#include "nodes/metadata/state/current_state.h"

namespace dogfs::nodes {

// Calls a function on a consistent state of all metadata groups, without a lock or a log entry.
using ReadAcrossGroups =
    std::function<Task<Result<void>>(std::function<void(const metadata::StateMachine&)>)>;

class ConversionRates {
 public:
  // The bytes a second at which this group recodes the blocks of a conversion; nothing: no limit.
  // It is 0 if the conversion has ended, or its record has not been read yet.
  std::optional<uint64_t> rate_of(const CurrentState& current, InodeId conversion) const;
  // Reads the records in other groups, and withdraws some marks. Returns whether it withdrew any.
  Task<bool> refresh(CurrentState current, ReadAcrossGroups read);

 private:
  Task<bool> withdraw_marks(CurrentState current, InodeId conversion);

  std::map<InodeId, metadata::TreeConversion> elsewhere_;
  Term read_in_;  // the term in which elsewhere_ was filled
};

}  // namespace dogfs::nodes
