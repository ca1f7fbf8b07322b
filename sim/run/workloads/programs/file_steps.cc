// The steps of a generated program that write bytes.

#include <algorithm>
#include <array>

#include "nodes/client/memory_stream.h"
#include "nodes/client/put/staged_bytes.h"
#include "nodes/transport/appender.h"
#include "nodes/transport/session.h"
#include "sim/check/content.h"
#include "sim/run/workloads/programs/program.h"

namespace dogfs::sim {
namespace {

class FileSteps final : public StepFamily {
 public:
  explicit FileSteps(Program& program) : program_(program) {
    constexpr auto kChange = Program::StepKind::kChange;
    program.add_step(24, [this] { return put(); }, kChange);
    program.add_step(7, [this] { return copy(); }, kChange);
    program.add_step(7, [this] { return append(); }, kChange);
    program.add_step(2, [this] { return create_log(); }, kChange);
    program.add_step(7, [this] { return truncate(); }, kChange);
    program.add_step(3, [this] { return concatenate(); }, kChange);
    if (program.has_inodes) program.add_step(9, [this] { return overwrite(); }, kChange);
    program.favour(Drill::kOpenBlock, 300, [this] { return append(); }, kChange);
  }

  Task<> finish() override {
    if (!program_.is_alone || !random_.chance(1, 5)) co_return;
    const std::string directory = fmt::format("/scratch-{}", random_.next());
    co_await program_.attempt({"put of equal blocks"}, put_equal_blocks(directory));
    (void)co_await program_.run.errors.watch(
        "the removal of equal blocks", client_.remove(directory, true, true), Code::kNotFound);
  }

 private:
  // Draws the conditions of a new file at `path`, and predicts their refusals.
  nodes::PutTarget generate_conditions(Prediction& prediction, const std::string& path) {
    prediction.fails_if(!tree_.has_directory(directory_above(path)) || tree_.has_directory(path),
                        kPathConflicts);
    const ProgramEntry* old = tree_.find(path);
    nodes::PutTarget target{.overwrite = random_.chance(7, 8)};
    prediction.fails_if(!target.overwrite && old != nullptr, Code::kExists);
    if (target.overwrite && old != nullptr && old->modified && random_.chance(1, 3)) {
      target.version = old->stored.version;
      const bool is_wrong = random_.chance(1, 4);
      target.version->changes += is_wrong ? 100 : 0;
      prediction.fails_if(is_wrong, Code::kPrecondition);
      prediction.may_fail_if(old->was_linked, Code::kPrecondition);
    }
    return target;
  }

  // Equal attributes are common, so that only the bytes tell two files apart.
  metadata::InodeAttributes generate_attributes(ProgramEntry& file) {
    return file.attributes =
               random_.chance(1, 3) ? program_.any_attributes(false) : usual_attributes_;
  }

  bool meets_encryption(const std::string& path) const {
    return tree_.encrypts(path) || tree_.find(path)->is_encrypted;
  }

  Task<> put() {
    const std::string path = random_.chance(1, 3) ? program_.any_file() : program_.any_target();
    ProgramEntry file{.kind = ProgramEntry::Kind::kFile, .bytes = program_.any_bytes()};
    if (tree_.has_file(path) && random_.chance(1, 2))
      file.bytes.resize(tree_.find(path)->bytes.size(), 'x');
    if (random_.chance(4, 5)) file.modified = WallTime{1'700'000'000'000'000'000};
    Prediction prediction{fmt::format("put of {} bytes to {}", file.bytes.size(), path)};
    const nodes::PutTarget target = generate_conditions(prediction, path);
    nodes::PutOptions options{.overwrite = target.overwrite,
                              .version = target.version,
                              .attributes = generate_attributes(file),
                              .modified = file.modified,
                              .pack = random_.chance(1, 2),
                              .in_blocks = !file.bytes.empty() && random_.chance(1, 6)};
    if (random_.chance(1, 4)) options.policy = program_.any_policy();
    if (random_.chance(1, 2)) options.size = file.bytes.size();
    file.is_encrypted = program_.has_encryption && random_.chance(1, 4);
    if (file.is_encrypted) options.encryption.key_name = kProgramKeyName;
    const placement::Policy policy = options.policy.value_or(tree_.inherited_policy(path));
    file.losses = policy.parity_shards();
    ProgramTree after = tree_;
    after.entries[path] = file;
    nodes::MemorySource source(file.bytes);
    const int64_t began = program_.now();
    if (!co_await program_.change(prediction, std::move(after), path,
                                  ignore_answer(client_.put(path, source, options))))
      co_return;
    const ProgramEntry& made = *tree_.find(path);
    if (made.stored.policy != policy && !tree_.is_converting(path))
      program_.report(Oracle::kFileRules, path + " did not get the policy " + policy.text());
    if (!file.modified) program_.check_date(path, *made.modified, began);
  }

