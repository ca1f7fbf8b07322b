#include "sim/run/workloads/mixed/actor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sim/check/mixed/oracles.h"

namespace dogfs::sim::mixed {
namespace {

constexpr uint64_t kNewRecordsMax = 4;
constexpr size_t kHeldFilesMax = 3;
constexpr int kRacingReadsMax = 8;
constexpr int kAuditAttemptsMax = 20;
constexpr uint16_t kChmodModes[] = {0600, 0640, 0755};

struct ActionWeights {
  Action action;
  uint32_t native, gateway, mount;

  uint32_t of(ClientKind via) const {
    if (via == ClientKind::kMount) return mount;
    return via == ClientKind::kNative ? native : gateway;
  }
};
constexpr ActionWeights kActionWeights[] = {
    {Action::kRead, 2, 5, 2},      {Action::kReadVersion, 0, 2, 0},
    {Action::kStat, 5, 0, 1},      {Action::kPut, 3, 5, 0},
    {Action::kMultipart, 0, 1, 0}, {Action::kRestoreVersion, 0, 1, 0},
    {Action::kCopy, 4, 3, 0},      {Action::kAppend, 1, 0, 1},
    {Action::kWrite, 0, 0, 4},     {Action::kTruncate, 0, 0, 1},
    {Action::kCopyRange, 0, 0, 3}, {Action::kRename, 2, 1, 1},
    {Action::kLink, 0, 0, 3},      {Action::kRestore, 2, 1, 0},
    {Action::kRemove, 2, 2, 2},    {Action::kDeleteVersion, 0, 1, 0},
    {Action::kChmod, 2, 0, 1}};

constexpr ExpectedCodes kModelledRefusals{Code::kNotFound, Code::kExists, Code::kPrecondition,
                                          Code::kDenied};

// Whether the version is immutable. Any other might be the current version when a request arrives.
bool is_fixed_version(const InventoryItem& item) {
  return item.version != kUnversioned && !item.appending && (item.noncurrent || item.retained);
}

ClientKind gateway_protocol(const JournalStep& step, Random& random) {
  if (!step.version.empty() || step.action == Action::kMultipart) return ClientKind::kS3;
  const bool needs_rest =
      !is_in_bucket(step.path) || !is_in_bucket(step.source) || step.action == Action::kRename;
  return needs_rest || random.chance(1, 4) ? ClientKind::kRest : ClientKind::kS3;
}

std::string_view sample_kind(const JournalStep& step) {
  const bool reads = step.action <= Action::kReadVersion;
  if (step.via == ClientKind::kNative) {
    if (step.action == Action::kRestore) return "rename";
    if (step.action == Action::kChmod) return "attributes";
    return reads ? "get" : name_of(step.action);
  }
  if (reads) return step.via == ClientKind::kMount ? "mount_read" : "s3_get";
  if (step.via != ClientKind::kMount) return step.action == Action::kPut ? "s3_put" : "s3_other";
  if (step.action == Action::kOpen || step.action == Action::kCreate) return "mount_open";
  return step.records.empty() ? "mount_other" : "mount_write";
}

Sample::End sample_end(const JournalStep& step) {
  if (step.is_done()) return Sample::End::kDone;
  if (step.ending < StepOutcome::kFailed) return Sample::End::kDeclined;
  return step.is_open() && step.changes() ? Sample::End::kUnknown : Sample::End::kRefused;
}

}  // namespace

Actor::Actor(Env& env, Workspaces& workspaces, OperationLog* operations, std::string name,
             ClientKind via, std::unique_ptr<Interface> interface)
    : env_(env),
      workspaces_(workspaces),
      operations_(operations),
      name_(std::move(name)),
      via_(via),
      interface_(std::move(interface)),
      random_(env.random().fork("mixed")) {}

Task<const JournalStep*> Actor::perform(JournalStep planned) {
  planned.client = name_;
  planned.via = via_ == ClientKind::kS3 ? gateway_protocol(planned, random_) : via_;
  Journal& journal = workspace_->journal;
  JournalStep& step =
      journal.begin(std::move(planned), workspaces_.now(), workspaces_.inventory_of(*workspace_));
  const std::string text = fmt::format("{} {}", name_of(step.action), step.path);
  const size_t reported =
      operations_ == nullptr
          ? 0
          : operations_->begin(
                {name_, sample_kind(step), step.changes() && step.action != Action::kCreate, text});
  co_await interface_->perform(*workspace_, step);
  if (operations_ != nullptr) operations_->end(reported, sample_end(step), step.error);
  journal.end(step, workspaces_.now(), workspaces_.inventory_of(*workspace_));
  if (step.failure && !step.failure->is(ErrorReason::kChangedMeanwhile) &&
      !is_put_during_encryption_change(journal, step))
    workspaces_.errors.judge(text, step.began, *step.failure, kModelledRefusals,
                             {.gateway = sample_kind(step).starts_with("s3_")});
  in_outage_ = step.ending >= StepOutcome::kFailed;
  if (in_outage_ && step.changes()) failed_paths_.emplace_back(workspace_, step.path);
  env_.log().info("{}, in {} ms", describe(step), to_ms(step.ended - step.began));
  co_return &step;
}

Action Actor::random_action() {
  uint64_t total = 0;
  for (const ActionWeights& weights : kActionWeights) total += weights.of(via_);
  const ActionWeights* chosen = kActionWeights;
  for (uint64_t left = random_.below(total); left >= chosen->of(via_); ++chosen)
    left -= chosen->of(via_);
  return chosen->action;
}

std::string Actor::any_path(bool taken, const std::string& except) {
  for (;;) {
    const std::string& path = pick(workspace_->paths, random_);
    const bool fits = (workspace_->latest().current(path) != nullptr) == taken;
    if (path != except && (fits || random_.chance(1, 16))) return path;
  }
}

// In an outage the client only reads, since a change of unknown outcome makes its paths unusable.
Task<> Actor::take_turn() {
  if (!held_.empty() && !in_outage_) co_await use_held_file();
  std::vector<Workspace*> choices = workspaces_.in_use();
  if (choices.empty()) co_return;
  workspace_ = pick(choices, random_);
  if (in_outage_) co_return co_await look(Action::kRead, any_path(true));
  if (workspace_->change_in_flight() != nullptr && random_.chance(1, 2)) co_return co_await race();
  std::erase_if(choices, [](const Workspace* each) { return each->change_in_flight() != nullptr; });
  if (choices.empty()) co_return;
  workspace_ = pick(choices, random_);
  const Action action = random_action();
  const bool may_create = action >= Action::kPut && action <= Action::kRename;
  co_await act(action, any_path(!may_create || random_.chance(1, 2)));
}

// Provokes a race by acting on the path that another client is changing.
Task<> Actor::race() {
  const JournalStep* rival = workspace_->change_in_flight();
  if (via_ != ClientKind::kS3 || random_.chance(1, 3))
    co_return co_await act(random_action(), rival->path);
  for (int i = 0; i < kRacingReadsMax && rival != nullptr && !in_outage_; ++i) {
    co_await look(Action::kRead, rival->path);
    rival = workspace_->change_in_flight();
  }
}

Task<> Actor::act(Action action, std::string path) {
  JournalStep step{.action = action, .path = path};
  switch (action) {
    case Action::kRead:
    case Action::kStat: co_return co_await look(action, path);
    case Action::kReadVersion:
    case Action::kRestoreVersion:
    case Action::kDeleteVersion: co_return co_await use_version(action);
    case Action::kRestore: co_return co_await restore(any_path(false));
    case Action::kLink: co_return co_await link();
    case Action::kCopy:
    case Action::kRename: step.source = any_path(true, path); break;
    case Action::kRemove: break;
    case Action::kMultipart:
    case Action::kPut:
      if (!is_in_bucket(path)) step.action = Action::kPut;
      step.records = workspace_->new_records(random_.between(1, kNewRecordsMax));
      break;
    default:
      if (via_ == ClientKind::kMount) co_return co_await write_file(action, path);
  }
  if (action == Action::kAppend) step.records = workspace_->new_records(1);
  if (action == Action::kChmod) {
    step.mode = pick(kChmodModes, random_);
    step.owner = random_.chance(1, 2) ? "#2001" : "#2002";
  }
  co_await perform(std::move(step));
}

Task<> Actor::look(Action action, std::string path) {
  if (via_ != ClientKind::kMount) {
    co_await perform({.action = action, .path = path});
    co_return;
  }
  const JournalStep* opening = co_await perform({.action = Action::kOpen, .path = path});
  if (!opening->is_done()) co_return;
  co_await perform({.action = action, .path = path, .handle = opening->number});
  co_await interface_->close(opening);
}

Task<> Actor::use_version(Action action) {
  std::vector<InventoryItem> versions = workspace_->latest().items;
  std::erase_if(versions, [&](const InventoryItem& item) {
    if (action == Action::kDeleteVersion) return !is_fixed_version(item);
    return !item.noncurrent || (action == Action::kRestoreVersion && !is_fixed_version(item));
  });
  if (versions.empty()) co_return co_await look(Action::kRead, any_path(true));
  const InventoryItem& item = pick(versions, random_);
  const JournalStep* read = co_await perform(
      {.action = Action::kReadVersion, .path = item.path, .version = item.version});
  if (action == Action::kReadVersion || !read->is_done()) co_return;
  co_await perform(
      {.action = action, .path = item.path, .version = item.version, .records = read->records});
}

// Restores a file from the trash, but only after a race-free removal, which the model can identify.
Task<> Actor::restore(std::string path) {
  for (const JournalStep& removal : workspace_->journal.steps) {
    if (removal.action != Action::kRemove || !removal.is_done() || !removal.is_isolated()) continue;
    const InventoryItem* removed = removal.before->current(removal.path);
    const InventoryItem* kept =
        removed == nullptr ? nullptr : workspace_->latest().in_trash(removed->file);
    if (kept == nullptr) continue;
    co_await perform(
        {.action = Action::kRestore, .path = path, .source = kept->path, .origin = removal.number});
    co_return;
  }
}

// Creates a hard link. Half of the time it then removes the old name, like `ln` and `rm`.
Task<> Actor::link() {
  std::string source = any_path(true);
  std::string path = any_path(false, source);
  while (bucket_of(source) != bucket_of(path) && !random_.chance(1, 16)) {
    source = any_path(true);
    path = any_path(false, source);
  }
  const JournalStep* opening = co_await perform({.action = Action::kOpen, .path = source});
  if (!opening->is_done()) co_return;
  const JournalStep* made = co_await perform(
      {.action = Action::kLink, .path = path, .source = source, .origin = opening->number});
  co_await interface_->close(opening);
  if (made->is_done() && random_.chance(1, 2))
    co_await perform({.action = Action::kRemove, .path = source});
}

Task<> Actor::write_file(Action action, std::string path) {
  const JournalStep* opening = co_await perform(
      {.action = Action::kCreate, .path = path, .appends = action == Action::kAppend});
  if (!opening->is_done()) co_return;
  bool works = co_await change_open_file(action, opening);
  while (works && random_.chance(1, 3)) works = co_await change_open_file(Action::kWrite, opening);
  if (!works || held_.size() == kHeldFilesMax || random_.chance(1, 2))
    co_return co_await interface_->close(opening);
  held_.push_back(
      {workspace_, opening, workspaces_.now() + std::chrono::milliseconds(random_.below(4000))});
}

// Changes an open file. A failure closes all held files, whose descriptors would report it again.
Task<bool> Actor::change_open_file(Action action, const JournalStep* opening) {
  JournalStep step{.action = opening->appends ? Action::kAppend : action,
                   .path = opening->path,
                   .handle = opening->number};
  const JournalStep* source = nullptr;
  if (action == Action::kCopyRange) {
    source = co_await perform({.action = Action::kOpen, .path = any_path(true, step.path)});
    if (!source->is_done()) co_return false;
    step.source = source->path;
    step.origin = source->number;
    step.count = random_.between(1, kNewRecordsMax);
  }
  if (action == Action::kTruncate) step.count = random_.below(kNewRecordsMax);
  if (action == Action::kChmod) step.mode = pick(kChmodModes, random_);
  if (action == Action::kWrite || action == Action::kAppend)
    step.records = workspace_->new_records(random_.between(1, 2));
  if ((step.action == Action::kWrite || source != nullptr) && random_.chance(1, 2))
    step.offset = random_.below(kNewRecordsMax);
  const bool done = (co_await perform(std::move(step)))->is_done();
  if (source != nullptr) co_await interface_->close(source);
  if (!done) co_await close_files();
  co_return done;
}

Task<> Actor::use_held_file() {
  std::swap(held_[random_.below(held_.size())], held_.back());
  const HeldFile file = held_.back();
  workspace_ = file.workspace;
  if (workspaces_.now() >= file.until) {
    held_.pop_back();
    co_return co_await interface_->close(file.opening);
  }
  if (!random_.chance(1, 4)) co_return;
  if (co_await change_open_file(Action::kWrite, file.opening))
    ++workspaces_.tally["mixed_held_writes"];
}

Task<> Actor::close_files() {
  for (const HeldFile& file : std::exchange(held_, {})) co_await interface_->close(file.opening);
}

Task<> Actor::look_after_errors() {
  for (const auto& [workspace, path] : std::exchange(failed_paths_, {})) {
    workspace_ = workspace;
    co_await look(Action::kRead, path);
    if (in_outage_) co_return;
    ++workspaces_.tally["mixed_looks_after_errors"];
  }
}

Task<> Actor::insist(JournalStep step) {
  for (int attempt = 1;; ++attempt) {
    step.is_last_attempt = attempt == kAuditAttemptsMax;
    co_await perform(step);
    if (!in_outage_ || step.is_last_attempt) co_return;
    co_await env_.sleep(500ms);
  }
}

Task<> Actor::audit(Workspace& workspace) {
  workspace_ = &workspace;
  for (const std::string& path : workspace.paths) co_await insist({.path = path});
  for (const InventoryItem& item : workspace.latest().items) {
    JournalStep step{.action = Action::kReadVersion, .path = item.path, .version = item.version};
    if (item.noncurrent) co_await insist(step);
    step.action = Action::kDeleteVersion;
    if (item.retained && is_fixed_version(item)) co_await perform(step);
  }
}

}  // namespace dogfs::sim::mixed
