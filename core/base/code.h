#pragma once
// Code: the kind of failure of an operation. A code exists only if some caller acts on it. This
// header includes no other DogFS header and needs only C++17, so any program may include it.

#include <cstdint>
#include <string_view>

namespace dogfs {

enum class Code : uint8_t {
  kInvalid = 1,   // the request itself is wrong; it will never succeed
  kNotFound,      // the file, directory, block or shard is not there
  kExists,        // the target already exists
  kPrecondition,  // a condition on a version, epoch, lease or emptiness failed
  kDenied,        // not permitted
  kUnavailable,   // refused for now: no leader, too few servers, busy; retry
  kNotLeader,     // refused by this server; the detail may name the leader
  kDeadline,      // not done in time and surely not applied (reads only)
  kUnknown,       // may or may not have been applied
  kCorrupt,       // stored or received bytes are damaged
  kNoSpace,       // a disk or quota is full
  kIo,            // a disk or network operation failed
  kClosed,        // the connection or the object is closed
  kTooLarge,      // over a limit of limits.h
  kUnsupported,   // a version or format this build does not know
};

// The stable lower-case name of a code, as it stands in --json output: "not_found".
std::string_view code_name(Code code);

}  // namespace dogfs