  // Once a block was known, the client asks for several at once. Such a file would make every copy
  // of the model slow, so it stays outside the program's tree.
  ProgramCall put_equal_blocks(std::string directory) {
    const std::string block(make_bytes(limits::kMiB, random_.next()).text());
    const std::string bytes = block + block + block + program_.any_bytes() + '!';
    CO_TRY_VOID(co_await client_.make_directory(directory, true, program_.any_policy()));
    CO_TRY_VOID(co_await client_.set_layout(
        directory, {.block_bytes = block.size(), .content_mode = metadata::ContentMode::kDedup},
        false));
    nodes::MemorySource source(bytes);
    CO_TRY_VOID(co_await client_.put(directory + "/file", source, {}));
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await client_.get(directory + "/file", sink, {}));
    if (sink.bytes != bytes)
      program_.report(Oracle::kFileRules, "a file of equal blocks is read with other bytes");
    co_return Result<void>();
  }

  Task<> copy() {
    metadata::Copy copy{.from = program_.any_file(), .to = program_.any_target()};
    const ProgramEntry* source = tree_.find(copy.from);
    const ProgramEntry* old = tree_.find(copy.to);
    if (!tree_.has_file(copy.from) || (old != nullptr && old->inode == source->inode)) co_return;
    Prediction prediction{fmt::format("copy of {} to {}", copy.from, copy.to)};
    const nodes::PutTarget target = generate_conditions(prediction, copy.to);
    if (!target.overwrite) copy.condition = metadata::PublishCondition::kIfAbsent;
    if (target.version) copy.condition = metadata::PublishCondition::kIfVersion;
    copy.version = target.version.value_or(metadata::FileVersion());
    if (source->modified && !source->was_linked && random_.chance(1, 4))
      copy.from_version = source->stored.version;
    const ProgramEntry& rights = tree_.has_file(copy.to) ? *old : *source;
    ProgramEntry file{ProgramEntry::Kind::kFile, source->bytes, rights.attributes};
    file.attributes.labels = source->attributes.labels;
    file.attributes.accessed.reset();
    file.derives_rights = rights.has_special_rights() || source->has_special_rights();
    file.is_encrypted = source->is_encrypted;
    prediction.may_fail_if(tree_.encrypts(copy.to) && !file.is_encrypted, Code::kPrecondition);
    file.was_restored = source->was_restored;
    file.losses = tree_.inherited_policy(copy.to).parity_shards();
    if (random_.chance(1, 4)) copy.attributes = generate_attributes(file);
    ProgramTree after = tree_;
    after.entries[copy.to] = file;
    co_await program_.change(prediction, std::move(after), copy.to,
                             ignore_answer(client_.copy(copy)));
  }

  // The tree in which the file at `path` has these bytes.
  ProgramTree with_bytes(const std::string& path, std::string bytes) const {
    ProgramEntry file = *tree_.find(path);
    file.bytes = std::move(bytes);
    file.modified.reset();
    file.unsealed_bytes = 0;
    file.hole_bytes.reset();
    file.derives_rights = file.has_special_rights();
    program_.written.insert(file.inode);
    ProgramTree after = tree_;
    after.update(file);
    return after;
  }

  ProgramCall send_record(std::string path, std::string record) {
    nodes::AppendOptions options{.create = random_.chance(1, 2)};
    if (random_.chance(1, 4)) options.policy = program_.any_policy();  // only for a new file
    CO_TRY(file, co_await client_.open_append(path, options));
    CO_TRY_VOID(co_await file->append(Buffer::take(std::move(record))));
    co_return Result<void>();
  }

  Task<bool> seal(std::string path) {
    return program_.insist(
        [this, path] { return client_.close_appends(tree_.find(path)->stored.file); });
  }

