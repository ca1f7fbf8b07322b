#pragma once
// DisabledList: reads and changes the list of users and access keys that were disabled while a
// metadata group was lost (kDisabledListPath). It needs only the root group. Owned by Users; any
// number of calls at a time.
//
// Read the list before a record: an entry leaves the list only after its record has changed.

#include <string>

#include "core/base/error.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}

namespace dogfs::nodes {

class Client;

class DisabledList {
 public:
  DisabledList(Env& env, Client& client) : env_(env), client_(client) {}

  // Returns the list's text, for lists_as_disabled(). Empty if nothing was ever listed.
  Task<Result<std::string>> read();
  // `entry`: from disabled_entry(). Both return when the other servers have had time to apply the
  // change. Below cluster version 14, whose servers may not know the list, add() gives `cause`.
  Task<Result<void>> add(std::string entry, Error cause);
  Task<Result<void>> remove(std::string entry);

 private:
  Task<Result<void>> change(std::string entry, bool listed);
  Task<Result<void>> try_change(std::string entry, bool listed);

  Env& env_;
  Client& client_;
};

}  // namespace dogfs::nodes
