#include "tools/dogfs/cli/text/entry_text.h"

#include <ctime>

#include <fmt/chrono.h>
#include <unistd.h>

#include "core/namespace/api/file_type_keys.h"
#include "core/namespace/api/path.h"
#include "tools/dogfs/cli/text/terminal_text.h"

namespace dogfs::tool {

std::string utc(WallTime time) {
  const auto seconds = static_cast<std::time_t>(time.nanoseconds / 1'000'000'000);
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(seconds));
}

std::string mode_text(const metadata::Attributes& attributes) {
  constexpr std::string_view kTypeLetters = "-lpscb";  // as in `ls -l`, indexed by FileType
  const bool directory = attributes.kind == metadata::EntryKind::kDirectory;
  std::string text(1, directory ? 'd' : kTypeLetters[static_cast<size_t>(attributes.type)]);
  if (!attributes.inode.mode) return text;
  const uint16_t mode = *attributes.inode.mode;
  constexpr std::string_view kLetters = "rwxrwxrwx";
  for (size_t i = 0; i < kLetters.size(); ++i)
    text += (mode >> (kLetters.size() - 1 - i) & 1) != 0 ? kLetters[i] : '-';
  const auto special = [&](uint16_t bit, size_t place, char with, char without) {
    if ((mode & bit) != 0) text[place] = text[place] == 'x' ? with : without;
  };
  special(04000, 3, 's', 'S');
  special(02000, 6, 's', 'S');
  special(01000, 9, 't', 'T');
  return text;
}

std::string octal_mode(uint16_t mode) { return fmt::format("{:04o}", mode); }

std::string printable(std::string name) {
  if (::isatty(STDOUT_FILENO) == 0) return name;
  return terminal_text(name, LineBreaks::kEscaped);
}

std::string marked_name(const std::string& name, const metadata::Attributes& attributes) {
  if (attributes.kind == metadata::EntryKind::kDirectory) return printable(name) + "/";
  if (attributes.type != metadata::FileType::kSymlink) return printable(name);
  return printable(name) + " -> " + terminal_text(attributes.link_target, LineBreaks::kEscaped);
}

Row entry_row(const metadata::Attributes& attributes) {
  const bool directory = attributes.kind == metadata::EntryKind::kDirectory;
  Row row{{"type", directory ? "directory" : "file"}, {"bytes", attributes.length},
          {"blocks", uint64_t{attributes.blocks}},    {"inline", attributes.is_inline()},
          {"policy", attributes.policy.text()},       {"modified", utc(attributes.modified)}};
  const auto& inode = attributes.inode;
  if (attributes.appending) row.emplace_back("appending", true);
  if (!inode.owner.empty()) row.emplace_back("owner", inode.owner);
  if (!inode.group.empty()) row.emplace_back("group", inode.group);
  if (inode.mode) row.emplace_back("mode", octal_mode(*inode.mode));
  if (attributes.type != metadata::FileType::kRegular)
    row.emplace_back("file_type", std::string(metadata::file_type_key(attributes.type)));
  if (!attributes.link_target.empty()) row.emplace_back("target", attributes.link_target);
  if (attributes.more_names > 0) row.emplace_back("links", uint64_t{attributes.more_names} + 1);
  return row;
}

}  // namespace dogfs::tool
