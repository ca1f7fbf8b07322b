#pragma once
// EarlierCopies: whether a record in an earlier block of a file has the copies that an
// acknowledgement promises. A log of two replicas can be sealed with one copy, and then keeps
// records that were never acknowledged. Their retries wait until that log is converted. Owned by an
// AppendPrimary, which spawns run(); one thread.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/error.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"

namespace dogfs::nodes {

class MetadataCalls;

class EarlierCopies {
 public:
  EarlierCopies(Env& env, MetadataCalls& metadata, metadata::FileHandle file,
                const metadata::AppendActivated& active);

  // False until the metadata leader has confirmed the copies, which run() then asks for.
  bool suffice(uint64_t file_offset);
  Task<> run();

 private:
  struct Range {
    uint64_t begin = 0;
    uint64_t end = 0;
  };

  Task<std::optional<Range>> confirmed_around(uint64_t file_offset);

  Env& env_;
  MetadataCalls& metadata_;
  const metadata::FileHandle file_;
  const size_t quorum_;  // of the open block
  std::vector<Range> confirmed_;
  std::optional<uint64_t> doubted_;
  Event changed_;
};

}  // namespace dogfs::nodes
