#pragma once
// Quorum: which metadata servers answer, and whether they are a majority. Each server is asked by
// itself, so the result is there when the group has no leader and nothing else can be read.

#include <string>
#include <vector>

#include "core/env/task.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {

struct Quorum {
  struct Member {
    std::string name;  // empty when no server answers
    std::string address;
    bool voter = true;
    std::string role = {};  // as in MetadataServerStatus; empty: it does not answer
  };
  std::vector<Member> members;

  size_t voters() const;
  size_t answering() const;  // the number of voters that answer
  size_t needed() const { return voters() / 2 + 1; }
};

// Asks each metadata server for its role. If none answers, the members are the client's addresses.
Task<Quorum> probe_quorum(Env& env, Client& client, GroupAdmin& admin);

}  // namespace dogfs::nodes
