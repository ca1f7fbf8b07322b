#include "sim/durability/markov.h"

#include <cmath>

namespace dogfs::sim {

DurabilityModel single_stripe_model(const placement::Policy& policy, double failures_per_disk_year,
                                    double repair_seconds) {
  return {.hardware = {.servers = policy.width()},
          .policy = policy,
          .failures_per_disk_year = failures_per_disk_year,
          .repair_seconds = repair_seconds};
}

// The mean time to loss is the mean length of a cycle from health to health or loss, divided by the
// chance that a cycle ends in a loss.
double markov_yearly_loss(const DurabilityModel& model) {
  double reached = 1;  // the probability that a cycle reaches this many failed disks
  double cycle_years = 0;
  for (uint32_t failed = 0; failed <= model.policy.parity_shards(); ++failed) {
    const double failures = (model.policy.width() - failed) * model.failures_per_disk_year;
    const double repairs = failed == 0 ? 0 : kSecondsPerYear / model.repair_seconds;
    cycle_years += reached / (failures + repairs);
    reached *= failures / (failures + repairs);
  }
  return -std::expm1(-reached / cycle_years);
}

}  // namespace dogfs::sim
