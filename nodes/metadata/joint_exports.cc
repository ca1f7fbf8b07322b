#include "nodes/metadata/joint_exports.h"

#include <utility>

#include "core/base/coding.h"
#include "core/namespace/store/access/features.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/group_replica.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kExportPartLimit = waits::kInsideRequest;

}  // namespace

Task<Result<FrozenGroups>> JointExports::freeze_by_locks() {
  const uint64_t id = env_.random().next() | 1;
  Result<void> opened;
  FrozenGroups frozen{id};
  CO_TRY(others, co_await root_.coordinator.freeze(id, [&](uint64_t earliest_clock) {
    opened = root_.exports.open(id);
    frozen.earliest_clock = earliest_clock;
  }));
  CO_TRY_VOID(opened);
  frozen.groups = std::move(others);
  frozen.groups.insert(frozen.groups.begin(), kRootGroup);
  co_return frozen;
}

// Freezing by locks reports a clock that equals the trash clock only before the upgrade at which
// shares_work() becomes true. So an export that overlaps that upgrade freezes again.
Task<Result<FrozenGroups>> JointExports::freeze() {
  const auto is_shared = [this] { return shares_work(root_.group.state().tables()); };
  if (!is_shared()) {
    auto frozen = co_await freeze_by_locks();
    if (!frozen || !is_shared()) co_return frozen;
  }
  co_return co_await root_.reader.freeze();
}

Task<std::optional<FrozenGroups>> JointExports::freeze_with_snapshot(std::string name) {
  FrozenGroups frozen;
  const auto created = co_await root_.snapshot_taker.create(
      {.path = "/", .name = std::move(name), .origin = metadata::SnapshotOrigin::kExport}, &frozen);
  if (created) co_return frozen;
  root_.exports.close(frozen.export_id);
  env_.log().warning("an export gets no snapshot: {}", created.error());
  co_return std::nullopt;
}

Task<Result<uint64_t>> JointExports::begin(std::optional<FrozenGroups> held) {
  std::erase_if(exports_, [this](const auto& other) {
    return env_.now() - other.second.kept > 2 * Exports::kIdleMax;
  });
  if (!held) {
    CO_TRY(plain, co_await freeze());
    held = std::move(plain);
  }
  FrozenGroups& frozen = *held;
  const uint64_t id = frozen.export_id;
  CO_TRY(settings, root_.exports.settings_of_export(id));
  settings.trash_clock = frozen.earliest_clock;
  exports_[id] = {.groups = std::move(frozen.groups), .settings = settings, .kept = env_.now()};
  co_return id;
}

// Tells the groups from `first` on to keep their frozen states, which would otherwise expire before
// their turn, or make room for another export.
Task<Result<void>> JointExports::keep(uint64_t id, size_t first) {
  Export& running = exports_.at(id);
  if (std::exchange(running.has_reader, true) && env_.now() - running.kept < Exports::kIdleMax / 4)
    co_return Result<void>();
  running.kept = env_.now();
  const std::vector<GroupId> groups = running.groups;
  proto::GroupRequest request;
  request.set_keep_export(id);
  for (size_t i = first; i < groups.size(); ++i)
    CO_TRY_VOID(co_await directory_.ask_about_export(groups[i], request, kExportPartLimit));
  co_return Result<void>();
}

Task<Result<proto::ExportPart>> JointExports::part_of(GroupId group,
                                                      proto::ExportQuestion question) {
  if (group == kRootGroup) co_return root_.exports.part(question);
  proto::GroupRequest request;
  request.set_export_part(proto::encode_export(question));
  CO_TRY(answer, co_await directory_.ask_about_export(group, std::move(request), kExportPartLimit));
  co_return proto::decode_export_part(answer.text());
}

bool JointExports::holds(uint64_t id) const {
  return exports_.contains(id) || root_.exports.holds(id);
}

// An export's cursor is the index of a group in the export, plus the cursor within that group.
Task<Result<proto::ExportPart>> JointExports::part(proto::ExportQuestion question) {
  std::optional<FrozenGroups> held;
  if (question.id == 0 && !question.snapshot.empty())
    held = co_await freeze_with_snapshot(question.snapshot);
  const bool joint =
      question.id == 0 ? held || directory_.partitioned() : exports_.contains(question.id);
  if (!joint) co_return root_.exports.part(question);
  const bool is_first = question.id == 0;
  if (is_first) {
    CO_TRY(id, co_await begin(std::move(held)));
    question = {.id = id, .position = Encoder().u32(0).bytes()};
  }
  Decoder position(question.position);
  uint32_t number = position.u32();
  if (!position.ok() || number >= exports_.at(question.id).groups.size())
    co_return fail(Exports::dropped_error());
  const Export running = exports_.at(question.id);
  if (!is_first) CO_TRY_VOID(co_await keep(question.id, number + 1));
  CO_TRY(part, co_await part_of(running.groups[number],
                                {question.id, question.position.substr(sizeof(number))}));
  if (!part.more) {
    part.position.clear();
    part.more = ++number < running.groups.size();
  }
  part.position.insert(0, Encoder().u32(number).bytes());
  part.settings = running.settings;
  co_return part;
}

}  // namespace dogfs::nodes
