#include "tests/core/namespace/groups/random_user.h"

#include <array>
#include <set>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr std::array<const char*, 2> kUserBuckets{"plain", "versioned"};
constexpr uint32_t kUserPage = 3;
constexpr int kCleaningStepsMax = 2000;

// Counts the hidden directories of multipart uploads below `above` (0: anywhere). Their number
// depends on how the cluster is split, so compared totals must exclude them.
uint64_t uploads_directories_below(const GroupsFixture& fs, InodeId above) {
  std::set<std::string> names;
  for (const auto& [group, machine] : fs.groups) {
    const Tables& tables = machine.tables();
    for (Cursor at = tables.local().tree().seek(""); at.valid(); at.next()) {
      const key::Parsed row = *key::parse(at.key());
      if (row.tag != Tag::kDentry || !is_uploads_name(row.tail)) continue;
      InodeId directory(row.id);
      while (directory && directory != above) directory = tables.parent(directory);
      if (directory == above) names.emplace(at.key());
    }
  }
  return names.size();
}

template <class Kind, class Variant>
Result<Kind> answered_with(Result<Variant> response) {
  if (!response) return fail(std::move(response).error());
  if (auto* value = std::get_if<Kind>(&*response)) return std::move(*value);
  return fail(Code::kPrecondition, "another kind of answer");
}

template <class T>
std::string refusal_in(const Result<T>& result) {
  return std::string(code_name(result.error().code));
}

template <class T>
T take_random_file(std::vector<T>& all, Random& random) {
  std::swap(all[random.below(all.size())], all.back());
  T taken = std::move(all.back());
  all.pop_back();
  return taken;
}

std::vector<Label> etag_labels(std::string etag) {
  return {{LabelKind::kHeader, std::string(kEtagLabel), std::move(etag)}};
}

}  // namespace

std::string RandomUser::act(uint64_t seed) {
  using Action = std::string (RandomUser::*)();
  static constexpr std::array<Action, 16> kActions{&RandomUser::change_names,
                                                   &RandomUser::change_names,
                                                   &RandomUser::change_names,
                                                   &RandomUser::change_names,
                                                   &RandomUser::change_contents,
                                                   &RandomUser::change_contents,
                                                   &RandomUser::change_contents,
                                                   &RandomUser::upload,
                                                   &RandomUser::upload,
                                                   &RandomUser::change_settings,
                                                   &RandomUser::hold,
                                                   &RandomUser::change_objects,
                                                   &RandomUser::change_objects,
                                                   &RandomUser::multipart,
                                                   &RandomUser::clean_up,
                                                   &RandomUser::look};
  random_ = Random(seed);
  subject_.clear();
  fs_.wall.nanoseconds += 1'000'000'000;
  const bool mounts =
      fs_.groups.at(kRootGroup).tables().settings().serves_mounts && random_.chance(2, 5);
  const std::string said =
      mounts ? use_mount() : (this->*kActions[random_.below(kActions.size())])();
  return said + subject_;
}

// Returns a random path from few names, so that most paths exist.
std::string RandomUser::path(uint64_t depth_min) {
  std::string out;
  for (uint64_t depth = random_.between(depth_min, 2); depth > 0; --depth)
    out += fmt::format("/d{}", random_.below(3));
  subject_ += " " + out;
  return out;
}

std::string RandomUser::file_path() {
  const std::string directory = path(0);
  const std::string name = fmt::format("/f{}", random_.below(2));
  subject_ += name;
  return directory + name;
}

ObjectName RandomUser::object_name() {
  static constexpr std::array kKeys{"a", "b", "c", "a/x", "d/x", "d/y", "e/f/g"};
  ObjectName name{.bucket = {.name = kUserBuckets[random_.below(kUserBuckets.size())]},
                  .key = kKeys[random_.below(kKeys.size())]};
  subject_ += fmt::format(" {}:{}", name.bucket.name, name.key);
  return name;
}

std::string RandomUser::content() { return std::to_string(random_.next() >> random_.below(60)); }

std::string RandomUser::say(const Operation& operation) {
  const Response response = fs_.ask(operation);
  std::string said = fmt::format("{}: {}", operation_name(operation), verdict_of(response));
  if (const auto changed = answered_with<ObjectChanged>(response))
    said += fmt::format(" outcome {} marker {}", static_cast<int>(changed->outcome),
                        changed->delete_marker);
  return said;
}

