#pragma once
// Ledger: the results of a campaign's runs, kept in a directory. Each part of a campaign appends to
// a file of its own, runs-PART.jsonl: a line of type "campaign" at each start, and then a line for
// each seed, as `dogfs sim run --json` prints it, with its `build` and `time`. A line that a crash
// has truncated is skipped, and its seed runs again. The latest line of a seed counts, but only
// another build clears a failure: a failure that does not repeat is still a bug.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/sim/seed_runs.h"

namespace dogfs::tool {

// The parameters that all parts of a campaign must share.
struct CampaignParameters {
  std::string scenario;  // the text of the scenario file; empty: randomised runs
  std::string mutant;
  SeedRange seeds;
};

class Ledger {
 public:
  struct Entry {
    int64_t time = 0;  // milliseconds since 1970
    std::string build;
    std::vector<sim::Violation> violations;
    sim::MergedPoints points = {};  // of a trial of `dogfs sim explore`

    // Whether the kernel or a person killed the worker, so that the seed must run again.
    bool was_interrupted() const;
  };

  // Chooses the recorded results that read() counts.
  using Filter = std::function<bool(uint64_t seed, const Entry&)>;

  explicit Ledger(Filter counts = {}) : counts_(std::move(counts)) {}

  // Adds the files of a directory. kInvalid: they are of another campaign; kNotFound, kDenied, kIo.
  Result<void> read(const std::filesystem::path& directory);
  // Adds the seeds. kInvalid: the scenario or the mutant is another; `where` names its place.
  Result<void> merge_parameters(const CampaignParameters& terms, const std::string& where);
  void add(const RunLine& line, Entry entry);

  // The campaign's parameters, or nothing if no part of it has begun.
  const std::optional<CampaignParameters>& terms() const { return terms_; }
  // The seeds that any part was asked to run, as sorted, non-adjacent ranges.
  const std::vector<SeedRange>& ranges() const { return ranges_; }
  const std::map<uint64_t, Entry>& seeds() const { return seeds_; }
  // The seeds with a result that the filter has rejected, and whether such a result is a failure.
  const std::map<uint64_t, bool>& rejected() const { return rejected_; }
  // The totals of the seeds that have passed.
  const Totals& totals() const { return totals_; }
  uint64_t lines_skipped() const { return lines_skipped_; }

 private:
  Result<void> read_line(const std::string& text, const std::string& where);

  Filter counts_;
  std::map<uint64_t, bool> rejected_;
  std::optional<CampaignParameters> terms_;
  std::vector<SeedRange> ranges_;
  std::map<uint64_t, Entry> seeds_;
  std::set<uint64_t> counted_;
  Totals totals_;
  uint64_t lines_skipped_ = 0;
};

// The ledger file of one part of a campaign, locked while this object lives.
class LedgerFile {
 public:
  LedgerFile() = default;
  ~LedgerFile();
  LedgerFile(const LedgerFile&) = delete;
  LedgerFile& operator=(const LedgerFile&) = delete;

  // Opens and locks the file, creating the directory if needed. kExists if this part is running.
  Result<void> open(const std::filesystem::path& directory, const std::string& part);
  Result<void> write(const CampaignParameters& terms);
  Result<void> write(const RunLine& line, const Ledger::Entry& entry);

 private:
  Result<void> append(const std::string& line);

  std::string path_;
  int descriptor_ = -1;
};

// A checksum of this program.
Result<std::string> this_build();

}  // namespace dogfs::tool
