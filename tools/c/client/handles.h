#pragma once
// The structs behind the opaque pointers of the C interface, and the one place where exceptions
// become statuses.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tools/c/client/dogfs/c.h"
#include "tools/client/client_worker.h"

struct dogfs_client {
  std::shared_ptr<dogfs::BlockingClient::Worker> worker;
};

struct dogfs_call {
  // Both pointers are null for a call that completed synchronously.
  std::shared_ptr<dogfs::BlockingClient::Worker> worker;
  std::shared_ptr<dogfs::Call> under_way;
  int status = DOGFS_PENDING;
  dogfs::Reply reply;                // after an error, its text is the message
  std::vector<dogfs_entry> entries;  // their strings point into `reply`
};

namespace dogfs::c {

// Runs `work` now, and returns a completed call with its reply or the error that it threw.
dogfs_call* make_finished_call(const std::function<Reply()>& work);
// Begins the request that `make` gives; ends at once if `make` throws.
dogfs_call* make_started_call(dogfs_client* client, const std::function<Request()>& make);

// Throws Code::kInvalid for a null pointer.
template <class T>
T* required(T* pointer, const char* name) {
  if (pointer != nullptr) return pointer;
  throw Failure(Code::kInvalid, fmt::format("the argument `{}` is NULL", name));
}

}  // namespace dogfs::c
