#pragma once
// TrialBucket: makes drawn changes to one bucket of a TrialMetadata, and keeps a model of its
// versions, its multipart uploads and the events that the changes must give. The model takes only
// the ids of versions and uploads from the product. Owned by one trial.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/namespace/api/objects/labels.h"
#include "sim/run/workloads/trials/trial_metadata.h"

namespace dogfs::sim {

class TrialBucket {
 public:
  static constexpr const char* kName = "pail";

  struct Version {
    std::string id;
    bool is_marker = false;
    uint64_t size = 0;
    std::set<std::string> tags = {};
  };
  struct Upload {
    std::string key;
    std::string id;
    std::set<uint32_t> parts = {};
  };

  // Both arguments outlive this object. The bucket must exist.
  TrialBucket(Random& random, TrialMetadata& metadata) : random_(random), metadata_(metadata) {}

  Result<> change();
  Result<> begin_upload();
  std::string draw_key();
  // The beginning of a key, which may be empty.
  std::string draw_prefix();

  // The latest version of each key comes first.
  const std::map<std::string, std::vector<Version>>& versions() const { return versions_; }
  // These two are in the order of time.
  const std::vector<Upload>& uploads() const { return uploads_; }
  const std::vector<metadata::ChangeEvent>& events() const { return events_; }

 private:
  Result<> put();
  Result<> copy();
  Result<> delete_key();
  Result<> delete_version();
  Result<> change_labels();
  Result<> put_parts();
  Result<> end_upload();
  Result<> change_versioning();

  // An existing key, if there is any.
  std::string draw_used_key();
  bool has_current(const std::string& key);
  // These follow a change that has succeeded.
  Result<> add_version(const std::string& key, Version version, metadata::ChangeKind kind);
  Result<> note_deletion(const std::string& key, bool expires);
  void note_event(metadata::ChangeKind kind, const std::string& key, const std::string& id,
                  uint64_t size);

  Random& random_;
  TrialMetadata& metadata_;
  metadata::Versioning versioning_ = metadata::Versioning::kNever;
  std::map<std::string, std::vector<Version>> versions_;
  std::vector<Upload> uploads_;
  std::vector<metadata::ChangeEvent> events_;
};

}  // namespace dogfs::sim
