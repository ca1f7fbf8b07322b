#pragma once
// Transfers: copies many files between this machine and the cluster, concurrently over one client,
// with one line of progress. An error ends its own file alone; all errors are reported and counted.
// Made for one command; one thread.

#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/error.h"
#include "core/env/run_concurrently.h"
#include "core/env/task.h"
#include "nodes/client/client.h"
#include "tools/dogfs/cli/context.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/dogfs/transfer/file_transfer.h"
#include "tools/dogfs/transfer/local_links.h"
#include "tools/dogfs/transfer/throttle.h"
#include "tools/dogfs/transfer/tree.h"
#include "tools/dogfs/transfer/writable_directories.h"

namespace dogfs::tool {

class LocalSink;

struct FileCopy {
  std::string local;
  std::string path;                // the file's path in the cluster
  uint64_t bytes = 0;              // the file's size when it was last listed
  PreservedAttributes attributes;  // for a get: the attributes of the file in the cluster
  bool in_tree = false;            // found by a walk, so a link at `local` is not written through
  std::string target = {};         // if set, the file is a symbolic link to this target
};

struct TransferTotals {
  uint64_t files = 0;
  uint64_t bytes = 0;
  uint64_t failed = 0;    // the number of files and directories that failed
  uint64_t left_out = 0;  // the failures that are due to an unsupported file type
  uint64_t not_tried = 0;
};

struct TransferOptions {
  size_t sources = 1;  // the command's source count; files of one source never collide
  bool verbose = false;
  uint64_t bytes_per_second = 0;  // 0: no limit
  Symlinks links = Symlinks::kNotKept;
};

// The destinations that one command has written, with their sources. If two sources have the same
// destination, only the first is copied, as with cp and mv. Directories may be merged.
class UsedDestinations {
 public:
  // Fails with kExists if another source was already copied to `to`.
  Result<void> check(const std::string& to, const std::string& from) const;
  void add(std::string to, std::string from) { taken_.emplace(std::move(to), std::move(from)); }

 private:
  std::unordered_map<std::string, std::string> taken_;
};

class Transfers {
 public:
  Transfers(const Context& context, const TransferOptions& options);
  ~Transfers();

  Task<> put(std::vector<FileCopy> files, PreviousFile before, nodes::PutOptions options);
  // On return, each fetched file and its name are durable. Links are made after all files.
  Task<> get(std::vector<FileCopy> files);

  const Context& context() const { return context_; }
  WritableDirectories& writable() { return writable_; }
  Throttle& throttle() { return throttle_; }
  Symlinks links() const { return options_.links; }
  const FetchedLinks& fetched_links() const { return fetched_links_; }
  // Whether a file of this type at a path of the cluster can be fetched. If not, it is left out.
  bool fetches(const std::string& path, metadata::FileType type);
  // Reports and counts an error of a file or directory that occurred outside a transfer.
  void failed(const Error& error);
  // Like failed(), for an entry of a kind that is never copied, such as a link to a directory.
  void left_out(const Error& reason);
  const TransferTotals& totals() const { return totals_; }
  // Prints "stored 10000 files, 39.1 MiB", and how many errors there were, if any.
  void tell(std::string_view verb);

 private:
  Task<> put_one(FileCopy file, PreviousFile before, nodes::PutOptions options);
  Task<Result<uint64_t>> put_bytes(FileCopy file, PreviousFile before, nodes::PutOptions options);
  Task<Result<uint64_t>> put_link(FileCopy link, bool overwrite);
  Task<> get_links(std::vector<FileCopy> links);
  Task<> get_one(FileCopy file);
  Task<Result<std::unique_ptr<LocalSink>>> get_bytes(FileCopy file);
  Task<> commit_downloads();
  void done(uint64_t bytes);
  bool should_abort();
  void begin(const std::vector<FileCopy>& files);
  bool may_go(const std::string& to, const std::string& from);

  // A file that has been downloaded, but is not durable yet.
  struct PendingDownload {
    FileCopy file;
    std::unique_ptr<LocalSink> sink;
  };

  const Context context_;
  const TransferOptions options_;
  Throttle throttle_;
  UsedDestinations places_;  // detects name collisions between several sources
  FetchedLinks fetched_links_;
  ByteBudget memory_;
  std::unique_ptr<Progress> progress_;
  WritableDirectories writable_;  // must outlive arrived_, which removes temporary files
  std::vector<PendingDownload> arrived_;
  bool landing_ = false;  // downloaded files are being synced and committed
  Event landed_;
  TransferTotals totals_;
  size_t refused_in_a_row_ = 0;
};

}  // namespace dogfs::tool
