// The steps of a generated program that change names, attributes and settings, or use the trash.

#include <algorithm>
#include <array>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/posix/acl.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/restore.h"
#include "sim/run/workloads/programs/program.h"
#include "sim/run/workloads/programs/program_mount.h"

namespace dogfs::sim {
namespace {

constexpr int64_t kProgramTrashSeconds = 86'400;

class NameSteps final : public StepFamily {
 public:
  explicit NameSteps(Program& program) : program_(program) {
    constexpr auto kChange = Program::StepKind::kChange;
    program.add_step(10, [this] { return make_directory(); }, kChange);
    program.add_step(9, [this] { return rename(program_.any_entry()); }, kChange);
    program.add_step(2, [this] { return move_below_quota(); }, kChange);
    program.add_step(
        8,
        [this] {
          return remove({program_.any_entry(), random_.chance(3, 4), random_.chance(1, 3)});
        },
        kChange);
    program.add_step(10, [this] { return set_attributes(); }, kChange);
    program.add_step(7, [this] { return change_settings(); }, kChange);
    if (program.has_inodes) program.add_step(7, [this] { return link(); }, kChange);
    if (has_trash_) program.add_step(4, [this] { return use_trash(); });
    program.favour(Drill::kProtection, 80, [this] { return remove_linked(); });
    program.favour(Drill::kProtection, 40, [this] { return read_labels(); });
    program.favour(Drill::kProtection, 50, [this] { return remove_open_files(); });
  }

  Task<> finish() override { return check_use(program_.top); }

 private:
  // A quota of bytes is a boundary for hard links.
  bool has_byte_quota() const {
    return std::ranges::any_of(tree_.entries, [](const auto& named) {
      return named.second.settings.quota.bytes.has_value();
    });
  }

  Task<> make_directory() {
    const std::string first = program_.any_target();
    metadata::MakeDirectory make{
        random_.chance(1, 4) ? first + "/a" : first, random_.chance(2, 3), {}};
    if (!tree_.entries.contains(make.path) && random_.chance(1, 2))
      make.policy = program_.any_policy();
    Prediction prediction{"creation of " + make.path};
    ProgramTree after = tree_;
    std::string highest = make.path;
    for (auto path = make.path; !tree_.has_directory(path); path = directory_above(path)) {
      prediction.fails_if(tree_.entries.contains(path) || (path != make.path && !make.parents),
                          kPathConflicts);
      after.entries[path].settings.policy = path == make.path ? make.policy : std::nullopt;
      highest = path;
    }
    prediction.fails_if(tree_.has_directory(make.path) && !make.parents, Code::kExists);
    co_await program_.change(prediction, std::move(after), highest, program_.execute(make));
  }

  // Gives some directory above a target a quota that is all but used up, and then moves there.
  Task<> move_below_quota() {
    const std::string to = program_.any_target();
    std::string limited = directory_above(to);
    while (limited != program_.top && directory_above(limited) != program_.top &&
           random_.chance(2, 3))
      limited = directory_above(limited);
    if (limited == program_.top || !tree_.has_directory(limited)) co_return;
    const metadata::Quota former = tree_.find(limited)->settings.quota;
    co_await set_quota(limited, {.entries = tree_.use(limited).entries + random_.below(2)});
    co_await rename(program_.any_entry(), to);
    if (tree_.has_directory(limited)) co_await set_quota(limited, former);
  }

  Task<> set_quota(std::string path, metadata::Quota quota) {
    ProgramTree after = tree_;
    after.entries[path].settings.quota = quota;
    const Prediction prediction{"change of the quota of " + path};
    co_await program_.change(prediction, std::move(after), path,
                             program_.execute(metadata::SetQuota{path, quota}));
  }

  Task<> rename(std::string from) { return rename(std::move(from), program_.any_target()); }

