// Tests the two oracles of a block's recoding, on forged rows.
#include <cstdint>
#include <vector>

#include "core/namespace/store/recoded_generation.h"
#include "sim/check/storage/recoding_margin.h"
#include "sim/check/storage/weakening_watch.h"

#include "tests/sim/check/forged_file.h"
#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// The block has just been recoded from rs-4-2 to rs-5-1.
struct RecodedFile : ForgedFile {
  RecodedFile() {
    forge_block([this](metadata::BlockRow& row) {
      row.append = {.target = row.policy, .former = {{row.generation, false, row.shards}}};
      row.policy = weaker_policy();
      row.generation = metadata::recoded_generation(block, row.policy);
    });
  }
  CommittedCommand commit_of(size_t shards) {
    const metadata::CommitConversion commit{block, tables().block(block)->generation,
                                            std::vector<metadata::DurableShard>(shards)};
    return {LogIndex(1), {.operation = commit}, metadata::Done{}};
  }

  Violations violations;
};

TEST_CASE_FIXTURE(RecodedFile, "a recoding keeps the block's margin, as far as its policy can") {
  check_recoding_margin(commit_of(6), tables(), violations);
  CHECK(violations.empty());
  check_recoding_margin(commit_of(5), tables(), violations);
  check_sole_report(violations, Oracle::kDurability, "could lose 2 more shards, and only 0");

  violations = {};
  for (const uint32_t node : {1U, 2U})
    done(lead(metadata::SetNodeState{NodeId(node), placement::NodeState::kDead, {}}));
  check_recoding_margin(commit_of(5), tables(), violations);
  CHECK(violations.empty());
}

TEST_CASE_FIXTURE(RecodedFile, "no recoding makes a block weaker than its file's directory") {
  WeakeningWatch(violations).follow(commit_of(6), tables());
  check_sole_report(violations, Oracle::kDurability, "\"/d/f\" has it in a stronger directory");

  violations = {};
  done(ask(metadata::SetLayout{"/d", {.policy = weaker_policy()}}));
  WeakeningWatch(violations).follow(commit_of(6), tables());
  CHECK(violations.empty());
}

}  // namespace
}  // namespace dogfs::sim
