#pragma once
// ServerSettings: the table of a server's settings, and the values that its rows fill in.
//
// A row gives the flag, its DOGFS_ variable, the key of server.json and their lines in the manual
// (tools/manual/generator/reference.py reads the rows). A new setting is a member of the node's
// options and a row in server_settings.cc.

#include <vector>

#include "tools/dogfs/server/server_config.h"
#include "tools/dogfs/server/server_flags.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

class Settings;
struct ServerSetting;

class ServerSettings {
 public:
  explicit ServerSettings(bool metadata);
  ~ServerSettings();
  ServerSettings(const ServerSettings&) = delete;
  ServerSettings& operator=(const ServerSettings&) = delete;

  // This object must outlive the parsing of the command.
  void add_flags(CLI::App& command);
  // Converts the times, sizes and rates that the parsed flags hold. Fails with kInvalid.
  Result<void> convert_flags();
  // Reads the settings from server.json. SettingsFile::finish() reports any errors.
  void read_keys(const Settings& file);

  ServerFlags flags;
  ServerConfig config;

 private:
  std::vector<ServerSetting> rows_;
};

// Checks the bounds that hold for flags and keys alike. Fails with kInvalid.
Result<void> check_setting_bounds(const ServerConfig& config);

}  // namespace dogfs::tool