  Task<> rename(std::string from, std::string to) {
    const metadata::Rename rename{from, to, random_.chance(1, 6)};
    const ProgramEntry* source = tree_.find(from);
    const ProgramEntry* old = tree_.find(rename.to);
    Prediction prediction{fmt::format("rename of {} to {}", from, rename.to)};
    prediction.fails_if(source == nullptr || !tree_.has_directory(directory_above(rename.to)),
                        kPathConflicts);
    prediction.fails_if(rename.to.starts_with(from + '/'), Code::kInvalid);
    const bool replaces = source != nullptr && old != nullptr && source != old;
    prediction.fails_if(replaces && (rename.no_replace || tree_.below(rename.to).size() > 1 ||
                                     source->is_directory() != old->is_directory()),
                        kPathConflicts);
    prediction.may_fail_if(
        program_.has_inodes && (has_byte_quota() || !from.starts_with(program_.top)),
        {Code::kPrecondition, Code::kTooLarge});
    prediction.may_fail_if(tree_.encrypts(rename.to) || tree_.encrypts(rename.to + '/') ||
                               (program_.has_inodes && tree_.encrypts(from)),
                           Code::kPrecondition);
    ProgramTree after = tree_;
    if (!prediction.must_fail && (old == nullptr || old->inode != source->inode))
      after.move(from, rename.to);
    co_await program_.change(prediction, std::move(after), rename.to, program_.execute(rename));
  }

  Task<> remove(metadata::Remove remove) {
    if (has_trash_ && removed_at_.empty())
      co_await program_.insist(
          [this] { return program_.execute(metadata::SetTrash{kProgramTrashSeconds}); });
    const std::string path = remove.path;
    Prediction prediction{"removal of " + path};
    const size_t count = tree_.below(path).size();
    prediction.fails_if(count == 0 || (count > 1 && !remove.recursive), kPathConflicts);
    ProgramTree before = tree_, after = tree_;
    after.remove(path);
    if (!co_await program_.change(prediction, std::move(after), path, program_.execute(remove)))
      co_return;
    if (program_.is_alone) co_await check_use(program_.top);
    const ProgramEntry& removed = *before.find(path);
    if (!has_trash_ || remove.forever || removed.was_linked ||
        (removed.is_directory() && count == 1) || !co_await list_trash())
      co_return;
    if (!listed_.contains(removed.inode))
      co_return program_.report(Oracle::kDurability, path + " did not go to the trash");
    const std::string kept = listed_[removed.inode];
    removed_at_[kept] = program_.now();
    before.move(path, kept);
    tree_ = std::move(before);
    tree_.follow_conversions();
  }

  // A file gets a name in each of three new directories. It must count once until its last name
  // goes, and again when a directory comes back from the trash.
  Task<> remove_linked() {
    const std::string from = program_.any_file();
    std::vector<std::string> victims;
    while (victims.size() < 3 && tree_.has_file(from)) {
      const metadata::MakeDirectory make{
          fmt::format("{}/{:x}", program_.top, random_.next()), true, {}};
      ProgramTree after = tree_;
      after.entries[make.path] = {};
      if (!co_await program_.change({"creation of " + make.path}, after, make.path,
                                    program_.execute(make)))
        co_return;
      const metadata::LinkEntry link{
          make.path + "/a", {}, {tree_.find(from)->stored.file, {}, {from}}};
      after = tree_;
      after.entries[link.path] = *tree_.find(from);
      if (!co_await program_.change({"link to " + from, Code::kPrecondition}, after, link.path,
                                    program_.execute(link)))
        co_return;
      victims.insert(victims.begin(), make.path);
    }
    victims.insert(victims.begin() + static_cast<int>(random_.below(victims.size() + 1)), from);
    for (const std::string& path : victims) co_await remove({path, true, random_.chance(1, 6)});
    co_await use_trash();
    co_await check_use(program_.top);
  }

  // A user sees the labels of a file only with the right to read it.
  Task<> read_labels() {
    const std::string path = program_.any_file();
    if (!tree_.has_file(path)) co_return;
    const auto found = co_await program_.run.errors.watch(
        "the neighbour's stat", program_.neighbour->attributes(path), Code::kDenied);
    const metadata::InodeAttributes& own = tree_.find(path)->attributes;
    const bool may_read = grants_rights(own, own.mode.value_or(0777), program_neighbour(), 4);
    for (const metadata::Label& label : own.labels)
      if (found && std::ranges::count(found->inode.labels, label) != (may_read ? 1 : 0))
        program_.report(Oracle::kFileRules,
                        fmt::format("stat {} a label of {}", may_read ? "hides" : "shows", path));
  }

