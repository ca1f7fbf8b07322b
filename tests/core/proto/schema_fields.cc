#include "tests/core/proto/schema_fields.h"

#include <fstream>
#include <optional>
#include <regex>

#include "core/base/check.h"

namespace dogfs::proto {
namespace {

// Parses the field that a line ending like "name = 5;" declares.
std::optional<SchemaField> field_of(const std::string& line) {
  static const std::regex kField(R"(^\s*(?:(optional|repeated)\s+)?(\w+)\s+(\w+)\s*=\s*(\d+);.*)");
  std::smatch match;
  if (!std::regex_match(line, match, kField)) return std::nullopt;
  return SchemaField{.message = {},
                     .name = match[3],
                     .type = match[2],
                     .label = match[1],
                     .number = std::stoi(match[4])};
}

}  // namespace

std::vector<SchemaField> schema_fields(std::string_view name) {
  static const std::regex kBlock(R"(^\s*(message|oneof|enum)\s+(\w+)\s*\{(\s*\}|.*).*)");
  const std::string path = fmt::format("core/proto/{}.proto", name);
  std::ifstream in(path);
  CHECK(in.good(), "{} is not there", path);
  std::vector<SchemaField> out;
  std::string message;
  std::vector<std::string> open;  // the blocks that enclose the current line
  for (std::string line; std::getline(in, line);) {
    std::smatch match;
    if (std::regex_match(line, match, kBlock)) {
      if (match[1] == "message") message = match[2];
      if (line.find('}') == line.npos) open.push_back(match[1]);
    } else if (line.find('}') < line.find("//")) {
      open.pop_back();
    } else if (auto field = field_of(line); field && open.back() != "enum") {
      field->message = message;
      if (open.back() == "oneof") field->label = "oneof";
      out.push_back(*std::move(field));
    }
  }
  return out;
}

}  // namespace dogfs::proto
