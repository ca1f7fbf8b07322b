#include "core/base/mutation.h"

#ifdef DOGFS_MUTANTS

#include <map>
#include <string>

namespace dogfs::mutation {
namespace {
thread_local std::string planted;
thread_local uint64_t visit_count = 0;
// By the address of the literal, which is cheaper to compare than its text.
thread_local std::map<const char*, uint64_t> reached_names;

std::map<std::string_view, std::string_view>& mutant_descriptions() {
  static std::map<std::string_view, std::string_view> by_name;
  return by_name;
}
}  // namespace

bool add_description(std::string_view name, std::string_view text) {
  mutant_descriptions().emplace(name, text);
  return true;
}

std::string_view description(std::string_view name) {
  const auto found = mutant_descriptions().find(name);
  return found == mutant_descriptions().end() ? std::string_view() : found->second;
}

void plant(std::string_view name) {
  planted = name;
  visit_count = 0;
  reached_names.clear();
}

bool active(std::string_view name) {
  if (planted.empty()) ++reached_names[name.data()];
  if (planted != name) return false;
  ++visit_count;
  return true;
}

uint64_t visits() { return visit_count; }

std::map<std::string, uint64_t, std::less<>> reached() {
  std::map<std::string, uint64_t, std::less<>> names;
  for (const auto& [name, count] : reached_names) names[name] += count;
  return names;
}

}  // namespace dogfs::mutation

#endif