  ProgramCall seal_if_made(std::string path) {
    const auto found = co_await client_.attributes(path);
    if (!found && found.error().is(Code::kNotFound)) co_return Result<void>();
    CO_TRY_VOID(found);
    co_return co_await client_.close_appends({found->home, found->id});
  }

  // An appender makes a missing file, with the attributes of its options.
  Task<> create_log() {
    const std::string path = program_.any_target();
    if (tree_.entries.contains(path) || !tree_.has_directory(directory_above(path)) ||
        tree_.encrypts(path))
      co_return;
    Prediction prediction{"creation of the log " + path};
    for (const ProgramEntry* above : tree_.above(path))
      prediction.may_fail_if(above->settings.quota != metadata::Quota(), Code::kNoSpace);
    ProgramTree after = tree_;
    ProgramEntry& file = after.entries[path] = {.kind = ProgramEntry::Kind::kFile};
    const nodes::AppendOptions options{.attributes = generate_attributes(file)};
    file.derives_rights = file.attributes.mode > 0777;  // a writer clears the set-ID bits
    file.losses = tree_.inherited_policy(path).parity_shards();
    const CallEnd end =
        co_await program_.attempt(prediction, ignore_answer(client_.open_append(path, options)));
    if (co_await program_.insist([&] { return seal_if_made(path); }))
      co_await program_.conclude(prediction, std::move(after), path, end);
  }

  // A record of unknown outcome may show up until its block is sealed.
  Task<> append() {
    const std::string path = program_.any_file();
    for (uint64_t left = random_.chance(1, 5) ? 5 : 1; left > 0 && tree_.has_file(path); --left) {
      const ProgramEntry old = *tree_.find(path);
      const std::string record = program_.any_bytes().substr(0, 2000) + '\n';
      Prediction prediction{fmt::format("append of {} bytes to {}", record.size(), path)};
      prediction.may_fail_if(old.was_linked || old.stored.in_pieces || meets_encryption(path),
                             Code::kPrecondition);
      for (auto above = directory_above(path); !above.empty(); above = directory_above(above))
        prediction.may_fail_if(tree_.use(above).bytes_max + record.size() >
                                   tree_.find(above)->settings.quota.bytes.value_or(UINT64_MAX),
                               Code::kNoSpace);
      const CallEnd end = co_await program_.attempt(prediction, send_record(path, record));
      ProgramTree found;
      if ((end != CallEnd::kDone || left > 1) && !co_await seal(path)) co_return;
      if (end == CallEnd::kInDoubt &&
          !co_await program_.insist([&] { return program_.read(path, 0, found); }))
        co_return;
      const bool is_stored =
          end == CallEnd::kInDoubt ? found.entries[path].bytes != old.bytes : end == CallEnd::kDone;
      tree_ = with_bytes(path, is_stored ? old.bytes + record : old.bytes);
      if (!co_await program_.compare("after the " + prediction.text, tree_, path)) co_return;
    }
  }

  Task<> truncate() {
    const std::string path = program_.any_file();
    if (!tree_.has_file(path)) co_return;
    const std::string bytes = tree_.find(path)->bytes;
    const uint64_t length = random_.chance(1, 8) ? 0 : random_.below(bytes.size() + 2);
    Prediction prediction{fmt::format("truncation of {} to {}", path, length)};
    prediction.fails_if(length > bytes.size(), Code::kInvalid);
    ProgramTree after = with_bytes(path, bytes.substr(0, length));
    co_await program_.change(prediction, std::move(after), path,
                             ignore_answer(client_.truncate(path, length)));
  }

