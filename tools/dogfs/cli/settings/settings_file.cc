#include "tools/dogfs/cli/settings/settings_file.h"

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <fstream>
#include <set>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/limits.h"
#include "core/base/nearest_word.h"
#include "core/base/saved_text.h"
#include "core/namespace/api/path.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr size_t kSettingsBytesMax = limits::kMiB;
constexpr int kSettingsDepthMax = 32;
constexpr size_t kUnknownKeysMax = 20;  // how many unknown keys are reported

Result<std::string> read_settings_text(const std::filesystem::path& path) {
  std::error_code error;
  const std::string what = fmt::format("cannot read {}", path.string());
  if (std::filesystem::is_directory(path, error)) return fail_errno(EISDIR, what);
  std::ifstream file(path, std::ios::binary);
  if (!file) return fail_errno(errno, what);
  std::string text(kSettingsBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (file.bad()) return fail_errno(EIO, what);
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() > kSettingsBytesMax)
    return fail(Code::kInvalid, "the file is larger than 1 MiB, too large for settings");
  return saved_json(text);
}

// Rejects duplicate keys, of which the parser would silently keep the last.
Result<nlohmann::json> parse_settings(const std::string& text) {
  using Event = nlohmann::json::parse_event_t;
  std::vector<std::set<std::string>> open;
  std::string wrong;
  const auto watch = [&](int depth, Event event, const nlohmann::json& value) {
    if (depth > kSettingsDepthMax) wrong = "the values are nested too deeply";
    if (!wrong.empty()) return false;
    if (event == Event::object_start) open.emplace_back();
    if (event == Event::object_end) open.pop_back();
    if (event == Event::key && !open.back().insert(value.get<std::string>()).second)
      wrong = fmt::format("the key {} appears twice; keep one of the two",
                          metadata::shown(value.get<std::string>()));
    return true;
  };
  try {
    nlohmann::json root = nlohmann::json::parse(text, watch);
    if (!wrong.empty()) return fail(Code::kInvalid, "{}", wrong);
    if (root.is_object()) return root;
    return fail(Code::kInvalid, "the file must hold one JSON object, in braces");
  } catch (const nlohmann::json::exception& error) {
    const std::string_view what = error.what();  // begins with a tag like "[json.exception...]"
    return fail(Code::kInvalid, "the file is not valid JSON: {}",
                visible_setting(what.substr(what.find("] ") + 2)));
  }
}

// 1e6 and 30.0 are whole numbers too.
bool is_whole_number(const nlohmann::json& value) {
  if (!value.is_number_float()) return value.is_number_unsigned();
  const auto number = value.get<double>();
  return number >= 0 && number <= 0x1p53 && std::floor(number) == number;
}

template <nlohmann::json::value_t kType>
bool has_json_type(const nlohmann::json& value) {
  return value.type() == kType;
}

template <nlohmann::json::value_t kType, nlohmann::json::value_t kItemType>
bool has_json_items(const nlohmann::json& value) {
  return value.type() == kType && std::all_of(value.begin(), value.end(), has_json_type<kItemType>);
}

using JsonType = nlohmann::json::value_t;

std::string nearest_key(std::string key, const std::vector<std::string>& known) {
  for (char& c : key) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return nearest_word(key, known);
}

}  // namespace

bool Settings::has(const std::string& key) const {
  SettingsFile::Object& object = file_->objects_[index_];
  if (std::ranges::count(object.known, key) == 0) object.known.push_back(key);
  return object.value != nullptr && object.value->contains(key);
}

void Settings::refuse(const std::string& key, const std::string& why) const {
  if (file_->error_.empty())
    file_->error_ = fmt::format("\"{}{}\" {}", file_->objects_[index_].place, key, why);
}

const nlohmann::json* Settings::find(const std::string& key, IsType is_type,
                                     const char* type) const {
  if (!has(key)) {
    if (file_->error_.empty()) file_->lacks_key_ = true;
    refuse(key, "is missing");
    return nullptr;
  }
  const nlohmann::json& value = file_->objects_[index_].value->at(key);
  if (is_type(value)) return &value;
  constexpr size_t kShownMax = 60;
  const std::string shown = value.dump(-1, ' ', true);
  refuse(key, fmt::format("must be {}, not {}{}", type, shown.substr(0, kShownMax),
                          shown.size() > kShownMax ? "..." : ""));
  return nullptr;
}

std::string Settings::text(const std::string& key) const {
  const auto* value = find(key, has_json_type<JsonType::string>, "a string in quotes");
  return value == nullptr ? "" : value->get<std::string>();
}

