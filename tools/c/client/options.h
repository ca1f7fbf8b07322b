#pragma once
// Options: the names and values that a function of the C interface was given. Everything here
// throws Code::kInvalid for a mistake, and no message repeats a value, which may be secret.

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "tools/c/client/dogfs/c.h"

namespace dogfs::c {

class Options {
 public:
  Options(dogfs_options given, std::initializer_list<std::string_view> known);

  // For an absent option these getters return "", false and nothing.
  std::string text(const std::string& name) const;
  bool flag(const std::string& name) const;
  std::optional<uint64_t> number(const std::string& name, uint64_t least, uint64_t most) const;

 private:
  std::map<std::string, std::string> values_;
};

}  // namespace dogfs::c