  Task<> concatenate() {
    const std::string path = program_.any_file(), tail = program_.any_file();
    if (!tree_.has_file(path) || !tree_.has_file(tail) || path == tail) co_return;
    const ProgramEntry first = *tree_.find(path), second = *tree_.find(tail);
    Prediction prediction{fmt::format("concatenation of {} and {}", path, tail)};
    const auto at = first.bytes.size() + (random_.chance(1, 8) ? 1 : 0);
    prediction.fails_if(at != first.bytes.size(), Code::kPrecondition);
    const uint32_t demanded = tree_.inherited_policy(path).parity_shards();
    prediction.may_fail_if(
        second.losses < demanded || meets_encryption(path) || second.is_encrypted,
        Code::kPrecondition);
    for (const ProgramEntry* file : {&first, &second})
      prediction.may_fail_if(
          file->was_linked || file->stored.in_pieces || file->stored.has_inline_bytes,
          {Code::kPrecondition, Code::kTooLarge});
    ProgramTree after = with_bytes(path, first.bytes + second.bytes);
    after.entries[path].losses = std::min(first.losses, std::max(second.losses, demanded));
    after.entries[path].is_encrypted &= !first.bytes.empty();
    program_.written.insert(second.inode);
    after.remove(tail);
    co_await program_.change(prediction, std::move(after), path,
                             ignore_answer(client_.concatenate(path, std::vector(1, tail), at)));
  }

  ProgramCall write_in_place(metadata::WriteInode write, std::string payload) {
    if (payload.empty()) co_return co_await program_.execute(write);
    const nodes::PutParts parts = client_.put_parts();
    nodes::MemorySource source(payload);
    const nodes::StoreOptions options{.size = payload.size()};
    nodes::StagedBytes staged(parts, source, options);
    const metadata::StartUpload start{.for_file = write.inode};
    CO_TRY(reply, co_await parts.session.execute(start));
    const auto* started = std::get_if<metadata::UploadStarted>(&reply.value);
    if (started == nullptr) co_return fail(Code::kInvalid, "the upload was refused");
    CO_TRY(uploaded, co_await staged.upload(*started, std::nullopt));
    write.bytes->upload = started->file;
    CO_TRY_VOID(co_await program_.execute(write));
    uploaded.lease->hand_over();
    co_return Result<void>();
  }

  // Many ranges move the file's pieces into spans, and split its copy from a snapshot into parts.
  Task<> overwrite() {
    const std::string path = program_.any_file();
    if (!tree_.has_file(path) || !co_await seal(path)) co_return;
    std::string bytes = tree_.find(path)->bytes, payload;
    metadata::WriteInode write{.inode = {tree_.find(path)->stored.file, {}, {path}}};
    metadata::ContentChange& change = write.bytes.emplace();
    if (random_.chance(1, 4)) bytes.resize(change.length.emplace(random_.below(16'000)));
    if (!bytes.empty() && random_.chance(1, 3)) {
      const uint64_t offset = random_.below(bytes.size());
      change.hole = {offset, random_.between(1, bytes.size() - offset)};
      bytes.replace(offset, change.hole->length, change.hole->length, '\0');
    }
    uint64_t ranges = random_.chance(1, 12) ? random_.between(35, 170) : random_.below(5);
    if (meets_encryption(path)) ranges = 0;
    const uint64_t spread = random_.chance(1, 2) ? 4000 : 30'000;
    for (uint64_t end = 0; change.ranges.size() < ranges; end = change.ranges.back().end()) {
      const uint64_t offset = end + random_.below(spread / ranges);
      const std::string part = (program_.any_bytes() + '!').substr(0, 4000 / ranges);
      change.ranges.push_back({offset, part.size()});
      bytes.resize(std::max(bytes.size(), offset + part.size()));
      bytes.replace(offset, part.size(), part);
      payload += part;
    }
    // Like `rsync --inplace`, some writers put the old time back.
    if (random_.chance(1, 2)) write.change.modified = tree_.find(path)->modified;
    Prediction prediction{fmt::format("write of {} ranges into {}", ranges, path)};
    prediction.may_fail_if(tree_.encrypts(path) && !tree_.find(path)->is_encrypted,
                           Code::kPrecondition);
    // Another name of the file may be in an encrypted directory, even in the trash.
    prediction.may_fail_if(ranges > 0 && program_.has_encryption && tree_.find(path)->was_linked,
                           Code::kPrecondition);
    ProgramTree after = with_bytes(path, bytes);
    co_await program_.change(prediction, std::move(after), path, write_in_place(write, payload));
  }

  Program& program_;
  nodes::Client& client_ = program_.client;
  ProgramTree& tree_ = program_.tree;
  Random& random_ = program_.random;
  const metadata::InodeAttributes usual_attributes_ = program_.any_attributes(false);
};

}  // namespace

std::unique_ptr<StepFamily> file_steps(Program& program) {
  return std::make_unique<FileSteps>(program);
}

}  // namespace dogfs::sim
