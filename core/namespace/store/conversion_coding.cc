#include "core/namespace/store/conversion_coding.h"

#include <string>

namespace dogfs::metadata {
namespace {

// Announces a policy conversion in a directory's row, in place of the length of a key name.
constexpr uint64_t kConversionTail = 255;
static_assert(kKeyNameBytesMax < kConversionTail);

constexpr uint8_t kStandInTail = 1;
constexpr uint8_t kMarkTail = 2;
constexpr uint8_t kUncheckedTail = 3;
constexpr uint8_t kMarkOwnerTail = 4;
constexpr uint8_t kWeakeningWaitTail = 5;
constexpr uint8_t kSnapshotsTail = 6;
constexpr uint8_t kAgreedTail = 7;
constexpr uint8_t kPostponedTail = 8;
constexpr uint8_t kBornAfterTail = 9;

// Whether any member is set that has no tail of its own.
bool has_snapshots_tail(const BlockSnapshots& part) {
  return part != BlockSnapshots{
                     .wait = part.wait, .agreed = part.agreed, .postponed_by = part.postponed_by};
}

void put_snapshots_tail(Encoder& out, const BlockSnapshots& part) {
  for (const uint64_t number :
       {part.bytes, part.reserved_after, part.moved_after, part.moved_until, part.weakenings})
    put_number(out, number);
  put_number(out, part.exclusive.size());
  for (const auto& [snapshot, bytes] : part.exclusive) {
    put_number(out, snapshot);
    put_number(out, bytes);
  }
}

void read_snapshots_tail(RowReader& in, BlockRow& row) {
  BlockSnapshots& part = row.snapshots;
  part.bytes = in.number_up_to(row.length);
  for (uint64_t* number :
       {&part.reserved_after, &part.moved_after, &part.moved_until, &part.weakenings})
    *number = in.number();
  for (uint64_t left = in.number_up_to(kTreeSnapshotsMax); left > 0 && in.good(); --left)
    part.exclusive.push_back({in.number(), in.number_up_to(part.bytes)});
  if (!has_snapshots_tail(part) || part.moved_after > part.moved_until) in.refuse();
}

void put_weakening_wait(Encoder& out, const WeakeningWait& wait) {
  put_number(out, wait.until);
  put_id(out, wait.holder.home);
  put_id(out, wait.holder.file);
  put_number(out, wait.is_deferred ? 1 : 0);
}

WeakeningWait read_weakening_wait(RowReader& in) {
  return {in.number(), {in.id<InodeId>(), in.id<InodeId>()}, in.number_up_to(1) == 1};
}

void put_agreed_weakening(Encoder& out, const AgreedWeakening& agreed) {
  put_number(out, agreed.until);
  for (const FileHandle handle : {agreed.holder, agreed.file}) {
    put_id(out, handle.home);
    put_id(out, handle.file);
  }
  put_number(out, agreed.asked_until);
  put_id(out, agreed.next_file);
}

AgreedWeakening read_agreed_weakening(RowReader& in) {
  return {in.number(),
          {in.id<InodeId>(), in.id<InodeId>()},
          {in.id<InodeId>(), in.id<InodeId>()},
          in.number(),
          in.id<InodeId>()};
}

TreeConversion read_tree_conversion(RowReader& in) {
  TreeConversion out{.serial = in.number()};
  if (const uint64_t rate = in.number_up_to(limits::kConversionRateMax + 1); rate > 0)
    out.bytes_per_second = rate - 1;
  for (uint64_t left = in.number_up_to(kSlots); left > 0 && in.good(); --left) {
    const SlotRange slots{in.plain().u16(), in.plain().u16()};
    if (slots.first > slots.last || (!out.done.empty() && slots.first <= out.done.back().last))
      in.refuse();
    out.done.push_back(slots);
  }
  return out;
}

}  // namespace

void put_directory_tail(Encoder& out, const DirectoryRow& row) {
  if (const auto& conversion = row.conversion) {
    put_number(out, kConversionTail);
    put_number(out, conversion->serial);
    put_number(out, conversion->bytes_per_second ? *conversion->bytes_per_second + 1 : 0);
    put_number(out, conversion->done.size());
    for (const SlotRange slots : conversion->done) out.u16(slots.first).u16(slots.last);
  }
  if (row.encryption_key) put_text(out, *row.encryption_key);
}

void read_directory_tail(RowReader& in, DirectoryRow& row) {
  if (in.plain().remaining() == 0) return;
  if (RowReader ahead = in; ahead.number() == kConversionTail) {
    in.number();
    row.conversion = read_tree_conversion(in);
  }
  if (in.plain().remaining() > 0) row.encryption_key = in.text(0, kKeyNameBytesMax);
}

void put_block_tail(Encoder& out, const BlockRow& row) {
  if (row.born_after != 0) put_number(out.u8(kBornAfterTail), row.born_after);
  if (row.converts_to && row.snapshots.postponed_by)
    put_id(out.u8(kPostponedTail), row.snapshots.postponed_by);
  if (row.converts_to && row.snapshots.agreed)
    put_agreed_weakening(out.u8(kAgreedTail), *row.snapshots.agreed);
  if (has_snapshots_tail(row.snapshots)) put_snapshots_tail(out.u8(kSnapshotsTail), row.snapshots);
  if (row.snapshots.wait && row.unchecked_from)
    put_weakening_wait(out.u8(kWeakeningWaitTail), *row.snapshots.wait);
  if (row.converts_to && row.marked_by) put_id(out.u8(kMarkOwnerTail), row.marked_by);
  if (row.unchecked_from) put_id(out.u8(kUncheckedTail), *row.unchecked_from);
  if (row.converts_to) out.u8(kMarkTail).u16(row.converts_to->code());
  if (row.stands_in_for) out.u8(kStandInTail).u16(row.stands_in_for->code());
}

void read_block_tail(RowReader& in, BlockRow& row) {
  for (uint8_t last = kBornAfterTail + 1; in.good() && in.plain().remaining() > 0;) {
    const uint8_t tail = in.plain().u8();
    if (tail == 0 || tail >= last) in.refuse();
    if (tail == kBornAfterTail) row.born_after = in.number();
    if (tail == kBornAfterTail && row.born_after == 0) in.refuse();
    if (tail == kPostponedTail) row.snapshots.postponed_by = in.id<InodeId>();
    if (tail == kPostponedTail && !row.snapshots.postponed_by) in.refuse();
    if (tail == kAgreedTail) row.snapshots.agreed = read_agreed_weakening(in);
    if (tail == kSnapshotsTail) read_snapshots_tail(in, row);
    if (tail == kWeakeningWaitTail) row.snapshots.wait = read_weakening_wait(in);
    if (tail == kMarkOwnerTail) row.marked_by = in.id<InodeId>();
    if (tail == kMarkOwnerTail && !row.marked_by) in.refuse();
    if (tail == kUncheckedTail) row.unchecked_from = in.id<InodeId>();
    if (tail == kMarkTail) row.converts_to = in.policy();
    if (tail == kStandInTail) row.stands_in_for = in.policy();
    last = tail;
  }
  if ((row.unchecked_from || row.marked_by) && !row.converts_to) in.refuse();
  if ((row.snapshots.agreed || row.snapshots.postponed_by) && !row.converts_to) in.refuse();
  if (row.snapshots.wait && !row.unchecked_from) in.refuse();
}

bool peek_recoding(std::string_view bytes) {
  const auto tail = static_cast<uint8_t>(bytes[bytes.size() - 1 - sizeof(uint16_t)]);
  return tail == kStandInTail || tail == kMarkTail;
}

}  // namespace dogfs::metadata
