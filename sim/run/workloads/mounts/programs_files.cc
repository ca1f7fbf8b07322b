// The test programs for files that are replaced whole, for attributes, and for forbidden calls.

#include <cerrno>
#include <tuple>
#include <utility>

#include "sim/run/workloads/mounts/programs.h"

namespace dogfs::sim::posix {
namespace {

constexpr uint64_t kDocumentBytesMax = 40 << 10;
constexpr Duration kProbeHeldEvery = 700ms;
constexpr const char* kNoteAttribute = "user.note";
// The first two forbidden actions violate file modes, and the others the access policy.
constexpr size_t kActsAgainstModes = 2;
constexpr std::string_view kForbiddenActs[] = {
    "read root's private file",  "changed the mode of root's file",
    "opened a file for writing", "set an attribute of a file",
    "truncated a file",          "removed a file"};

}  // namespace

SystemCall<> Programs::set_up() {
  for (const TestPath& place :
       {TestPath(record_.notes), TestPath{std::string(kPlainBucket), std::string(kPrivateName)}}) {
    CO_TRY(file, co_await open(place, kUpdates, true));
    CO_TRY_VOID(co_await kernel_.close(file));
    CO_TRY_VOID(co_await kernel_.set_stat(file.node, {.mode = 0600}));
  }
  CO_TRY(notes, co_await find(record_.notes));
  CO_TRY_VOID(co_await change_stat(notes));
  // Opens and closes the file to flush its attributes, which the mount may defer to a commit.
  CO_TRY(file, co_await open(record_.notes, kUpdates, false));
  co_return co_await kernel_.close(file);
}

SystemCall<> Programs::replace_document() {
  Document& document = any_of(record_.documents, random_);
  CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), document.bucket));
  if (random_.chance(1, 5)) {
    ChangeTimes& times = document.model.change({.began = record_.now()}, "");
    const auto removed = co_await kernel_.remove(bucket, document.name, false);
    if (!removed && removed.error() != ENOENT) co_return removed;
    if (removed)
      times.confirmed = record_.now();
    else
      document.model.read(
          {.fresh_from = std::exchange(times.began, kNever), .ended = record_.now()}, "");
    co_return mount::ErrnoResult<>();
  }
  const TestPath draft{document.bucket, fmt::format("draft-{}", record_.next_number())};
  const Buffer bytes =
      record_.new_bytes(draft, random_.between(8, kDocumentBytesMax >> random_.below(10)));
  CO_TRY_VOID(co_await with_file(draft, kCreatesNew, true, [&](Descriptor file, Instant) {
    return kernel_.write(std::move(file), 0, bytes);
  }));
  ChangeTimes& times = document.model.change({.began = record_.now()}, value_of(bytes.text()));
  CO_TRY_VOID(co_await kernel_.rename(bucket, draft.name, bucket, document.name, false));
  times.confirmed = record_.now();
  count("mount_replacements");
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::read_any_document() {
  return read_document(&any_of(record_.documents, random_), 0s);
}

// At times the open follows a lookup that the kernel has cached.
SystemCall<> Programs::read_document(Document* document, Duration hold) {
  if (hold == 0s && random_.chance(1, 2)) {
    std::ignore = co_await find(*document);
    co_await sleep_randomly(1s);
  }
  ReadTimes times = begin_read(record_.now());
  const auto file = co_await open(*document, kReads, false);
  times.ended = record_.now();
  if (!file && file.error() == ENOENT) {
    document->model.read(times, "");
    co_return mount::ErrnoResult<>();
  }
  CO_TRY_VOID(file);
  const auto read = co_await hold_and_read(document, *file, times, hold);
  CO_TRY_VOID(co_await kernel_.close(*file));
  co_return read;
}

