#include "core/base/error.h"

#include "core/base/check.h"

namespace dogfs {

std::string_view code_name(Code code) {
  switch (code) {
    case Code::kInvalid: return "invalid";
    case Code::kNotFound: return "not_found";
    case Code::kExists: return "exists";
    case Code::kPrecondition: return "precondition";
    case Code::kDenied: return "denied";
    case Code::kUnavailable: return "unavailable";
    case Code::kNotLeader: return "not_leader";
    case Code::kDeadline: return "deadline";
    case Code::kUnknown: return "unknown";
    case Code::kCorrupt: return "corrupt";
    case Code::kNoSpace: return "no_space";
    case Code::kIo: return "io";
    case Code::kClosed: return "closed";
    case Code::kTooLarge: return "too_large";
    case Code::kUnsupported: return "unsupported";
  }
  return "unknown_code";
}

Error Error::in(std::string_view context) const {
  return Error{code, fmt::format("{}: {}", context, message), reason, group};
}

Error Error::as(Code other) const { return Error{other, message, reason, group}; }

std::unexpected<Error> format_failure(Code code, const Error& cause, fmt::string_view text,
                                      fmt::format_args args) {
  return std::unexpected(Error{code, fmt::vformat(text, args), cause.reason, cause.group});
}

std::unexpected<Error> format_failure(Code code, fmt::string_view text, fmt::format_args args) {
  return std::unexpected(Error{code, fmt::vformat(text, args)});
}

std::unexpected<Error> fail(Error error) { return std::unexpected(std::move(error)); }

}  // namespace dogfs

fmt::format_context::iterator fmt::formatter<dogfs::Code>::format(dogfs::Code code,
                                                                  format_context& context) const {
  return formatter<std::string_view>::format(dogfs::code_name(code), context);
}

fmt::format_context::iterator fmt::formatter<dogfs::Error>::format(const dogfs::Error& error,
                                                                   format_context& context) const {
  return fmt::format_to(context.out(), "{} ({})", error.message, error.code);
}
