#pragma once
// MemberFile: the file "metadata-servers" in each data directory of a chunk server. With it the
// server finds its cluster after a restart, although all servers of its --join were replaced. It
// is a hint: a damaged copy is ignored. Owned by the ChunkNode, which runs run(); one thread.

#include <cstddef>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/chunk/disks.h"
#include "core/env/event.h"
#include "core/env/saved_members.h"

namespace dogfs::nodes {

class MemberFile {
 public:
  // `given`: the servers of --join. No file is written while they include all metadata servers.
  MemberFile(Env& env, chunk::Disks& disks, std::vector<Address> given);

  // Reads this cluster's metadata servers from the file on each disk. The result refers to `this`.
  Task<SavedMembers> read(ClusterId cluster);
  // Saves each change of the member list, until cancelled. The disks must be open.
  Task<> run();

 private:
  Task<Result<std::vector<Address>>> read_copy(size_t disk, ClusterId cluster);
  Task<Result<void>> write_copy(size_t disk);
  void note(const std::vector<Address>& members);

  Env& env_;
  chunk::Disks& disks_;
  const std::vector<Address> given_;
  std::vector<Address> members_;
  Event changed_;
};

}  // namespace dogfs::nodes