  Task<Result<std::string>> find_wrong_charge(std::string directory, uint64_t bytes) {
    CO_TRY(found, co_await program_.client.use(directory));
    if (found.use.use.bytes == bytes) co_return std::string();
    co_return fmt::format("removed files of {} bytes are charged {}", bytes, found.use.use.bytes);
  }

  // Creates and removes files, lets them grow, closes them, and puts other files, all of `size`.
  // The quota has room for two of these.
  ProgramCall use_removed_files(posix::Kernel& kernel, std::string directory, uint64_t size) {
    std::vector<std::pair<posix::Descriptor, uint64_t>> files;  // with their lengths
    uint64_t used = 0;
    for (int left = 10; (left > 0 || !files.empty()) && !program_.has_ended(); --left) {
      const bool fits = used < 2 * size;
      if (left > 0 && fits && (files.empty() || random_.chance(1, 2))) {
        const std::string name = std::to_string(random_.next());
        CO_TRY(file, co_await create_and_sync(kernel, name, size));
        CO_TRY_VOID(co_await as_result(kernel.remove(kernel.root(), name, false)));
        files.emplace_back(file, size);
        used += size;
      } else {
        auto& [file, length] = files.back();
        nodes::MemorySource source{std::string(size, 'p')};
        const bool grows = random_.chance(1, 2);
        const auto done =
            co_await (grows ? write_and_sync(kernel, file, length, size)
                            : ignore_answer(program_.client.put(directory + "/put", source, {})));
        if (!done && !done.error().is(Code::kNoSpace)) co_return done;
        if (done.has_value() != fits)
          program_.report(Oracle::kFileRules,
                          fmt::format("a quota with {} removed files {} a write", used / size,
                                      fits ? "refuses" : "admits"));
        if (done && !grows)
          CO_TRY_VOID(co_await program_.client.remove(directory + "/put", false, true));
        for (uint64_t* sum : {&length, &used}) *sum += done && grows ? size : 0;
        if (left <= 0 || (grows && !done)) {
          (void)co_await kernel.close(file);  // may report the refused write again
          used -= length;
          files.pop_back();
        }
      }
      co_await program_.demand(Oracle::kFileRules, 2s,
                               [&] { return find_wrong_charge(directory, used); });
    }
    co_return Result<void>();
  }

  // A removed file counts against its quota until it is closed.
  Task<> remove_open_files() {
    const std::string directory = fmt::format("/scratch-{}", random_.next());
    const uint64_t size = random_.between(100, 9000);
    const metadata::SetQuota quota{directory, {.bytes = 2 * size + random_.below(size)}};
    co_await program_.insist(
        [&] { return program_.execute(metadata::MakeDirectory{directory, true, {}}); });
    co_await program_.insist([&] { return program_.execute(quota); });
    co_await with_mount(program_, directory, [&](posix::Kernel& kernel) {
      return use_removed_files(kernel, directory, size);
    });
    ++program_.tally["drill_protections"];
  }

  ProgramCall read_trash() {
    CO_TRY(entries, co_await procedures::removed_entries(program_.client));
    listed_.clear();
    for (const metadata::ListEntry& entry : entries)
      listed_[entry.attributes.id] = "/.trash/" + entry.name;
    co_return Result<void>();
  }
  Task<bool> list_trash() {
    return program_.insist([this] { return read_trash(); });
  }

  // Checks the ages in the trash by the true time, and takes an entry back.
  Task<> use_trash() {
    constexpr int64_t kEarlySeconds = 300, kLateSeconds = 1800;

    if (!co_await list_trash()) co_return;
    std::vector<std::string> kept;
    for (const auto& [path, removed_at] : removed_at_) {
      if (!tree_.entries.contains(path)) continue;
      const int64_t left = removed_at + kProgramTrashSeconds - program_.now();
      const bool is_listed = listed_.contains(tree_.find(path)->inode);
      if (is_listed ? left < -kLateSeconds : left > kEarlySeconds)
        program_.report(Oracle::kTrustedTime, fmt::format("{} is {} with {} s left", path,
                                                          is_listed ? "kept" : "gone", left));
      if (left > kEarlySeconds) kept.push_back(path);
    }
    if (!kept.empty()) co_await rename(program_.any_of(kept));
  }

