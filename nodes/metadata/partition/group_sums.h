#pragma once
// The counters of a group on their way to the root group's leader, which adds them up. They travel
// as lists of numbers, so builds with more or fewer counters understand each other. Pure.

#include "core/proto/messages.h"

namespace dogfs::metadata {
struct ClusterStatus;
class Tables;
}  // namespace dogfs::metadata

namespace dogfs::nodes {

void describe_sums(const metadata::Tables& tables, proto::GroupStatus& status);
void add_sums(const proto::GroupStatus& told, metadata::ClusterStatus& status);

}  // namespace dogfs::nodes
