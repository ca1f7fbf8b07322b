#pragma once
// InterruptedStore: one command's S3Store, where the command can be paused or killed at a chosen
// write. It reports a violation if the S3 client gives up on a temporary fault.

#include <functional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "nodes/backup/store/s3_store.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct StoreInterruption {
  std::string at = "never";  // the beginning of a write, such as "put packs/" or "remove backups/"
  uint64_t passes = 0;       // so many such writes succeed first
  bool is_full = false;      // only such writes fail; otherwise all later calls do
  // Instead of a failure: all calls wait until this has run.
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

  Task<Result<void>> put(std::string name, Buffer bytes) override;
  Task<Result<Buffer>> get(std::string name, backup::ObjectRange range) override;
  Task<Result<std::vector<backup::StoredObject>>> list(std::string folder) override;
  Task<Result<void>> remove(std::string name) override;
  Task<Result<bool>> has_other_checksum(std::string name, Buffer bytes) override;

 private:
  Task<Result<void>> admit(std::string write);
  template <class Value>
  Task<Result<Value>> perform(Task<Result<Value>> call, std::string write = {});

  Env& env_;
  backup::S3Store s3_;
  StoreInterruption interruption_;
  Violations& violations_;
  bool is_paused_ = false;
  Result<void> state_;
};

}  // namespace dogfs::sim
