#include "core/base/mutation.h"

#ifdef DOGFS_MUTANTS

#include <map>
#include <string>

namespace dogfs::mutation {
namespace {
thread_local std::string planted;
thread_local uint64_t visit_count = 0;
// By the address of the literal, which is cheaper to compare than its text.
thread_local std::map<const char*, std::string_view> reached_names;
}  // namespace

void plant(std::string_view name) {
  planted = name;
  visit_count = 0;
  reached_names.clear();
}

bool active(std::string_view name) {
  if (planted.empty()) reached_names.try_emplace(name.data(), name);
  if (planted != name) return false;
  ++visit_count;
  return true;
}

uint64_t visits() { return visit_count; }

std::set<std::string, std::less<>> reached() {
  std::set<std::string, std::less<>> names;
  for (const auto& [address, name] : reached_names) names.emplace(name);
  return names;
}

}  // namespace dogfs::mutation

#endif
