#include "tools/dogfs/recovery/exported_files.h"

#include <cerrno>
#include <fstream>
#include <tuple>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"
#include "nodes/client/procedures/recovery/export_lines.h"
#include "nodes/client/procedures/recovery/namespace_text.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr int kSpanLevelsMax = 32;

}  // namespace

Result<ExportedFiles> ExportedFiles::read(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return fail_errno(errno, fmt::format("cannot read {}", path));
  ExportedFiles out;
  procedures::ExportLines lines;
  std::string piece(limits::kMiB, '\0');
  for (uint64_t number = 1; !lines.at_end();) {
    const auto line = lines.next();
    if (line && !*line) {
      in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
      lines.add(std::string_view(piece).substr(0, static_cast<size_t>(in.gcount())));
      continue;
    }
    const Result<void> added = line ? out.add_line(**line) : fail(line.error());
    if (!added) return fail(added.error().in(fmt::format("{}, line {}", path, number)));
    ++number;
  }
  if (!out.ended_)
    return fail(Code::kInvalid, "{} is no whole export: its last line is missing", path);
  out.name_files();
  return out;
}

Result<void> ExportedFiles::add_line(const std::string& line) {
  if (line.empty()) return {};
  const auto object = nlohmann::json::parse(line, nullptr, false);
  if (!object.is_object()) return fail(Code::kInvalid, "it is not a JSON object");
  ended_ = object.contains("end");
  if (ended_ || object.contains("dogfs_export")) return {};
  TRY(row, procedures::row_from_json(object));
  const auto key = metadata::key::parse(row.key);
  if (!key) return fail(Code::kInvalid, "no row can have this name or id");
  const InodeId id(key->id);
  if (key->tag == metadata::Tag::kFile) {
    TRY(file, metadata::decode<metadata::FileRow>(row.value));
    if (!file.pack) rows_[{id, metadata::key::file_of(key->tail)}] = std::move(file);
  } else if (key->tag == metadata::Tag::kDentry) {
    TRY_VOID(metadata::check_name(metadata::visible_name(key->tail)));
    TRY(entry, metadata::decode_dentry(row.value, id));
    names_[id][std::string(key->tail)] = std::move(entry);
  } else if (key->tag == metadata::Tag::kBlock) {
    TRY(block, metadata::decode<metadata::BlockRow>(row.value));
    if (block.state == metadata::BlockState::kSealed) sealed_.insert(BlockId(key->id));
  }
  return {};
}

// Gives each file its path. Visited entries are removed, so a cycle in a damaged export cannot
// loop.
void ExportedFiles::name_files() {
  std::vector<std::pair<InodeId, std::filesystem::path>> left{{metadata::kRootDirectory, {}}};
  while (!left.empty()) {
    const auto [directory, above] = std::move(left.back());
    left.pop_back();
    for (const auto& [name, entry] : std::exchange(names_[directory], {})) {
      const bool hidden = metadata::is_hidden_name(name);
      if (hidden && entry.kind == metadata::EntryKind::kDirectory) continue;
      std::filesystem::path path = above;
      if (hidden) path /= fmt::format(".dogfs-versions/{:016x}", entry.id.value);
      path /= metadata::visible_name(name);
      if (entry.kind == metadata::EntryKind::kDirectory) {
        left.emplace_back(entry.id, std::move(path));
        continue;
      }
      auto found = rows_.find(entry.file());
      if (found != rows_.end()) found = rows_.find(found->second.identity(entry.file()));
      if (found == rows_.end()) continue;
      const metadata::FileRow& row = found->second;
      // Skip old versions that are empty (delete markers) or not regular files. Links are written
      // last, when .dogfs-versions could itself be a link.
      if (hidden && (row.length() == 0 || row.posix.type != metadata::FileType::kRegular)) continue;
      files_.push_back({std::move(path), found->first});
    }
  }
  // Collect the blocks that these files use. Damaged rows are ignored here, because they are
  // reported later, when each file is written.
  for (const File& file : files_)
    std::ignore = visit(file, [this](const metadata::DataRange& data_range) {
      for (const metadata::Extent& extent : data_range.extents) needed_.insert(extent.block);
    });
}

Result<void> ExportedFiles::visit(const File& file, const Visit& visit) const {
  return visit_row(file.handle, 0, visit);
}

Result<void> ExportedFiles::visit_row(metadata::FileHandle handle, int depth,
                                      const Visit& visit) const {
  const auto found = rows_.find(handle);
  if (found == rows_.end() || depth > kSpanLevelsMax)
    return fail(Code::kCorrupt, "the export lacks a span of the file");
  const metadata::FileRow& row = found->second;
  if (row.pieces.empty() ? !row.readable() || !segments_match_length(row)
                         : !pieces_match_extents(row))
    return fail(Code::kCorrupt, "the export's row does not fit the file's stored bytes");
  for (const metadata::DataRange& data_range : data_ranges_of(row)) {
    if (data_range.piece.kind == metadata::PieceKind::kSpan)
      TRY_VOID(visit_row(data_range.piece.span, depth + 1, visit));
    else
      visit(data_range);
  }
  return {};
}

}  // namespace dogfs::tool
