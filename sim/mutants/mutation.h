#pragma once
// The switch of mutants (README.md). In the preset `mutants`, MUTANT("M1") is true while M1 is
// planted, and counts its visits. In other builds it is the constant false. One mutant is planted
// at a time, in a thread (a run is one thread).
//
// Edited copies of every layer include this header, so it needs no library.

#ifdef DOGFS_MUTANTS

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace dogfs::mutation {

struct Switch {
  std::string planted;
  uint64_t visits = 0;
  // By the address of the literal, which is cheaper to compare than its text.
  std::map<const char*, uint64_t> reached;
};
inline thread_local Switch the_switch;

// An empty id plants nothing. The counts start again.
inline void plant(std::string_view id) { the_switch = {.planted = std::string(id)}; }

[[gnu::noinline]] inline bool is_active(std::string_view id) {
  if (the_switch.planted.empty()) ++the_switch.reached[id.data()];
  if (the_switch.planted != id) return false;
  ++the_switch.visits;
  return true;
}

inline uint64_t visits() { return the_switch.visits; }

// Since plant(""): how often each switch was asked. Any other mutant would have changed nothing.
inline std::map<std::string, uint64_t, std::less<>> reached() {
  std::map<std::string, uint64_t, std::less<>> by_id;
  for (const auto& [id, count] : the_switch.reached) by_id[id] += count;
  return by_id;
}

}  // namespace dogfs::mutation

#define MUTANT(id) (::dogfs::mutation::is_active(id))
#else
#define MUTANT(id) (false)
#endif
