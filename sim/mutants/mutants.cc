#include "sim/mutants/mutants.h"

#include <initializer_list>

namespace dogfs::sim {
namespace {

std::vector<Mutant> mutants_of_catalogue() {
  std::vector<Mutant> all;
  const auto add = [&all](const char* id, std::initializer_list<Oracle> oracles, const char* needs,
                          bool staged, const char* bug) {
    all.push_back({.id = id, .oracles = oracles, .needs = needs, .staged = staged, .bug = bug});
  };
#include "sim/mutants/mutant_table.inc"
  return all;
}

}  // namespace

const std::vector<Mutant>& mutants() {
  static const std::vector<Mutant> kMutants = mutants_of_catalogue();
  return kMutants;
}

const Mutant& canary() {
  static const Mutant kCanary = {
      .id = "CANARY", .oracles = {Oracle::kCanary}, .bug = "an oracle fires in every run"};
  return kCanary;
}

}  // namespace dogfs::sim
