#pragma once
// Suggests the word that a user probably meant by an unknown word. Pure functions, meant for small
// vocabularies such as those of a command line or a file format.

#include <string>
#include <string_view>
#include <vector>

namespace dogfs {

// The edit distance: the number of insertions, deletions, substitutions and swaps of adjacent
// letters that turn `a` into `b`.
size_t edit_distance(std::string_view a, std::string_view b);

// Returns an empty string if no word is close to `typed`.
std::string nearest_word(std::string_view typed, const std::vector<std::string>& words);

}  // namespace dogfs
