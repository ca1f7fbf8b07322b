// Tests the oracles for files shared by native, S3 and mounted clients, on hand-made journals.

#include <functional>
#include <string>
#include <utility>

#include "sim/check/mixed/oracles.h"

#include "tests/doctest.h"

namespace dogfs::sim::mixed {
namespace {

constexpr const char* kForgedFile = "/b/p/x";
constexpr const char* kForgedOther = "/b/q/y";

// Builds a journal by hand. Each step takes 10 ms; set `files` to the state after the next step.
class ForgedJournal {
 public:
  ForgedJournal() { journal.note(now_, files); }

  Timeline::Change& set(Setting setting, const std::string& directory, uint64_t value) {
    Timeline::Change& change = journal.timeline(setting, directory).begin(value, tick());
    change.confirmed = tick();
    return change;
  }
  JournalStep& add(JournalStep planned, StepOutcome ending = StepOutcome::kDone) {
    if (planned.path.empty()) planned.path = kForgedFile;
    planned.client = name_of(planned.via);
    planned.ending = ending;
    JournalStep& step =
        journal.begin(std::move(planned), tick(), *journal.sightings.back().inventory);
    journal.end(step, tick(), files);
    return step;
  }
  // A time within the next step.
  WallTime soon() const { return {(now_ + 15ms).time_since_epoch().count()}; }
  InventoryItem& new_file(const std::string& path, const std::string& version = "null") {
    return files.items.emplace_back(InventoryItem{.path = path,
                                                  .version = version,
                                                  .file = InodeId(++ids_),
                                                  .length = 1,
                                                  .modified = soon()});
  }
  JournalStep& put(uint32_t record, StepOutcome ending = StepOutcome::kDone) {
    return add({.action = Action::kPut, .records = {record}}, ending);
  }
  size_t open() { return add({.action = Action::kCreate, .via = ClientKind::kMount}).number; }
  void write(size_t handle, uint32_t record) {
    add({.action = Action::kWrite,
         .via = ClientKind::kMount,
         .handle = handle,
         .records = {record}});
  }

  // The first rule that is broken; empty if there is none.
  std::string broken() const {
    Violations found;
    Tally judged;
    check_contents(journal, judged, found);
    check_effects(journal, surroundings, judged, found);
    check_lasting_rules(journal, judged, found);
    return found.empty() ? "" : found.kept()[0].text.substr(0, found.kept()[0].text.find(':'));
  }

  Journal journal;
  Inventory files;
  SharedRunFacts surroundings;

 private:
  Instant tick() { return now_ += 10ms; }

  Instant now_;
  uint64_t ids_ = 0;
};

// The honest form of the journal must pass, and the faulty form must break this rule.
void check_forgery(const std::string& rule,
                   const std::function<void(ForgedJournal&, bool faulty)>& forge) {
  for (const bool faulty : {false, true}) {
    ForgedJournal forged;
    forge(forged, faulty);
    CHECK_EQ(forged.broken(), faulty ? rule : "");
  }
}

TEST_CASE("a put of unknown outcome may take effect late, but a refused put never") {
  check_forgery("contents", [](ForgedJournal& run, bool faulty) {
    run.put(1, faulty ? StepOutcome::kFailed : StepOutcome::kUnknown);
    run.put(2);
    run.add({.records = {2}});
    run.add({.records = {1}});
  });
}

TEST_CASE("a write to a replaced file shows through its hard link, and not in the new file") {
  check_forgery("contents", [](ForgedJournal& run, bool faulty) {
    const size_t handle = run.open();
    run.add({.action = Action::kLink, .path = kForgedOther, .origin = handle});
    run.put(1);
    run.write(handle, 2);
    run.add({.path = faulty ? kForgedFile : kForgedOther, .records = {2}});
  });
}

TEST_CASE("a copy must be as durable as its directory surely demands") {
  check_forgery("policy_of_copy", [](ForgedJournal& run, bool faulty) {
    run.new_file(kForgedFile).losses = 1;
    run.put(1);
    Timeline::Change& change = run.set(Setting::kLosses, "/b/q", 2);
    if (!faulty) change.confirmed = kNever;
    run.new_file(kForgedOther).losses = 1;
    run.add({.action = Action::kCopy, .path = kForgedOther, .source = kForgedFile});
  });
}

TEST_CASE("stat must give the storage policy of the blocks") {
  check_forgery("stat_of_weak_file", [](ForgedJournal& run, bool faulty) {
    run.new_file(kForgedFile).losses = 1;
    run.put(1);
    run.set(Setting::kLosses, "/b/p", 2);
    run.add({.action = Action::kStat,
             .count = 1,
             .modified = run.files.items[0].modified,
             .losses = faulty ? 2 : 1});
  });
}

TEST_CASE("a put must not leave plain bytes in an encrypted directory") {
  check_forgery("encryption", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kEncryption, "/b/p", 1);
    run.new_file(kForgedFile).plain_bytes = faulty ? 1 : 0;
    run.put(1);
  });
}

