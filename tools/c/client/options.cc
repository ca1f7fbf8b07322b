#include "tools/c/client/options.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tools/client/dogfs/blocking_client.h"

namespace dogfs::c {

Options::Options(dogfs_options given, std::initializer_list<std::string_view> known) {
  for (; given != nullptr && given[0] != nullptr; given += 2) {
    const std::string_view name = given[0];
    if (std::ranges::find(known, name) == known.end())
      throw Failure(Code::kInvalid, fmt::format("there is no option {:?} here; the options are: {}",
                                                name, fmt::join(known, ", ")));
    // An empty if_version, for example, must not turn a conditional write into a plain write.
    if (given[1] == nullptr || *given[1] == '\0')
      throw Failure(Code::kInvalid,
                    fmt::format("the option {} is empty; give a value, or leave it out", name));
    values_[std::string(name)] = given[1];
  }
}

std::string Options::text(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

bool Options::flag(const std::string& name) const { return number(name, 0, 1) == 1; }

std::optional<uint64_t> Options::number(const std::string& name, uint64_t least,
                                        uint64_t most) const {
  const std::string digits = text(name);
  if (digits.empty()) return std::nullopt;
  uint64_t value = 0;
  const char* const end = digits.data() + digits.size();
  const auto [rest, error] = std::from_chars(digits.data(), end, value);
  if (error == std::errc() && rest == end && value >= least && value <= most) return value;
  throw Failure(Code::kInvalid,
                fmt::format("the option {} takes a whole number from {} to {}", name, least, most));
}

}  // namespace dogfs::c
