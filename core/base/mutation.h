#pragma once
// Mutants: deliberate bugs that tests must find. MUTANT is the constant false, except in the
// mutation build (-DDOGFS_MUTANTS=ON). There it is true while its mutant is planted, and counts its
// visits. One mutant is planted at a time, in a thread (a run is one thread).
//
//   if (MUTANT("M1", "a vote is given before it is durable")) return vote_at_once();
//
// Exactly one site describes a mutant. Its further sites give only the id: MUTANT("M1").

#include <cstdint>
#include <string_view>

#ifdef DOGFS_MUTANTS

#include <algorithm>
#include <functional>
#include <map>
#include <string>

namespace dogfs::mutation {

void plant(std::string_view name);   // "" removes it; resets the count
bool active(std::string_view name);  // counts a visit when true
uint64_t visits();
// Since plant(""): how often each bug was asked for. Any other bug would have changed nothing.
std::map<std::string, uint64_t, std::less<>> reached();

// The text at the mutant's site. Empty if the program does not contain that site.
std::string_view description(std::string_view name);
// Both texts must last as long as the program. Returns true.
bool add_description(std::string_view name, std::string_view text);

// A string literal as a template argument.
template <size_t kSize>
struct Literal {
  constexpr Literal(const char (&literal)[kSize]) { std::copy_n(literal, kSize, text); }
  char text[kSize];
};

// Initialised before main(), so a site is described even if no run reaches it.
template <Literal kName, Literal kText>
inline const bool kDescribed = add_description(kName.text, kText.text);

}  // namespace dogfs::mutation

#define MUTANT(name, ...) \
  (::dogfs::mutation::active(name) __VA_OPT__(&&::dogfs::mutation::kDescribed<name, __VA_ARGS__>))
#else

namespace dogfs::mutation {
inline std::string_view description(std::string_view) { return {}; }
}  // namespace dogfs::mutation

#define MUTANT(...) (false)
#endif
