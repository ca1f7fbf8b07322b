#pragma once
// Transfers: many files between this machine and the cluster, beside each other over one client,
// with one line of progress. An error ends its own file alone; all are told and counted. Made for
// one command; one thread.

#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/error.h"
#include "core/env/perform_all.h"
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
  std::string path;              // in the cluster
  uint64_t bytes = 0;            // as it was seen last
  CarriedAttributes attributes;  // of the file in the cluster, for a get
  bool in_tree = false;          // nobody named `local` itself: a link there is not written through
  std::string target = {};  // not empty: a symbolic link is copied, with the time of `attributes`
};

struct TransferTotals {
  uint64_t files = 0;
  uint64_t bytes = 0;
  uint64_t failed = 0;    // files and directories
  uint64_t left_out = 0;  // of the failed: entries that no run can copy
  uint64_t not_tried = 0;
};

struct TransferOptions {
  size_t sources = 1;  // how many things the command copies; the files of one never meet each other
  bool verbose = false;
  uint64_t bytes_per_second = 0;  // 0: no limit
  Symlinks links = Symlinks::kNotKept;
};

// Where the files of one command went, and what came there. Of two that would go to one place only
// the first does, as with cp and mv; directories may be joined.
class TakenPlaces {
 public:
  // kExists: another thing went there.
  Result<void> check(const std::string& to, const std::string& from) const;
  void add(std::string to, std::string from) { taken_.emplace(std::move(to), std::move(from)); }

 private:
  std::unordered_map<std::string, std::string> taken_;
};

class Transfers {
 public:
  Transfers(const Context& context, const TransferOptions& options);
  ~Transfers();

  Task<> put(std::vector<FileCopy> files, Before before, nodes::PutOptions options);
  // Each is on the disk, with its name, when this returns. Links are made after all files.
  Task<> get(std::vector<FileCopy> files);

  const Context& context() const { return context_; }
  WritableDirectories& writable() { return writable_; }
  Throttle& throttle() { return throttle_; }
  Symlinks links() const { return options_.links; }
  const FetchedLinks& fetched_links() const { return fetched_links_; }
  // Whether a file of this type at a path of the cluster can be fetched. If not, it is left out.
  bool fetches(const std::string& path, metadata::FileType type);
  // Something else that went wrong with a file or directory.
  void failed(const Error& error);
  // The same for an entry of a kind that is never copied, such as a link to a directory.
  void left_out(const Error& reason);
  const TransferTotals& totals() const { return totals_; }
  // "stored 10000 files, 39.1 MiB", and how many errors there were, if any.
  void tell(std::string_view verb);

 private:
  Task<> put_one(FileCopy file, Before before, nodes::PutOptions options);
  Task<Result<uint64_t>> put_bytes(FileCopy file, Before before, nodes::PutOptions options);
  Task<Result<uint64_t>> put_link(FileCopy link, bool overwrite);
  Task<> get_links(std::vector<FileCopy> links);
  Task<> get_one(FileCopy file);
  Task<Result<std::unique_ptr<LocalSink>>> get_bytes(FileCopy file);
  Task<> land();
  void done(uint64_t bytes);
  bool gives_up();
  void begin(const std::vector<FileCopy>& files);
  bool may_go(const std::string& to, const std::string& from);

  // What has come and is not on the disk yet.
  struct Arrived {
    FileCopy file;
    std::unique_ptr<LocalSink> sink;
  };

  const Context context_;
  const TransferOptions options_;
  Throttle throttle_;
  TakenPlaces places_;  // of several sources
  FetchedLinks fetched_links_;
  Budget memory_;
  std::unique_ptr<Progress> progress_;
  WritableDirectories writable_;  // outlives arrived_, whose temporary files are removed there
  std::vector<Arrived> arrived_;
  bool landing_ = false;  // some that had arrived
  Event landed_;
  TransferTotals totals_;
  size_t refused_in_a_row_ = 0;
};

}  // namespace dogfs::tool