TEST_CASE("a plain inline file in an encrypted directory may grow by a hole, but not by data") {
  check_forgery("encryption", [](ForgedJournal& run, bool faulty) {
    InventoryItem& file = run.new_file(kForgedFile);
    file.plain_bytes = 1;
    run.put(1);
    run.set(Setting::kEncryption, "/b/p", 1);
    const size_t handle = run.open();
    file.plain_bytes = file.length = 2;
    file.modified = run.soon();
    run.add(faulty ? JournalStep{.action = Action::kAppend, .handle = handle, .records = {2}}
                   : JournalStep{.action = Action::kTruncate, .handle = handle, .count = 2});
  });
  check_forgery("encryption", [](ForgedJournal& run, bool faulty) {
    InventoryItem& file = run.new_file(kForgedFile);
    file.plain_bytes = 1;
    run.put(1);
    run.set(Setting::kEncryption, "/b/p", 1);
    const size_t handle = run.open();
    file.plain_bytes = file.length = 2;
    file.plain_zeros = faulty ? 0 : 1;
    file.modified = run.soon();
    run.add({.action = Action::kCopyRange,
             .handle = handle,
             .origin = handle,
             .offset = 1,
             .count = 1});
  });
}

TEST_CASE("a put must keep the mode of the file that it replaces") {
  check_forgery("owner", [](ForgedJournal& run, bool faulty) {
    run.new_file(kForgedFile).mode = 0600;
    run.put(1);
    run.files = {};
    run.new_file(kForgedFile).mode = faulty ? 0644 : 0600;
    run.put(2);
  });
}

TEST_CASE("a write in place must change the modification time and the ETag") {
  check_forgery("time", [](ForgedJournal& run, bool faulty) {
    run.new_file(kForgedFile);
    const size_t handle = run.open();
    if (!faulty) run.files.items[0].modified = run.soon();
    run.write(handle, 1);
  });
  check_forgery("etag", [](ForgedJournal& run, bool faulty) {
    run.put(1).etag = "first";
    run.write(run.open(), 2);
    run.add({.records = {2}, .etag = faulty ? "first" : "second"});
  });
}

TEST_CASE("a quota must refuse exactly the requests that could exceed it") {
  check_forgery("quota", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kQuota, "/b", 5);
    run.new_file(kForgedFile).length = faulty ? 6 : 5;
    run.put(1, StepOutcome::kUnknown);
  });
  check_forgery("quota_refusal", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kQuota, "/b", faulty ? 5 : 0);
    run.put(1, StepOutcome::kOverQuota);
  });
  check_forgery("link", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kQuota, faulty ? "/b/q" : "/b", 5);
    run.new_file(kForgedFile);
    const size_t handle = run.open();
    run.new_file(kForgedOther).file = InodeId(1);
    run.add(
        {.action = Action::kLink, .path = kForgedOther, .source = kForgedFile, .origin = handle});
  });
}

// Leaves the noncurrent version "1" behind the current version "2".
void forge_two_versions(ForgedJournal& run, bool retained) {
  run.set(Setting::kVersioning, "/b", kVersionsOn);
  run.new_file(kForgedFile, "1");
  run.put(1);
  run.files.items[0].noncurrent = true;
  run.files.items[0].retained = retained;
  run.new_file(kForgedFile, "2");
  run.put(2);
}

TEST_CASE("a version must get the default retention when it is replaced or abandoned") {
  check_forgery("retention", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kRetention, "/b", 1);
    forge_two_versions(run, !faulty);
  });
  check_forgery("retention", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kRetention, "/b", 1);
    forge_two_versions(run, true);
    run.journal.settled = faulty;
  });
}

TEST_CASE("a file that enters a bucket with an open append block is an unfinished version") {
  check_forgery("retention", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kRetention, "/b", 1);
    run.new_file(kForgedFile, "1").appending = !faulty;
    run.add({.action = Action::kRename, .source = "/c/p/x"}, StepOutcome::kUnknown);
    run.files.items[0].appending = false;
    run.put(1, StepOutcome::kFailed);
    run.journal.settled = true;
  });
}

