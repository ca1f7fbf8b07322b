#include "tools/sim/campaign/ledger.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <thread>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <sys/file.h>
#include <unistd.h>

#include "core/base/digest.h"
#include "sim/shrink/cause.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

bool supersedes(const Ledger::Entry& entry, const Ledger::Entry& known) {
  const auto has_failed = [](const Ledger::Entry& run) {
    return !run.violations.empty() && !run.was_interrupted();
  };
  if (entry.build == known.build && has_failed(entry) != has_failed(known))
    return has_failed(entry);
  return entry.time >= known.time;
}

}  // namespace

bool Ledger::Entry::was_interrupted() const {
  return std::ranges::any_of(violations, sim::is_interruption);
}

Result<void> Ledger::read(const std::filesystem::path& directory) {
  std::error_code error;
  std::set<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error))
    if (entry.path().filename().string().starts_with("runs-") &&
        entry.path().extension() == ".jsonl")
      files.insert(entry.path());
  if (error) return fail_errno(error.value(), directory.string());
  for (const std::filesystem::path& file : files) {
    std::ifstream stream(file, std::ios::binary);
    if (!stream) return fail_errno(errno, file.string());
    for (std::string line; std::getline(stream, line);)
      if (!line.empty()) TRY_VOID(read_line(line, file.string()));
    if (stream.bad()) return fail_errno(errno, file.string());
  }
  return {};
}

Result<void> Ledger::read_line(const std::string& text, const std::string& where) {
  try {
    const nlohmann::json line = nlohmann::json::parse(text);
    if (line.at("type") == "campaign") {
      TRY(seeds, SeedRange::parse(line.at("seeds").get<std::string>()));
      return merge_parameters({line.at("scenario"), line.at("mutant"), seeds}, where);
    }
    if (const auto run = parse_run(text); run && terms_) {
      Entry entry{line.at("time"), line.at("build"), run->result.violations, run->points};
      if (!counts_ || counts_(run->result.seed, entry))
        add(*run, std::move(entry));
      else
        rejected_[run->result.seed] |= !run->result.ok();
      return {};
    }
    ++lines_skipped_;
  } catch (const nlohmann::json::exception&) {
    ++lines_skipped_;
  }
  return {};
}

Result<void> Ledger::merge_parameters(const CampaignParameters& terms, const std::string& where) {
  if (!terms_) terms_ = terms;
  if (terms.scenario != terms_->scenario || terms.mutant != terms_->mutant)
    return fail(Code::kInvalid,
                "{} is of another campaign: its scenario or its mutant differs; give each campaign "
                "a directory of its own",
                where);
  SeedRange joined = terms.seeds;
  std::erase_if(ranges_, [&](const SeedRange& range) {
    const uint64_t first = std::max(range.first, terms.seeds.first);
    const uint64_t last = std::min(range.last, terms.seeds.last);
    if (first > last && first - last > 1) return false;
    joined = {std::min(joined.first, range.first), std::max(joined.last, range.last)};
    return true;
  });
  ranges_.insert(std::ranges::upper_bound(ranges_, joined.first, {}, &SeedRange::first), joined);
  return {};
}

void Ledger::add(const RunLine& line, Entry entry) {
  if (line.result.ok() && counted_.insert(line.result.seed).second) totals_.add(line.result);
  const auto known = seeds_.find(line.result.seed);
  if (known == seeds_.end() || supersedes(entry, known->second))
    seeds_[line.result.seed] = std::move(entry);
}

LedgerFile::~LedgerFile() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Result<void> LedgerFile::open(const std::filesystem::path& directory, const std::string& part) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return fail_errno(error.value(), directory.string());
  path_ = directory / fmt::format("runs-{}.jsonl", part);
  descriptor_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (descriptor_ < 0) return fail_errno(errno, path_);
  // Retry the lock, since a stopped campaign's workers hold it for a moment longer. On a shared
  // file system without locks, rely on the job runner to start each part once.
  constexpr int kTriesMax = 20;
  for (int tries = 1; ::flock(descriptor_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
       ++tries) {
    if (tries == kTriesMax)
      return fail(Code::kExists,
                  "another process runs this campaign and writes {}; wait for it, or stop it",
                  path_);
    std::this_thread::sleep_for(50ms);
  }
  return {};
}

// Writes the header line after a newline, since a crash may have left the last line unfinished.
Result<void> LedgerFile::write(const CampaignParameters& terms) {
  const nlohmann::json line = {
      {"type", "campaign"},
      {"scenario", terms.scenario},
      {"mutant", terms.mutant},
      {"seeds", fmt::format("{}..{}", terms.seeds.first, terms.seeds.last)}};
  return append('\n' + line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

Result<void> LedgerFile::write(const RunLine& line, const Ledger::Entry& entry) {
  nlohmann::json run = nlohmann::json::parse(format_run(line));
  run["build"] = entry.build;
  run["time"] = entry.time;
  return append(run.dump());
}

Result<void> LedgerFile::append(const std::string& line) {
  const std::string text = line + '\n';
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t written = ::write(descriptor_, rest.data(), rest.size());
    if (written < 0 && errno != EINTR) return fail_errno(errno, path_);
    rest.remove_prefix(static_cast<size_t>(std::max<ssize_t>(written, 0)));
  }
  return {};
}

Result<std::string> this_build() {
  std::ifstream program("/proc/self/exe", std::ios::binary);
  if (!program) return fail_errno(errno, "this program's file");
  Digest digest;
  for (std::string piece(size_t{1} << 20, '\0'); program;) {
    program.read(piece.data(), std::ssize(piece));
    digest.add(std::string_view(piece).substr(0, static_cast<size_t>(program.gcount())));
  }
  return fmt::format("{:016x}", digest.value());
}

}  // namespace dogfs::tool
