// The steps of a second client, which belongs to an ordinary user. The generated program renames,
// removes and reconfigures the parents of this client's files while they are open.

#include <algorithm>
#include <set>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/posix/acl.h"
#include "nodes/client/events/event_feed.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "sim/run/workloads/programs/program.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kNeighboursEventsMax = 64;

bool denies_neighbour(const metadata::InodeAttributes& attributes, bool is_file) {
  return !grants_rights(attributes, attributes.mode.value_or(0777), program_neighbour(),
                        is_file ? 4 : 1);
}

class NeighbourSteps final : public StepFamily, nodes::ByteSource {
 public:
  explicit NeighbourSteps(Program& program) : program_(program) {
    program.add_step(2, [this] { return put_slowly(); });
    program.add_step(2, [this] { return read_slowly(); });
    if (program.random.chance(1, 2)) program.add_step(2, [this] { return watch(); });
  }

 private:
  // The put pauses before its end.
  Task<Result<Buffer>> read(size_t max) override {
    if (unsent_.empty() && std::exchange(pauses_, false)) co_await program_.make_changes();
    const Buffer piece = unsent_.slice(0, std::min(max, unsent_.size()));
    unsent_ = unsent_.suffix(piece.size());
    co_return piece;
  }

  // A directory that has become encrypted during the pause denies the plain bytes.
  ProgramCall put(std::string path, nodes::PutOptions options) {
    const bool was_plain = !tree_.encrypts(path);
    const auto done = co_await client_.put(path, *this, std::move(options));
    if (done) co_return Result<void>();
    const bool is_overtaken =
        done.error().is(ErrorReason::kNeedsEncryption) && was_plain && tree_.encrypts(path);
    co_return fail(is_overtaken ? done.error().as(Code::kDenied) : done.error());
  }

  Task<> put_slowly() {
    const std::string path = program_.any_target();
    const ProgramEntry file{.kind = ProgramEntry::Kind::kFile,
                            .bytes = program_.any_bytes(),
                            .attributes = {.owner = "eve", .group = "staff", .mode = 0640}};
    program_.recent = {path, directory_above(path)};
    unsent_ = Buffer::copy(file.bytes);
    pauses_ = true;
    Prediction prediction{"neighbour's put to " + path, kPathConflicts, false, true};
    prediction.refusals.add({Code::kDenied, Code::kNoSpace});
    const nodes::PutOptions options{.attributes = file.attributes, .pack = false};
    const CallEnd end = co_await program_.attempt(prediction, put(path, options));
    ProgramTree after = tree_;
    after.entries[path] = file;
    co_await program_.conclude(prediction, std::move(after), path, end);
  }

  // A held file stays readable, whatever happens to its name and its parents. Only its own mode and
  // ACL are checked again, if the client has to locate bytes.
  Task<> read_slowly() {
    const std::string path = program_.any_file();
    if (!tree_.has_file(path) || !tree_.find(path)->modified) co_return;
    const ProgramEntry file = *tree_.find(path);
    co_await check_neighbours_read(program_, tree_, path, 0);
    const auto opened = co_await program_.run.errors.watch(
        "the neighbour's open", client_.open(path, {.hold = true}), Code::kDenied);
    if (!opened) co_return;
    program_.recent = {path, directory_above(path)};
    program_.written.erase(file.inode);
    program_.last_attributes[file.inode] = file.attributes;
    co_await program_.make_changes();
    if (program_.written.contains(file.inode)) co_return;
    ExpectedCodes refusals;
    if (denies_neighbour(program_.last_attributes.at(file.inode), true))
      refusals.add(Code::kDenied);
    nodes::MemorySink sink;
    if (co_await program_.run.errors.watch("the neighbour's read",
                                           (*opened)->read(0, file.bytes.size(), sink), refusals) &&
        sink.bytes != file.bytes)
      program_.report(Oracle::kDurability, "the open file " + path + " has other bytes");
  }

  // Each name in an event must lie in a directory that the neighbour may list, if it still exists.
  ProgramCall compare_feed_with_listings() {
    nodes::EventFeed feed(client_, program_.top.substr(1), "");
    CO_TRY_VOID(co_await feed.open(std::string(nodes::kStartCursor), false));
    CO_TRY(events, co_await feed.read(false));
    std::set<std::string> directories;
    for (const nodes::FeedEvent& event : events)
      for (size_t end = event.key.find('/'); end < event.key.size() - 1;
           end = event.key.find('/', end + 1))
        directories.insert(program_.top + '/' + event.key.substr(0, end));
    for (const std::string& directory : directories)
      if (const auto listed = co_await client_.list(directory, "", 1);
          !listed && listed.error().is(Code::kDenied))
        program_.report(Oracle::kFileRules, "the neighbour's watch shows a name in " + directory);
    ++program_.tally["neighbour_watches"];
    co_return Result<void>();
  }

  Task<> watch() {
    if (program_.cluster_version < metadata::kEventsVersion) co_return;
    const metadata::WatchBucket begin{.path = program_.top, .events_max = kNeighboursEventsMax};
    if (!co_await program_.insist([&] { return program_.execute(begin); })) co_return;
    co_await program_.make_changes();
    Prediction prediction{"neighbour's watch", Code::kDenied};
    co_await program_.attempt(prediction, compare_feed_with_listings());
  }

  Program& program_;
  nodes::Client& client_ = *program_.neighbour;
  ProgramTree& tree_ = program_.tree;
  Buffer unsent_;
  bool pauses_ = false;
};

}  // namespace

metadata::Asker program_neighbour() { return {"eve", {"staff"}}; }

Task<> check_neighbours_read(Program& program, ProgramTree& tree, std::string path,
                             metadata::SnapshotNumber snapshot) {
  if (!program.neighbour || !tree.has_file(path)) co_return;
  const auto denies = [](const ProgramEntry* entry) {
    return denies_neighbour(entry->attributes, entry->is_file());
  };
  Prediction prediction{fmt::format("neighbour's read of {} in snapshot {}", path, snapshot)};
  prediction.fails_if(denies(tree.find(path)) || std::ranges::any_of(tree.above(path), denies),
                      Code::kDenied);
  const auto past = snapshot == 0 ? nullptr : program.neighbour->at_snapshot(snapshot);
  nodes::Client& reader = past ? *past : *program.neighbour;
  nodes::MemorySink sink;
  const CallEnd end =
      co_await program.attempt(prediction, ignore_answer(reader.get(path, sink, {})));
  if (end == CallEnd::kDone && sink.bytes != tree.find(path)->bytes)
    program.report(Oracle::kDurability, "the " + prediction.text + " gives other bytes");
}

std::unique_ptr<StepFamily> neighbour_steps(Program& program) {
  return std::make_unique<NeighbourSteps>(program);
}

}  // namespace dogfs::sim
