#pragma once
// The options --policy, --block and --cell of put, mkdir and admin policy, and --content of admin
// policy. They apply to a directory or a single file. An absent option is inherited from the
// directory, or else the cluster. Only the cluster can check that it has enough servers for a
// policy.

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/content_mode_names.h"
#include "core/placement/policy.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

void add_policy_option(CLI::App& command, std::string& text, const std::string& what);
// Returns nothing for empty text, and kInvalid for text that is not a storage policy.
Result<std::optional<placement::Policy>> parse_policy(const std::string& text);

struct LayoutText {
  std::string policy;
  std::optional<uint64_t> block_bytes;
  std::optional<uint64_t> cell_bytes;
  std::string content_mode;
};
void add_layout_options(CLI::App& command, LayoutText& text, const std::string& what);
void add_content_option(CLI::App& command, LayoutText& text);
using metadata::content_mode_name;
using metadata::content_mode_of;
// kInvalid for text that is no policy or mode, or sizes that no layout can have.
Result<metadata::Layout> parse_layout(const LayoutText& text);

}  // namespace dogfs::tool