  Task<Result<std::string>> find_miscount(std::string directory) {
    CO_TRY(found, co_await program_.client.use(directory));
    const metadata::Use& use = found.use.use;
    const PromisedUse promised = tree_.use(directory);
    if (use.entries == promised.entries && use.bytes <= promised.bytes_max &&
        (use.bytes >= promised.bytes_min ||
         program_.cluster_version == metadata::kSnapshotsVersion))
      co_return std::string();
    co_return fmt::format("{} is charged {} entries and {} bytes, and has {} and {} to {}",
                          directory, use.entries, use.bytes, promised.entries, promised.bytes_min,
                          promised.bytes_max);
  }
  Task<> check_use(std::string directory) {
    return program_.demand(Oracle::kFileRules, 20s,
                           [this, directory] { return find_miscount(directory); });
  }

  Task<> link() {
    const std::string from = program_.any_file();
    program_.recent = {program_.top};
    const std::string path = program_.any_target();
    program_.recent = {from, directory_above(from)};
    Prediction prediction{fmt::format("link from {} to {}", path, from)};
    prediction.fails_if(tree_.entries.contains(path) || !tree_.has_directory(directory_above(path)),
                        kPathConflicts);
    ProgramTree after = tree_;
    metadata::Operation operation;
    if (tree_.has_file(from) && random_.chance(2, 3)) {
      const ProgramEntry& file = after.entries[path] = *tree_.find(from);
      prediction.may_fail_if(has_byte_quota() || !file.modified || program_.has_encryption,
                             Code::kPrecondition);
      operation = metadata::LinkEntry{path, {}, {file.stored.file, {}, {from}}};
    } else {
      const WallTime date{static_cast<int64_t>(random_.below(3))};
      metadata::CreateEntry create{.path = path,
                                   .type = metadata::FileType::kSymlink,
                                   .target = from,
                                   .attributes = {.owner = "ada", .mode = 0777},
                                   .modified = date};
      ProgramEntry& entry =
          after.entries[path] = {ProgramEntry::Kind::kSymlink, from, create.attributes, date};
      if (random_.chance(1, 2)) {
        create.type = static_cast<metadata::FileType>(random_.between(2, 5));
        create.target.clear();
        if (create.type >= metadata::FileType::kCharacterDevice)
          create.device = random_.between(1, 3);
        entry.kind = ProgramEntry::Kind::kSpecial;
        entry.bytes = fmt::format("{} {}", file_type_name(create.type), create.device);
      }
      if (random_.chance(1, 2)) {
        create.attributes = program_.any_attributes(false);
        if (entry.kind == ProgramEntry::Kind::kSymlink) {
          create.attributes.mode = 0777;
          create.attributes.protection.acl = {};
        }
        entry.attributes = create.attributes;
      }
      operation = create;
    }
    co_await program_.change(prediction, std::move(after), path, program_.execute(operation));
  }

