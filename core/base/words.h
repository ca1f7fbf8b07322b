#pragma once
// Counts, sizes and times in messages for people, each in one form, so that the status, plans and
// errors agree. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace dogfs {

// Formats a count with its noun: "1 block", "2 blocks". Pass `plural` for irregular nouns.
std::string counted(uint64_t count, std::string_view singular, std::string_view plural = {});

// The form of a verb or pronoun that agrees with a count: singular_or_plural(count, "is", "are").
inline std::string_view singular_or_plural(uint64_t count, std::string_view singular,
                                           std::string_view plural) {
  return count == 1 ? singular : plural;
}

// Formats a size for people: "1 byte", "900 bytes", "1.5 KiB", "12.0 GiB".
std::string size_in_words(uint64_t bytes);

// Formats a duration in the largest unit that fits twice: "1 second", "9 minutes", "2 days".
std::string seconds_in_words(uint64_t seconds);

}  // namespace dogfs
