#pragma once
// ForgedFile: a cluster with the file /d/f of one block at rs-4-2. Tests change its rows behind the
// rules' back.

#include <string>

#include "tests/sim/check/forged_packs.h"

namespace dogfs::sim {

struct ForgedFile : ForgedPacks {
  static constexpr uint64_t kLength = 4000;

  ForgedFile() {
    done(ask(metadata::MakeDirectory{.path = "/d"}));
    put("/d/f", kLength);
    directory = state.stat("/d")->id;
    file = handle_of("/d/f");
    block = block_of("/d/f");
  }
  // It has as many shards as rs-4-2, so a block's row stays valid with it.
  static placement::Policy weaker_policy() { return placement::Policy::parse("rs-5-1").value(); }

  metadata::Tables& tables() { return state.tables(); }
  metadata::FileHandle handle_of(const std::string& path) const {
    const metadata::Attributes found = state.stat(path).value();
    return {found.home, found.id};
  }
  BlockId block_of(const std::string& path) {
    return tables().file(handle_of(path))->extents.at(0).block;
  }
  void forge_block(const auto& change) {
    metadata::BlockRow row = *tables().block(block);
    change(row);
    tables().put(block, row);
  }

  InodeId directory;
  metadata::FileHandle file;
  BlockId block;
};

}  // namespace dogfs::sim