std::string RandomUser::change_names() {
  switch (random_.below(10)) {
    case 0: return say(Remove{.path = path(), .recursive = random_.chance(2, 3)});
    case 1: return say(Remove{.path = file_path(), .forever = random_.chance(1, 2)});
    case 2:
    case 3: return say(Rename{.from = path(), .to = path()});
    case 4:
    case 5:
      return say(
          Rename{.from = file_path(), .to = file_path(), .no_replace = random_.chance(1, 4)});
    default: return say(MakeDirectory{.path = path(), .parents = random_.chance(3, 4)});
  }
}

std::string RandomUser::change_contents() {
  switch (random_.below(8)) {
    case 0:
    case 1: return say(Copy{.from = file_path(), .to = file_path()});
    case 2: return say(Truncate{.path = file_path(), .length = random_.below(4) * 700});
    case 3:
    case 4: return say(Concatenate{.path = file_path(), .sources = {file_path()}});
    default: return say(PutInline{.path = file_path(), .content = content()});
  }
}

Result<RandomUser::Upload> RandomUser::write_blocks(const StartUpload& start) {
  TRY(started, answered_with<UploadStarted>(fs_.ask(start)));
  Upload upload{started, start.path};
  for (uint64_t blocks = random_.between(1, 2); blocks > 0; --blocks) {
    const AllocateBlocks allocate{.file = started.file,
                                  .epoch = started.epoch,
                                  .file_offset = upload.length,
                                  .lengths = {random_.between(1000, 2000)}};
    TRY(placed, answered_with<BlocksAllocated>(fs_.ask(allocate)));
    const PlacedBlock& block = placed.blocks.at(0);
    TRY_VOID(fs_.ask(CommitBlocks{
        started.file, started.epoch, {ClusterFixture::committed(block, block.shards.size())}}));
    upload.length += block.length;
  }
  return upload;
}

// Starts or finishes a random upload. Some uploads stay open during later actions.
std::string RandomUser::upload() {
  if (uploads_.empty() || random_.chance(3, 4)) {
    const auto written = write_blocks({.path = file_path()});
    if (!written) return "upload: " + refusal_in(written);
    uploads_.push_back(*written);
    if (random_.chance(1, 4)) return "upload: open";
  }
  const Upload open = take_random_file(uploads_, random_);
  const UploadStarted& lease = open.started;
  subject_ += " " + open.path;
  if (random_.chance(1, 8)) return say(AbandonUpload{lease.file, lease.epoch});
  return say(
      Publish{.file = lease.file, .epoch = lease.epoch, .path = open.path, .length = open.length});
}

std::string RandomUser::change_settings() {
  switch (random_.below(5)) {
    case 0: {
      std::string said = say(SetTrash{.seconds = random_.below(2) * 100});
      // Removes a file so that /.trash exists: an unsplit cluster creates it at its first removal.
      said += say(PutInline{.path = "/first", .content = ""});
      return said + say(Remove{.path = "/first"});
    }
    case 1: return say(SetQuota{path(), {.bytes = random_.between(2000, 12000)}});
    case 2: return say(SetQuota{path(), {.entries = random_.between(2, 10)}});
    default:
      return say(SetAttributes{.path = random_.chance(1, 2) ? path() : file_path(),
                               .mode = static_cast<uint16_t>(random_.below(0777)),
                               .labels = {{LabelKind::kXattr, "note", content()}}});
  }
}

std::string RandomUser::hold() {
  if (holds_.empty() || random_.chance(2, 3)) {
    const auto file = answered_with<Attributes>(fs_.read(StatQuery{file_path()}));
    if (!file) return "hold: " + refusal_in(file);
    const FileHandle handle{file->home, file->id};
    const auto held = answered_with<UploadStarted>(fs_.ask(HoldFile{handle}));
    if (held) holds_.emplace_back(*held, handle);
    return "hold: " + (held ? "ok" : refusal_in(held));
  }
  const auto [lease, file] = take_random_file(holds_, random_);
  const auto found =
      answered_with<FileLocation>(fs_.read(LocateQuery{.file = file, .knows_pieces = true}));
  return fmt::format("held: {}; {}", found ? std::to_string(found->length) : refusal_in(found),
                     say(AbandonUpload{lease.file, lease.epoch}));
}

