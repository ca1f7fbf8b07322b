#pragma once
// UsersRecords: small texts by kind and name, kept in the metadata of the cluster: each is the
// label of an empty file /.users/KIND/NAME. So one query reads a text with its version, or a
// thousand of them, and any number of programs change them side by side. Owned by its user; any
// number of calls at a time.

#include <string>
#include <vector>

#include "core/env/task.h"
#include "core/namespace/api/inode.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {

struct UsersRecord {
  std::string name;
  std::string text;  // at most 15 KiB
  metadata::FileVersion version;
  WallTime made = {};  // by the clock of the metadata leader
};

class UsersRecords {
 public:
  explicit UsersRecords(Client& client) : client_(client) {}  // `client` must outlive this object

  // Returns kNotFound if there is no such record.
  Task<Result<UsersRecord>> read(std::string kind, std::string name);
  // Returns all records of a kind, sorted by name.
  Task<Result<std::vector<UsersRecord>>> list(std::string kind);
  // Returns kExists if the name is taken.
  Task<Result<void>> add(std::string kind, UsersRecord record);
  // Returns kPrecondition if the record has changed since it was read.
  Task<Result<void>> replace(std::string kind, UsersRecord record);
  // Returns kNotFound if there is no such record.
  Task<Result<void>> remove(std::string kind, std::string name);

 private:
  Task<Result<void>> make_home(std::string kind);

  Client& client_;
};

}  // namespace dogfs::nodes
