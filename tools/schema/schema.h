#pragma once
// The schema of all described messages (core/proto/README.md), derived from their describe(). Plain
// values and pure functions.

#include <map>
#include <string>
#include <vector>

namespace dogfs::schema {

struct Field {
  int number = 0;
  std::string name;
  std::string type;   // a scalar type of protobuf, or a key of the Schema
  std::string label;  // "", "optional", "repeated" or "oneof"
};

// The fields by message name: metadata::Command is "Command", and raft::Entry is "RaftEntry".
using Schema = std::map<std::string, std::vector<Field>>;

Schema described_messages();
// The text of a .proto file, in the package dogfs.described.
std::string proto_text(const Schema& schema);

}  // namespace dogfs::schema
