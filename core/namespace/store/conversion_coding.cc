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
  if (row.unchecked_from) put_id(out.u8(kUncheckedTail), *row.unchecked_from);
  if (row.converts_to) out.u8(kMarkTail).u16(row.converts_to->code());
  if (row.stands_in_for) out.u8(kStandInTail).u16(row.stands_in_for->code());
}

void read_block_tail(RowReader& in, BlockRow& row) {
  for (uint8_t last = kUncheckedTail + 1; in.good() && in.plain().remaining() > 0;) {
    const uint8_t tail = in.plain().u8();
    if (tail == 0 || tail >= last) in.refuse();
    if (tail == kUncheckedTail) row.unchecked_from = in.id<InodeId>();
    if (tail == kMarkTail) row.converts_to = in.policy();
    if (tail == kStandInTail) row.stands_in_for = in.policy();
    last = tail;
  }
  if (row.unchecked_from && !row.converts_to) in.refuse();
}

bool peek_recoding(std::string_view bytes) {
  const auto tail = static_cast<uint8_t>(bytes[bytes.size() - 1 - sizeof(uint16_t)]);
  return tail == kStandInTail || tail == kMarkTail;
}

}  // namespace dogfs::metadata