std::string RandomUser::change_objects() {
  const ObjectName name = object_name();
  if (!fs_.read(StatQuery{"/" + name.bucket.name})) {
    CreateBucket create{.name = name.bucket.name};
    if (create.name == kUserBuckets[1])
      create.labels = {{LabelKind::kXattr, std::string(kVersioningLabel), "Enabled"}};
    return say(create);
  }
  switch (random_.below(12)) {
    case 0:
    case 1: return say(DeleteObject{.name = name});
    case 2: return delete_version();
    case 3: return say(CopyObject{.from = name, .to = {object_name()}});
    case 4: return say(CopyObject{.from = name, .to = {object_name()}, .move = true});
    case 5: return say(ChangeObject{.name = name, .labels = {{LabelKind::kTag, "t", content()}}});
    case 6: return say(DeleteBucket{name.bucket});
    default: break;
  }
  ObjectWrite write{name};
  if (random_.chance(1, 5)) write.conditions.none_match = {"*"};
  const std::string bytes = content();
  return say(
      PutInline{.content = bytes, .attributes = {.labels = etag_labels(bytes)}, .object = write});
}

std::string RandomUser::delete_version() {
  const BucketName bucket{.name = kUserBuckets[1]};
  const auto page = answered_with<KeyListing>(fs_.read(ObjectsQuery{bucket, {}, true}));
  if (!page || page->objects.empty()) return "no version";
  const ObjectVersion& version = page->objects[random_.below(page->objects.size())];
  subject_ += " version of " + version.key;
  return say(DeleteObject{.name = {bucket, version.key, version.version}});
}

std::string RandomUser::multipart() {
  if (multiparts_.empty() || random_.chance(1, 4)) {
    const ObjectName name = object_name();
    const auto begun = answered_with<ObjectChanged>(
        fs_.ask(BeginMultipart{.name = name, .nonce = random_.next()}));
    if (!begun) return "begin_multipart: " + refusal_in(begun);
    if (begun->outcome != ObjectOutcome::kDone) return "begin_multipart: refused";
    return put_part(multiparts_.emplace_back(Multipart{name, begun->version}));
  }
  if (random_.chance(1, 3)) return put_part(multiparts_.back());
  const Multipart open = take_random_file(multiparts_, random_);
  subject_ += fmt::format(" {}:{}", open.name.bucket.name, open.name.key);
  if (random_.chance(1, 4)) return say(AbortMultipart{open.name, open.id});
  return say(CompleteMultipart{.to = {.name = open.name, .upload = open.id},
                               .parts = open.parts,
                               .labels = etag_labels(content()),
                               .length = open.length});
}

std::string RandomUser::put_part(Multipart& upload) {
  const ObjectWrite part{.name = upload.name,
                         .upload = upload.id,
                         .part = static_cast<uint32_t>(upload.parts.size() + 1)};
  const auto written = write_blocks({.object = part});
  if (!written) return "part: " + refusal_in(written);
  const UploadStarted& lease = written->started;
  upload.parts.push_back({part.part, lease.file.file});
  upload.length += written->length;
  return say(
      Publish{.file = lease.file, .epoch = lease.epoch, .length = written->length, .object = part});
}

// Advances time in all groups, and finishes deleting all removed trees.
std::string RandomUser::clean_up() {
  clock_ += random_.below(80);
  for (const auto& [group, machine] : fs_.groups) {
    for (bool more = true; more;) {
      const auto taken =
          answered_with<StepTaken>(fs_.lead(group, AdvanceTrash{machine.trash_clock(), clock_}));
      if (!taken) return "advance_trash: " + refusal_in(taken);
      more = taken->more;
    }
  }
  const RemoveStep step{.limit = static_cast<uint32_t>(random_.between(2, 8))};
  for (int steps = 0;; ++steps) {
    REQUIRE(steps < kCleaningStepsMax);
    const auto is_busy = [](const auto& group) { return group.second.removal_pending(); };
    for (const auto& [group, machine] : fs_.groups)
      if (const auto& files = machine.tables().local().posix().lingering(); !files.empty())
        REQUIRE(fs_.lead(group, EndLingering{{files.begin(), files.end()}}));
    if (std::ranges::none_of(fs_.groups, is_busy)) break;
    for (const auto& [group, machine] : fs_.groups) {
      if (!machine.removal_pending()) continue;
      const auto taken = answered_with<StepTaken>(fs_.lead(group, step));
      if (!taken) return "remove_step: " + refusal_in(taken);
    }
  }
  const Counters left = fs_.joined().counters();
  return fmt::format("cleaned: {} files, {} directories, {} uploads, {} blocks, {} garbage",
                     left.files, left.directories - uploads_directories_below(fs_, InodeId()),
                     left.uploads, left.blocks, left.garbage_blocks);
}

