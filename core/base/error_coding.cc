#include "core/base/error_coding.h"

#include <charconv>
#include <string_view>
#include <utility>

namespace dogfs {
namespace {

// Infers the reason from the message of a build up to cluster version 15. These texts must stay as
// they are when current messages are reworded. No other function may parse an error's text.
ErrorReason legacy_reason(const Error& error, uint32_t& group) {
  const std::string_view text = error.message;
  constexpr std::string_view kGroupWords = "metadata group ";
  const bool is_outage = error.is(Code::kUnavailable) || error.is(Code::kUnknown);
  if (error.is(Code::kExists) || error.is(Code::kPrecondition)) {
    if (text.ends_with(" exists and is a file, not a directory")) return ErrorReason::kNone;
    if (text.ends_with(" is a file, not a directory") ||
        text.ends_with("; a directory cannot take its place"))
      return ErrorReason::kNotDirectory;
    if (text.ends_with(" is a directory") || text.ends_with(" is a directory, not a file") ||
        text.ends_with("; a file cannot take its place"))
      return ErrorReason::kIsDirectory;
    if (text.ends_with(" is not empty")) return ErrorReason::kNotEmpty;
  }
  const size_t words = text.find(kGroupWords);
  if (words != text.npos && (is_outage || text.starts_with("the request needs rows"))) {
    std::from_chars(text.data() + words + kGroupWords.size(), text.data() + text.size(), group);
    if (text.contains("has no quorum") || text.contains("does not answer"))
      return ErrorReason::kGroupLost;
    if (text.contains("no leader of metadata group ")) return ErrorReason::kNoGroupLeader;
  }
  if (is_outage && text.contains("the server is overloaded; try")) return ErrorReason::kOverloaded;
  if (is_outage && text.starts_with("the rights of this access key"))
    return ErrorReason::kRightsPending;
  if (error.is(Code::kTooLarge) && text.starts_with("the path ")) return ErrorReason::kPathTooLong;
  if (error.is(Code::kNoSpace) && text.contains("; see: dogfs quota ")) return ErrorReason::kQuota;
  if (error.is(Code::kUnsupported) && text.contains("its bytes came unencrypted"))
    return ErrorReason::kNeedsEncryption;
  return ErrorReason::kNone;
}

}  // namespace

uint32_t encode_reason(const Error& error) {
  return 1U | static_cast<uint32_t>(error.reason) << 8 | error.group << 16;
}

Error decode_error(Code code, std::string message, uint32_t reason) {
  Error error{code, std::move(message), static_cast<ErrorReason>(reason >> 8 & 0xff), reason >> 16};
  if (reason == 0) error.reason = legacy_reason(error, error.group);
  return error;
}

}  // namespace dogfs
