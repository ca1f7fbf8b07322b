#include "tools/dogfs/recovery/named_rescue.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/encryption/frames.h"
#include "nodes/client/procedures/recovery/rescue.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kAssembledBytes = 256 * limits::kKiB;  // bytes per read

std::unexpected<Error> not_written(const fs::path& path) {
  return fail(Code::kIo, "{} cannot be written; is the disk full?", path.string());
}

void note_problem(std::string& trouble, std::string text) {
  if (trouble.empty()) trouble = std::move(text);
}

}  // namespace

fs::path NamedRescue::path_of(BlockId block) const {
  return work_directory() / fmt::format("{:016x}", block.value);
}

Result<procedures::RescuedBlock> NamedRescue::add_block(BlockId block,
                                                        const procedures::BlockFiles& files) {
  std::error_code error;
  fs::create_directories(work_directory(), error);
  std::ofstream out(path_of(block), std::ios::binary);
  const auto write = [&out](uint64_t offset, ByteView bytes) {
    out.seekp(static_cast<std::streamoff>(offset));
    out.write(reinterpret_cast<const char*>(bytes.data()),
              static_cast<std::streamsize>(bytes.size()));
    return Result<void>();
  };
  TRY(rescued,
      procedures::rescue_block(
          block, files, [](const procedures::RescuedBlock&) { return Result<void>(); }, write));
  out.close();
  if (!out) return not_written(path_of(block));
  blocks_[block] = rescued;
  return rescued;
}

std::string NamedRescue::read_extent(const metadata::Extent& extent, std::string& trouble) const {
  std::string bytes(extent.length, '\0');
  const auto block = blocks_.find(extent.block);
  std::ifstream in(path_of(extent.block), std::ios::binary);
  in.seekg(static_cast<std::streamoff>(extent.block_offset));
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  const auto overlaps = [&](ec::ByteRange gap) {
    return gap.offset < extent.block_offset + extent.length && extent.block_offset < gap.end();
  };
  if (!in || block == blocks_.end() || std::ranges::any_of(block->second.missing, overlaps))
    note_problem(trouble, fmt::format("block {:016x} is damaged or gone", extent.block.value));
  return bytes;
}

std::string NamedRescue::read_part(const metadata::DataRange& part, std::string& trouble) const {
  std::string stored = part.content;
  for (const metadata::Extent& extent : part.extents) stored += read_extent(extent, trouble);
  const auto& slice = part.piece.sealed;
  if (!slice) return stored;
  if (slice->start == 0) stored.erase(0, metadata::kSegmentHeaderBytes);
  const encryption::FrameRun run{.first = slice->start / metadata::kPlainFrameBytes,
                                 .ends = metadata::frame_count(slice->start + part.length()) ==
                                         metadata::frame_count(slice->written)};
  const Buffer frames = Buffer::take(std::move(stored));
  const auto key = keys_.data_key(slice->key);
  const auto plain = key ? encryption::open_frames(*key, run, {&frames, 1})
                         : fail(Code::kNotFound, "it is encrypted, and its key was not given");
  if (plain)
    return std::string(
        plain->text().substr(slice->start % metadata::kPlainFrameBytes, part.length()));
  note_problem(trouble, plain.error().message);
  std::string zeros(part.length(), '\0');
  return zeros;
}

// Writes the file's data ranges to `path`, and keeps the holes of a sparse file.
Result<void> NamedRescue::assemble(const ExportedFiles::File& file, const fs::path& path,
                                   std::string& trouble) const {
  std::ofstream out(path, std::ios::binary);
  uint64_t end = 0;
  const auto visited = exported_.visit(file, [&](const metadata::DataRange& data_range) {
    const uint64_t length = data_range.length();
    const uint64_t begin = std::exchange(end, end + length);
    if (!data_range.piece.has_bytes()) return;
    out.seekp(static_cast<std::streamoff>(begin));
    for (uint64_t at = 0; at < length && out; at += kAssembledBytes)
      out << read_part(data_range.part(at, std::min(kAssembledBytes, length - at)), trouble);
  });
  if (!visited) note_problem(trouble, visited.error().message);
  if (exported_.row(file).unsealed())
    note_problem(trouble, "it was being appended to; its last records are in blocks/");
  out.close();
  if (!out) return not_written(path);
  std::error_code error;
  fs::resize_file(path, end, error);
  if (error) note_problem(trouble, "its last hole cannot be made: " + error.message());
  return {};
}

// Writes one rescued file. If its path cannot be created locally, it is named after its inode id.
Result<bool> NamedRescue::write_file(Output& output, const ExportedFiles::File& file) const {
  const metadata::FileRow& row = exported_.row(file);
  const fs::path made = work_directory() / "file";
  std::string trouble;
  std::error_code error;
  if (row.posix.type == metadata::FileType::kSymlink)
    fs::create_symlink(row.content, made, error);
  else
    TRY_VOID(assemble(file, made, trouble));
  const fs::path top = into_ / (trouble.empty() ? "named" : "named-incomplete");
  fs::path path = top / file.path;
  if (!error) fs::create_directories(path.parent_path(), error);
  if (!error) fs::rename(made, path, error);
  if (error) {
    path = top.string() + fmt::format("-{:016x}", file.handle.file.value);
    fs::rename(made, path, error);
  }
  if (error) return not_written(path);
  nlohmann::json line{{"path", path.string()},
                      {"was", "/" + file.path.string()},
                      {"bytes", row.length()},
                      {"whole", trouble.empty()}};
  if (!trouble.empty()) line["trouble"] = trouble;
  output.object(line);
  output.line(fmt::format("{}: {}{}", printable(path.string()), size_in_words(row.length()),
                          trouble.empty() ? "" : ", with gaps: " + trouble));
  return trouble.empty();
}

Result<NamedRescue::Totals> NamedRescue::finish(Output& output) {
  std::error_code error;
  fs::create_directories(work_directory(), error);
  Totals totals;
  // Links come last, so that no file is written through a link.
  for (const auto type : {metadata::FileType::kRegular, metadata::FileType::kSymlink}) {
    for (const ExportedFiles::File& file : exported_.files()) {
      if (exported_.row(file).posix.type != type) continue;
      TRY(whole, write_file(output, file));
      ++totals.files;
      if (!whole) ++totals.incomplete;
    }
  }
  fs::remove_all(work_directory(), error);
  return totals;
}

}  // namespace dogfs::tool
