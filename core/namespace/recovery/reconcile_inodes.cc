#include "core/namespace/recovery/reconcile_inodes.h"

#include <algorithm>

#include "core/namespace/rules/posix/claims.h"
#include "core/namespace/rules/posix/posix_invariants.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

using UnreconciledFiles = std::map<FileHandle, FileRow>;

// Whether the extent-tree row is usable. A dropped row is not: it has lost its inline bytes.
bool has_span(const UnreconciledFiles& files, FileHandle span) {
  const auto found = files.find(span);
  return found != files.end() && found->second.state == FileState::kSpan;
}

bool lacks_rows(const UnreconciledFiles& files, const FileRow& row) {
  if (row.posix.link) {
    const auto linked = files.find(row.posix.link->file);
    return linked == files.end() || linked->second.state != FileState::kPublished;
  }
  return std::ranges::any_of(row.pieces, [&](const Piece& piece) {
    return piece.kind == PieceKind::kSpan &&
           (!has_span(files, piece.span) || !agrees_with_span(piece, files.at(piece.span)));
  });
}

// Recounts each file's pins and leases, which can be wrong if its row came from another group.
void count_pins(UnreconciledFiles& files) {
  std::map<FileHandle, std::set<InodeId>> claims;
  std::erase_if(files, [&](const auto& pin) {
    const FileRow& row = pin.second;
    return row.holds && (row.lease() == LeaseKind::kClaim || row.cuts > 0) &&
           !files.contains(*row.holds);
  });
  for (auto& [file, row] : files)
    for (HeldBytes& held : row.posix.held) held.pins = 0;
  for (auto& [pin, row] : files) {
    if (row.lease() == LeaseKind::kClaim) claims[*row.holds].insert(pin.file);
    if (!row.holds || row.cuts == 0) continue;
    std::vector<HeldBytes>& all = files.at(*row.holds).posix.held;
    const auto held = std::ranges::find(all, row.cuts - 1, &HeldBytes::cuts);
    const bool kept = held != all.end() && (!held->span.file || has_span(files, held->span));
    kept ? void(++held->pins) : void(row.cuts = 0);
  }
  for (auto& [file, row] : files) {
    const auto own = claims.find(file);
    row.posix.claims = own == claims.end() ? 0 : static_cast<uint32_t>(own->second.size());
    std::erase_if(row.posix.held, [](const HeldBytes& held) { return held.pins == 0; });
    std::erase_if(row.posix.locks, [&](const FileLock& lock) {
      return own == claims.end() || !own->second.contains(lock.claim);
    });
  }
}

void count_sharers(UnreconciledFiles& files) {
  std::vector<const FileRow*> reached;
  for (auto& [file, row] : files)
    row.state == FileState::kSpan ? void(row.posix.sharers = 0) : reached.push_back(&row);
  for (size_t i = 0; i < reached.size(); ++i) {
    std::vector<FileHandle> named = reached[i]->spans();
    for (const HeldBytes& held : reached[i]->posix.held)
      if (held.span.file) named.push_back(held.span);
    for (const FileHandle span : named)
      if (FileRow& row = files.at(span); ++row.posix.sharers == 1) reached.push_back(&row);
  }
  std::erase_if(files, [](const auto& file) {
    return file.second.state == FileState::kSpan && file.second.posix.sharers == 0;
  });
}

void find_links(UnreconciledRows::Tree& tree) {
  for (auto& [file, row] : tree.files) row.posix.links.clear();
  for (const auto& [file, row] : tree.files)
    if (row.posix.link) tree.files.at(row.posix.link->file).posix.links.push_back(file);
  for (auto& [file, row] : tree.files) {
    if (row.state != FileState::kPublished) row.posix.place.reset();
    if (!row.posix.link) continue;
    const FileRow& linked = tree.files.at(row.posix.link->file);
    row.posix.link->length = linked.length();
    row.posix.link->more_names = static_cast<uint32_t>(linked.posix.links.size());
  }
  for (const auto& [name, entry] : tree.names) {
    if (entry.kind != EntryKind::kFile) continue;
    PosixRow& posix = tree.files.at(entry.file()).posix;
    if (posix.place || posix.is_linked())
      posix.place = {name.first, name.second, entry.removed || is_hidden_name(name.second)};
  }
}

}  // namespace

void drop_broken_pieces(UnreconciledRows& rows, std::set<FileHandle>& broken) {
  UnreconciledFiles& files = rows.tree.files;
  const auto is_broken = [&](const auto& file) {
    return lacks_rows(files, file.second) && (broken.insert(file.first), true);
  };
  while (std::erase_if(files, is_broken) > 0) continue;
}

void reconcile_inodes(UnreconciledRows& rows) {
  count_pins(rows.tree.files);
  count_sharers(rows.tree.files);
  find_links(rows.tree);
  std::erase_if(rows.others, [&](const auto& row) {
    return key::tag_of(row.first) == Tag::kTimes &&
           !rows.tree.directories.contains(InodeId(key::id_of(row.first)));
  });
}

}  // namespace dogfs::metadata
