#pragma once
// FaultyStore: one run's connection to objects in memory, with at most one mishap.
// Every call takes a few simulated milliseconds. The objects outlive it.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "nodes/backup/store/store.h"

namespace dogfs::sim {

using StoredObjects = std::map<std::string, Buffer>;

struct StoreMishap {
  std::string at = "never";  // the beginning of a change, such as "put packs/" or "remove backups/"
  uint64_t passes = 0;       // so many such changes succeed first
  bool is_full = false;      // only such changes fail; otherwise all later calls do
  // Instead of a failure: all calls wait until this has run.
  std::function<Task<>()> meanwhile = {};
};

class FaultyStore final : public backup::Store {
 public:
  FaultyStore(Env& env, StoredObjects& objects, StoreMishap mishap)
      : env_(env), objects_(objects), mishap_(std::move(mishap)) {}

  Task<Result<void>> put(std::string name, Buffer bytes) override;
  Task<Result<Buffer>> get(std::string name, backup::ObjectRange range) override;
  Task<Result<std::vector<backup::StoredObject>>> list(std::string folder) override;
  Task<Result<void>> remove(std::string name) override;

 private:
  Task<Result<void>> reach(std::string change = {});

  Env& env_;
  StoredObjects& objects_;
  StoreMishap mishap_;
  bool is_paused_ = false;
  Result<void> state_;
};

}  // namespace dogfs::sim
