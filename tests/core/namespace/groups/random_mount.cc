// The actions of RandomUser that only a cluster that serves mounts has.
#include "tests/core/namespace/groups/random_user.h"
#include "tests/core/namespace/posix/posix_fixture.h"

namespace dogfs::metadata {

std::string RandomUser::use_mount() {
  switch (random_.below(12)) {
    case 0:
    case 1: return say(CreateEntry{.path = mounted_path(), .writer = random_.below(2)});
    case 2: return say(CreateEntry{.path = path(), .is_directory = true});
    case 3: return say(RemoveEntry{.path = mounted_path()});
    case 4: return say(MoveEntry{.from = mounted_path(), .to = mounted_path()});
    default: break;
  }
  const auto file = open(mounted_path());
  if (!file) return "open: no file";
  switch (random_.below(8)) {
    case 0:
    case 1: return say(LinkEntry{.path = mounted_path(), .linked = *file});
    case 2: return claim(*file);
    case 3: {
      const auto source = open(mounted_path());
      if (!source) return "open: no source";
      const ContentChange copy{.ranges = {{random_.below(900), 900}},
                               .copied = CopiedPayload{*source, random_.below(500)}};
      return say(WriteInode{.inode = *file, .bytes = copy});
    }
    default: return write_in_place(*file);
  }
}

std::string RandomUser::mounted_path() {
  if (random_.chance(3, 4)) return file_path();
  const ObjectName name = object_name();
  return fmt::format("/{}/{}", name.bucket.name, name.key);
}

std::optional<InodeName> RandomUser::open(const std::string& path) {
  const QueryResponse found = fs_.read(InodeQuery{.path = path});
  if (!found || std::get<InodeFound>(*found).status.is_directory()) return std::nullopt;
  return InodeName{.file = std::get<InodeFound>(*found).status.file, .opening = {path}};
}

std::string RandomUser::claim(const InodeName& file) {
  if (claims_.size() > 2) {
    const FileHandle oldest = claims_.front();
    claims_.erase(claims_.begin());
    return say(AbandonUpload{oldest, kClaimEpoch});
  }
  const Response claimed = fs_.ask(ClaimFile{file});
  if (verdict_of(claimed) != "ok") return "claim: " + verdict_of(claimed);
  claims_.push_back(std::get<InodeChanged>(*claimed).claim);
  return say(LockFile{file.file, {.claim = claims_.back().file, .type = LockType::kExclusive}});
}

// Writes so many ranges that the file's extents overflow into separate rows (spans).
std::string RandomUser::write_in_place(const InodeName& file) {
  const auto written = write_blocks({.for_file = file});
  if (!written) return "payload: refused";
  ContentChange change{.upload = written->started.file};
  if (random_.chance(1, 4)) change.length = random_.below(2000);
  uint64_t offset = random_.below(1000);
  for (uint64_t left = written->length; left > 0; left -= change.ranges.back().length) {
    change.ranges.push_back({offset, std::min(left, random_.between(20, 60))});
    offset = change.ranges.back().end() + random_.below(3);
  }
  return say(WriteInode{.inode = file, .bytes = change, .writer = random_.below(2)});
}

}  // namespace dogfs::metadata
