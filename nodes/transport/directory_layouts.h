#pragma once
// DirectoryLayouts: a client's short-lived cache of the storage policy, deduplication and
// encryption key that directories give new files. A put that relies on an outdated layout is
// refused, and the writer then calls forget(). Owned by the Packer; one thread.

#include <map>
#include <string>

#include "core/env/env.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

// How long a client may use a layout or a key after it was changed. Bytes enter a pack before the
// leader checks their put, so only this limit keeps plain bytes of encrypted directories out of
// packs.
inline constexpr Duration kLayoutLifetime = 1s;

std::string directory_of(const std::string& path);

class DirectoryLayouts {
 public:
  struct Layout {
    placement::Policy policy;
    bool dedup = false;  // files share blocks by their content, and no packs
    std::string encryption_key;
    Instant asked;
  };
  explicit DirectoryLayouts(Env& env) : env_(env) {}

  // The layout of the directory of `path`. `implied`: directories may be missing, as for an S3 key.
  Task<Result<Layout>> find(Session& session, std::string path, bool implied);
  void forget(const std::string& path) { layouts_.erase(directory_of(path)); }
  // Whether a put that needs the layout only for encryption has to call find() first.
  bool may_be_encrypted(const std::string& path) const;

 private:
  Env& env_;
  std::map<std::string, Layout> layouts_;  // keyed by the directory's path
  bool met_encryption_ = false;
};

}  // namespace dogfs::nodes
