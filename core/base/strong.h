#pragma once
// Strong<Tag>: an unsigned integer that is a type of its own. A Term is not a LogIndex, and the
// compiler knows. Ordered and formattable; arithmetic is spelled out (next(), value).

#include <compare>
#include <cstdint>
#include <type_traits>

#include <fmt/format.h>

namespace dogfs {

template <class Tag, class Rep = uint64_t>
struct Strong {
  using rep = Rep;
  Rep value = 0;

  constexpr Strong() = default;
  constexpr explicit Strong(Rep v) : value(v) {}
  constexpr auto operator<=>(const Strong&) const = default;
  constexpr explicit operator bool() const { return value != 0; }
  constexpr Strong next() const { return Strong(value + 1); }
  constexpr Strong prev() const { return Strong(value - 1); }
};

// Compiled once: inline, fmt's writer of integers would be part of every file that formats an id.
struct StrongFormatter : fmt::formatter<uint64_t> {
  fmt::format_context::iterator format_value(uint64_t value, fmt::format_context& context) const;
};

}  // namespace dogfs

template <class Tag, class Rep>
struct fmt::formatter<dogfs::Strong<Tag, Rep>> : dogfs::StrongFormatter {
  static_assert(std::is_unsigned_v<Rep>);
  auto format(const dogfs::Strong<Tag, Rep>& id, format_context& context) const {
    return format_value(id.value, context);
  }
};
