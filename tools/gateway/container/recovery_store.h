#pragma once
// RecoveryStore: the place of a cluster's recovery file apart from all servers' volumes: a file, or
// an existing Secret of Kubernetes. A stored file also records that the cluster was created. A
// value.

#include <optional>
#include <string>

#include "core/base/error.h"
#include "core/env/env.h"

namespace dogfs::tool {

struct RecoveryStore {
  std::string file;
  std::string secret;  // the name of a Kubernetes Secret, used if `file` is empty

  // The store's name, for messages.
  std::string name() const { return file.empty() ? "the Secret " + secret : file; }
  // Returns nothing only if the store surely holds no file.
  Task<Result<std::optional<std::string>>> read(Env& env) const;
  Task<Result<void>> write(Env& env, std::string text) const;
};

}  // namespace dogfs::tool
