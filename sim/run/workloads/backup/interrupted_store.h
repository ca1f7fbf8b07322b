#pragma once
// InterruptedStore: wraps an S3Store to pause or kill a backup command at a chosen write. It
// reports a violation if the S3 client gives up on a temporary fault.

#include <functional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "nodes/backup/store/s3_store.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct StoreInterruption {
  // Matches calls by prefix, as in "put packs/" or "remove backups/". Only "get " matches reads.
  std::string at = "never";
  uint64_t passes = 0;   // the number of matching writes that succeed first
  bool is_full = false;  // matching writes get kNoSpace; if false, all later calls fail
  // If set, runs at the matching write instead of a failure, while all calls to the store wait.
  // During a paused read, the reader still renews its hold, as it does while it is merely slow.
  std::function<Task<>()> meanwhile = {};
};

class InterruptedStore final : public backup::Store {
 public:
  InterruptedStore(Env& env, backup::S3StoreOptions options, StoreInterruption interruption,
                   Violations& violations)
      : env_(env),
        s3_(env, std::move(options)),
        interruption_(std::move(interruption)),
        violations_(violations) {}

  void interrupt(StoreInterruption interruption) { interruption_ = std::move(interruption); }

  Task<Result<void>> put(std::string name, Buffer bytes) override;
  Task<Result<Buffer>> get(std::string name, backup::ObjectRange range) override;
  Task<Result<std::vector<backup::StoredObject>>> list(std::string folder) override;
  Task<Result<void>> remove(std::string name) override;
  Task<Result<bool>> has_other_checksum(std::string name, Buffer bytes) override;

 private:
  Task<Result<void>> admit(std::string call);
  template <class Value>
  Task<Result<Value>> perform(Task<Result<Value>> call, std::string name = {});

  Env& env_;
  backup::S3Store s3_;
  StoreInterruption interruption_;
  Violations& violations_;
  bool is_paused_ = false;
  bool pauses_holds_ = true;
  Result<void> state_;
};

}  // namespace dogfs::sim
