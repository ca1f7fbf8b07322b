#pragma once
// The one result type of DogFS. A function that can be expected to fail returns Result<T>; its
// caller must look at it. There is a code where some caller acts on it and a text for a person:
// what was wrong, with the value, and what to do.
//
// Done, refused and unknown are three different answers (promise P4): kUnknown says that the
// operation may or may not have happened, and is never turned into a refusal.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include "core/base/code.h"
#include "core/base/reason.h"

namespace dogfs {

struct Error {
  Code code;
  std::string message;
  ErrorReason reason = ErrorReason::kNone;
  uint32_t group = 0;  // the metadata group, for the reasons that name a group

  bool is(Code c) const { return code == c; }
  bool is(ErrorReason r) const { return reason == r; }
  // The same error seen from one caller further up: "open /a: no such file".
  Error in(std::string_view context) const;
  // The same message and reason under another code.
  Error as(Code other) const;
  // Ignores the reason, so an error equals `Error{code, message}`.
  bool operator==(const Error& other) const {
    return code == other.code && message == other.message;
  }

  // For `auto [code, message] = error`.
  template <size_t Index, class Self>
    requires std::is_same_v<std::remove_cvref_t<Self>, Error>
  friend auto&& get(Self&& error) {
    if constexpr (Index == 0)
      return std::forward<Self>(error).code;
    else
      return std::forward<Self>(error).message;
  }
};

template <class T = void>
using Result = std::expected<T, Error>;

// Compiled once for all calls of fail().
std::unexpected<Error> format_failure(Code code, fmt::string_view text, fmt::format_args args);
std::unexpected<Error> format_failure(Code code, const Error& cause, fmt::string_view text,
                                      fmt::format_args args);

// Failing is the rare case. The compiler is told so here and in TRY, and inlines less on that path.
template <class... Args>
[[gnu::cold, gnu::noinline]] std::unexpected<Error> fail(Code code,
                                                         fmt::format_string<Args...> text,
                                                         Args&&... args) {
  return format_failure(code, text, fmt::make_format_args(args...));
}

// With a new message, and the reason of `cause`.
template <class... Args>
[[gnu::cold, gnu::noinline]] std::unexpected<Error> fail(Code code, const Error& cause,
                                                         fmt::format_string<Args...> text,
                                                         Args&&... args) {
  return format_failure(code, cause, text, fmt::make_format_args(args...));
}

template <class... Args>
[[gnu::cold, gnu::noinline]] std::unexpected<Error> fail(Code code, ErrorReason reason,
                                                         fmt::format_string<Args...> text,
                                                         Args&&... args) {
  return format_failure(code, {code, {}, reason}, text, fmt::make_format_args(args...));
}

[[gnu::cold]] std::unexpected<Error> fail(Error error);

}  // namespace dogfs

template <>
struct std::tuple_size<dogfs::Error> : std::integral_constant<size_t, 2> {};
template <size_t Index>
struct std::tuple_element<Index, dogfs::Error>
    : std::conditional<Index == 0, dogfs::Code, std::string> {};

template <>
struct fmt::formatter<dogfs::Code> : fmt::formatter<std::string_view> {
  format_context::iterator format(dogfs::Code code, format_context& context) const;
};

template <>
struct fmt::formatter<dogfs::Error> : fmt::formatter<std::string_view> {
  format_context::iterator format(const dogfs::Error& error, format_context& context) const;
};

// TRY(name, expression): declares `name` as the value of a Result, or returns its error.
// TRY_VOID(expression): the same for Result<void>. CO_TRY and CO_TRY_VOID in coroutines.
#define DOGFS_CONCAT_(a, b) a##b
#define DOGFS_CONCAT(a, b) DOGFS_CONCAT_(a, b)
#define DOGFS_TRY_(temporary, name, expression, leave)       \
  auto temporary = (expression);                             \
  if (!temporary) [[unlikely]]                               \
    leave ::std::unexpected(::std::move(temporary).error()); \
  auto name = ::std::move(*temporary)
#define TRY(name, expression) \
  DOGFS_TRY_(DOGFS_CONCAT(try_result_, __LINE__), name, expression, return)
#define CO_TRY(name, expression) \
  DOGFS_TRY_(DOGFS_CONCAT(try_result_, __LINE__), name, expression, co_return)
#define TRY_VOID(expression)                                      \
  do {                                                            \
    if (auto try_result = (expression); !try_result) [[unlikely]] \
      return ::std::unexpected(::std::move(try_result).error());  \
  } while (false)
#define CO_TRY_VOID(expression)                                     \
  do {                                                              \
    if (auto try_result = (expression); !try_result) [[unlikely]]   \
      co_return ::std::unexpected(::std::move(try_result).error()); \
  } while (false)