// Keeps a file open, then reads it. While periodic queries succeed without a gap, the mount can
// renew its lease, so the file must not vanish.
SystemCall<> Programs::hold_and_read(Document* document, Descriptor file, ReadTimes times,
                                     Duration hold) {
  Instant last_asked = times.began;
  for (const Instant until = record_.now() + hold; record_.now() < until;) {
    co_await env_.sleep(kProbeHeldEvery);
    const Instant asked = record_.now();
    const auto probed = co_await kernel_.file_system().list_xattrs(file.node->number);
    const bool is_claimed = record_.now() - last_asked < traits_.claimed_within;
    if (!probed && probed.error() == ESTALE && is_claimed)
      record_.violations.add(Oracle::kPosixModel, "{} is gone, and mount {} has it open since {}",
                             document->path(), traits_.mount, in_seconds(times.began));
    CO_TRY_VOID(probed);
    if (is_claimed) last_asked = asked;
  }
  CO_TRY(bytes, co_await kernel_.read(file, 0, kDocumentBytesMax));
  document->model.read(times, value_of(bytes));
  count(file.node->stat.links == 0 ? "mount_removed_files_read" : "mount_documents_read");
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::change_stat(Node node) {
  const auto mode = static_cast<uint32_t>(0666 | (random_.next() & 0111));
  const WallTime modified{static_cast<int64_t>(record_.next_number())};
  ChangeTimes& times = record_.notes.stat.change(begin_change(), value_of(mode, modified));
  CO_TRY_VOID(co_await kernel_.set_stat(node, {.mode = mode, .modified = modified}));
  times.returned = times.confirmed = record_.now();
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::use_notes() {
  CO_TRY(node, co_await find(record_.notes));
  CO_TRY_VOID(co_await read_notes());
  if (!traits_.is_users && random_.chance(1, 2)) {
    CO_TRY_VOID(co_await change_stat(node));
  } else {
    const std::string value = std::to_string(record_.next_number());
    ChangeTimes& times = record_.notes.xattr.change(begin_change(), value);
    CO_TRY_VOID(co_await kernel_.file_system().set_xattr(node->number, kNoteAttribute, value, {}));
    times.returned = times.confirmed = record_.now();
  }
  count("mount_attributes_set");
  co_return co_await read_notes();
}

SystemCall<> Programs::read_notes() {
  CO_TRY(node, co_await find(record_.notes));
  ReadTimes times = begin_read(cached_since());
  CO_TRY(stat, co_await kernel_.stat(node));
  times.ended = record_.now();
  record_.notes.stat.read(times, value_of(stat.mode, stat.modified));
  times = begin_read(record_.now());
  const auto value = co_await kernel_.file_system().get_xattr(node->number, kNoteAttribute);
  if (!value && value.error() != ENODATA) co_return std::unexpected(value.error());
  times.ended = record_.now();
  record_.notes.xattr.read(times, value.value_or(""));
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::try_forbidden_access() {
  if (!traits_.is_users) co_return co_await read_notes();
  for (size_t act = 0; act < (traits_.has_policy ? std::size(kForbiddenActs) : kActsAgainstModes);
       ++act)
    CO_TRY_VOID(co_await try_forbidden(act));
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::try_forbidden(size_t act) {
  const TestPath secret{std::string(kPlainBucket), std::string(kPrivateName)};
  const TestPath published{std::string(kReadOnlyBucket), std::string(kPublishedName)};
  const auto nothing = [this](Descriptor file, Instant) { return kernel_.flush(std::move(file)); };
  const TestPath& place = act < kActsAgainstModes ? secret : published;
  CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), place.bucket));
  CO_TRY(node, co_await find(place));
  mount::ErrnoResult<> outcome;
  switch (act) {
    case 0: outcome = co_await with_file(place, kReads, false, nothing); break;
    case 1: outcome = co_await kernel_.set_stat(node, {.mode = 0666}); break;
    case 2: outcome = co_await with_file(place, kUpdates, false, nothing); break;
    case 3:
      outcome = co_await kernel_.file_system().set_xattr(node->number, kNoteAttribute, "1", {});
      break;
    case 4: outcome = co_await kernel_.set_stat(node, {.length = 0}); break;
    default: outcome = co_await kernel_.remove(bucket, place.name, false);
  }
  if (outcome)
    record_.violations.add(Oracle::kRights, "the user of mount {} {}: {}", traits_.mount,
                           kForbiddenActs[act], place.path());
  else if (outcome.error() != EACCES && outcome.error() != EPERM)
    co_return outcome;
  count("denied.user_of_mount");
  co_return mount::ErrnoResult<>();
}

}  // namespace dogfs::sim::posix
