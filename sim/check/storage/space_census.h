#pragma once
// SpaceCensus: scans the disks for wasted space. Every shard file and append log must be on a
// server that the Raft log once chose for it, must not exceed its planned size, and must be in one
// of these classes. Each class is bounded, because the set of file names is.
//
//   used         the block's row names the file
//   garbage      the row names it as garbage, or as an old generation that awaits deletion
//   uncommitted  no row names it: a failed or late writer, or a repair, left it behind. The
//                cluster deletes such files once a shard report lists them
//   seals        an empty append log, created only to be sealed against late writers
//   unfinished   still being written, or left by a process that died; gone at its next start
//
// A file that still exists after the metadata recorded its deletion is a violation. ShardCensus
// reports such shards, and this class such append logs. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/chunk/shard_file.h"
#include "core/namespace/state_machine.h"
#include "sim/check/linearizability.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct SpaceCounts {
  struct Share {
    uint64_t files = 0;
    uint64_t bytes = 0;
  };
  Share used, garbage, uncommitted, seals, unfinished;
};

class SpaceCensus {
 public:
  using Disks = std::vector<const DurableDisk*>;

  // All arguments must outlive this object. `commands` is the log that produced `state`.
  SpaceCensus(const metadata::StateMachine& state, const std::vector<CommittedCommand>& commands,
              const Disks& disks, SpaceCounts& counts, Violations& violations);

  // Reports kSpace, with server, file and class, for each file that is unexpected or too long.
  void check_files();

 private:
  // Where the Raft log placed a shard or an append log.
  struct Place {
    NodeId node;
    uint64_t bytes_max = 0;  // limits a shard's file, or the block's bytes in an append log
    bool log = false;
    bool durable = false;        // the Raft log once recorded the file as durable
    std::vector<NodeId> late{};  // servers that had the shard before a spare got it
  };
  using Places = std::map<chunk::ShardName, Place>;
  struct Reader;  // collects the placements from the Raft log

  struct Named {
    chunk::ShardName name;
    bool log = false;
    bool unfinished = false;
  };
  static std::optional<Named> parse(std::string_view path);
  const Place* place_of(const DurableDisk& disk, NodeId node, const std::string& path,
                        const Named& named) const;
  void check_file(const DurableDisk& disk, NodeId node, const std::string& path);
  void check_length(const DurableDisk& disk, const std::string& path, const Named& named,
                    const Place& place, const DurableDisk::File& file);
  SpaceCounts::Share& classify(const DurableDisk& disk, NodeId node, const std::string& path,
                               const Named& named, const Place& place, uint64_t bytes);

  const metadata::StateMachine& state_;
  const Disks& disks_;
  SpaceCounts& counts_;
  Violations& violations_;
  Places places_;
  const std::set<NodeId> given_up_;
};

}  // namespace dogfs::sim
