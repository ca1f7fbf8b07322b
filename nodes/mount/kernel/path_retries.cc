#include "nodes/mount/kernel/path_retries.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "core/env/alarm.h"
#include "core/env/cancel_scope.h"
#include "nodes/mount/translation/escaped_names.h"

namespace dogfs::mount {
namespace {

constexpr size_t kRetriesMax = 4096;
constexpr uint32_t kLookupsPerRetryMax = 256;
// These two do not count the time of the retry's lookups. Only an open shows its end to the mount.
constexpr Duration kOpenRetriedWithin = 30s;
constexpr Duration kCallRetriedWithin = 5s;
constexpr Duration kPathWalkedWithin = 1s;
// A directory that stays locked for so long is probably locked by the caller's own rename.
constexpr Duration kLockPatience = 100ms;

bool ends_any_path(const Inode& inode) {
  return !inode.is_directory() && inode.status->type != metadata::FileType::kSymlink;
}

}  // namespace

bool PathRetries::is_retrying(uint32_t thread) const {
  const auto retry = retries_.find(thread);
  return retry != retries_.end() && !retry->second.is_over &&
         parts_.env.now() < retry->second.until;
}

PathRetries::Retry* PathRetries::retry_of(uint32_t thread) {
  return is_retrying(thread) ? &retries_.at(thread) : nullptr;
}

bool PathRetries::forbids_caching(NodeNumber node) const {
  const auto uncached = uncached_until_.find(node);
  return uncached != uncached_until_.end() && parts_.env.now() < uncached->second;
}

PathRetries::Retry& PathRetries::add(uint32_t thread, NodeNumber node) {
  const Instant now = parts_.env.now();
  if (retries_.size() >= kRetriesMax)
    std::erase_if(retries_, [now](const auto& retry) { return retry.second.until <= now; });
  if (retries_.size() >= kRetriesMax) retries_.clear();
  Retry& retry = retries_[thread] = {
      .begun = now, .until = now + kCallRetriedWithin, .stale = node, .opens = node};
  for (InodePointer above = parts_.inodes.held(node).value_or(nullptr); above;
       above = above->parent)
    retry.ancestors.insert(parts_.inodes.number_of(*above));
  return retry;
}

bool PathRetries::is_first_for_hidden_threads(const KernelName& name) {
  if (hidden_retries_.size() >= kRetriesMax) hidden_retries_.clear();
  Instant& until = hidden_retries_[name];
  if (parts_.env.now() < until) return false;
  until = parts_.env.now() + kCallRetriedWithin;
  return true;
}

// Whether a caller without a thread id may have spent its retry on the way to this directory.
bool PathRetries::is_on_retried_path(NodeNumber directory) const {
  for (InodePointer at = parts_.inodes.held(directory).value_or(nullptr); at && at->parent;
       at = at->parent) {
    const auto retry = hidden_retries_.find({parts_.inodes.number_of(*at->parent), at->name});
    if (retry != hidden_retries_.end() && parts_.env.now() < retry->second) return true;
  }
  return false;
}

// A retry reaches only nodes that it has looked up, or from which its path starts. A request for
// another node belongs to a later system call.
bool PathRetries::begin_retry(uint32_t thread, NodeNumber node) {
  if (thread == 0) {
    const auto inode = parts_.inodes.held(node);
    if (!inode || !(*inode)->is_directory()) return true;
    if (const InodePointer& parent = (*inode)->parent)
      is_first_for_hidden_threads({parts_.inodes.number_of(*parent), (*inode)->name});
    return is_first_for_hidden_threads({node, ""});
  }
  if (const auto known = retries_.find(thread);
      known != retries_.end() && parts_.env.now() < known->second.until) {
    const Retry& retry = known->second;
    if (retry.stale == node && !(retry.is_over && retry.has_stale_survived)) return false;
    if (!retry.is_over && (retry.ancestors.contains(node) || retry.found.contains(node)))
      return false;
  }
  add(thread, node);
  return true;
}

std::unexpected<MountFailure> PathRetries::retry_open(uint32_t thread, NodeNumber node) {
  if (thread == 0) return refuse(ESTALE);
  Retry& retry = add(thread, node);
  retry.is_open = true;
  retry.paths = "";  // a rename that follows a failed open is no part of this retry
  retry.until = parts_.env.now() + kOpenRetriedWithin;
  return refuse(ESTALE);
}

bool PathRetries::end_at_open(uint32_t thread, NodeNumber file) {
  const bool is_retry = is_retrying(thread) && retries_.at(thread).opens == file;
  retries_.erase(thread);
  return is_retry;
}

bool PathRetries::end_at_create(uint32_t thread) {
  const bool is_retry = is_retrying(thread);
  retries_.erase(thread);
  return is_retry;
}

int PathRetries::end_call(uint32_t thread, NodeNumber node, int error) {
  if (error == ESTALE && begin_retry(thread, node)) return ESTALE;
  retries_.erase(thread);
  return error == ESTALE ? ENOENT : error;
}

PathRetries::Lookup PathRetries::begin_lookup(const Caller& caller, KernelName name) {
  const uint32_t thread = caller.thread;
  sources_.note_lookup(name);
  if (Retry* retry = retry_of(thread);
      retry != nullptr && std::exchange(retry->is_unconfirmed, false) && retry->moved == name)
    retries_.erase(thread);
  if (Retry* retry = retry_of(thread)) {
    const bool follows_end = retry->last && !(retry->may_repeat_last && retry->last == name);
    const bool may_be_target =
        retry->has_two_paths() || (retry->moved == name && retry->last != name);
    if (follows_end && retry->source != 0 && !retry->seeks_target && may_be_target) {
      retry->seeks_target = true;
      retry->last.reset();
    } else {
      retry->is_over = follows_end || (!retry->is_open && ++retry->lookups > kLookupsPerRetryMax);
    }
  } else if (const auto known = retries_.find(thread);
             known != retries_.end() && known->second.until <= parts_.env.now()) {
    retries_.erase(known);
  }
  const NodeNumber revalidated = parts_.kernel_names.node_of(name);
  const Instant now = parts_.env.now();
  return {thread, std::move(name), now, caller.sent_after.value_or(now), revalidated};
}

// The kernel may have dropped the name unnoticed. It then does not discard the lookup's ESTALE.
void PathRetries::suspect_retry(const Lookup& lookup, const ThreadCall& call) {
  if (call.kind == ThreadCall::kUnknown || is_retrying(lookup.thread)) return;
  Retry& retry = add(lookup.thread, lookup.name.first);
  retry.moved = lookup.name;
  retry.paths = call.paths;
  retry.is_unconfirmed = true;
}

// The lookups of a call with two paths do not show where it ends, but its arguments do.
Task<> PathRetries::recognise_call(uint32_t thread) {
  Retry* retry = retry_of(thread);
  if (retry == nullptr || retry->is_open || retry->paths == "") co_return;
  const ThreadCall call = co_await parts_.kernel.call_of(thread);
  retry = retry_of(thread);
  if (retry == nullptr) co_return;
  if (!retry->paths) retry->paths = call.paths;
  retry->is_over = retry->paths != call.paths;
}

Task<MountResult<InodePointer>> PathRetries::end_lookup(Lookup lookup,
                                                        MountResult<InodePointer> found) {
  const Duration taken = parts_.env.now() - lookup.asked;
  if (const auto retry = retries_.find(lookup.thread); retry != retries_.end())
    retry->second.until += taken;
  if (const auto retry = hidden_retries_.find(lookup.name); retry != hidden_retries_.end())
    retry->second += taken;
  co_await recognise_call(lookup.thread);
  if (Retry* retry = retry_of(lookup.thread); retry != nullptr && retry->has_two_paths())
    retry->found.insert(lookup.name.first);
  if (lookup.revalidated != 0 && (!found || (*found)->file.file.value != lookup.revalidated))
    sources_.note_failed_revalidation(lookup.name);
  if (!found) co_return co_await refuse_lookup(std::move(lookup), found.error());
  // The source was moved to the target during the retry. Without a target, Linux asks the mount.
  if (const Retry* retry = retry_of(lookup.thread);
      retry != nullptr && retry->seeks_target && retry->source == (*found)->file.file.value)
    co_return co_await refuse_lookup(std::move(lookup), MountFailure(ENOENT));
  if (co_await may_mislead_rename(lookup, *found)) {
    parts_.kernel_names.remove(lookup.name);
    if (lookup.revalidated != 0) {
      if (ends_any_path(**found))
        suspect_retry(lookup, co_await parts_.kernel.call_of(lookup.thread));
      co_return refuse(ESTALE);
    }
    if (lookup.thread == 0) {
      is_first_for_hidden_threads(lookup.name);
      co_return refuse(ESTALE);
    }
    Retry& retry = add(lookup.thread, lookup.name.first);
    retry.moved = lookup.name;
    retry.has_stale_survived = true;
    co_return refuse(ESTALE);
  }
  if (is_retrying(lookup.thread)) co_await follow(std::move(lookup), *found);
  co_return found;
}

// Whether ESTALE for a lookup in a removed directory could lead the call to another directory.
bool PathRetries::would_retry_help(const ThreadCall& call, const KernelName& name) const {
  // Linux does not retry after the lookup of a name that it is about to make. It goes on after
  // ENOENT, and does retry when the request to make the name gives ESTALE.
  if (call.kind == ThreadCall::kMakeName) return false;
  // A retry begins with the same first step. The mount could not tell that lookup from the second
  // lookup after a revalidation.
  const auto directory = parts_.inodes.held(name.first);
  return !directory || call.first_step.directory != numbers_.of((*directory)->file.file) ||
         call.first_step.name != local_name(name.second);
}

Task<MountResult<InodePointer>> PathRetries::refuse_lookup(Lookup lookup, MountFailure failure) {
  parts_.kernel_names.remove(lookup.name);
  if (lookup.revalidated != 0) {
    if (failure != ESTALE) co_return refuse(failure);
    const ThreadCall call = co_await parts_.kernel.call_of(lookup.thread);
    const Retry* retry = retry_of(lookup.thread);
    if (!would_retry_help(call, lookup.name) ||
        (retry != nullptr && retry->found.contains(lookup.name.first)))
      co_return refuse(ENOENT);
    // Without a cached name of the directory, a call that the mount cannot see has begun there.
    if (call.kind == ThreadCall::kUnknown &&
        parts_.kernel_names.names_of(lookup.name.first, lookup.sent - kPathWalkedWithin).empty())
      co_return refuse(ENOENT);
    suspect_retry(lookup, call);
    co_return refuse(failure);
  }
  if (failure == ESTALE) {
    const ThreadCall call = co_await parts_.kernel.call_of(lookup.thread);
    if (would_retry_help(call, lookup.name) && begin_retry(lookup.thread, lookup.name.first))
      co_return refuse(ESTALE);
    failure = MountFailure(ENOENT);
  }
  if (Retry* retry = retry_of(lookup.thread)) {
    retry->last = lookup.name;
    // This may have been a revalidation after all, if another thread's came just before.
    retry->may_repeat_last = std::exchange(retry->is_open, false);
    retry->opens = retry->source = 0;
  }
  co_return refuse(failure);
}

Task<bool> PathRetries::is_any_gone(std::map<KernelName, Instant> names, InodePointer inode) {
  for (const auto& [name, valid_until] : names) {
    const auto directory = parts_.inodes.held(name.first);
    if (!directory) continue;
    const auto found = co_await calls_.look_up(*directory, name.second);
    if (!found || *found != inode) co_return true;
  }
  co_return false;
}

// Whether the lookup is sure to belong to a retry, which uses no cached name, and has not found the
// node under one of its `others` names.
bool PathRetries::has_fresh_source(const Lookup& lookup, const ThreadCall& call, NodeNumber node,
                                   const RenameSources::Names& others) const {
  if (!is_retrying(lookup.thread)) return false;
  const Retry& retry = retries_.at(lookup.thread);
  // The retry may have ended unseen, and the thread's next rename may use a name that is newer.
  const Instant cached_until = retry.begun + parts_.options.cache_for;
  if (std::ranges::any_of(others, [&](const auto& name) { return name.second > cached_until; }))
    return false;
  if (retry.has_two_paths()) return retry.reached != node || retry.latest == lookup.name;
  if (retry.last) return false;
  if (call.kind != ThreadCall::kUnknown) return retry.moved == lookup.name;
  if (retry.found.contains(node)) return false;
  // A retry does not end before it is back at the name, or in the directory, that got ESTALE.
  if (retry.is_open) return retry.stale == lookup.name.first && retry.latest.first != retry.stale;
  return retry.moved == lookup.name && !retry.has_passed_moved && !retry.seeks_target;
}

// Tries to prove that the call is no rename. Otherwise the lookup fails, and its retry has a proof.
Task<bool> PathRetries::may_mislead_unknown_call(Lookup lookup, InodePointer inode) {
  const NodeNumber node = parts_.inodes.number_of(*inode);
  const NodeNumber directory = lookup.name.first;
  const auto sources = [&] { return sources_.of(node, lookup.name, lookup.sent); };
  const bool has_lock = lookup.revalidated == 0;
  const bool has_source_beside =
      std::ranges::any_of(sources(), [&](auto& name) { return name.first.first == directory; });
  if (inode->is_directory()) {
    // Linux itself refuses to move a directory's name to another parent during a rename.
    if (!has_source_beside) co_return false;
    // The retry will have no ESTALE left for the names in this directory.
    co_await sources_.expire_names_in(node);
  }
  const bool may_be_retry =
      lookup.thread == 0 ? is_on_retried_path(directory) : is_retrying(lookup.thread);
  if (!has_lock || (may_be_retry && !has_source_beside))
    co_await sources_.expire(sources(), may_be_retry ? sources_.full_patience() : kLockPatience);
  RenameSources::Names left = sources();
  if (left.empty()) co_return false;
  if (lookup.thread == 0 && has_lock)
    co_await sources_.outlast(std::move(left), directory, inode->is_directory());
  co_return true;
}

// If the source and the target of a rename are one inode, Linux reports success without a request.
// That is wrong if the source is a cached name from which another client has moved the inode.
Task<bool> PathRetries::may_mislead_rename(Lookup lookup, InodePointer inode) {
  const NodeNumber node = parts_.inodes.number_of(*inode);
  auto others = sources_.of(node, lookup.name, lookup.sent);
  if (others.empty()) co_return false;
  const ThreadCall call = co_await parts_.kernel.call_of(lookup.thread);
  const bool is_unknown = call.kind == ThreadCall::kUnknown;
  bool misleads = (call.kind == ThreadCall::kRename || is_unknown) &&
                  !has_fresh_source(lookup, call, node, others);
  if (misleads && !inode->is_directory() && inode->status->links > 1)
    misleads = co_await is_any_gone(others, inode);
  if (misleads && is_unknown) misleads = co_await may_mislead_unknown_call(lookup, inode);
  if (!misleads || lookup.revalidated == 0) co_return misleads;
  // The repeated lookup must see the same names, however long this lookup has taken.
  others = sources_.of(node, lookup.name, lookup.sent);
  for (const auto& [name, valid_until] : others)
    if (valid_until < parts_.env.now() &&
        parts_.kernel_names.node_of(name) == inode->file.file.value)
      parts_.kernel_names.add(name, inode->file, parts_.env.now());
  co_return true;
}

// Notes a node that a retry has found. The retry of a stat(2) ends without a request, and the
// thread's next open must not pass for a part of it.
Task<> PathRetries::follow(Lookup lookup, InodePointer inode) {
  const NodeNumber node = parts_.inodes.number_of(*inode);
  const bool ends_path = ends_any_path(*inode);
  ThreadCall call{ThreadCall::kOpen};
  if (ends_path && !retries_.at(lookup.thread).is_open)
    call = co_await parts_.kernel.call_of(lookup.thread);
  if (ends_path && call.kind == ThreadCall::kUnknown) {
    if (uncached_until_.size() >= kRetriesMax) uncached_until_.clear();
    uncached_until_[node] = parts_.env.now() + kCallRetriedWithin;
    co_await outlast_other_names(lookup.name, node);
  }
  Retry* retry = retry_of(lookup.thread);
  if (retry == nullptr) co_return;
  if (retry->found.size() < kLookupsPerRetryMax) retry->found.insert(node);
  retry->has_stale_survived |= retry->stale == node || retry->stale == lookup.name.first;
  retry->has_passed_moved |= retry->moved == lookup.name;
  retry->latest = lookup.name;
  retry->reached = node;
  if (!ends_path) co_return;
  retry->is_open = call.opens();
  if (!retry->seeks_target) retry->source = node;
  retry->opens = retry->is_open || call.kind == ThreadCall::kUnknown ? node : 0;
  retry->last = lookup.name;
  retry->may_repeat_last = retry->is_open || (retry->has_two_paths() && !retry->seeks_target) ||
                           (lookup.revalidated != 0 && lookup.revalidated != node);
}

// The kernel cannot expire a name while the caller has its directory locked. The wait then lasts
// until the name expires by itself.
Task<> PathRetries::outlast_other_names(KernelName name, NodeNumber node) {
  const auto names = parts_.kernel_names.names_of(node, parts_.env.now());
  for (const auto& [other, valid_until] : names) {
    if (other == name || valid_until <= parts_.env.now()) continue;
    CancelScope wait(parts_.env);
    const Alarm expired(parts_.env, valid_until, [&wait] { wait.cancel(); });
    if (parts_.kernel.can_expire_names())
      co_await wait.run(parts_.kernel.expire_name(other.first, local_name(other.second)));
    else
      co_await parts_.env.sleep_until(valid_until);
  }
}

}  // namespace dogfs::mount
