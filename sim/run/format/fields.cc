#include "sim/run/format/fields.h"

#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/limits.h"

namespace dogfs::sim {
namespace {

std::pair<int64_t, std::string_view> split_unit(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return {number, text.substr(static_cast<size_t>(end - text.begin()))};
}

}  // namespace

std::string duration_text(Duration duration) {
  if (duration % 1s == 0s) return fmt::format("{}s", duration / 1s);
  if (duration < 1s && duration % 1ms == 0s) return fmt::format("{}ms", duration / 1ms);
  if (duration < 10ms && duration % 1us == 0s) return fmt::format("{}us", duration / 1us);
  std::string text = fmt::format("{}.{:09}", duration / 1s, (duration % 1s).count());
  return text.erase(text.find_last_not_of('0') + 1) + 's';
}

Duration duration_of(std::string_view text) {
  const auto [number, unit] = split_unit(text);
  if (unit == "us") return std::chrono::microseconds(number);
  if (unit == "ms") return std::chrono::milliseconds(number);
  if (unit == "m") return std::chrono::minutes(number);
  if (unit == "s") return std::chrono::seconds(number);
  std::string nanoseconds(unit.substr(1, unit.size() - 2));  // of ".25s"
  nanoseconds.resize(9, '0');
  return std::chrono::seconds(number) + Duration(split_unit(nanoseconds).first);
}

std::string size_text(uint64_t bytes) {
  if (bytes > 0 && bytes % limits::kMiB == 0) return fmt::format("{}MiB", bytes / limits::kMiB);
  if (bytes > 0 && bytes % limits::kKiB == 0) return fmt::format("{}KiB", bytes / limits::kKiB);
  return fmt::format("{}B", bytes);
}

uint64_t size_of(std::string_view text) {
  const auto [number, unit] = split_unit(text);
  const auto count = static_cast<uint64_t>(number);
  if (unit == "KiB") return count * limits::kKiB;
  return unit == "MiB" ? count * limits::kMiB : count;
}

bool Fields::has(const char* name) const { return from_ != nullptr && from_->contains(name); }

template <class T>
void Fields::copy(const char* name, T& value) {
  if (into_ != nullptr) (*into_)[name] = value;
  if (has(name)) value = from_->at(name).get<T>();
}

void Fields::operator()(const char* name, bool& value) { copy(name, value); }
void Fields::operator()(const char* name, int32_t& value) { copy(name, value); }
void Fields::operator()(const char* name, uint32_t& value) { copy(name, value); }
void Fields::operator()(const char* name, uint64_t& value) { copy(name, value); }
void Fields::operator()(const char* name, std::string& value) { copy(name, value); }
void Fields::operator()(const char* name, std::vector<std::string>& value) { copy(name, value); }

void Fields::operator()(const char* name, Duration& value) {
  std::string text = duration_text(value);
  copy(name, text);
  value = duration_of(text);
}

void Fields::size(const char* name, uint64_t& bytes) {
  std::string text = size_text(bytes);
  copy(name, text);
  bytes = size_of(text);
}

// Too many bytes stay too many, so that the check for sense refuses them.
void Fields::size(const char* name, uint32_t& bytes) {
  uint64_t wide = bytes;
  size(name, wide);
  bytes = static_cast<uint32_t>(std::min<uint64_t>(wide, UINT32_MAX));
}

void Fields::sizes(const char* name, uint64_t& least, uint64_t& most) {
  std::vector<std::string> texts = {size_text(least), size_text(most)};
  copy(name, texts);
  least = size_of(texts.at(0));
  most = size_of(texts.at(1));
}

void Fields::milliseconds(const char* name, uint64_t& value) {
  Duration duration = std::chrono::milliseconds(value);
  (*this)(name, duration);
  value = static_cast<uint64_t>(to_ms(duration));
}

}  // namespace dogfs::sim
