#pragma once
// Parses the fields of a .proto file from its text, for tests that compare them with golden files
// or with the messages' descriptions.

#include <string>
#include <string_view>
#include <vector>

namespace dogfs::proto {

struct SchemaField {
  std::string message;
  std::string name;
  std::string type;   // for example "uint64" or "FileHandle"
  std::string label;  // "", "optional", "repeated", or "oneof" inside a oneof
  int number = 0;
  bool operator==(const SchemaField&) const = default;
};

// Returns the fields of core/proto/NAME.proto (relative to the repository root), in file order.
std::vector<SchemaField> schema_fields(std::string_view name);

}  // namespace dogfs::proto
