// The test programs for files that are written in place, their copies, and growing files.

#include <algorithm>
#include <cerrno>
#include <utility>

#include "sim/run/workloads/mounts/programs.h"

namespace dogfs::sim::posix {
namespace {

// Too large to be packed with small writes, so a write of this size gets its own blocks.
constexpr uint64_t kUploadedBytes = 1100 << 10;
constexpr uint64_t kRangeBytesMax = 64 << 10;
constexpr uint64_t kLogBytesMax = 1 << 20;
constexpr size_t kRangeCopiesMax = 12;
// Pauses of up to this length sometimes exceed MountOptions::commit_after.
constexpr Duration kLongRest = 1500ms;

}  // namespace

// Short ranges are as likely as long ranges.
metadata::FileRange Programs::generate_range(const InPlaceFile& table, uint64_t length_max) {
  const uint64_t most = std::max<uint64_t>(1, std::min(length_max, table.size) >> random_.below(8));
  const uint64_t length = random_.between(1, most);
  return {random_.below(table.size - length + 1), length};
}

SystemCall<> Programs::edit_table() {
  InPlaceFile* table = &any_of(record_.tables, random_);
  return with_file(*table, kUpdates, false, [this, table](Descriptor file, Instant opening) {
    return edit(table, std::move(file), opening);
  });
}

SystemCall<> Programs::edit(InPlaceFile* table, Descriptor file, Instant opening) {
  for (uint64_t steps = random_.between(1, 14); steps > 0; --steps)
    CO_TRY_VOID(co_await edit_once(table, file, opening));
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::edit_once(InPlaceFile* table, Descriptor file, Instant opening) {
  const uint64_t step = random_.below(100);
  metadata::FileRange range =
      generate_range(*table, step < 30 ? kRangeBytesMax : kRangeBytesMax / 8);
  if (step < 14) co_return co_await read_range(table, file, opening, range);
  if (step < 17) {
    count("mount_holes");
    co_return co_await change(&table->model.punch_hole(begin_change(), range.offset, range.length),
                              kernel_.punch_hole(file, range));
  }
  if (step < 21 && table->is_cut) {
    count("mount_truncations");
    co_return co_await change(
        &table->model.truncate(begin_change(), range.offset),
        kernel_.set_stat(file.node, {.length = range.offset}, file.opened.handle));
  }
  if (step == 21 && table->size > kUploadedBytes) {
    count("mount_large_writes");
    range = {random_.below(table->size - kUploadedBytes), kUploadedBytes};
  }
  if (step >= 84 && step < 87) co_return co_await seek_in(table, file, opening, range.offset);
  if (step >= 90) co_return co_await sync(file);
  if (step >= 87) co_await sleep_randomly(kLongRest);
  co_return co_await overwrite(table, file, range);
}

SystemCall<> Programs::overwrite(InPlaceFile* table, Descriptor file, metadata::FileRange range) {
  const Buffer bytes = record_.new_bytes(*table, range.length);
  co_return co_await change(&table->model.write(begin_change(), range.offset, bytes),
                            kernel_.write(file, range.offset, bytes));
}

SystemCall<> Programs::read_any_table() {
  InPlaceFile* table = &any_of(record_.tables, random_);
  return read_table(table, random_.chance(1, 2) && table->size <= 2 * kRangeBytesMax
                               ? metadata::FileRange{0, table->size}
                               : generate_range(*table, 4 * kRangeBytesMax));
}

SystemCall<> Programs::read_table(InPlaceFile* table, metadata::FileRange range) {
  return with_file(*table, kReads, false, [this, table, range](Descriptor file, Instant opening) {
    return read_range(table, std::move(file), opening, range);
  });
}

SystemCall<> Programs::read_range(InPlaceFile* table, Descriptor file, Instant opening,
                                  metadata::FileRange range) {
  ReadTimes times = begin_read(opening);
  CO_TRY(stat, co_await kernel_.stat(file.node));
  CO_TRY(bytes, co_await kernel_.read(file, range.offset, range.length));
  times.ended = record_.now();
  bytes.resize(range.length);
  table->model.read_length(times, stat.length);
  table->model.read({times, range.offset, std::move(bytes)});
  count("mount_reads");
  co_return mount::ErrnoResult<>();
}

// Seeks to data or to a hole. Each hole is checked as a read of zeros, which cp(1) would copy.
SystemCall<> Programs::seek_in(InPlaceFile* table, Descriptor file, Instant opening,
                               uint64_t offset) {
  const bool to_data = random_.chance(1, 2);
  ReadTimes times = begin_read(opening);
  const auto found = co_await kernel_.seek(file, offset, to_data);
  if (!found && found.error() != ENXIO) co_return std::unexpected(found.error());
  times.ended = record_.now();
  const uint64_t end = found.value_or(table->size);
  if (end < offset || end > table->size)
    record_.violations.add(Oracle::kPosixModel, "lseek from {} in {} gives {}", offset,
                           table->path(), end);
  else if (found && !to_data)
    table->model.read({times, end, std::string(1, '\0')});
  else
    table->model.read({times, offset, std::string(end - offset, '\0')});
  count("mount_seeks");
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::copy_table() {
  if (record_.copies.size() >= kRangeCopiesMax) return read_copy(any_of(record_.copies, random_));
  InPlaceFile* table = &any_of(record_.tables, random_);
  return with_file(*table, kReads, false, [this, table](Descriptor source, Instant opening) {
    return copy_from(table, std::move(source), opening);
  });
}

SystemCall<> Programs::copy_from(InPlaceFile* table, Descriptor source, Instant opening) {
  CopiedFile copy{{table->bucket, fmt::format("range-{}", record_.next_number())},
                  table,
                  generate_range(*table, table->size),
                  begin_read(opening)};
  CO_TRY(target, co_await open(copy, kCreatesNew, true));
  const auto copied =
      co_await kernel_.copy_range(source, copy.range.offset, target, {0, copy.range.length});
  copy.times.ended = record_.now();
  CO_TRY_VOID(co_await kernel_.close(target));
  // EXDEV is allowed: bytes that are stored inline in the metadata cannot be shared by a copy.
  if (!copied && copied.error() == EXDEV) co_return mount::ErrnoResult<>();
  CO_TRY_VOID(copied);
  if (*copied > 0) copy.range.length = *copied;
  record_.copies.push_back(copy);
  count("mount_range_copies");
  co_return co_await read_copy(copy);
}

SystemCall<> Programs::read_copy(CopiedFile copy) {
  return with_file(copy, kReads, false, [this, copy](Descriptor file, Instant) {
    return read_copied(copy, std::move(file));
  });
}

// Reads a copy, and checks its bytes as a read of the source file at the time of the copy.
SystemCall<> Programs::read_copied(CopiedFile copy, Descriptor file) {
  CO_TRY(bytes, co_await kernel_.read(file, 0, copy.range.length));
  bytes.resize(copy.range.length);
  copy.table->model.read({copy.times, copy.range.offset, std::move(bytes), true});
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::append_to_journal() {
  AppendOnlyFile* journal = &record_.current_journal();
  return with_file(*journal, {.writes = true, .appends = true}, true,
                   [this, journal](Descriptor file, Instant) {
                     return add_records(journal, std::move(file), random_.between(1, 4));
                   });
}

SystemCall<> Programs::write_log() {
  AppendOnlyFile* log = &record_.add_log();
  return with_file(*log, kCreatesNew, true, [this, log](Descriptor file, Instant) {
    return add_records(log, std::move(file), random_.between(4, 12));
  });
}

SystemCall<> Programs::add_records(AppendOnlyFile* log, Descriptor file, uint64_t records) {
  for (; records > 0; --records) {
    CO_TRY_VOID(co_await add_record(log, file));
    if (random_.chance(1, 2)) CO_TRY_VOID(co_await sync(file));
    co_await sleep_randomly(200ms);
  }
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::add_record(AppendOnlyFile* log, Descriptor file) {
  const uint64_t length = LogModel::kNameBytes + random_.below(random_.chance(1, 6) ? 6000 : 200);
  const Buffer bytes = record_.new_bytes(*log, length);
  const uint64_t offset = std::exchange(log->length, log->length + length);
  CO_TRY_VOID(co_await change(&log->model.append(begin_change(), bytes),
                              kernel_.write(file, offset, bytes)));
  if (file.opened.direct) count("mount_appends");
  co_return mount::ErrnoResult<>();
}

Task<> Programs::run_log_holder(Duration hold_max) {
  if (record_.native_logs.empty() || record_.native_logs.back().may_be_removed) co_return;
  NativeLog* log = &record_.native_logs.back();
  const Duration hold = hold_max * static_cast<int64_t>(random_.between(1, 8)) / 8;
  const Instant began = record_.now();
  const auto outcome =
      co_await with_file(*log, kReads, false, [&](Descriptor file, Instant opening) {
        return hold_log(log, std::move(file), opening, hold);
      });
  if (!outcome && outcome.error() == ENOENT && log->may_be_removed) co_return;
  record_.check_program_outcome(fmt::format("holding {} on mount {}", log->path(), traits_.mount),
                                began, outcome);
}

SystemCall<> Programs::hold_log(NativeLog* log, Descriptor file, Instant opening, Duration hold) {
  if (log->may_be_removed) co_return mount::ErrnoResult<>();  // this may be its replacement
  for (const Instant until = record_.now() + hold; record_.now() < until;) {
    co_await sleep_randomly(2 * kLongRest);
    CO_TRY_VOID(co_await follow(log, file, opening, 1, false));
    if (file.node->stat.links == 0) count("mount_removed_logs_read");
  }
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::follow_any_log() {
  const bool is_journal = record_.logs.empty() || random_.chance(1, 2);
  return read_log(is_journal ? &record_.current_journal() : &record_.logs.back(),
                  random_.between(1, 8), false);
}

// Reads an append-only file. A missing file is recorded as a read of no records.
SystemCall<> Programs::read_log(AppendOnlyFile* log, uint64_t times, bool is_last) {
  ReadTimes missing = begin_read(record_.now());
  const auto outcome =
      co_await with_file(*log, kReads, false, [&](Descriptor file, Instant opening) {
        return follow(log, std::move(file), opening, times, is_last);
      });
  if (outcome || outcome.error() != ENOENT) co_return outcome;
  missing.ended = record_.now();
  log->model.read({missing, ""});
  co_return mount::ErrnoResult<>();
}

// Rereads an open file like `tail -f`, which sees growth once the cached attributes expire.
SystemCall<> Programs::follow(AppendOnlyFile* log, Descriptor file, Instant opening, uint64_t times,
                              bool is_last) {
  for (; times > 0; --times) {
    ReadTimes read = begin_read(std::max(opening, cached_since()));
    CO_TRY(bytes, co_await kernel_.read(file, 0, kLogBytesMax));
    read.ended = record_.now();
    log->model.read({read, std::move(bytes), is_last});
    count("mount_log_reads");
    if (times > 1) co_await sleep_randomly(500ms);
  }
  co_return mount::ErrnoResult<>();
}

}  // namespace dogfs::sim::posix
