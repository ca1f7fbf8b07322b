#pragma once
// MountFailure: why a step of a mount failed. The mount decides by its code, reason or refusal, and
// turns it into an errno only for the kernel, as the manual pages of the system calls name them.
// Pure.

#include <expected>
#include <optional>

#include "core/base/error.h"
#include "nodes/mount/requests.h"

namespace dogfs::mount {

// The errno for the cluster's refusal of an inode operation; 0 for Obstacle::kNone.
int errno_of(metadata::Obstacle obstacle);
// The errno for an error. An unknown outcome and an unresponsive cluster both give EIO.
int errno_of(const Error& error);

class MountFailure {
 public:
  explicit MountFailure(const Error& error)
      : number_(errno_of(error)), code_(error.code), reason_(error.reason) {}
  explicit MountFailure(metadata::Obstacle obstacle)
      : number_(errno_of(obstacle)), obstacle_(obstacle) {}
  // A refusal by the mount itself.
  explicit MountFailure(int number) : number_(number) {}

  bool is(Code code) const { return code_ == code; }
  bool is(ErrorReason reason) const { return reason_ == reason; }
  bool is(metadata::Obstacle obstacle) const { return obstacle_ == obstacle; }
  // Whether servers were missing or busy. After Code::kUnknown a change may have been applied.
  bool is_transient() const;
  // The errno. It is implicit, so that a failed MountResult converts to an Outcome.
  operator int() const { return number_; }

 private:
  int number_;
  std::optional<Code> code_;
  ErrorReason reason_ = ErrorReason::kNone;
  metadata::Obstacle obstacle_ = metadata::Obstacle::kNone;
};

template <class T = void>
using MountResult = std::expected<T, MountFailure>;

// Takes an errno, an Error, an Obstacle or a MountFailure.
std::unexpected<MountFailure> refuse(const auto& cause) {
  return std::unexpected(MountFailure(cause));
}
inline std::unexpected<MountFailure> refuse(Code code) { return refuse(Error{code, {}}); }

// ENAMETOOLONG, or EILSEQ for a name that is not UTF-8.
MountResult<> check_entry_name(std::string_view name);

}  // namespace dogfs::mount
