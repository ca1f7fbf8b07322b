#pragma once
// FilePin: a lease that keeps a file readable while it is read, even if it is replaced
// (core/namespace/rules/tree/pins.h). It is best effort: without it a reader still has the grace of
// garbage. Owned by one get, or by the task that pins an open file.

#include <memory>
#include <optional>

#include "nodes/transport/session.h"

namespace dogfs::nodes {

class FilePin {
 public:
  FilePin(Env& env, const Session& session, metadata::HoldFile request)
      : env_(env), session_(session, {}), request_(std::move(request)) {}

  // kNotFound: the file is gone; kUnsupported: the cluster version is too low; kUnavailable.
  Task<Result<void>> take(Duration limit);
  // Only kNotFound: other refusals leave it without a pin.
  Task<Result<void>> try_to_take();
  // Renews the pin. A pin that is missing is taken, unless the read is short. Ends when the file is
  // gone, or by cancellation.
  Task<> keep();
  // Renews a pin that was taken until `closed` is set, and releases it then.
  static Task<> keep_until(std::shared_ptr<FilePin> pin, std::shared_ptr<Event> closed);
  // A pin that is not released expires.
  Task<> release();
  bool taken() const { return lease_.has_value(); }

 private:
  // False: the file is gone.
  Task<bool> renew();

  Env& env_;
  Session session_;
  const metadata::HoldFile request_;
  std::optional<metadata::UploadStarted> lease_;
};

}  // namespace dogfs::nodes