TEST_CASE("one open may go on in the version without an id, but must not leave it behind") {
  check_forgery("one_version", [](ForgedJournal& run, bool faulty) {
    run.new_file(kForgedFile);
    const size_t handle = run.open();
    run.set(Setting::kVersioning, "/b", kVersionsOn);
    run.files.items[0].modified = run.soon();
    run.write(handle, 1);
    run.files.items[0].modified = run.soon();
    run.files.items[0].noncurrent = faulty;
    if (faulty) run.new_file(kForgedFile, "1").file = InodeId(1);
    run.write(handle, 2);
  });
}

TEST_CASE("a noncurrent version must keep its bytes, and a retained version must stay") {
  check_forgery("version_bytes", [](ForgedJournal& run, bool faulty) {
    forge_two_versions(run, false);
    run.add({.action = Action::kReadVersion, .version = "1", .records = {faulty ? 2U : 1U}});
  });
  check_forgery("fixed_version", [](ForgedJournal& run, bool faulty) {
    forge_two_versions(run, false);
    run.files.items[faulty ? 0 : 1].length = 2;
    run.put(3, StepOutcome::kUnknown);
  });
  check_forgery("fixed_version", [](ForgedJournal& run, bool faulty) {
    forge_two_versions(run, false);
    run.files.items[faulty ? 0 : 1].linked = true;
    run.put(3, StepOutcome::kUnknown);
  });
  check_forgery("fixed_version", [](ForgedJournal& run, bool faulty) {
    forge_two_versions(run, faulty);
    run.files.items.erase(run.files.items.begin());
    run.add({.action = Action::kDeleteVersion, .version = "1"});
  });
}

// Adds a write through `handle`. If `keeps`, the previous version stays as a noncurrent version.
void forge_versioned_write(ForgedJournal& run, size_t handle, uint32_t record, bool keeps) {
  const InodeId file = run.files.items.back().file;
  run.files.items.back().noncurrent = true;
  if (!keeps) run.files.items.pop_back();
  run.new_file(kForgedFile, std::to_string(record)).file = file;
  run.write(handle, record);
}

TEST_CASE("only the first write of an open must make a version") {
  check_forgery("version_kept", [](ForgedJournal& run, bool faulty) {
    forge_two_versions(run, false);
    forge_versioned_write(run, run.open(), 3, !faulty);
  });
  check_forgery("one_version", [](ForgedJournal& run, bool faulty) {
    forge_two_versions(run, false);
    const size_t handle = run.open();
    forge_versioned_write(run, handle, 3, true);
    forge_versioned_write(run, handle, 4, faulty);
  });
}

TEST_CASE("a removed file must reach the trash") {
  check_forgery("trash", [](ForgedJournal& run, bool faulty) {
    run.surroundings.trash = Timeline(1);
    run.new_file(kForgedFile);
    run.put(1);
    if (!faulty) run.files.trash = run.files.items;
    run.files.items.clear();
    run.add({.action = Action::kRemove});
  });
}

TEST_CASE("a step may fail only in an outage, and be refused only for a reason") {
  check_forgery("service", [](ForgedJournal& run, bool faulty) {
    run.surroundings.calm_from = Instant(faulty ? 0s : 1s);
    run.put(1, StepOutcome::kFailed);
  });
  check_forgery("refusal", [](ForgedJournal& run, bool faulty) {
    run.set(Setting::kEncryption, "/b/p", faulty ? 0 : 1);
    run.add({.action = Action::kRename, .source = kForgedOther}, StepOutcome::kRefused);
  });
}

TEST_CASE("encryption excuses a failed upload only if it can have begun during the upload") {
  check_forgery("refusal", [](ForgedJournal& run, bool faulty) {
    Timeline::Change& change = run.set(Setting::kEncryption, "/b/p", 1);
    const JournalStep& upload = run.add(
        {.action = Action::kMultipart, .error = "Encryption was turned on"}, StepOutcome::kRefused);
    if (!faulty) change.confirmed = upload.ended;
  });
  for (const std::string_view flaw : {"time", "direction", "error"})
    check_forgery("service", [flaw](ForgedJournal& run, bool faulty) {
      run.surroundings.calm_from = Instant();
      Timeline::Change& change = run.set(Setting::kEncryption, "/b/p", 1);
      JournalStep put{.action = Action::kPut, .records = {1}, .error = "bytes came unencrypted"};
      if (faulty && flaw != "time") put.error = flaw == "error" ? "busy" : "its encryption changed";
      const Instant ended = run.add(put, StepOutcome::kFailed).ended;
      if (!faulty || flaw != "time") change.confirmed = ended;
    });
}

}  // namespace
}  // namespace dogfs::sim::mixed
