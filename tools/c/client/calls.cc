// The functions of dogfs/c.h that wait for a call and read its results.
#include <algorithm>
#include <cstring>
#include <exception>

#include "tools/c/client/handles.h"

namespace dogfs::c {
namespace {

int finer_status(const Error& error, int otherwise) {
  switch (error.reason) {
    case ErrorReason::kNotDirectory: return DOGFS_NOT_DIRECTORY;
    case ErrorReason::kIsDirectory: return DOGFS_IS_DIRECTORY;
    case ErrorReason::kNotEmpty: return DOGFS_NOT_EMPTY;
    default: return otherwise;
  }
}

int status_of(const Error& error) {
  switch (error.code) {
    case Code::kInvalid: return DOGFS_INVALID;
    case Code::kNotFound: return DOGFS_NOT_FOUND;
    case Code::kExists: return finer_status(error, DOGFS_EXISTS);
    case Code::kPrecondition: return finer_status(error, DOGFS_PRECONDITION);
    case Code::kDenied: return DOGFS_DENIED;
    case Code::kUnavailable:
    case Code::kNotLeader:
    case Code::kDeadline: return DOGFS_UNAVAILABLE;
    case Code::kUnknown: return DOGFS_UNKNOWN;
    case Code::kCorrupt: return DOGFS_CORRUPT;
    case Code::kNoSpace: return DOGFS_NO_SPACE;
    case Code::kIo: return DOGFS_IO;
    case Code::kClosed: return DOGFS_CLOSED;
    case Code::kTooLarge: return DOGFS_TOO_LARGE;
    case Code::kUnsupported: return DOGFS_UNSUPPORTED;
  }
  return DOGFS_IO;
}

void settle(dogfs_call& call, Result<Reply> outcome) {
  call.status = outcome ? DOGFS_OK : status_of(outcome.error());
  call.reply = outcome ? *std::move(outcome) : Reply{.text = outcome.error().message};
  for (const FileDetails& facts : call.reply.entries)
    call.entries.push_back({.name = facts.name.c_str(),
                            .version = facts.version.c_str(),
                            .size = facts.bytes,
                            .modified_ns = facts.modified.nanoseconds,
                            .directory = facts.directory ? 1 : 0,
                            .special = facts.type > metadata::FileType::kSymlink ? 1 : 0,
                            .link_target = facts.link_target.c_str()});
}

void settle_if_thrown(dogfs_call& call, const std::function<void()>& work) {
  try {
    work();
  } catch (const Killed& killed) {
    settle(call, fail({killed.code(), killed.what()}));
    call.status = DOGFS_KILLED;
  } catch (const Failure& failure) {
    settle(call, fail({failure.code(), failure.what(), failure.reason()}));
  } catch (const std::exception& other) {  // for example, a failed allocation or thread creation
    settle(call, fail({Code::kIo, other.what()}));
  } catch (const KilledForGood&) {
    settle(call, fail({Code::kClosed, "a fault has killed the program"}));
    call.status = DOGFS_KILLED;
  }
}

}  // namespace

dogfs_call* make_finished_call(const std::function<Reply()>& work) {
  auto* const call = new dogfs_call;
  settle_if_thrown(*call, [&] { settle(*call, work()); });
  return call;
}

dogfs_call* make_started_call(dogfs_client* client, const std::function<Request()>& make) {
  auto* const call = new dogfs_call;
  settle_if_thrown(*call, [&] {
    call->under_way = required(client, "client")->worker->begin(make());
    call->worker = client->worker;
  });
  return call;
}

}  // namespace dogfs::c

int dogfs_wait(dogfs_call* call, int milliseconds) {
  using namespace dogfs;
  if (call == nullptr) return DOGFS_INVALID;
  if (call->status != DOGFS_PENDING) return call->status;
  c::settle_if_thrown(*call, [&] {
    if (call->worker->is_inherited())
      throw Failure(call->under_way->request.changes ? Code::kUnknown : Code::kClosed,
                    "the call was begun before fork(), and goes on only in the parent");
    Call::Patience patience;
    if (milliseconds >= 0) patience = std::chrono::milliseconds(milliseconds);
    if (!call->worker->await(*call->under_way, patience)) return;
    if (!*call->under_way->outcome) call->worker->check_program_lives();
    c::settle(*call, *std::move(call->under_way->outcome));
  });
  return call->status;
}

const char* dogfs_text(const dogfs_call* call) {
  return call == nullptr ? "the call is NULL" : call->reply.text.c_str();
}

uint64_t dogfs_number(const dogfs_call* call) { return call == nullptr ? 0 : call->reply.number; }

size_t dogfs_entry_size() { return sizeof(dogfs_entry); }

size_t dogfs_entry_count(const dogfs_call* call) {
  return call == nullptr ? 0 : call->entries.size();
}

const dogfs_entry* dogfs_entry_at(const dogfs_call* call, size_t index) {
  return index < dogfs_entry_count(call) ? &call->entries[index] : nullptr;
}

size_t dogfs_copy_bytes(const dogfs_call* call, void* into, size_t size) {
  if (call == nullptr || into == nullptr) return 0;
  size_t copied = 0;
  for (const dogfs::Buffer& piece : call->reply.bytes) {
    const size_t count = std::min(piece.size(), size - copied);
    if (count > 0) std::memcpy(static_cast<char*>(into) + copied, piece.data(), count);
    copied += count;
  }
  return copied;
}

void dogfs_free(dogfs_call* call) {
  if (call == nullptr) return;
  // In a forked child, leak the call: a thread of the parent may have held its mutex.
  if (call->worker && call->worker->is_inherited()) return;
  if (call->status == DOGFS_PENDING) {
    call->worker->cancel(call->under_way);
    const dogfs::Call& ended = *call->under_way;
    if (ended.request.opens && *ended.outcome) call->worker->release((*ended.outcome)->number);
  }
  delete call;
}
