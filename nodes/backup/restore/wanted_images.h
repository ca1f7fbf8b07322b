#pragma once
// WantedImages: computes the image (attributes and settings) that a restored entry should get, from
// its backup record and its present state. It extends procedures::RestoreRules with mirrors, object
// versions, and target clusters of another size. Owned by a restore; it sends no requests.

#include <functional>
#include <string>

#include "nodes/backup/restore/restore_options.h"
#include "nodes/client/procedures/restoring/restore_rules.h"

namespace dogfs::backup {

struct WantedImages {
  procedures::RestoreRules rules;  // `rules.removes` is set if the restore is a mirror
  WallTime now = {};
  nodes::ClusterStatus cluster = {};
  bool is_new_cluster = false;  // the target is the empty root of another cluster
  std::function<void(const std::string&)> note = {};

  metadata::EntryImage directory(const RecordPair& pair) const;
  // The image of a directory while the restore fills it. The saved quota comes last, because the
  // source may have exceeded it, and because removals follow the writes.
  metadata::EntryImage unfinished_directory(const RecordPair& pair, bool needs_space) const;
  // Changes the saved image of a file, whose directory has the storage policy `inherited`.
  void adapt_file(RecordPair& pair, placement::Policy inherited, bool keeps_versions) const;
  // Leaves out a storage policy that the cluster is too small for. A directory keeps that policy in
  // a label, so that the way back from a small standby restores it.
  void fit_policy(metadata::EntryImage& image) const;
};

// "null" for a file without a version id.
std::string version_id_of(const metadata::EntryImage& image);
// Whether two entries have equal metadata. Ignores the fields that the content fingerprint covers,
// and those that a cluster assigns itself.
bool images_match(metadata::EntryImage one, metadata::EntryImage other);

}  // namespace dogfs::backup
