#include "sim/run/workloads/reads/reader.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/checksum_combine.h"
#include "core/env/nursery.h"
#include "nodes/client/appender.h"
#include "nodes/client/memory_stream.h"
#include "sim/check/content.h"
#include "sim/check/encryption/secrecy.h"
#include "sim/check/reads/open_reads.h"
#include "sim/check/s3/object_paths.h"

namespace dogfs::sim {
namespace {

constexpr size_t kChangedFiles = 3;
constexpr size_t kOpenedMax = 12;
constexpr size_t kDroppedMax = 3;
constexpr Duration kReaderPause = 200ms;
constexpr Duration kDroppedReadWithin = 60s;  // the deadline for reading a removed, pinned file
// The time after the grace period for the leader's next garbage scan and a heartbeat.
constexpr Duration kDeletedAfterGrace = 2s;

// Picks an offset at or next to a boundary, such as a cell's; sometimes beyond the end.
uint64_t generate_boundary_offset(Random& random, uint64_t size, uint64_t cell,
                                  const std::vector<uint64_t>& joints) {
  const uint64_t anywhere = random.below(size + 1);
  const uint64_t of_cell = anywhere / cell * cell;
  const std::array borders = {anywhere, of_cell,
                              of_cell + anywhere % cell / kChecksumPieceBytes * kChecksumPieceBytes,
                              joints.empty() ? 0 : joints[random.below(joints.size())], size};
  return std::max<uint64_t>(borders[random.below(borders.size())] + random.below(3), 1) - 1;
}

}  // namespace

Reader::Reader(Env& env, nodes::Client& client, ReadRecord& record)
    : env_(env),
      client_(client),
      record_(record),
      random_(env.random().fork("reader")),
      pin_random_(random_.fork("pins")) {}

std::string Reader::new_path() {
  const auto directory = record_.encrypted ? model::kEncryptedDirectory : model::kOpenedDirectory;
  return fmt::format("{}/{}", directory, ++record_.last_number);
}

std::string Reader::generate_customer_key() {
  if (!record_.encrypted || !random_.chance(1, 5)) return {};
  return std::string(make_bytes(metadata::kDataKeyBytes, random_.next()).text());
}

// A small file is stored inline or in a pack, where the cluster has these. A large file has cells
// of one, two or two and a half checksum units.
Task<Result<Reader::File>> Reader::store(std::string path, bool small, bool in_blocks,
                                         std::string customer_key) {
  constexpr std::array<uint32_t, 3> kCells = {0, 64 << 10, 80 << 10};
  const uint64_t size = small ? random_.between(1, uint64_t{64} << random_.below(9))
                              : random_.between(40 << 10, 400 << 10);
  nodes::PutOptions options;
  options.cell_bytes = small ? 0 : kCells[random_.below(kCells.size())];
  options.in_blocks = in_blocks;
  options.encryption.customer_key = customer_key;
  const auto make = record_.encrypted ? make_marked_bytes : make_bytes;
  File file{.path = std::move(path),
            .bytes = make(size, ++record_.last_number | uint64_t{1} << 63),
            .customer_key = std::move(customer_key),
            .cell_bytes = options.cell_bytes != 0 ? options.cell_bytes : record_.usual_cell_bytes};
  file.favourite = {random_.below(size), random_.between(1, 4096)};
  nodes::MemorySource source(file.bytes);
  CO_TRY_VOID(co_await timed_change("put " + file.path,
                                    client_.put(file.path, source, std::move(options))));
  co_return file;
}

Task<Result<Reader::Opened>> Reader::open(File file, bool pinned) {
  CO_TRY(handle, co_await record_.operations.timed(
                     {host_, "open_other", false, "open " + file.path},
                     client_.open(file.path, {.hold = pinned, .customer_key = file.customer_key})));
  if (handle->length() != file.bytes.size())
    record_.violations.add(Oracle::kWrongBytes, "{} was opened with {} bytes, and has {}",
                           file.path, handle->length(), file.bytes.size());
  co_return Opened{std::move(file), std::move(handle), pinned};
}

Task<> Reader::open_lasting(bool old_format) {
  for (; lasting_.size() < 2; co_await env_.sleep(kReaderPause / 4)) {
    if (!co_await client_.make_directory(std::string(model::kOpenedDirectory), true, std::nullopt))
      continue;
    auto file = co_await store(new_path(), !lasting_.empty(), false, {});
    if (!file) continue;
    if (auto opened = co_await open(*std::move(file))) {
      lasting_.push_back(*std::move(opened));
      lasting_.back().old_format = old_format && lasting_.size() == 1;
    }
  }
}

Task<> Reader::step() {
  co_await nursery(env_, [this](Nursery& children) {
    for (uint64_t left = random_.between(2, 5); left > 0; --left) {
      const auto& some = opened_.empty() || random_.chance(1, 3) ? lasting_ : opened_;
      const Opened& opened = some[random_.below(some.size())];
      for (uint64_t lanes = random_.between(1, 3); lanes > 0; --lanes)
        children.spawn(read_some(opened, Random(random_.next())));
    }
    children.spawn(change(random_.below(kChangedFiles)));
    children.spawn(use_dropped());
    return children.join();
  });
  note_counts();
}

// Reads a pinned, removed file, but only after the deletion grace period, so that no cache has it.
Task<> Reader::use_dropped() {
  if (!pin_random_.chance(1, 4)) co_return;
  const size_t index = pin_random_.below(kDroppedMax);
  if (index >= dropped_.size()) co_return co_await pin_and_drop();
  const Opened opened = dropped_[index];
  if (opened.dropped && record_.clock.now() - *opened.dropped > record_.deletion_grace)
    co_await read_some(opened, Random(pin_random_.next()));
}

Task<> Reader::pin_and_drop() {
  const bool small = pin_random_.chance(1, 2);
  auto file = co_await store(new_path(), small, pin_random_.chance(1, 2), {});
  if (!file) co_return;
  auto opened = co_await open(*file, true);
  if (!opened) co_return;
  *file->disturbed = true;
  bool dropped = false;
  if (pin_random_.chance(1, 2))
    dropped =
        (co_await timed_change("remove " + file->path, client_.remove(file->path, false, true)))
            .has_value();
  else
    dropped = (co_await store(file->path, true, false, {})).has_value();
  if (dropped) opened->dropped = record_.clock.now();
  dropped_.push_back(*std::move(opened));
}

// Creates or changes a file. After an unknown outcome the file is abandoned: its bytes are unknown.
Task<> Reader::change(size_t index) {
  if (index >= files_.size()) {
    auto file = co_await store(new_path(), random_.chance(1, 2), random_.chance(1, 2),
                               generate_customer_key());
    if (!file) co_return;
    index = files_.size();
    files_.push_back(*std::move(file));
  } else if (const auto changed = co_await change_bytes(files_[index]);
             !changed && changed.error().is(Code::kUnknown)) {
    files_[index].path.clear();
  }
  if (files_[index].path.empty()) {
    files_.erase(files_.begin() + static_cast<std::ptrdiff_t>(index));
    co_return;
  }
  auto opened = co_await open(files_[index]);
  if (!opened) co_return;
  for (int i = 0; i < 2; ++i) co_await read(*opened, opened->version.favourite);
  keep(*std::move(opened));
}

void Reader::keep(Opened opened) {
  if (opened_.size() < kOpenedMax)
    opened_.push_back(std::move(opened));
  else
    opened_[random_.below(kOpenedMax)] = std::move(opened);
}

Task<Result<void>> Reader::change_bytes(File& file) {
  const uint64_t kind = random_.below(8);
  if (kind < 3) co_return co_await extend(file);
  *std::exchange(file.disturbed, std::make_shared<bool>(false)) = true;
  if (kind == 3) {
    CO_TRY_VOID(
        co_await timed_change("remove " + file.path, client_.remove(file.path, false, true)));
    file.path.clear();
  } else if (kind == 4) {
    CO_TRY(other, co_await store(file.path, random_.chance(1, 2), random_.chance(1, 2),
                                 generate_customer_key()));
    file = std::move(other);
  } else {
    *std::exchange(file.cut, std::make_shared<bool>(false)) = true;
    const uint64_t length =
        random_.chance(1, 2)
            ? 0
            : std::min<uint64_t>(file.bytes.size(),
                                 generate_boundary_offset(random_, file.bytes.size(),
                                                          file.cell_bytes, file.joints));
    CO_TRY_VOID(
        co_await timed_change("truncate " + file.path, client_.truncate(file.path, length)));
    file.bytes = file.bytes.slice(0, length);
    ++record_.tally["open_files_cut"];
    co_return co_await extend(file);
  }
  co_return Result<void>();
}

// Appends a record or concatenates another file. An encrypted file allows no appends.
Task<Result<void>> Reader::extend(File& file) {
  constexpr uint64_t kExtendedUpTo = 600 << 10;
  Buffer more;
  if (record_.encrypted && file.bytes.size() > kExtendedUpTo) co_return Result<void>();
  if (!record_.encrypted && (file.bytes.size() > kExtendedUpTo || random_.chance(1, 2))) {
    more = make_bytes(random_.between(8, 16 << 10), ++record_.last_number | uint64_t{1} << 63);
    CO_TRY(appender,
           co_await record_.operations.timed({host_, "open_other", false, "open " + file.path},
                                             client_.open_append(file.path, {})));
    CO_TRY_VOID(co_await timed_change("append to " + file.path, appender->append(more)));
  } else {
    CO_TRY(source, co_await store(new_path(), random_.chance(1, 2),
                                  !record_.encrypted || random_.chance(2, 3), file.customer_key));
    if (random_.chance(1, 2)) {
      if (auto opened = co_await open(source)) keep(*std::move(opened));
    }
    *source.disturbed = true;
    CO_TRY_VOID(co_await timed_change("concatenate " + file.path,
                                      client_.concatenate(file.path, {source.path})));
    more = source.bytes;
  }
  file.joints.push_back(file.bytes.size());
  file.bytes = Buffer::join(std::array{file.bytes, more});
  co_return Result<void>();
}

// Reads one range, or a sequence of short ranges.
Task<> Reader::read_some(Opened opened, Random random) {
  const File& file = opened.version;
  const auto border = [&] {
    return generate_boundary_offset(random, file.bytes.size(), file.cell_bytes, file.joints);
  };
  const uint64_t first = border();
  if (random.chance(2, 3)) {
    const uint64_t second = random.chance(1, 2) ? border() : first + random.between(1, 2000);
    co_await read(opened,
                  {std::min(first, second), std::max(first, second) - std::min(first, second)});
    co_return;
  }
  ec::ByteRange range{first / 2, random.between(1, 20 << 10)};
  for (int left = 6; left > 0 && co_await read(opened, range); --left) range.offset = range.end();
}

Task<bool> Reader::read(Opened opened, ec::ByteRange range) {
  const auto got =
      co_await record_.operations.timed({host_, "open_read", false, "read " + opened.version.path},
                                        opened.file->read(range.offset, range.length));
  const File& file = opened.version;
  check_open_read(
      {file.path, file.bytes, range.offset, range.length, *file.disturbed, record_.durable}, got,
      record_.violations);
  if (opened.pinned && *file.disturbed && !*file.cut) note_pinned_read(opened, got);
  Tally& tally = record_.tally;
  ++tally[got ? "open_reads" : "open_reads.failed"];
  if (*file.disturbed) ++tally[got ? "open_reads.after_change" : "open_reads.refused_after_change"];
  if (got && opened.old_format) ++tally["open_reads.format_1"];
  if (got && record_.encrypted) ++tally["open_reads.encrypted"];
  co_return got.has_value();
}

// Only the log tells whether the pin had expired, so failures are checked at the end.
void Reader::note_pinned_read(const Opened& opened, const Result<Buffer>& got) {
  const Instant now = record_.clock.now();
  if (!got && abandons_file(got.error(), record_.durable))
    record_.pinned_failures.push_back(
        {opened.file->file().file, opened.version.path, now, got.error().message});
  if (!got) return;
  ++record_.tally["pinned_reads"];
  if (opened.dropped && now - *opened.dropped > record_.deletion_grace + kDeletedAfterGrace)
    ++record_.tally["pinned_reads.after_grace"];
}

// Retries until the removed file is read in full, or is reported as lost.
Task<> Reader::retry_dropped_file(Opened opened) {
  const Instant deadline = record_.clock.now() + kDroppedReadWithin;
  const InodeId id = opened.file->file().file;
  while (!co_await read(opened, {0, opened.version.bytes.size()})) {
    if (std::ranges::count(record_.pinned_failures, id, &PinnedFailure::file) > 0) co_return;
    if (record_.clock.now() >= deadline)
      record_.pinned_failures.push_back(
          {id, opened.version.path, record_.clock.now(), "so did all reads for a minute"});
    co_await env_.sleep(kReaderPause);
  }
}

Task<> Reader::read_undisturbed() {
  for (const Opened& opened : dropped_) co_await retry_dropped_file(opened);
  for (const auto* some : {&lasting_, &opened_})
    for (const Opened& opened : *some)
      while (!*opened.version.disturbed && !co_await read(opened, {0, opened.version.bytes.size()}))
        co_await env_.sleep(kReaderPause);
  note_counts();
}

void Reader::note_counts() {
  const nodes::ReadCounts now = client_.read_counts();
  const nodes::ReadCounts before = std::exchange(noted_, now);
  record_.tally["open_reads.bytes_ahead"] += now.ahead_bytes - before.ahead_bytes;
  record_.tally["open_reads.bytes_repeated"] += now.repeated_bytes - before.repeated_bytes;
  record_.tally["open_reads.in_shared_frames"] += now.shared_reads - before.shared_reads;
  record_.tally["open_reads.relocations"] += now.relocations - before.relocations;
}

}  // namespace dogfs::sim
