#pragma once
// The classic model of durability: one stripe on as many disks as it has shards, with exponential
// times to failure and to repair, and a repair that rebuilds all missing shards. It has a closed
// form, against which the planner is checked. Pure.

#include "sim/durability/planner.h"

namespace dogfs::sim {

DurabilityModel single_stripe_model(const placement::Policy& policy, double failures_per_disk_year,
                                    double repair_seconds);

// Returns the yearly probability of data loss. `model` must come from single_stripe_model().
double markov_yearly_loss(const DurabilityModel& model);

}  // namespace dogfs::sim
