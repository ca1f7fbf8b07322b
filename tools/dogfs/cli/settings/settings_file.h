#pragma once
// SettingsFile: a JSON file of settings that a person may have edited, read strictly.
//
// A value of the wrong type or outside its range is an error that names the key. The file keeps the
// first error and gives empty values meanwhile, so a reader asks for all its keys and then calls
// finish(). A key that no reader asked for becomes a warning, since a file of another release must
// still be usable.

#include <cstdint>
#include <filesystem>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::tool {

class SettingsFile;

struct NumberRange {
  uint64_t min = 0;
  uint64_t max = std::numeric_limits<uint64_t>::max();
};

// One JSON object of a file. A handle: the file must outlive it.
class Settings {
 public:
  // Also marks the key as known, so that finish() does not warn about it.
  bool has(const std::string& key) const;

  // A missing key is an error for all of these getters.
  std::string text(const std::string& key) const;
  bool flag(const std::string& key) const;
  uint64_t number(const std::string& key, NumberRange range = {}) const;
  // A number in a string, since JSON numbers are exact only up to 2^53.
  uint64_t digits(const std::string& key, int base) const;
  Address address(const std::string& key) const;
  std::vector<std::string> texts(const std::string& key) const;
  // An object whose keys and values are addresses.
  std::map<Address, Address> address_map(const std::string& key) const;
  Settings object(const std::string& key) const;
  std::vector<Settings> objects(const std::string& key) const;

  std::optional<uint64_t> optional_number(const std::string& key, NumberRange range = {}) const;

  // Returns the parsed value. On failure, records the error for `key` and returns `otherwise`.
  template <class T>
  T parsed(const std::string& key, Result<T> result, T otherwise = {}) const {
    if (result) return *std::move(result);
    refuse(key, "is not valid: " + result.error().message);
    return otherwise;
  }

 private:
  friend class SettingsFile;
  Settings(SettingsFile& file, size_t index) : file_(&file), index_(index) {}

  using IsType = bool (*)(const nlohmann::json&);
  // nullptr, with the error noted, if the key is missing or has another type.
  const nlohmann::json* find(const std::string& key, IsType is_type, const char* type) const;
  void refuse(const std::string& key, const std::string& why) const;

  SettingsFile* file_;
  size_t index_;  // this object's index in SettingsFile::objects_
};

class SettingsFile {
 public:
  // Reads and parses the file. I/O errors are kNotFound, kDenied or kIo. kInvalid, whose message
  // omits the path, means a duplicate key or anything but one JSON object.
  static Result<std::unique_ptr<SettingsFile>> read(const std::filesystem::path& path);

  explicit SettingsFile(nlohmann::json root);
  ~SettingsFile();
  SettingsFile(const SettingsFile&) = delete;
  SettingsFile& operator=(const SettingsFile&) = delete;

  Settings root() { return {*this, 0}; }

  // A warning for each unknown key, or the first error (kInvalid). Neither names the path.
  Result<std::vector<std::string>> finish() const;

 private:
  friend class Settings;
  struct Object {
    const nlohmann::json* value;
    std::string place;  // the key prefix for messages, such as "metadata[0]."; empty for the root
    std::vector<std::string> known;
  };
  Settings add(const nlohmann::json* value, std::string place);

  std::unique_ptr<nlohmann::json> root_;
  std::vector<Object> objects_;
  std::string error_;
  bool lacks_key_ = false;  // the error is a missing key
};

}  // namespace dogfs::tool
