// The simulated kernel's mounting, and its system calls on names and attributes.

#include "sim/run/workloads/mounts/kernel.h"

#include <algorithm>
#include <cerrno>
#include <tuple>

#include "core/base/check.h"
#include "core/env/alarm.h"
#include "nodes/client/read/read_path.h"

namespace dogfs::sim::posix {
namespace {

// Small, so that a listing takes several requests.
constexpr size_t kEntriesPerRequest = 4;
constexpr Duration kAttachPause = 1s;

mount::MountOptions with_handover(mount::MountOptions options, mount::Handover* handover,
                                  mount::JournalPage* journal) {
  handover->journal = {journal, mount::WriteJournal::pages_for(options)};
  options.handover = handover;
  return options;
}

std::unique_ptr<nodes::Client> client_of_worker(Env& env, const KernelTraits& traits) {
  return traits.own_client ? std::make_unique<nodes::Client>(env, *traits.own_client) : nullptr;
}

Task<> store_outcome_of(SystemCall<> call, mount::ErrnoResult<>* outcome) {
  *outcome = co_await std::move(call);
}

}  // namespace

Kernel::Kernel(Env& env, nodes::Client& client, mount::MountOptions options, KernelTraits traits)
    : env_(env),
      client_(client),
      traits_(std::move(traits)),
      own_client_(client_of_worker(env, traits_)),
      handover_(std::make_unique_for_overwrite<mount::Handover>()),
      journal_(std::make_unique_for_overwrite<mount::JournalPage[]>(
          mount::WriteJournal::pages_for(options))),
      options_(with_handover(std::move(options), handover_.get(), journal_.get())),
      files_(env, this->client(), *this, accounts_, options_),
      root_(std::make_shared<KernelInode>(env, mount::kRootNode)),
      inodes_{{mount::kRootNode, root_}} {}

Task<Result<void>> Kernel::serve(std::function<Task<>()> work) {
  if (!own_client_) CO_TRY_VOID(co_await files_.attach());
  co_await nursery(env_, [&](Nursery& mounted) {
    mounted.spawn(run_workers());
    return nursery(env_, [&](Nursery& releases) { return run_mounted(releases, work); });
  });
  co_return Result<void>();
}

Task<> Kernel::run_mounted(Nursery& releases, std::function<Task<>()> work) {
  releases_ = &releases;
  co_await env_.sleep(1ms);  // lets FileSystem::run() start
  if (own_client_) co_await take_over();
  co_await work();
  co_await releases.join();
  std::ignore = co_await files_.detach();
}

Task<> Kernel::run_worker(Nursery& children) {
  if (own_client_) children.spawn(own_client_->run());
  CancelScope worker(env_);
  worker_ = &worker;
  co_await worker.run(files_.run());
  while (!std::ranges::all_of(requests_, [](const auto& request) { return request.expired(); }))
    co_await env_.sleep(1us);
}

Task<> Kernel::run_workers() {
  for (;;) {
    co_await nursery(env_, [this](Nursery& children) { return run_worker(children); });
    options_.takes_over = true;
    std::destroy_at(&files_);
    own_client_ = client_of_worker(env_, traits_);
    std::construct_at(&files_, env_, client(), static_cast<KernelCaches&>(*this), accounts_,
                      options_);
    worker_state_ = WorkerState::kTakingOver;
    worker_changed_.notify();
  }
}

Task<bool> Kernel::run_until_crash(Task<> request) {
  const auto scope = std::make_shared<CancelScope>(env_);
  std::erase_if(requests_, [](const auto& known) { return known.expired(); });
  requests_.emplace_back(scope);
  co_await scope->run(std::move(request));
  co_return worker_state_ == WorkerState::kServing;
}

Task<> Kernel::flush_until_crash(Descriptor file) {
  mount::ErrnoResult<> ignored;
  co_await run_until_crash(store_outcome_of(flush(std::move(file)), &ignored));
}

Task<> Kernel::flush_in_background(Descriptor file) {
  releases_->spawn(flush_until_crash(std::move(file)));
  co_await env_.sleep(1us);
}

// The pages that were being read or written fail with the worker.
void Kernel::crash() {
  worker_state_ = WorkerState::kDying;
  // A killed process gives up no upload. That request would confirm the answers to earlier ones.
  if (own_client_) own_client_->read_path().background = nullptr;
  worker_->cancel();
  for (const auto& request : requests_)
    if (const auto scope = request.lock()) scope->cancel();
  for (const auto& [number, node] : inodes_) {
    node->reads.clear();
    node->dirty_pages.clear();
  }
  worker_changed_.notify();
}

// Reloads all known inodes at once. A real FUSE worker reloads each at its first request.
Task<> Kernel::take_over() {
  while (worker_state_ == WorkerState::kDying) co_await worker_changed_.wait();
  while (!co_await files_.attach()) co_await env_.sleep(kAttachPause);
  const auto known = inodes_;
  for (const auto& [number, node] : known)
    while (traits_.recalls_inodes && !co_await files_.recall(number))
      co_await env_.sleep(kAttachPause);
  worker_state_ = WorkerState::kServing;
  worker_changed_.notify();
}

Task<> Kernel::restart_worker() {
  co_await releases_->join();
  crash();
  co_await take_over();
}

SystemCall<> Kernel::crash_during(SystemCall<> call, Duration delay,
                                  std::function<Task<>()> meanwhile) {
  mount::ErrnoResult<> outcome = std::unexpected(ECONNABORTED);
  const Alarm alarm(env_, env_.now() + delay, [this] { crash(); });
  co_await run_until_crash(store_outcome_of(std::move(call), &outcome));
  while (worker_state_ == WorkerState::kServing) co_await worker_changed_.wait();
  if (meanwhile) co_await meanwhile();
  co_await take_over();
  co_return outcome;
}

// Process 0 means any process. It gets a nonzero thread id, since 0 means a hidden thread.
mount::Caller Kernel::caller(uint32_t process) const {
  const uint32_t uid = users_.contains(process) ? users_.at(process) : options_.uid;
  if (traits_.hides_threads) return {uid, uid, 0};
  return {uid, uid, process == 0 ? UINT32_MAX : process};
}

void Kernel::shrink() {
  // A name is in use if more than the table of inodes and the node's names refer to its node.
  for (size_t dropped = 1; dropped > 0;) {
    std::map<mount::NodeNumber, int64_t> users;
    for (auto& [name, dentry] : dentries_) {
      dentry.valid_until = {};
      --users.try_emplace(dentry.node->number, dentry.node.use_count() - 1).first->second;
    }
    dropped = std::erase_if(
        dentries_, [&users](const auto& name) { return users.at(name.second.node->number) == 0; });
  }
  std::erase_if(inodes_, [this](const auto& entry) {
    const Node& node = entry.second;
    if (node.use_count() == 1) files_.forget(node->number, node->lookups);
    return node.use_count() == 1;
  });
}

int64_t Kernel::count_names(const Node& node) const {
  return std::ranges::count_if(dentries_, [&](auto& name) { return name.second.node == node; });
}

void Kernel::evict_if_unused(mount::NodeNumber node, bool keeps_named) {
  const auto found = inodes_.find(node);
  if (found == inodes_.end()) return;
  const Node& inode = found->second;
  if (inode.use_count() > 1 + (keeps_named ? 0 : count_names(inode))) return;
  std::erase_if(dentries_, [&inode](const auto& name) { return name.second.node == inode; });
  files_.forget(node, inode->lookups);
  inodes_.erase(found);
}

Task<bool> Kernel::prune(std::vector<mount::NodeNumber> nodes) {
  if (!traits_.prunes) co_return false;
  for (const mount::NodeNumber node : nodes) evict_if_unused(node, false);
  co_return true;
}

bool Kernel::has_surplus(size_t nodes_max) const {
  return inodes_.size() > 1 + nodes_max && std::ranges::any_of(inodes_, [this](const auto& known) {
           const Node& node = known.second;
           const int64_t names = count_names(node);
           return node.use_count() == 1 + names &&
                  (traits_.prunes || (names > 0 && !node->stat.is_directory));
         });
}

void Kernel::Unlock::operator()(KernelInode* inode) const {
  inode->is_locked = false;
  ++inode->name_version;
  inode->changed.notify();
}

Task<Kernel::Locked> Kernel::lock_inode(Node node) {
  while (node->is_locked) co_await node->changed.wait();
  node->is_locked = true;
  co_return Locked(node.get(), Unlock{node});
}

// Drops cached pages. Like Linux, which locks each page, it waits for the reads in flight.
Task<> Kernel::invalidate(mount::NodeNumber node, uint64_t offset) {
  const auto found = inodes_.find(node);
  if (found == inodes_.end()) co_return;
  const Node inode = found->second;
  outdate_stat(*inode);
  std::ignore = co_await write_dirty_pages(inode, offset);
  drop_pages(*inode, offset);
  const uint64_t now = version_;
  while (!inode->reads.empty() && *inode->reads.begin() < now) co_await inode->changed.wait();
}

Task<> Kernel::forget_name(mount::NodeNumber directory, std::string name) {
  const auto found = inodes_.find(directory);
  if (found == inodes_.end()) co_return;
  const Locked locked = co_await lock_inode(found->second);
  outdate_stat(*locked);
  const auto dentry = dentries_.find({directory, name});
  if (dentry == dentries_.end()) co_return;
  const mount::NodeNumber node = dentry->second.node->number;
  dentries_.erase(dentry);
  evict_if_unused(node, true);
}

void Kernel::expire(mount::NodeNumber directory, const std::string& name) {
  if (const auto found = dentries_.find({directory, name}); found != dentries_.end())
    found->second.valid_until = {};
}

Task<> Kernel::expire_name(mount::NodeNumber directory, std::string name) {
  const auto found = inodes_.find(directory);
  if (found == inodes_.end()) co_return;
  const Locked locked = co_await lock_inode(found->second);
  expire(directory, name);
  outdate_stat(*locked);
}

void Kernel::outdate(mount::NodeNumber node) {
  if (const auto found = inodes_.find(node); found != inodes_.end()) outdate_stat(*found->second);
}

Task<> Kernel::extend(mount::NodeNumber node, uint64_t length) {
  const auto found = inodes_.find(node);
  if (found == inodes_.end() || length <= found->second->stat.length) co_return;
  found->second->stat.length = length;
  outdate_stat(*found->second);
}

void Kernel::outdate_stat(KernelInode& inode) {
  inode.stat_version = ++version_;
  inode.valid_until = {};
}

bool Kernel::take_stat(KernelInode& inode, const mount::Stat& stat, uint64_t asked) {
  if (inode.stat_version > asked) return false;
  if (stat.length != inode.stat.length || stat.modified != inode.stat.modified) drop_pages(inode);
  inode.stat = stat;
  inode.stat_version = ++version_;
  inode.valid_until = env_.now() + stat.valid_for;
  return true;
}

Node Kernel::hold(const mount::KernelEntry& entry, uint64_t asked) {
  Node& node = inodes_[entry.node];
  if (!node) node = std::make_shared<KernelInode>(env_, entry.node);
  ++node->lookups;
  take_stat(*node, entry.stat, asked);
  return node;
}

// Linux has one name for a directory, and moves that name when it finds another.
void Kernel::keep_name(const Node& directory, std::string name, Node node, Duration valid_for) {
  if (node->stat.is_directory) {
    const auto former = dentries_.find(std::exchange(node->only_name, {directory->number, name}));
    if (former != dentries_.end() && former->second.node == node) dentries_.erase(former);
  }
  dentries_[{directory->number, std::move(name)}] = {directory, node, env_.now() + valid_for};
}

void Kernel::drop_name(const Node& directory, const std::string& name) {
  if (const auto dropped = dentries_.extract({directory->number, name}))
    outdate_stat(*dropped.mapped().node);
}

bool Kernel::has_cached(const Node& directory, const std::string& name) const {
  const auto found = dentries_.find({directory->number, name});
  return found != dentries_.end() && env_.now() < found->second.valid_until;
}

SystemCall<Node> Kernel::make(Node directory, std::string name, mount::NewInode inode) {
  const Locked locked = co_await lock_inode(directory);
  const uint64_t asked = version_;
  CO_TRY(entry, co_await files_.make(caller(0), directory->number, name, std::move(inode)));
  Node node = hold(entry, asked);
  keep_name(directory, std::move(name), node, entry.valid_for);
  outdate_stat(*directory);
  co_return node;
}

SystemCall<> Kernel::link(Node node, Node directory, std::string name) {
  const Locked locked = co_await lock_inode(directory);
  const uint64_t asked = version_;
  CO_TRY(entry, co_await files_.link(caller(0), node->number, directory->number, name));
  CHECK(entry.node == node->number, "a link to {} is {}", node->number, entry.node);
  keep_name(directory, std::move(name), hold(entry, asked), entry.valid_for);
  outdate_stat(*directory);
  co_return mount::ErrnoResult<>();
}

SystemCall<> Kernel::remove(Node directory, std::string name, bool is_directory) {
  const Locked locked = co_await lock_inode(directory);
  const auto removed = co_await files_.remove(caller(0), directory->number, name, is_directory);
  if (removed) drop_name(directory, name);
  expire(directory->number, name);
  outdate_stat(*directory);
  co_return removed;
}

Task<std::pair<Kernel::Locked, Kernel::Locked>> Kernel::lock_both(Node one, Node other) {
  if (other->number < one->number) std::swap(one, other);
  std::pair<Locked, Locked> locks;
  locks.first = co_await lock_inode(one);
  if (one != other) locks.second = co_await lock_inode(other);
  co_return locks;
}

SystemCall<> Kernel::rename(Node from, std::string name, Node to, std::string to_name,
                            bool no_replace) {
  const auto locks = co_await lock_both(from, to);
  co_return co_await rename_locked(from, std::move(name), to, std::move(to_name), no_replace);
}

SystemCall<> Kernel::rename_locked(Node from, std::string name, Node to, std::string to_name,
                                   bool no_replace) {
  const auto moved =
      co_await files_.rename(caller(0), from->number, name, to->number, to_name, no_replace);
  expire(from->number, name);
  expire(to->number, to_name);
  if (moved) {
    drop_name(to, to_name);
    if (const auto source = dentries_.find({from->number, name}); source != dentries_.end()) {
      outdate_stat(*source->second.node);
      keep_name(to, to_name, source->second.node, {});
    }
    drop_name(from, name);
  }
  outdate_stat(*from);
  outdate_stat(*to);
  co_return moved;
}

SystemCall<std::map<std::string, mount::Stat>> Kernel::list(Node directory, size_t requests,
                                                            uint64_t seeks_to) {
  // Like opendir("."), which Linux repeats once after ESTALE.
  const Call call = begin_call(0, {mount::ThreadCall::kOther});
  auto opened = co_await files_.open_directory(directory->number);
  for (bool is_retry = false; !opened; is_retry = true) {
    const int error = files_.end_call(call.caller.thread, directory->number, opened.error());
    if (error != ESTALE || is_retry) co_return std::unexpected(error);
    opened = co_await files_.open_directory(directory->number);
  }
  const mount::HandleNumber handle = *opened;
  std::map<std::string, mount::Stat> listed;
  mount::ErrnoResult<> outcome;
  uint64_t offset = 0;
  std::set<std::string> after_seek;
  for (size_t taken = 1; outcome && taken > 0 && requests > 0; --requests) {
    const Locked locked = co_await lock_inode(directory);
    const uint64_t asked = version_;
    taken = 0;
    const auto take = [&](const mount::DirectoryEntry& next) {
      if (taken == kEntriesPerRequest) return false;
      ++taken;
      offset = next.next_offset;
      if (next.name == "." || next.name == "..") return true;
      const std::string name(next.name);
      CHECK(listed.emplace(name, next.entry.stat).second, "{} is listed twice", name);
      if (seeks_to > 0 && offset > seeks_to) after_seek.insert(name);
      if (next.entry.node != 0)
        keep_name(directory, name, hold(next.entry, asked), next.entry.valid_for);
      return true;
    };
    outcome = co_await files_.read_directory(handle, offset, true, take);
    if (taken > 0 || seeks_to == 0) continue;
    for (const std::string& name : after_seek) taken += listed.erase(name);
    offset = std::exchange(seeks_to, 0);
  }
  files_.release_directory(handle);
  CO_TRY_VOID(outcome);
  co_return listed;
}

// Returns the cached attributes while valid. Otherwise fetches them, even if they cannot be cached.
SystemCall<mount::Stat> Kernel::renew_stat(Node node, mount::HandleNumber handle) {
  if (env_.now() < node->valid_until) co_return node->stat;
  const uint64_t asked = version_;
  const Call call = begin_call(0, {mount::ThreadCall::kOther});
  CO_TRY(found, co_await files_.stat(node->number, handle, call.caller));
  take_stat(*node, found, asked);
  co_return found;
}

SystemCall<> Kernel::set_stat(Node node, mount::StatChange change, mount::HandleNumber handle) {
  const Locked locked = co_await lock_inode(node);
  if (change.length) CO_TRY_VOID(co_await write_dirty_pages(node));
  const auto changed = co_await files_.set_stat(caller(0), node->number, change, handle);
  outdate_stat(*node);
  if (change.length) drop_pages(*node);
  CO_TRY_VOID(changed);
  node->stat.modified = changed->modified;  // this new mtime must not drop cached pages
  take_stat(*node, *changed, version_);
  co_return mount::ErrnoResult<>();
}

}  // namespace dogfs::sim::posix
