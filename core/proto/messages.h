#pragma once
// Declares the messages of messages.def, and their codecs, which are compiled once. rpc::serialize
// and rpc::parse call the codecs. from_wire() answers kInvalid for malformed bytes.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/error.h"

namespace dogfs::proto {

// The bound of a list that only the size of its frame limits.
inline constexpr size_t kAnyCount = SIZE_MAX;

#define CALL_MESSAGE(Name)                         \
  struct Name;                                     \
  std::string to_wire(const struct Name& message); \
  Result<> from_wire(std::string_view bytes, struct Name& message);
#include "core/proto/messages.def"

}  // namespace dogfs::proto
