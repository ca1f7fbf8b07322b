#include "core/namespace/recovery/import_plan.h"

#include <map>
#include <string>
#include <variant>

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/recovery/reconciled_groups.h"
#include "core/namespace/rules/cluster/cluster.h"
#include "core/namespace/rules/cluster/import.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kPlannedBatchBytes = limits::kImportBytesMax / 8;  // a longer row is sent alone
constexpr size_t kPlannedBatchRows = limits::kImportRowsMax / 2;

// Infers from its entries' ids whether a bucket was hashed over slots, which exports do not record.
// An empty bucket counts as hashed, like a new bucket.
bool was_striped(const Tables& tables, InodeId bucket) {
  auto at = tables.first_entry(bucket, "");
  if (!at) return true;
  for (; at; at = tables.first_entry(bucket, at->name + '\0'))
    if (slot_of(at->dentry.id) == stripe_slot({}, bucket, visible_name(at->name))) return true;
  return false;
}

Stripes stripes_of_buckets(const Tables& tables) {
  Stripes stripes;
  for (auto at = tables.next_entry(kRootDirectory, ""); at;
       at = tables.next_entry(kRootDirectory, at->name))
    if (at->dentry.kind == EntryKind::kDirectory && may_be_bucket(at->name) &&
        was_striped(tables, at->dentry.id))
      stripes[at->dentry.id] = SlotRange();
  return stripes;
}

// Only the root group gets the servers. The other groups copy its map when they begin to serve.
FinishImport add_batches(const Tables& group, const ImportTarget& target,
                         std::vector<Operation>& steps) {
  FinishImport finish{.rows = 0, .target = target};
  size_t bytes = 0;
  std::vector<ImportedRow>* batch = nullptr;
  for (Cursor at = group.local().tree().seek(""); at.valid(); at.next()) {
    const key::Parsed key = *key::parse(at.key());
    if (key.tag != Tag::kShared && !is_exported(key, at.value())) continue;
    if (key.tag == Tag::kNode && target.first_slot != 0) continue;
    const size_t size = at.key().size() + at.value().size();
    if (batch == nullptr || bytes + size > kPlannedBatchBytes ||
        batch->size() == kPlannedBatchRows) {
      batch = &std::get<ImportRows>(steps.emplace_back(ImportRows{{}, target})).rows;
      bytes = 0;
    }
    batch->push_back({std::string(at.key()), std::string(at.value())});
    bytes += size;
    ++finish.rows;
  }
  return finish;
}

}  // namespace

Result<ImportPlan> ImportPlan::begin(const ClusterSettings& cluster, const BeginImport& exported) {
  if (cluster.cluster_version < kLocalGroupsVersion)
    return fail(Code::kUnsupported,
                "an import into several metadata groups needs cluster version {}, and this cluster "
                "is at {}; first: dogfs admin upgrade",
                kLocalGroupsVersion, cluster.cluster_version);
  ImportPlan plan(exported);
  Tables& whole = plan.whole_;
  TRY_VOID(apply(whole, EntryContext{},
                 CreateCluster{.cluster = cluster.cluster,
                               .policy = cluster.policy,
                               .block_bytes = cluster.block_bytes,
                               .cell_bytes = cluster.cell_bytes,
                               .inline_bytes = cluster.inline_bytes}));
  SettingsRow row = whole.settings();
  row.settings = cluster;
  whole.put(row);
  TRY_VOID(apply(whole, EntryContext{}, exported));
  return plan;
}

Result<> ImportPlan::add(ImportedRow row) {
  ImportRows one;
  one.rows.push_back(std::move(row));
  TRY_VOID(apply(whole_, EntryContext{}, one));
  return {};
}

Result<std::vector<Operation>> ImportPlan::finish(const std::vector<GroupId>& groups,
                                                  uint64_t stripe_names) && {
  while (whole_.settings().importing)
    TRY_VOID(apply(whole_, EntryContext{}, FinishImport{.rows = whole_.settings().imported}));
  std::vector<SlotRange> slots;
  std::vector<ImportTarget> targets;
  std::vector<Operation> steps;
  for (size_t i = 0; i < groups.size(); ++i) {
    const uint32_t last = (i + 1 < groups.size() ? groups[i + 1].value : kSlots) - 1;
    slots.push_back({static_cast<uint16_t>(groups[i].value), static_cast<uint16_t>(last)});
    targets.push_back({groups[i].value, last, whole_.settings().settings.incarnation});
    exported_.target = targets.back();
    steps.emplace_back(exported_);
  }
  const Stripes stripes = stripes_of_buckets(whole_);
  std::map<GroupId, Tables> shares;
  split_among(std::move(whole_), slots, stripe_names, stripes, shares);
  // The root group comes last, because its FinishImport commits the whole import.
  for (size_t i = groups.size(); i-- > 0;) {
    const FinishImport last = add_batches(shares.at(groups[i]), targets[i], steps);
    steps.emplace_back(last);
    shares.erase(groups[i]);
  }
  return steps;
}

}  // namespace dogfs::metadata
