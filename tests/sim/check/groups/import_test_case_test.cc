// Tests the trial imports of a run's exports, on a small export with forged rows.
#include "sim/check/groups/import_test_case.h"

#include <string>
#include <vector>

#include "tests/sim/check/forged_packs.h"
#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

WholeExport export_without(WholeExport exported, metadata::Tag tag) {
  std::erase_if(exported.rows, [tag](const metadata::ImportedRow& row) {
    return metadata::key::tag_of(row.key) == tag;
  });
  return exported;
}

TEST_CASE("an export that cannot be imported is seen, in one group and in several") {
  ForgedPacks cluster;
  cluster.done(cluster.ask(metadata::PutInline{.path = "/f", .content = "bytes"}));
  const metadata::ClusterSettings& settings = cluster.state.settings();
  std::string position;
  const WholeExport whole{{.cluster = ForgedPacks::kCluster,
                           .incarnation = settings.incarnation,
                           .policy = settings.policy,
                           .block_bytes = settings.block_bytes,
                           .cell_bytes = settings.cell_bytes,
                           .inline_bytes = settings.inline_bytes,
                           .next_node = cluster.state.tables().settings().next_node},
                          cluster.state.freeze().next_rows(position, limits::kMiB).rows};
  // An import refuses the servers of ForgedPacks, because the cluster did not choose their ids.
  const WholeExport honest = export_without(whole, metadata::Tag::kNode);
  Violations one, several;
  try_import_into_one_group(honest, Random(1), one);
  try_import_into_groups(honest, honest, Random(1), several);
  REQUIRE_MESSAGE(one.empty(), one.kept().front().text);
  REQUIRE_MESSAGE(several.empty(), several.kept().front().text);

  const WholeExport dangling_name = export_without(honest, metadata::Tag::kFile);
  try_import_into_one_group(dangling_name, Random(1), one);
  try_import_into_groups(honest, dangling_name, Random(1), several);
  check_sole_report(one, Oracle::kInvariants, "into one group");
  check_sole_report(several, Oracle::kInvariants, "into groups");
}

}  // namespace
}  // namespace dogfs::sim
