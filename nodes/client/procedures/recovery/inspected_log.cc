#include "nodes/client/procedures/recovery/inspected_log.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/chunk/append_entry.h"

namespace dogfs::procedures {
namespace {

// False, and nothing is counted, when one of them is not good.
bool count_entries(InspectedLog& log, ByteView entries, const std::function<void(ByteView)>& take) {
  uint64_t length = log.length;
  uint64_t records = 0;
  std::vector<ByteView> data;
  while (!entries.empty()) {
    const auto header = chunk::peek_entry(entries);
    if (!header || header->entry_bytes() > entries.size() || header->offset != length) return false;
    const auto entry =
        chunk::decode_entry(log.origin.block(), entries.first(header->entry_bytes()));
    if (!entry) return false;
    length = header->end();
    records += entry->records.size();
    data.push_back(entry->data);
    entries = entries.subspan(header->entry_bytes());
  }
  log.length = length;
  log.records += records;
  std::ranges::for_each(data, take);
  return true;
}

}  // namespace

Result<std::optional<InspectedLog>> inspect_log(const RawStoredFile& file,
                                                const std::function<void(ByteView)>& take) {
  const std::string header = file.read(0, chunk::kAppendHeaderBytes);
  const auto named = chunk::parse_append_file_name(file.name);
  if (!named && !chunk::is_append_header(as_bytes(header))) return std::nullopt;
  TRY(origin, chunk::decode_append_header(as_bytes(header)));
  if (header.size() < chunk::kAppendHeaderBytes)
    return fail(Code::kCorrupt, "it ends in its header");
  InspectedLog log{.origin = origin};
  log.misplaced = named && *named != origin.identity.name;
  log.sealed = chunk::decode_append_seal(
      origin, as_bytes(header).subspan(chunk::kAppendSealOffset, chunk::kAppendSealBytes));
  const uint64_t size = file.size;
  uint64_t witness = 0;
  for (log.end = chunk::kAppendHeaderBytes; log.end < size;) {
    const std::string batch = file.read(log.end, chunk::kAppendBatchHeaderBytes);
    const auto payload = chunk::decode_batch_header(origin, log.end, as_bytes(batch));
    if (payload && *payload == 0) witness = chunk::kAppendBatchHeaderBytes;
    if (!payload || *payload == 0) break;
    const std::string entries = file.read(log.end + chunk::kAppendBatchHeaderBytes, *payload);
    if (entries.size() != *payload || !count_entries(log, as_bytes(entries), take)) break;
    log.end += chunk::kAppendBatchHeaderBytes + *payload;
  }
  log.rest = size - std::min(size, log.end + witness);
  return log;
}

}  // namespace dogfs::procedures
