#pragma once
// The state of a cluster in a few sentences, and remarks on its layout that do not count against
// its health. Pure.

#include <string>
#include <vector>

namespace dogfs::nodes {

struct ClusterStatus;
struct GroupView;

// The cause, then the margin, then what happens when: "chunk-3 is dead since 05:08 UTC. The data
// survives one more failure. Rebuilding starts in 9 minutes." Empty when no server, disk or block
// is amiss.
std::string summary(const GroupView& group, const ClusterStatus& status);

// The summary without its causes, so it names no server. Empty when all files can be reached, and
// no block lacks a shard.
std::string summary_without_causes(const GroupView& group, const ClusterStatus& status);

std::vector<std::string> notes(const GroupView& group, const ClusterStatus& status);

}  // namespace dogfs::nodes
