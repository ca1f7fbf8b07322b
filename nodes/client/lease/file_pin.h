#pragma once
// FilePin: a lease that keeps a file readable while it is read, even if it is replaced
// (core/namespace/rules/tree/pins.h). It is best effort: without it a reader still has the grace
// period of garbage collection. Owned by one get, or by the task that pins an open file.

#include <memory>
#include <optional>

#include "nodes/client/lease/lease.h"

namespace dogfs::nodes {

class FilePin {
 public:
  FilePin(const LeaseParts& parts, metadata::HoldFile request)
      : session_(parts.session, {}),
        parts_{parts.env, session_, parts.background, parts.renew_every},
        request_(std::move(request)),
        outcome_unknown_(parts.env) {}

  // kNotFound: the file is gone; kUnsupported: the cluster version is too low; kUnavailable.
  Task<Result<void>> take(Duration limit);
  // Like take(), but fails only with kNotFound. After other errors the file stays unpinned.
  Task<Result<void>> try_to_take();
  // Takes a pin that is missing, unless the read is short, and replaces a pin that may have
  // expired. Ends when the file is gone, or by cancellation.
  Task<> keep();
  // The same, but a missing pin is taken at `due`.
  Task<> keep_from(Instant due);
  // Keeps a pin that was taken until `closed` is set, and releases it then.
  static Task<> keep_until(std::shared_ptr<FilePin> pin, std::shared_ptr<Event> closed);
  Task<> release();
  bool taken() const { return lease_.has_value(); }

 private:
  Session session_;
  const LeaseParts parts_;
  const metadata::HoldFile request_;
  Event outcome_unknown_;  // notified when a renewal fails
  std::optional<Lease> lease_;
};

}  // namespace dogfs::nodes
