#pragma once
// StoreSession: opens the backup store that the command line names, with its key, and prints the
// command's progress and failures on the terminal. Owned by one command of `dogfs backup`.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/repository.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/gateway/remote/remote_store.h"

namespace dogfs::backup {
class S3Store;
}

namespace dogfs::tool {

struct StoreRequest {
  std::string address;
  std::string key_file;
  RemoteFlags remote;

  // Adds the options for all members but the address.
  void add_options(Command& command);
};

inline constexpr const char* kStoreHelp =
    "http[s]://HOST[:PORT]/BUCKET[/PREFIX], s3://BUCKET[/PREFIX], or a local directory";

class StoreSession {
 public:
  // Prepares the store without contacting it. Fails for an invalid request (kInvalid) or key file.
  static Result<std::unique_ptr<StoreSession>> open(Env& env, Output& output,
                                                    const StoreRequest& request);
  StoreSession(Env& env, Output& output);
  ~StoreSession();

  backup::Repository& repository() { return *repository_; }
  backup::ProgressObserver observer();
  // The S3 store, or null if the backups are in a local directory.
  backup::S3Store* bucket() { return bucket_; }
  // "HOST:PORT/BUCKET/PREFIX" or an absolute path, however the user has spelled the store.
  const std::string& address() const { return address_; }

 private:
  Result<void> open_bucket(const StoreRequest& request);
  void open_directory(const std::string& path);
  void note(const std::string& text);
  void advance(uint64_t bytes);

  Env& env_;
  Output& output_;
  RemoteStore remote_;
  std::string address_;
  backup::S3Store* bucket_ = nullptr;
  std::unique_ptr<backup::Store> store_;
  std::optional<backup::Repository> repository_;
  std::optional<Progress> bar_;
  std::function<void(uint64_t)> move_bar_;
  std::optional<uint64_t> total_;
  uint64_t done_ = 0;
  Instant reported_;
};

using StoreWork = std::function<Task<Result<void>>(StoreSession&)>;
Task<Result<void>> with_store(Env& env, Output& output, StoreRequest request, StoreWork work);
// Runs `work` on a backup store without a cluster. Blocks, prints any error and sets the exit code.
void run_with_store(Output& output, const StoreRequest& request, const StoreWork& work);

// Writes a new backup encryption key. Fails with kExists if the file exists.
Result<void> create_backup_key(const std::string& file);

}  // namespace dogfs::tool
