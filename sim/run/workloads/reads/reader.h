#pragma once
// Reader: a client that reads open files while it changes them, and checks each read (README.md).
// It dies with its host's process; after a restart, a new Reader begins with new files.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/ec/stripe.h"
#include "nodes/client/open_file.h"
#include "sim/check/floors.h"
#include "sim/check/reads/pins.h"
#include "sim/check/violation.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/operation_log.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

// The settings and results that all readers of a run share. Outlives the simulated processes.
struct ReadRecord {
  Violations& violations;
  const RunClock& clock;
  OperationLog& operations;
  ErrorJudge& errors;
  Duration deletion_grace{};
  bool durable = true;
  uint32_t usual_cell_bytes = 0;
  bool encrypted = false;
  uint64_t last_number = 0;  // the last number used for a file's name or content
  Tally tally;
  std::vector<PinnedFailure> pinned_failures;
};

class Reader {
 public:
  Reader(Env& env, nodes::Client& client, ReadRecord& record);

  // Attributes later operations to `client` in the service metrics; to no client if it is empty.
  void report_as(std::string client) { host_ = std::move(client); }
  // Stores and opens the files that never change. `old_format` only affects the run's counters.
  Task<> open_lasting(bool old_format);
  // Reads some open files while it changes a file, and opens that file again.
  Task<> step();
  // Retries until every pinned file, and every file without a destructive change, is read in full.
  Task<> read_undisturbed();

 private:
  struct File {
    std::string path;
    Buffer bytes;
    std::string customer_key;
    uint64_t cell_bytes = 0;
    std::vector<uint64_t> joints;  // the offsets of extent boundaries
    ec::ByteRange favourite;       // a range that is read from every version
    // Set by the next truncation, replacement or removal. Shared by all versions that it affects.
    std::shared_ptr<bool> disturbed = std::make_shared<bool>(false);
    // Like `disturbed`, but set only by a truncation, against which a pin does not protect.
    std::shared_ptr<bool> cut = std::make_shared<bool>(false);
  };
  struct Opened {
    File version;
    std::shared_ptr<nodes::OpenFile> file;
    bool pinned = false;
    bool old_format = false;
    std::optional<Instant> dropped = {};  // when its removal or replacement was acknowledged
  };

  Task<Result<File>> store(std::string path, bool small, bool in_blocks, std::string customer_key);
  std::string generate_customer_key();
  std::string new_path();
  Task<> change(size_t index);
  Task<Result<void>> change_bytes(File& file);
  Task<Result<void>> extend(File& file);
  Task<Result<Opened>> open(File file) { return open(std::move(file), random_.chance(1, 4)); }
  Task<Result<Opened>> open(File file, bool pinned);
  Task<> use_dropped();
  Task<> pin_and_drop();
  Task<> retry_dropped_file(Opened opened);
  void note_pinned_read(const Opened& opened, const Result<Buffer>& got);
  void keep(Opened opened);
  Task<> read_some(Opened opened, Random random);
  Task<bool> read(Opened opened, ec::ByteRange range);
  void note_counts();
  template <class Answer>
  Task<Answer> timed_change(std::string text, Task<Answer> call) {
    return record_.operations.timed({host_, "open_other", true, std::move(text)}, std::move(call));
  }

  Env& env_;
  nodes::Client& client_;
  ReadRecord& record_;
  std::string host_;
  Random random_;
  Random pin_random_;
  std::vector<File> files_;
  std::vector<Opened> lasting_;
  std::vector<Opened> opened_;
  std::vector<Opened> dropped_;  // files that were pinned, and then removed or replaced
  nodes::ReadCounts noted_;
};

}  // namespace dogfs::sim
