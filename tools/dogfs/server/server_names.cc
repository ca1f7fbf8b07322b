#include "tools/dogfs/server/server_names.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "core/namespace/api/path.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/server/server_config.h"

namespace dogfs::tool {
namespace {

constexpr const char* kPathSeparators = ",;: ";

// The end of the path that does not exist yet.
std::string missing_part(const std::string& path) {
  size_t begin = 0;
  for (size_t slash = path.find('/');
       slash != std::string::npos && file_exists(path.substr(0, slash + 1));
       slash = path.find('/', slash + 1))
    begin = slash + 1;
  return path.substr(begin);
}

// Whether a new path looks like several paths. A blank alone, as in "my disk", is not enough.
bool looks_like_list(const std::string& path) {
  const std::string missing = missing_part(path);
  const size_t separator = missing.find_first_of(kPathSeparators);
  if (separator == std::string::npos) return false;
  const std::string first = path.substr(0, path.size() - missing.size() + separator);
  return missing.find_first_of(",;:/", separator) != std::string::npos || file_exists(first);
}

// Whether an existing path looks like "/a,/b", which an older release created as one directory.
bool lists_directories(const std::string& path) {
  const size_t separator = path.find_first_of(kPathSeparators);
  return separator != std::string::npos && path.substr(separator + 1).starts_with('/') &&
         file_exists(path.substr(0, separator));
}

Result<void> check_data_directory(const std::string& path, ConfigSource source,
                                  std::vector<std::string>& warnings) {
  const bool flags = source == ConfigSource::kFlags;
  const std::string subject =
      fmt::format("{} {}", flags ? "--data" : "the data directory", visible_setting(path));
  const char* several = flags ? "give --data once for each (in chunk.conf: in ARGUMENTS)"
                              : "put the first into \"data\" and the others into \"more_data\"";
  if (path.empty()) return fail(Code::kInvalid, "{}is empty; name a directory", subject);
  if (path.contains('\0')) return fail(Code::kInvalid, "{} {}", subject, setting_error(path));
  const bool exists = file_exists(path);
  if (const std::string flaw = setting_error(path); !exists && !flaw.empty()) {
    const std::string missing = missing_part(path);
    if (missing == path || !setting_error(missing).empty())
      return fail(Code::kInvalid, "{} {}", subject, flaw);
  }
  if (!exists && looks_like_list(path))
    return fail(Code::kInvalid,
                "{} does not exist and looks like a list. For several disks of a chunk server, {}. "
                "If this is the name of one directory, create the directory first",
                subject, several);
  if (exists ? lists_directories(path) : missing_part(path).contains(' '))
    warnings.push_back(fmt::format("{} is used as one directory, not as a list. For several, {}",
                                   subject, several));
  return {};
}

// Returns why the name is invalid, or "". The cluster would reject it too, but only later.
std::string flaw_of_name(const std::string& name) {
  constexpr size_t kNameBytesMax = 255;
  if (const std::string flaw = setting_error(name); !flaw.empty())
    return fmt::format("{} {}", visible_setting(name), flaw);
  const auto wrong = std::ranges::find_if(name, [](char c) { return c <= ' ' || c >= 0x7f; });
  if (wrong == name.end() && !name.empty() && name.size() <= kNameBytesMax) return "";
  std::string why = fmt::format("has {} characters", name.size());
  if (wrong != name.end())
    why = *wrong == ' '
              ? "has a space in it"
              : fmt::format("has the character \\x{:02x} in it", static_cast<uint8_t>(*wrong));
  return fmt::format("{} {}; a name has 1 to {} printable ASCII characters, and no spaces",
                     metadata::shown(name), why, kNameBytesMax);
}

}  // namespace

Result<void> check_server_names(ServerConfig& config, ConfigSource source) {
  std::vector<std::string> directories = config.more_directories;
  directories.insert(directories.begin(), config.data_directory);
  const bool has_data = std::ranges::any_of(directories, [](const std::string& directory) {
    return file_exists(std::filesystem::path(directory) / "identity");
  });
  for (const auto& [setting, flaw] :
       {std::pair("name", flaw_of_name(config.name)),
        std::pair("zone", config.zone.empty() ? "" : flaw_of_name(config.zone))}) {
    if (flaw.empty()) continue;
    const std::string text =
        fmt::format("{}{} {}", source == ConfigSource::kFlags ? "--" : "the ", setting, flaw);
    if (!has_data) return fail(Code::kInvalid, "{}", text);
    config.warnings.push_back(text);
  }
  if (config.zone.find_first_of(",;") != std::string::npos)
    config.warnings.push_back(fmt::format("the zone {} is used as one name, not as a list",
                                          metadata::shown(config.zone)));
  for (const std::string& directory : directories)
    TRY_VOID(check_data_directory(directory, source, config.warnings));
  return {};
}

}  // namespace dogfs::tool
