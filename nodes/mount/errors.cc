#include "nodes/mount/errors.h"

#include "core/base/outcome.h"
#include "core/namespace/api/path.h"

namespace dogfs::mount {

int errno_of(metadata::Obstacle obstacle) {
  using enum metadata::Obstacle;
  switch (obstacle) {
    case kNone: return 0;
    case kStale: return ESTALE;
    case kMissing: return ENOENT;
    case kNotDirectory: return ENOTDIR;
    case kIsDirectory: return EISDIR;
    case kNotEmpty: return ENOTEMPTY;
    case kCrossDevice: return EXDEV;
    case kNotPermitted: return EPERM;
    case kTooManyLinks: return EMLINK;
    case kLocked: return EAGAIN;
    case kTooManyLocks: return ENOLCK;
    case kNoLabel: return ENODATA;
    case kQuota: return EDQUOT;
    case kFileTooLarge: return EFBIG;
    case kAppending: return EBUSY;
    case kClaimLost:
    case kEvicted:
    case kNeedsKey:
    case kNeedsBlocks:
    case kChanged:
    case kNotEnabled:
    case kOtherGroup: break;
  }
  return EIO;
}

int errno_of(const Error& error) {
  if (error.is(Code::kUnknown)) return EIO;
  // link(2) does not say that the existing name is a directory's.
  if (error.is(Code::kExists) && error.is(ErrorReason::kIsDirectory)) return EEXIST;
  switch (error.reason) {
    case ErrorReason::kNotDirectory: return ENOTDIR;
    case ErrorReason::kIsDirectory: return EISDIR;
    case ErrorReason::kNotEmpty: return ENOTEMPTY;
    case ErrorReason::kPathTooLong: return ENAMETOOLONG;
    case ErrorReason::kQuota: return EDQUOT;
    default: break;
  }
  switch (error.code) {
    case Code::kInvalid: return EINVAL;
    case Code::kNotFound: return ENOENT;
    case Code::kExists: return EEXIST;
    case Code::kDenied: return EACCES;
    case Code::kNoSpace: return ENOSPC;
    case Code::kTooLarge: return E2BIG;
    case Code::kPrecondition: return EPERM;
    default: return EIO;
  }
}

bool MountFailure::is_transient() const {
  // A hard mount also outwaits a server whose disk fails, or that stops.
  if (is(Code::kIo) || is(Code::kClosed)) return true;
  return code_ && outcome_of(*code_, reason_).remedy != Remedy::kGiveUp;
}

MountResult<> check_entry_name(std::string_view name) {
  if (name.size() > limits::kNameBytesMax) return refuse(ENAMETOOLONG);
  if (!metadata::check_name(name)) return refuse(EILSEQ);
  return {};
}

}  // namespace dogfs::mount
