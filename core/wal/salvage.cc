#include "core/wal/salvage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/env/env.h"
#include "core/wal/read_back.h"

namespace dogfs::wal {
namespace {

constexpr size_t kSalvagedSectorBytes = 512;

// Bisects a range that cannot be read, and leaves `bytes` unchanged for its bad sectors.
Task<Result<void>> read_good_sectors(File& file, size_t offset, size_t length, std::string& bytes) {
  if (offset >= bytes.size()) co_return Result<void>();
  const auto read = co_await read_back(file, offset, std::min(length, bytes.size() - offset));
  if (read) bytes.replace(offset, read->size(), read->text());
  if (!read && !read.error().is(Code::kCorrupt)) co_return fail(read.error());
  if (read || length <= kSalvagedSectorBytes) co_return Result<void>();
  CO_TRY_VOID(co_await read_good_sectors(file, offset, length / 2, bytes));
  co_return co_await read_good_sectors(file, offset + length / 2, length / 2, bytes);
}

Task<Result<std::map<uint64_t, std::string>>> find_segment_paths(Env& env, SalvagePlace place) {
  std::map<uint64_t, std::string> paths;
  for (const std::string& directory : place.directories) {
    const auto entries = co_await env.disk().list(directory);
    if (!entries && entries.error().is(Code::kNotFound)) continue;
    if (!entries) co_return fail(entries.error());
    for (const DirectoryEntry& entry : *entries)
      if (const auto sequence = parse_segment_name(entry.name))
        paths.emplace(*sequence, disk_path(directory, entry.name));
  }
  co_return paths;
}

}  // namespace

Task<Result<void>> salvage(Env& env, SalvagePlace place, SalvageVisitor visit) {
  CO_TRY(paths, co_await find_segment_paths(env, place));
  Lsn last;
  uint64_t run = 0;
  for (const auto& [sequence, path] : paths) {
    CO_TRY(file, co_await env.disk().open(path, OpenMode::kRead));
    CO_TRY(size, co_await file->size());
    std::string bytes(std::min(size, limits::kWalSegmentBytes), '\0');
    CO_TRY_VOID(co_await read_good_sectors(*file, 0, limits::kWalSegmentBytes, bytes));
    for (const Frame& frame : intact_frames(bytes, {place.cluster, place.store, sequence})) {
      if (frame.records.empty()) continue;
      const bool follows = frame.header.durable == last;
      if (!follows) ++run;
      last = frame.header.last();
      for (const FrameRecord& record : frame.records) CO_TRY_VOID(visit(record.payload, run));
    }
  }
  co_return Result<void>();
}

}  // namespace dogfs::wal
