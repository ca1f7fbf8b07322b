#include "tools/dogfs/files/encryption_report.h"

#include <array>

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/client/encryption/existing_files.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/dogfs/cli/text/entry_text.h"

namespace dogfs::tool {
namespace {

using nodes::EncryptionReport;

struct RemainingKind {
  nodes::RemainingFiles EncryptionReport::Remaining::* member;
  const char* key;
  const char* place;
  const char* advice;
};
constexpr std::array<RemainingKind, 7> kRemainingKinds{{
    {&EncryptionReport::Remaining::failed, "failed", "failed", "run the command again"},
    {&EncryptionReport::Remaining::locked, "locked", "locked versions",
     "run the command again when the locks have ended"},
    {&EncryptionReport::Remaining::unencrypted_directories, "unencrypted_directories",
     "unencrypted directories", "give those directories --encrypt --existing"},
    {&EncryptionReport::Remaining::trash, "trash", "trash",
     "remove them for good with: dogfs rm -r /.trash/NAME"},
    {&EncryptionReport::Remaining::upload_parts, "upload_parts", "multipart uploads",
     "abort the uploads, or send the parts again"},
    {&EncryptionReport::Remaining::hard_links, "hard_links", "files with hard links",
     "remove all names but one, run the command again, and link them again"},
    {&EncryptionReport::Remaining::sparse, "sparse", "sparse files",
     "replace each by a copy made in a mount with: cp --reflink=never --sparse=always"},
}};

nlohmann::json files_json(const nodes::RemainingFiles& left) {
  return {{"files", left.files}, {"bytes", left.bytes}, {"examples", left.examples}};
}

nlohmann::json encryption_json(const std::string& path, const EncryptionReport& report) {
  nlohmann::json out{{"path", path},
                     {"encrypted", report.encrypted},
                     {"rekeyed", report.rekeyed},
                     {"noncurrent_versions", report.versions},
                     {"bytes", report.bytes},
                     {"customer_keys", report.customer_keys},
                     {"special_files", report.special_files},
                     {"running_puts", report.running_puts},
                     {"unused_pack_bytes", report.unused_pack_bytes}};
  for (const RemainingKind& kind : kRemainingKinds)
    out["remaining"][kind.key] = files_json(report.remaining.*kind.member);
  out["snapshots"] = nlohmann::json::array();
  for (const metadata::TreeSnapshot& snapshot : report.snapshots)
    out["snapshots"].push_back({{"path", snapshot.path}, {"name", snapshot.name}});
  out["packed"] = files_json(report.packed);
  out["packed"]["packs"] = report.packs;
  return out;
}

void print_examples(Output& output, const nodes::RemainingFiles& left) {
  for (const std::string& example : left.examples) output.line("    " + printable(example));
  if (left.files > left.examples.size())
    output.line(fmt::format("    and {} more", left.files - left.examples.size()));
}

void print_packs(Output& output, const EncryptionReport& report) {
  const nodes::RemainingFiles& left = report.packed;
  if (left.files == 0)
    output.line(
        "  packs: none from this run; old bytes from earlier runs and of removed files can remain");
  else
    output.line(fmt::format("  packs: the old bytes of {}, {}, are still in {} on chunk servers",
                            counted(left.files, "file"), size_in_words(left.bytes),
                            counted(report.packs, "pack")));
  print_examples(output, left);
  output.line("    a pack is compacted only when it is closed and over a quarter of it is unused");
}

void print_remaining_copies(Output& output, const EncryptionReport& report) {
  output.line("plain copies, and copies with an older key, can remain here:");
  for (const RemainingKind& kind : kRemainingKinds) {
    const nodes::RemainingFiles& left = report.remaining.*kind.member;
    if (left.files == 0) continue;
    output.line(fmt::format("  {}: {}, {}; {}", kind.place, counted(left.files, "file"),
                            size_in_words(left.bytes), kind.advice));
    print_examples(output, left);
  }
  if (!report.snapshots.empty())
    output.line(
        "  snapshots: they never change; delete them with: dogfs snapshot delete PATH NAME");
  for (const metadata::TreeSnapshot& snapshot : report.snapshots)
    output.line(fmt::format("    {} {}", printable(snapshot.path), snapshot.name));
  if (report.running_puts > 0)
    output.line(fmt::format("  running puts: {} in the cluster; run the command again after them",
                            report.running_puts));
  print_packs(output, report);
  output.line("  chunk servers: old blocks, until they are freed; see dogfs admin disks");
  output.line(
      "  metadata servers: old bytes of inline files, until logs and Raft snapshots are replaced");
  output.line("  elsewhere: copies in other directories, exports, backups, free space of disks");
}

}  // namespace

Task<Result<void>> encrypt_and_report(Context context, std::string path, std::string key_name) {
  Output& output = context.output;
  Progress progress(context.env, output, std::nullopt);
  const nodes::EncryptionOptions options{
      .key_name = std::move(key_name),
      .begins = [&progress](const std::string&) { return progress.callback(); }};
  const auto report = co_await nodes::encrypt_existing(context.env, context.client, path, options);
  if (!report && report.error().is(Code::kUnavailable))
    co_return fail(Code::kUnavailable, "{}. Run the command again to continue",
                   report.error().message);
  CO_TRY_VOID(report);
  output.object(encryption_json(path, *report));
  output.line(fmt::format("encrypted {}, and gave {} a new key: {}, including {}",
                          counted(report->encrypted, "file"), counted(report->rekeyed, "file"),
                          size_in_words(report->bytes),
                          counted(report->versions, "noncurrent version")));
  if (report->customer_keys > 0)
    output.line(
        fmt::format("skipped {} with a customer's key", counted(report->customer_keys, "file")));
  if (report->special_files > 0)
    output.line(fmt::format("skipped {}; the target of a link stays plain, as names do",
                            counted(report->special_files, "symbolic link or special file",
                                    "symbolic links or special files")));
  print_remaining_copies(output, *report);
  const uint64_t failed = report->remaining.failed.files;
  const uint64_t left = failed + report->remaining.locked.files +
                        report->remaining.hard_links.files + report->remaining.sparse.files;
  if (left == 0) co_return Result<void>();
  co_return fail(failed > 0 ? report->failure : Code::kPrecondition,
                 "{} could not be encrypted; the report names the causes", counted(left, "file"));
}

}  // namespace dogfs::tool
