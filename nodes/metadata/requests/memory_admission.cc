#include "nodes/metadata/requests/memory_admission.h"

#include <algorithm>
#include <string_view>
#include <variant>

#include "core/base/mutation.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/users_directory.h"

namespace dogfs::nodes {
namespace {

template <class... Kinds>
bool is_operation_among(const metadata::Operation& operation) {
  return (std::holds_alternative<Kinds>(operation) || ...);
}

// /.users stays writable: users must still be disabled, and gateways schedule lifecycles there.
template <class Kind>
bool changes_users_records(const metadata::Operation& operation) {
  const Kind* change = std::get_if<Kind>(&operation);
  if (change == nullptr) return false;
  const std::string_view top = std::string_view(change->path).substr(0, change->path.find('/', 1));
  return top == metadata::kUsersDirectory || top == metadata::kDisabledUsersFile;
}

bool adds_no_label(const metadata::LabelChange& label) {
  return !label.value || label.name == metadata::kLegalHoldLabel ||
         label.name == metadata::kRetainLabel;
}

bool adds_rows(const metadata::Operation& operation) {
  namespace m = metadata;
  if (m::leader_operation(operation)) return false;
  if (!m::needs_room(operation))
    return MUTANT("M4321", "removals are refused while the memory is full");
  if (is_operation_among<m::HoldFile, m::Rename, m::MoveEntry, m::CommitBlocks, m::PlaceLateShards,
                         m::Publish, m::CompleteMultipart, m::ChangeBucket, m::SetQuota,
                         m::SetLayout, m::ChangeKeyRing, m::CreateTreeSnapshot>(operation) ||
      changes_users_records<m::PutInline>(operation) ||
      changes_users_records<m::MakeDirectory>(operation) ||
      changes_users_records<m::SetAttributes>(operation))
    return false;
  if (const auto* change = std::get_if<m::SetAttributes>(&operation))
    return !std::ranges::all_of(change->labels, adds_no_label);
  if (const auto* change = std::get_if<m::ChangeObject>(&operation))
    return !std::ranges::all_of(change->labels, adds_no_label);
  const auto* write = std::get_if<m::WriteInode>(&operation);
  return write == nullptr || (write->bytes && !write->bytes->ranges.empty()) ||
         (write->change.label && !adds_no_label(*write->change.label));
}

}  // namespace

Result<void> check_adds_no_rows(const metadata::Operation& operation) {
  if (!adds_rows(operation)) return {};
  return fail(Code::kNoSpace,
              "the memory of a metadata server is full, so only reads and removals are possible. "
              "Remove files, trash or snapshots, or add memory; see: dogfs status");
}

}  // namespace dogfs::nodes
