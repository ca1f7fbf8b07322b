#include "nodes/client/procedures/recovery/shard_file_reader.h"

#include <algorithm>

namespace dogfs::procedures {

Result<ShardFileReader> ShardFileReader::open(const RawStoredFile& file) {
  const uint64_t size = file.size;
  ShardFileReader reader(file);
  if (size < chunk::kShardFooterBytes)
    return fail(Code::kCorrupt, "{} bytes, less than a footer", size);
  TRY(end, reader.read(size - chunk::kShardFooterBytes, chunk::kShardFooterBytes));
  TRY(footer, chunk::decode_footer(as_bytes(end)));
  const chunk::ShardFacts& facts = footer.facts;
  if (facts.file_bytes() != size)
    return fail(Code::kCorrupt, "{} bytes; by its footer it had {}", size, facts.file_bytes());
  TRY(table, reader.read(facts.shard_length, facts.table_bytes()));
  TRY(checksums, chunk::decode_table(as_bytes(table), footer.cluster, facts));
  const auto named = chunk::parse_file_name(file.name);
  reader.misplaced_ = named && *named != facts.name;
  reader.footer_ = std::move(footer);
  reader.checksums_ = std::move(checksums);
  return reader;
}

Result<std::string> ShardFileReader::read(uint64_t offset, size_t length) {
  std::string bytes = file_.read(offset, length);
  if (bytes.size() == length) return bytes;
  return fail(Code::kIo, "cannot read {} bytes at {}", length, offset);
}

bool ShardFileReader::is_intact(uint64_t unit, ByteView bytes) const {
  const uint64_t offset = footer_.facts.units().range(unit).offset;
  return chunk::cell_checksum({footer_.cluster, footer_.facts.name}, offset, bytes) ==
         checksums_[unit];
}

Result<std::vector<uint64_t>> ShardFileReader::damaged_cells() {
  std::vector<uint64_t> damaged;
  for (uint64_t unit = 0; unit < checksums_.size(); ++unit) {
    const auto [offset, length] = footer_.facts.units().range(unit);
    TRY(bytes, read(offset, length));
    const uint64_t cell = offset / footer_.facts.shape.cell_bytes;
    if (!is_intact(unit, as_bytes(bytes)) && (damaged.empty() || damaged.back() != cell))
      damaged.push_back(cell);
  }
  return damaged;
}

Result<std::string> ShardFileReader::read_cell(uint64_t cell) {
  const chunk::ShardFacts& facts = footer_.facts;
  const uint64_t begin = cell * facts.shape.cell_bytes;
  const uint64_t end = std::min<uint64_t>(begin + facts.shape.cell_bytes, facts.shard_length);
  TRY(bytes, read(begin, end - begin));
  for (uint64_t at = begin; at < end;) {
    const uint64_t unit = facts.units().at(at);
    const uint64_t length = facts.units().range(unit).length;
    if (!is_intact(unit, as_bytes(bytes).subspan(at - begin, length)))
      return fail(Code::kCorrupt, "cell {} is damaged", cell);
    at += length;
  }
  return bytes;
}

}  // namespace dogfs::procedures