bool Settings::flag(const std::string& key) const {
  const auto* value = find(key, has_json_type<JsonType::boolean>, "true or false");
  return value != nullptr && value->get<bool>();
}

uint64_t Settings::number(const std::string& key, NumberRange range) const {
  const auto* value = find(key, is_whole_number, "a whole number without sign or quotes");
  if (value == nullptr) return range.min;
  const auto number = value->get<uint64_t>();
  if (number >= range.min && number <= range.max) return number;
  refuse(key, fmt::format("must be from {} to {}, not {}", range.min, range.max, number));
  return range.min;
}

std::optional<uint64_t> Settings::optional_number(const std::string& key, NumberRange range) const {
  if (!has(key)) return std::nullopt;
  return number(key, range);
}

uint64_t Settings::digits(const std::string& key, int base) const {
  const std::string written = text(key);
  const size_t prefix = base == 16 && written.starts_with("0x") ? 2 : 0;
  const char* end = written.data() + written.size();
  uint64_t number = 0;
  const auto [rest, error] = std::from_chars(written.data() + prefix, end, number, base);
  if (error != std::errc() || rest != end)
    refuse(key, fmt::format("must be a {} number of at most 64 bits, not {}",
                            base == 16 ? "hexadecimal" : "decimal", metadata::shown(written)));
  return number;
}

Address Settings::address(const std::string& key) const {
  return parsed(key, parse_address_setting(text(key)));
}

std::vector<std::string> Settings::texts(const std::string& key) const {
  const auto* value =
      find(key, has_json_items<JsonType::array, JsonType::string>, "a list of strings in brackets");
  return value == nullptr ? std::vector<std::string>() : value->get<std::vector<std::string>>();
}

std::map<Address, Address> Settings::address_map(const std::string& key) const {
  std::map<Address, Address> addresses;
  const auto* value =
      find(key, has_json_items<JsonType::object, JsonType::string>, "an object of addresses");
  if (value == nullptr) return addresses;
  for (const auto& [from, to] : value->get<std::map<std::string, std::string>>())
    addresses.emplace(parsed(key, parse_address_setting(from)),
                      parsed(key, parse_address_setting(to)));
  return addresses;
}

Settings Settings::object(const std::string& key) const {
  const auto* value = find(key, has_json_type<JsonType::object>, "an object in braces");
  return file_->add(value, fmt::format("{}{}.", file_->objects_[index_].place, key));
}

std::vector<Settings> Settings::objects(const std::string& key) const {
  std::vector<Settings> items;
  const auto* value =
      find(key, has_json_items<JsonType::array, JsonType::object>, "a list of objects in brackets");
  for (size_t i = 0; value != nullptr && i < value->size(); ++i)
    items.push_back(
        file_->add(&value->at(i), fmt::format("{}{}[{}].", file_->objects_[index_].place, key, i)));
  return items;
}

Result<std::unique_ptr<SettingsFile>> SettingsFile::read(const std::filesystem::path& path) {
  TRY(text, read_settings_text(path));
  TRY(root, parse_settings(text));
  return std::make_unique<SettingsFile>(std::move(root));
}

SettingsFile::SettingsFile(nlohmann::json root)
    : root_(std::make_unique<nlohmann::json>(std::move(root))) {
  add(root_.get(), "");
}

SettingsFile::~SettingsFile() = default;

Settings SettingsFile::add(const nlohmann::json* value, std::string place) {
  objects_.push_back({.value = value, .place = std::move(place), .known = {}});
  return {*this, objects_.size() - 1};
}

Result<std::vector<std::string>> SettingsFile::finish() const {
  std::vector<std::string> warnings;
  size_t unknown = 0;
  for (const Object& object : objects_) {
    if (object.value == nullptr) continue;
    for (const auto& item : object.value->items()) {
      if (std::ranges::count(object.known, item.key()) > 0 || ++unknown > kUnknownKeysMax) continue;
      const std::string meant = nearest_key(item.key(), object.known);
      warnings.push_back(
          fmt::format("the unknown key {} is ignored{}", metadata::shown(object.place + item.key()),
                      meant.empty() ? "" : fmt::format("; did you mean \"{}\"?", meant)));
    }
  }
  if (unknown > kUnknownKeysMax)
    warnings.push_back(fmt::format("{} unknown keys are ignored in all", unknown));
  if (error_.empty()) return warnings;
  // Mention the unknown keys, since one may be a misspelling of the missing key.
  if (lacks_key_ && !warnings.empty())
    return fail(Code::kInvalid, "{} ({})", error_, fmt::join(warnings, "; "));
  return fail(Code::kInvalid, "{}", error_);
}

}  // namespace dogfs::tool
