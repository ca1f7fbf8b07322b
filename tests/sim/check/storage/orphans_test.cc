// Tests the oracle of orphans, on a disk with forged shard files.
#include "sim/check/storage/orphans.h"

#include <optional>
#include <string>
#include <vector>

#include "core/chunk/store_identity.h"
#include "core/namespace/api/slots.h"

#include "tests/sim/check/forged_file.h"
#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

class DiskOfOneShard final : public DurableDisk {
 public:
  DiskOfOneShard(NodeId node, const chunk::ShardName& shard)
      : name_(fmt::format("chunk-{}", node.value)),
        identity_(chunk::encode_identity({ForgedPacks::kCluster, node, StoreId(node.value)})),
        path_("shards/" + chunk::file_name(shard)) {}

  const std::string& name() const override { return name_; }
  bool was_lost() const override { return false; }
  std::optional<File> find(const std::string& path) const override {
    return path == "identity" ? std::optional(File{identity_}) : std::nullopt;
  }
  std::vector<std::string> files() const override { return {"identity", path_}; }

 private:
  std::string name_;
  std::string identity_;
  std::string path_;
};

TEST_CASE_FIXTURE(ForgedFile, "a shard that no row places on its server is an orphan") {
  const metadata::BlockRow row = *tables().block(block);
  const auto judge = [&](const chunk::ShardName& shard) {
    const DiskOfOneShard disk(row.shards[0].node, shard);
    Violations violations;
    check_orphans_deleted(find_orphans(state, {&disk}), 180s, violations);
    return violations;
  };
  CHECK(judge({block, 0, row.generation}).empty());
  check_sole_report(judge({block, 1, row.generation}), Oracle::kSpace, "names another place");
  check_sole_report(judge({block, 0, row.generation.next()}), Oracle::kSpace, "another place");
  const chunk::ShardName unknown{block.next(), 0, row.generation};
  check_sole_report(judge(unknown), Oracle::kSpace, "its block has no row");

  metadata::SettingsRow imported = tables().settings();
  imported.settings.incarnation = imported.settings.incarnation.next();
  tables().put(imported);
  CHECK(judge(unknown).empty());
}

}  // namespace
}  // namespace dogfs::sim
