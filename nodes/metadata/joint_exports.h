#pragma once
// JointExports: the export of a partitioned cluster. One transaction makes every group freeze its
// state at the same moment. The root group's leader then fetches the parts, group by group. Owned
// by the metadata node; one thread.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/proto/namespace_codec.h"

namespace dogfs::nodes {

class GroupDirectory;
class GroupReplica;

struct FrozenGroups;

class JointExports {
 public:
  JointExports(Env& env, GroupReplica& root, GroupDirectory& directory)
      : env_(env), root_(root), directory_(directory) {}

  // Like Exports::part. Also works in a cluster with one group.
  Task<Result<proto::ExportPart>> part(proto::ExportQuestion question);
  // Whether this server has begun the export, and so gives its parts even if it leads no more.
  bool holds(uint64_t id) const;

 private:
  struct Export {
    std::vector<GroupId> groups;  // the root group first
    metadata::BeginImport settings;
    Instant kept;             // when the groups were last told to keep their states
    bool has_reader = false;  // they have been told at least once
  };

  Task<Result<FrozenGroups>> freeze_by_locks();
  Task<Result<FrozenGroups>> freeze();
  Task<Result<uint64_t>> begin(std::optional<FrozenGroups> held);
  // Returns nothing if the export has to go on without a tree snapshot.
  Task<std::optional<FrozenGroups>> freeze_with_snapshot(std::string name);
  Task<Result<void>> keep(uint64_t id, size_t first);
  Task<Result<proto::ExportPart>> part_of(GroupId group, proto::ExportQuestion question);

  Env& env_;
  GroupReplica& root_;
  GroupDirectory& directory_;
  std::map<uint64_t, Export> exports_;
};

}  // namespace dogfs::nodes
