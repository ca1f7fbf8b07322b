#include "nodes/metadata/requests/memory_admission.h"

#include <algorithm>
#include <string_view>
#include <variant>

#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/users_directory.h"
#include "core/namespace/api/visit_kind.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/snapshots/row_history.h"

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
  if (!m::needs_room(operation)) return false;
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

bool releases_legal_hold(const metadata::LabelChange& label) {
  return label.name == metadata::kLegalHoldLabel && label.value != "ON";
}

// Whether an operation that changes an entry in place would save an old row. Removals and the
// release of a legal hold are the way out, and do not count.
class OldRowGrowth {
 public:
  explicit OldRowGrowth(const metadata::Tables& tables) : tables_(tables) {}

  bool operator()(const metadata::Rename& op) const { return at(op.from); }
  bool operator()(const metadata::MoveEntry& op) const { return at(op.from); }
  bool operator()(const metadata::SetAttributes& op) const { return at(op.path); }
  bool operator()(const metadata::SetQuota& op) const { return at(op.path); }
  bool operator()(const metadata::SetLayout& op) const { return at(op.path); }
  bool operator()(const metadata::Truncate& op) const { return at(op.path); }
  bool operator()(const metadata::ChangeBucket& op) const { return at('/' + op.bucket.name); }
  bool operator()(const metadata::WriteInode& op) const { return of(op.inode.file); }
  // Only the rules of objects find the row of a version, so every version counts.
  bool operator()(const metadata::ChangeObject& op) const {
    return op.replace_tags || !std::ranges::all_of(op.labels, releases_legal_hold);
  }
  bool operator()(const auto&) const { return false; }

 private:
  bool of(metadata::FileHandle inode) const {
    return would_save_old_row(tables_.local(), inode.home ? metadata::key::file(inode)
                                                          : metadata::key::directory(inode.file));
  }
  bool at(std::string_view path) const {
    const auto place = resolve(tables_, path);
    if (!place || !place->entry) return false;
    if (place->entry->kind == metadata::EntryKind::kDirectory)
      return of({.file = place->entry->id});
    const metadata::FileHandle named = place->entry->file();
    return of(named) || of(tables_.file(named)->identity(named));
  }

  const metadata::Tables& tables_;
};

bool saves_old_rows(const metadata::Tables& tables, const metadata::Operation& operation) {
  return tables.local().snapshots().any() &&
         !changes_users_records<metadata::SetAttributes>(operation) &&
         metadata::visit_kind(OldRowGrowth(tables), operation);
}

}  // namespace

Result<void> check_adds_no_rows(const metadata::Tables& tables,
                                const metadata::Operation& operation) {
  if (adds_rows(operation))
    return fail(Code::kNoSpace,
                "the memory of a metadata server is full, so only reads and removals are possible. "
                "Remove files, trash or snapshots, or add memory; see: dogfs status");
  if (!saves_old_rows(tables, operation)) return {};
  return fail(Code::kNoSpace,
              "the memory of a metadata server is full, and snapshots would have to keep the state "
              "before this change. Remove snapshots, or add memory; see: dogfs status");
}

}  // namespace dogfs::nodes
