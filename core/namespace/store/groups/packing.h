#pragma once
// The binary encoding of the records that metadata groups exchange. A struct names its members in
// `fields()`, and they are written in that order, after one format byte. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

#include "core/base/coding.h"
#include "core/base/error.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::metadata {
namespace packing {

inline constexpr uint8_t kFormat = 1;

// Returns a struct's members as a tuple. Structs without fields() are listed here by hand.
template <class T>
auto members(T& x) {
  using Plain = std::remove_const_t<T>;
  if constexpr (std::is_same_v<Plain, FileHandle>) {
    return std::tie(x.home, x.file);
  } else if constexpr (std::is_same_v<Plain, Use>) {
    return std::tie(x.bytes, x.entries, x.locked, x.versions, x.keys);
  } else if constexpr (std::is_same_v<Plain, Elsewhere>) {
    return std::tie(x.slot, x.directory, x.depth, x.first, x.last);
  } else if constexpr (std::is_same_v<Plain, Counters>) {
    return std::tie(x.files, x.directories, x.uploads, x.sessions, x.blocks,
                    x.blocks_below_full_width, x.garbage_blocks, x.garbage_bytes, x.append_blocks,
                    x.former_generations, x.placed_bytes, x.pack_bytes, x.packed_bytes,
                    x.block_bytes, x.known_blocks);
  } else {
    return x.fields();
  }
}

template <class T, template <class...> class Kind>
inline constexpr bool kIs = false;
template <template <class...> class Kind, class... Parts>
inline constexpr bool kIs<Kind<Parts...>, Kind> = true;

template <class T>
void put(Encoder& out, const T& x) {
  if constexpr (sizeof(T) == 1 && (std::is_enum_v<T> || std::is_integral_v<T>)) {
    out.u8(static_cast<uint8_t>(x));
  } else if constexpr (std::is_same_v<T, uint16_t>) {
    out.u16(x);
  } else if constexpr (std::is_same_v<T, uint32_t>) {
    out.u32(x);
  } else if constexpr (std::is_same_v<T, uint64_t>) {
    out.u64(x);
  } else if constexpr (std::is_same_v<T, std::string>) {
    out.text(x);
  } else if constexpr (kIs<T, Appended>) {
    if (x != T()) put(out, x.value);
  } else if constexpr (kIs<T, Strong>) {
    put(out, x.value);
  } else if constexpr (kIs<T, std::vector>) {
    out.u32(static_cast<uint32_t>(x.size()));
    for (const auto& element : x) put(out, element);
  } else if constexpr (kIs<T, std::optional>) {
    put(out, x.has_value());
    if (x) put(out, *x);
  } else if constexpr (kIs<T, std::variant>) {
    out.u8(static_cast<uint8_t>(x.index()));
    std::visit([&](const auto& kind) { put(out, kind); }, x);
  } else {
    std::apply([&](const auto&... member) { (put(out, member), ...); }, members(x));
  }
}

template <class T>
bool get(Decoder& in, T& x);

template <size_t Index = 0, class Variant>
bool get_kind(Decoder& in, size_t index, Variant& x) {
  if constexpr (Index == std::variant_size_v<Variant>)
    return false;
  else
    return index == Index ? get(in, x.template emplace<Index>())
                          : get_kind<Index + 1>(in, index, x);
}

template <class T>
bool get(Decoder& in, T& x) {
  if constexpr (std::is_same_v<T, bool>) {
    const uint8_t byte = in.u8();
    x = byte == 1;
    return in.ok() && byte <= 1;
  } else if constexpr (std::is_enum_v<T>) {
    x = static_cast<T>(in.u8());
    return in.ok() && choices(x).first <= x && x <= choices(x).second;
  } else if constexpr (std::is_same_v<T, uint16_t>) {
    x = in.u16();
  } else if constexpr (std::is_same_v<T, uint32_t>) {
    x = in.u32();
  } else if constexpr (std::is_same_v<T, uint64_t>) {
    x = in.u64();
  } else if constexpr (std::is_same_v<T, std::string>) {
    x = in.text();
  } else if constexpr (kIs<T, Appended>) {
    return in.ok() && (in.at_end() || (get(in, x.value) && x != T()));
  } else if constexpr (kIs<T, Strong>) {
    return get(in, x.value);
  } else if constexpr (kIs<T, std::vector>) {
    for (uint32_t left = in.u32(); left > 0; --left)
      if (!get(in, x.emplace_back())) return false;
  } else if constexpr (kIs<T, std::optional>) {
    bool present = false;
    return get(in, present) && (!present || get(in, x.emplace()));
  } else if constexpr (kIs<T, std::variant>) {
    return get_kind(in, in.u8(), x) && in.ok();
  } else {
    if (!std::apply([&](auto&... member) { return (get(in, member) && ...); }, members(x)))
      return false;
    if constexpr (requires { x.first <= x.last; }) return x.first <= x.last;
  }
  return in.ok();
}

}  // namespace packing

template <class T>
std::string pack(const T& value) {
  Encoder out;
  packing::put(out.u8(packing::kFormat), value);
  return std::move(out).take();
}

// kUnsupported for another format, kCorrupt for bytes that do not decode as a T.
template <class T>
Result<T> unpack(std::string_view bytes) {
  Decoder in(bytes);
  const uint8_t format = in.u8();
  if (in.ok() && format != packing::kFormat)
    return fail(Code::kUnsupported, "format {} of a group's record is not known here", format);
  T value{};
  if (packing::get(in, value) && in.at_end()) return value;
  return fail(Code::kCorrupt, "a group's record of {} bytes is damaged", bytes.size());
}

}  // namespace dogfs::metadata
