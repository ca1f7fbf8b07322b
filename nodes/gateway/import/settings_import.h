#pragma once
// SettingsImport: creates the bucket of an import, and compares its settings with those of the
// other store. A setting that was changed here stays, unless a follower overrules it. Each setting
// that differs afterwards goes into the run's report. Owned by import_bucket().

#include <map>
#include <string>

#include "nodes/gateway/import/bucket_setting.h"
#include "nodes/gateway/import/import_run.h"
#include "nodes/gateway/objects/import_record.h"

namespace dogfs::nodes {

class SettingsImport {
 public:
  explicit SettingsImport(ImportRun& run) : run_(run) {}

  // `versioning` is the status in the other store. kPrecondition: versioning is suspended here.
  Task<Result<void>> before_objects(std::string versioning);
  // Lifecycle rules and a default retention come last, so that neither acts on a partial copy.
  Task<Result<void>> after_objects();

 private:
  Task<Result<void>> open_bucket();
  Task<Result<void>> prepare_versioning(std::string versioning);
  Task<Result<std::string>> read(BucketSetting setting);
  Task<Result<void>> begin(BucketSetting setting);
  Task<Result<void>> follow(BucketSetting setting, std::string value);
  bool overrules(BucketSetting setting, const std::string& value, ChangedSide side) const;
  Task<Result<void>> check_principals(std::string policy);
  void report(std::string_view setting, const Result<void>& outcome);

  ImportRun& run_;
  bool copies_ = false;  // false: settings are only compared
  std::map<BucketSetting, std::string> deferred_;
};

}  // namespace dogfs::nodes
