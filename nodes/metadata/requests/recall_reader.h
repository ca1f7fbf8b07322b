#pragma once
// RecallReader: reads the bytes of small files from chunk servers, for a concatenation that makes
// them inline (core/namespace/rules/rewriting/README.md). A leader that is cut off from a block's
// live servers hands its group over. Owned by the RequestService; one thread.

#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "core/namespace/api/locations.h"
#include "core/namespace/api/recalled_range.h"

namespace dogfs {
class Env;
}
namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class JointReader;
class MetadataGroup;

class RecallReader {
 public:
  RecallReader(Env& env, rpc::Client& rpc, MetadataGroup& group, JointReader& reader)
      : env_(env), rpc_(rpc), group_(group), reader_(reader) {}

  // Returns the ranges with their bytes, omitting blocks that are gone. kNotLeader, kUnavailable.
  Task<Result<std::vector<metadata::RecalledRange>>> read(
      std::vector<metadata::RecalledRange> ranges);

 private:
  void hand_over_if_cut_off(const metadata::LocatedBlock& block);

  Env& env_;
  rpc::Client& rpc_;
  MetadataGroup& group_;
  JointReader& reader_;
  Instant next_handover_ = Instant::min();
};

}  // namespace dogfs::nodes