  Task<> set_attributes() {
    const std::string path =
        program_.any_of(std::array{program_.any_file(), program_.any_directory(), program_.top});
    if (!tree_.has_file(path) && !tree_.has_directory(path)) co_return;
    ProgramEntry entry = *tree_.find(path);
    metadata::SetAttributes change{.path = path};
    metadata::InodeAttributes& own = entry.attributes;
    const metadata::InodeAttributes drawn = program_.any_attributes(entry.is_directory());
    // Often only one attribute changes, which backups and restores must notice.
    if (!own.mode || random_.chance(1, 4)) change.owner = own.owner = drawn.owner;
    if (!own.mode || random_.chance(1, 4)) change.group = own.group = drawn.group;
    if (!own.mode || random_.chance(1, 2)) change.mode = own.mode = drawn.mode;
    entry.derives_rights =
        (change.owner || change.group) && entry.is_file() && entry.has_special_rights();
    if (program_.has_acls && random_.chance(1, 2)) {
      change.protection.acl = complete_acl(own.protection.acl = drawn.protection.acl, *own.mode);
      if (entry.is_directory())
        change.protection.default_acl = own.protection.default_acl = drawn.protection.default_acl;
      change.protection.security = drawn.protection.security;
      if (entry.is_file() && random_.chance(1, 3))
        change.protection.security = {
            {"capability", std::string("\1\0\0\2", 4) + std::string(16, '\1')}};
      for (const auto& added : change.protection.security) own.protection.change_security(added);
    }
    for (const auto& [kind, name, value] : drawn.labels) {
      change.labels.push_back({kind, name, {}});
      erase_label(own.labels, kind, name);
      if (random_.chance(2, 3))
        set_label(own.labels, kind, name, change.labels.back().value.emplace(value));
    }
    if (entry.modified && random_.chance(1, 3))
      change.modified = entry.modified = WallTime{static_cast<int64_t>(random_.next() >> 3)};
    if (drawn.accessed) change.accessed = own.accessed = drawn.accessed;
    if (path == program_.top && random_.chance(2, 3)) {
      entry.settings.is_public = !entry.settings.is_public;
      change.labels.push_back({.name = std::string(metadata::kPolicyLabel)});
      if (entry.settings.is_public)
        change.labels.back().value = R"({"Statement": [{"Effect": "Allow", "Principal": "*", )"
                                     R"("Action": "s3:GetObject", "Resource": "arn:aws:s3:::)" +
                                     path.substr(1) + R"(/*"}]})";
    }
    ProgramTree after = tree_;
    after.update(entry);
    const Prediction prediction{"change of the attributes of " + path};
    co_await program_.change(prediction, std::move(after), path, program_.execute(change));
  }

  Task<> change_settings() {
    const std::string path = program_.any_directory();
    Prediction prediction{"change of the settings of " + path};
    prediction.fails_if(!tree_.has_directory(path), kPathConflicts);
    ProgramTree after = tree_;
    DirectorySettings& settings = after.entries[path].settings;
    metadata::Operation operation;
    if (path != program_.top && random_.chance(1, 2)) {
      const uint64_t room = random_.chance(1, 3) ? random_.below(3) : random_.between(500, 503);
      settings.quota = {};
      if (random_.chance(1, 2)) settings.quota.entries = tree_.use(path).entries + room;
      if (random_.chance(1, 2)) settings.quota.bytes = tree_.use(path).bytes_max + 4000 * room;
      operation = metadata::SetQuota{path, settings.quota};
    } else {
      metadata::SetLayout change{path, {}, random_.chance(1, 4), random_.chance(1, 8)};
      if (change.inherit) settings = {{}, settings.quota, settings.is_public};
      if (change.inherit_encryption) settings.encryption_key.reset();
      if (program_.has_encryption && random_.chance(1, 2))
        change.layout.encryption_key = settings.encryption_key =
            random_.chance(2, 3) ? kProgramKeyName : "";
      if (path == program_.top || random_.chance(3, 4))
        change.layout.policy = settings.policy = program_.any_policy();
      if (random_.chance(1, 4))
        change.layout.block_bytes = settings.block_bytes = limits::kMiB << random_.below(3);
      if (random_.chance(1, 4))
        change.layout.cell_bytes = settings.cell_bytes = 4096U << random_.below(2);
      if (random_.chance(1, 6))
        change.layout.content_mode = settings.content_mode =
            static_cast<metadata::ContentMode>(random_.below(program_.has_encryption ? 2 : 3));
      prediction.text += " to " + (settings.policy ? settings.policy->text() : "inherit");
      operation = change;
    }
    co_await program_.change(prediction, std::move(after), path, program_.execute(operation));
  }

  Program& program_;
  ProgramTree& tree_ = program_.tree;
  Random& random_ = program_.random;
  const bool has_trash_ =
      program_.drill == Drill::kProtection || (program_.is_alone && random_.chance(2, 3));
  std::map<InodeId, std::string> listed_;      // the paths in the trash
  std::map<std::string, int64_t> removed_at_;  // the true time, by the path in the trash
};

}  // namespace

std::unique_ptr<StepFamily> name_steps(Program& program) {
  return std::make_unique<NameSteps>(program);
}

}  // namespace dogfs::sim