std::string RandomUser::look() {
  switch (random_.below(4)) {
    case 0: return describe(file_path());
    case 1: return describe(path());
    case 2: return list(path(), false);
    default: break;
  }
  return list_objects({.bucket = object_name().bucket,
                       .range = {.prefix = random_.chance(1, 3) ? "d/" : "",
                                 .delimiter = random_.chance(1, 2) ? "/" : ""},
                       .versions = random_.chance(1, 2)});
}

std::string RandomUser::describe(const std::string& path) {
  const auto found = answered_with<Attributes>(fs_.read(StatQuery{path}));
  if (!found) return "stat: " + refusal_in(found);
  const std::string said = fmt::format("{} mode {:o}", path, found->inode.mode.value_or(0));
  if (found->kind == EntryKind::kFile) {
    const auto place =
        answered_with<FileLocation>(fs_.read(LocateQuery{.path = path, .knows_pieces = true}));
    if (!place) return said + " locate: " + refusal_in(place);
    return fmt::format("{} length {} links {} blocks {} '{}'", said, found->length,
                       found->more_names, place->blocks.size(), place->content);
  }
  const auto sum = answered_with<DirectoryUse>(fs_.read(UseQuery{path}));
  if (!sum) return said + " use: " + refusal_in(sum);
  return fmt::format("{} holds {} bytes in {}", said, sum->use.bytes,
                     sum->use.entries - uploads_directories_below(fs_, found->id));
}

// Lists a directory. Skips uploads and the trash's contents, whose names depend on log indexes.
std::string RandomUser::list(const std::string& path, bool recursive) {
  std::string said;
  for (ListQuery query{.path = path, .limit = kUserPage};;) {
    const auto page = answered_with<Listing>(fs_.read(query));
    if (!page) return "list: " + refusal_in(page);
    for (const ListEntry& entry : page->entries) {
      query.after = entry.name;
      if (is_uploads_name(entry.name)) continue;
      const std::string below = (path == "/" ? "" : path) + "/" + entry.name;
      said += (recursive ? describe(below) : entry.name) + "\n";
      if (recursive && entry.attributes.kind == EntryKind::kDirectory && entry.name[0] != '.')
        said += list(below, true);
    }
    if (!page->more) return said;
  }
}

std::string RandomUser::list_objects(ObjectsQuery query) {
  std::string said;
  query.range.limit = kUserPage;
  for (;;) {
    const auto page = answered_with<KeyListing>(fs_.read(query));
    if (!page) return "objects: " + refusal_in(page);
    if (page->outcome != ObjectOutcome::kDone) return "objects: refused\n";
    for (const ObjectVersion& object : page->objects)
      said += fmt::format("{} length {} etag {} latest {} marker {}\n", object.key, object.length,
                          object.delete_marker || object.etag.contains('-') ? "an id" : object.etag,
                          object.latest, object.delete_marker);
    for (const std::string& prefix : page->prefixes) said += prefix + "\n";
    if (!page->more) return said;
    query.range.after = page->last;
    query.range.after_id = page->last_id;
  }
}

std::string RandomUser::describe_state() {
  std::string said = describe("/") + "\n";
  said += list("/", true);
  for (const char* bucket : kUserBuckets) {
    said += list_objects({.bucket = {.name = bucket}, .versions = true});
    const auto open = answered_with<KeyListing>(fs_.read(UploadsQuery{{.name = bucket}, {}}));
    if (!open) return said + "uploads: " + refusal_in(open);
    for (const BegunUpload& upload : open->uploads) said += "upload of " + upload.key + "\n";
  }
  return said;
}

}  // namespace dogfs::metadata
