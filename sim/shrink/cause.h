#pragma once
// When two failures are the same one: for the shrinker, for explain, and for the groups of a
// campaign. Pure.

#include <optional>
#include <string>
#include <vector>

#include "sim/check/violation.h"

namespace dogfs::sim {

// The oracle and the first words of its text without names and numbers; of a crash, its place.
std::string cause_of(const Violation& violation);

// The first of `found` that breaks the promise that `wanted` broke. Some oracles stand for many
// promises, so for those the cause must be equal, too.
std::optional<Violation> find_same_promise(const Violation& wanted,
                                           const std::vector<Violation>& found);

// The run did too little. Every smaller or calmer run would fail so, too.
bool is_shortfall(const Violation& violation);

}  // namespace dogfs::sim
