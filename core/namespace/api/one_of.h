#pragma once
// OneOf: a std::variant whose constructors, assignments, destructor and comparison are compiled
// once, in one_of.cc. With some dozen kinds these members are thousands of small functions, which
// every source that passes an operation or an answer would otherwise compile again.

#include <concepts>
#include <cstddef>
#include <utility>
#include <variant>

namespace dogfs::metadata::detail {

// `Nothing` is a dummy parameter, because every line of operations/table.def expands to ", Type".
template <class Nothing, class... Kinds>
class OneOf : public std::variant<Kinds...> {
 public:
  using Variant = std::variant<Kinds...>;

  OneOf();
  template <class Kind>
    requires(std::same_as<Kind, Kinds> || ...)
  OneOf(Kind kind);
  template <size_t kIndex, class... Arguments>
  explicit OneOf(std::in_place_index_t<kIndex> index, Arguments&&... arguments)
      : Variant(index, std::forward<Arguments>(arguments)...) {}
  template <class Kind, class... Arguments>
  explicit OneOf(std::in_place_type_t<Kind> kind, Arguments&&... arguments)
      : Variant(kind, std::forward<Arguments>(arguments)...) {}
  OneOf(const OneOf& other);
  OneOf(OneOf&& other) noexcept;
  OneOf& operator=(const OneOf& other);
  OneOf& operator=(OneOf&& other) noexcept;
  ~OneOf();

 protected:
  bool equals(const OneOf& other) const;
};

}  // namespace dogfs::metadata::detail

// Lets std::variant_size and std::variant_alternative take a class that is derived from a OneOf.
#define DOGFS_AS_VARIANT(Derived)                                             \
  template <>                                                                 \
  struct std::variant_size<Derived> : std::variant_size<Derived::Variant> {}; \
  template <size_t kIndex>                                                    \
  struct std::variant_alternative<kIndex, Derived>                            \
      : std::variant_alternative<kIndex, Derived::Variant> {}
