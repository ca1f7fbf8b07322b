#include "nodes/metadata/state/metadata_state.h"

#include <tuple>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/store/tables.h"
#include "core/proto/namespace_codec.h"

namespace dogfs::nodes {
namespace {

// Entries of a later version would be taken for others, or not known at all.
Result<void> check_understood(const metadata::ClusterSettings& settings, uint32_t newest) {
  if (settings.cluster_version <= newest) return {};
  return fail(Code::kUnsupported, "the cluster is at version {}, this build understands {}",
              settings.cluster_version, newest);
}

// When these change, any row may call for other background work.
auto rules_in_force(const metadata::Tables& tables) {
  const metadata::SettingsRow& row = tables.settings();
  return std::tuple(row.settings.cluster_version, row.settings.incarnation, row.importing);
}

class FrozenMetadata final : public ReplicatedState::Frozen {
 public:
  explicit FrozenMetadata(metadata::Snapshot snapshot) : snapshot_(std::move(snapshot)) {}
  std::optional<std::string> next_piece(size_t bytes_max) override {
    return snapshot_.next_piece(position_, bytes_max);
  }

 private:
  metadata::Snapshot snapshot_;
  std::string position_;
};

class RestoringMetadata final : public ReplicatedState::Restoring {
 public:
  RestoringMetadata(metadata::StateMachine::Restore restore, const MetadataState& state,
                    std::function<void()> restored)
      : restore_(std::move(restore)), state_(state), restored_(std::move(restored)) {}
  Result<void> add(std::string_view piece) override { return restore_.add(piece); }
  Result<void> complete() override { return restore_.complete(); }
  Result<void> finish() override {
    TRY_VOID(restore_.finish());
    TRY_VOID(check_understood(state_.machine().settings(), state_.newest_version()));
    restored_();
    return {};
  }

 private:
  metadata::StateMachine::Restore restore_;
  const MetadataState& state_;
  const std::function<void()> restored_;
};

}  // namespace

MetadataState::MetadataState(metadata::RowCounts* rows_read, uint32_t newest_version,
                             uint64_t rows_per_turn)
    : rows_read_(rows_read != nullptr ? rows_read : &own_rows_read_),
      rows_per_turn_(rows_per_turn),
      newest_version_(newest_version) {
  attach();
}

void MetadataState::attach() {
  machine_.tables().store().count_reads(&rows_read_->all);
  if (machine_.tables().store().tell(&listeners_)) return;
  for (metadata::RowListener* listener : listeners_) listener->rows_replaced();
}

Result<Buffer> MetadataState::apply(LogIndex index, const Buffer& command) {
  TRY(decoded, proto::decode_command(command.text()));
  if (newest_version_ < metadata::newest_cluster_version() &&
      metadata::version_of(decoded) > newest_version_)
    return fail(Code::kUnsupported, "a command that this build does not know");
  const uint64_t user_changes = machine_.tables().store().user_changes();
  const auto rules_before = rules_in_force(machine_.tables());
  const uint64_t rows_before = rows_read_->all;
  const metadata::Response response = machine_.apply(index, decoded);
  rows_read_->applying += rows_read_->all - rows_before;
  if (rules_in_force(machine_.tables()) != rules_before) machine_.tables().store().tell(nullptr);
  attach();  // a split or an import makes new tables
  TRY_VOID(check_understood(machine_.settings(), newest_version_));
  users_.applied(decoded.operation);
  if (machine_.tables().store().user_changes() != user_changes) users_.forget();
  if (stepped_ && std::holds_alternative<metadata::StepGroup>(decoded.operation)) stepped_();
  if (leases_ended_ && std::holds_alternative<metadata::EndDirectoryLeases>(decoded.operation))
    leases_ended_();
  if (trust_changed_ && std::holds_alternative<metadata::ChangeTrust>(decoded.operation))
    trust_changed_();
  return Buffer::take(proto::encode_response(response));
}

std::unique_ptr<ReplicatedState::Frozen> MetadataState::freeze() {
  return std::make_unique<FrozenMetadata>(inheritance_ ? *inheritance_ : machine_.freeze());
}

std::optional<ReplicatedState::Split> MetadataState::take_split() {
  auto rows = machine_.take_split();
  if (!rows) return std::nullopt;
  return Split{*unconfirmed_split(), std::make_unique<MetadataState>(*std::move(rows))};
}

std::optional<GroupId> MetadataState::unconfirmed_split() const {
  const GroupId group = machine_.tables().local().group().unconfirmed;
  return group ? std::optional(group) : std::nullopt;
}

Buffer MetadataState::confirmation() const {
  metadata::Command command;
  command.operation =
      metadata::as_operation(metadata::ConfirmSplit{machine_.tables().local().group().unconfirmed});
  return Buffer::take(proto::encode_command(command));
}

std::shared_ptr<void> MetadataState::vacate() {
  users_.forget();
  return std::make_shared<metadata::StateMachine>(std::exchange(machine_, {}));
}

std::unique_ptr<ReplicatedState::Restoring> MetadataState::begin_restore() {
  return std::make_unique<RestoringMetadata>(machine_.begin_restore(), *this, [this] {
    attach();
    users_.forget();
    if (trust_changed_) trust_changed_();
    if (stepped_) stepped_();
  });
}

}  // namespace dogfs::nodes
