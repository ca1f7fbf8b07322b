#include "core/namespace/api/cluster_version.h"

#include <algorithm>

#include "core/namespace/api/visit_kind.h"

namespace dogfs::metadata {
namespace {

constexpr uint32_t kFirst = 1;
constexpr uint32_t kSecond = 2;
constexpr uint32_t kThird = 3;
constexpr uint32_t kFourth = 4;
constexpr uint32_t kSixth = 6;
constexpr uint32_t kEighth = 8;

// What an old kind of operation may say since.
struct FieldVersion {
  uint32_t operator()(const MakeDirectory& op) const { return op.implied ? kEighth : kFirst; }
  uint32_t operator()(const Rename& op) const {
    if (op.version || op.keep) return kEighth;
    return op.no_replace ? kSixth : kFirst;
  }
  uint32_t operator()(const Copy& op) const {
    return op.from_version || op.attributes || op.keep ? kEighth : kSecond;
  }
  uint32_t operator()(const RegisterNode& op) const { return op.starts.empty() ? kFirst : kSixth; }
  uint32_t operator()(const SetNodeState& op) const {
    return op.slow ? kSlowServersVersion : kFirst;
  }
  uint32_t operator()(const Remove& op) const {
    if (op.version || op.keep) return kEighth;
    return op.forever ? kSecond : kFirst;
  }
  uint32_t operator()(const Publish& op) const {
    if (op.keep) return kEighth;
    if (op.modified) return kSixth;
    const bool plain = op.version == FileVersion() && op.attributes == InodeAttributes() &&
                       op.condition != PublishCondition::kIfVersion;
    return plain ? kFirst : kSecond;
  }
  uint32_t operator()(const StartUpload& op) const {
    return op.block_bytes == 0 && op.cell_bytes == 0 ? kFirst : kThird;
  }
  uint32_t operator()(const PutInline& op) const {
    if (op.keep) return kEighth;
    if (op.modified) return kSixth;
    return op.block_bytes == 0 && op.cell_bytes == 0 ? kSecond : kThird;
  }
  uint32_t operator()(const PutPacked& op) const {
    if (op.keep) return kEighth;
    return op.modified ? kSixth : kThird;
  }
  uint32_t operator()(const Concatenate& op) const {
    if (!op.recalled.empty()) return kAgingVersion;
    return op.at ? kThird : kSecond;
  }
  uint32_t operator()(const OrderDeletion& op) const { return op.former.empty() ? kFirst : kThird; }
  uint32_t operator()(const AckDeleted& op) const {
    const bool plain = std::ranges::all_of(op.shards, [](auto& s) { return !s.generation; });
    return plain ? kFirst : kThird;
  }
  uint32_t operator()(const SetLayout& op) const {
    return op.layout.content_mode ? kFourth : kThird;
  }
  uint32_t operator()(const CommitBlocks& op) const {
    const bool plain = std::ranges::all_of(op.blocks, [](auto& block) { return !block.digest; });
    return plain ? kFirst : kFourth;
  }
  uint32_t operator()(const BeginImport& op) const {
    if (op.former_inline_bytes > 0) return kSecurityVersion;
    return op.strategy == placement::StrategyKind::kWeightedSpread ? kSecond : kPlacementsVersion;
  }
  uint32_t operator()(const auto&) const { return kFirst; }
};

// Earlier builds cannot decode such labels, or would overlook the object.
bool is_wide(const auto& labels) {
  const auto long_value = [](const auto& label) {
    return label.name.size() > limits::kLabelNameBytesMax ||
           std::optional<std::string_view>(label.value).value_or("").size() >
               limits::kLabelsBytesMax;
  };
  return labels.size() > limits::kLabelsMax || std::ranges::any_of(labels, long_value);
}

template <class Kind>
bool needs_encryption(const Kind& op) {
  if constexpr (requires { op.key->seed; }) return op.key.has_value();
  if constexpr (std::is_same_v<Kind, StartUpload>) return op.encrypted;
  if constexpr (std::is_same_v<Kind, SetLayout>) return op.layout.encryption_key.has_value();
  if constexpr (std::is_same_v<Kind, ChangeBucket>) return op.encryption_key.has_value();
  return false;
}

// The version that a restore's step needs; 0 for other operations.
template <class Kind>
uint32_t version_of_restore(const Kind& op) {
  if constexpr (std::is_same_v<Kind, RestoreEntry>) {
    return op.from_snapshot ? kNeededDataVersion : kSnapshotsVersion;
  } else if constexpr (requires { op.restored.front(); }) {
    if (op.restored.empty()) return 0;
    return std::is_same_v<Kind, CopyFromSnapshot> ? kNeededDataVersion
                                                  : version_of_restore(op.restored.front());
  }
  return 0;
}

template <class Kind>
bool is_rewrite(const Kind& op) {
  if constexpr (requires { op.condition; }) return op.condition == PublishCondition::kRewrite;
  return false;
}

template <class Kind>
bool needs_local_groups(const Kind& op) {
  if constexpr (requires { op.steps->upload; }) return op.steps.has_value();
  if constexpr (requires { op.target->first_slot; }) return op.target.has_value();
  return false;
}

template <class Kind>
bool needs_mounts(const Kind& op) {
  if constexpr (std::is_same_v<Kind, StartUpload>) return op.for_file.has_value();
  if constexpr (std::is_same_v<Kind, BeginImport>) return op.serves_mounts;
  return false;
}

template <class Kind>
bool needs_admission([[maybe_unused]] const Kind& op) {
  if constexpr (requires { op.guards; }) {
    if (!op.guards.empty()) return true;
  }
  return false;
}

template <class Kind>
bool needs_protection(const Kind& op) {
  if constexpr (std::is_same_v<Kind, CreateEntry>) {
    if (op.umask != 0) return true;
  }
  if constexpr (requires { op.attributes.protection; }) return !op.attributes.protection.empty();
  if constexpr (requires { op.attributes->protection; })
    return op.attributes && !op.attributes->protection.empty();
  if constexpr (std::is_same_v<Kind, SetAttributes>) return op.protection != ProtectionChange();
  if constexpr (std::is_same_v<Kind, WriteInode>) return op.change.protection != ProtectionChange();
  return false;
}

template <class Kind>
bool needs_object_rows(const Kind& op) {
  if constexpr (requires { op.object; }) {
    if (op.object) return true;
  }
  if constexpr (requires { op.attributes.labels; }) return is_wide(op.attributes.labels);
  if constexpr (std::is_same_v<Kind, Copy>) return op.attributes && is_wide(op.attributes->labels);
  if constexpr (std::is_same_v<Kind, SetAttributes>) return is_wide(op.labels);
  return false;
}

bool has_class(const std::optional<placement::Policy>& policy) {
  return policy && policy->device_class() != placement::DeviceClass::kDefault;
}

// Earlier builds cannot decode a storage policy with a class, and would overlook a server's class.
template <class Kind>
bool names_device_class([[maybe_unused]] const Kind& op) {
  if constexpr (requires { op.restored.front(); }) {
    if (std::ranges::any_of(op.restored, names_device_class<RestoreEntry>)) return true;
  }
  if constexpr (std::is_same_v<Kind, CreateCluster>) return false;  // it sets the version
  if constexpr (requires { has_class(op.policy); }) return has_class(op.policy);
  if constexpr (std::is_same_v<Kind, SetLayout>) return has_class(op.layout.policy);
  if constexpr (std::is_same_v<Kind, RestoreEntry>) return has_class(op.image.layout.policy);
  if constexpr (std::is_same_v<Kind, RegisterNode>)
    return op.device_class != placement::DeviceClass::kDefault;
  return false;
}

bool needs_lease_batches(const Operation& operation) {
  if (const auto* grant = std::get_if<GrantDirectoryLease>(&operation)) return grant->is_batch();
  if (const auto* ends = std::get_if<EndDirectoryLeases>(&operation))
    return *ends != EndDirectoryLeases{.leases = ends->leases};
  const auto* create = std::get_if<CreateEntry>(&operation);
  return create != nullptr && create->lease_rights != 0;
}

bool needs_device_classes(const Operation& operation) {
  return visit_kind([](const auto& op) { return names_device_class(op); }, operation);
}

}  // namespace

uint32_t version_of(const Command& command) {
  if (needs_device_classes(command.operation)) return kDeviceClassesVersion;
  if (needs_lease_batches(command.operation)) return kLeaseBatchesVersion;
  if (const auto* bucket = std::get_if<CreateBucket>(&command.operation);
      bucket != nullptr && !bucket->encryption_key.empty())
    return kEncryptedCreationVersion;
  if (const uint32_t version =
          visit_kind([](const auto& op) { return version_of_restore(op); }, command.operation))
    return version;
  if (operation_version(command.operation) > kAdmissionVersion)
    return operation_version(command.operation);
  if (operation_version(command.operation) == kAdmissionVersion ||
      visit_kind([](const auto& op) { return needs_admission(op) || needs_protection(op); },
                 command.operation))
    return kAdmissionVersion;
  if (operation_version(command.operation) == kMountsVersion ||
      (command.asker && command.asker->root) ||
      visit_kind([](const auto& op) { return needs_mounts(op); }, command.operation))
    return kMountsVersion;
  if (visit_kind([](const auto& op) { return is_rewrite(op); }, command.operation))
    return kKeyReplacementVersion;
  if (visit_kind([](const auto& op) { return needs_local_groups(op); }, command.operation))
    return kLocalGroupsVersion;
  if (command.route || !command.transaction.empty())
    return std::max(kGroupsVersion, operation_version(command.operation));
  if (command.clearance) return std::max(kSecurityVersion, operation_version(command.operation));
  if (visit_kind([](const auto& op) { return needs_encryption(op); }, command.operation))
    return kSecurityVersion;
  if (visit_kind([](const auto& op) { return needs_object_rows(op); }, command.operation))
    return kObjectRowsVersion;
  return std::max({operation_version(command.operation),
                   visit_kind(FieldVersion(), command.operation),
                   command.asker ? kSecond : kFirst});
}

Result<> check_version(const Command& command, uint32_t cluster_version) {
  const uint32_t needed = version_of(command);
  if (needed <= std::max(cluster_version, kFirst)) return {};
  return fail(Code::kUnsupported,
              "{} needs cluster version {}, this cluster is at {}; when all servers run a build "
              "that knows it: dogfs admin upgrade",
              needs_device_classes(command.operation) ? "a device class"
                                                      : operation_name(command.operation),
              needed, cluster_version);
}

}  // namespace dogfs::metadata
