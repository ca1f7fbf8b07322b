#pragma once
// FileHold: a lease that keeps a file readable while it is read, even if it is replaced
// (core/namespace/holds.h). It is best effort: without it a reader still has the grace of garbage.
// Owned by one get.

#include <optional>

#include "nodes/transport/session.h"

namespace dogfs::nodes {

class FileHold {
 public:
  FileHold(Env& env, const Session& session, metadata::FileHandle file)
      : env_(env), session_(session, {}), file_(file) {}

  // kNotFound: the file is gone. Other refusals leave it without a hold.
  Task<Result<void>> take();
  // Takes the hold unless the read is short, and renews it. Ends only by cancellation.
  Task<> keep();
  // A hold that is not released expires.
  Task<> release();

 private:
  Env& env_;
  Session session_;
  const metadata::FileHandle file_;
  std::optional<metadata::UploadStarted> lease_;
};

}  // namespace dogfs::nodes
