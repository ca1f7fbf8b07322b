#pragma once
// How what has come of a file, or was stored of it, is named beside it until it is whole:
// ".NAME.VERSION.dogfs-part". A version has no dot, so that nobody takes the part of "a.b" for one
// of "a". A name that leaves no room for the rest is told by its digest.

#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/sha256.h"

namespace dogfs::procedures {

inline constexpr std::string_view kPartSuffix = ".dogfs-part";
inline constexpr size_t kPartDigestDigits = 32;
inline constexpr size_t kPartRestBytesMax = 64;  // dots, version, suffix and what follows it
// A get that cannot be continued writes to this name and the letters that mkostemp draws.
inline constexpr std::string_view kTemporaryPrefix = ".dogfs-get.";
inline constexpr size_t kTemporaryLetters = 6;

inline std::string part_digest(std::string_view text) {
  return Sha256::of(text).text().substr(0, kPartDigestDigits);
}

// ".NAME.", with which the names of all parts of that file begin, and of no other file's.
inline std::string part_begin(std::string_view name) {
  const bool fits = name.size() + kPartRestBytesMax <= limits::kNameBytesMax;
  return "." + (fits ? std::string(name) : part_digest(name)) + ".";
}

// What stands for the version in the name of a local part of that file; empty: it is none.
inline std::string_view part_version(std::string_view begin, std::string_view part) {
  if (!part.starts_with(begin) || !part.ends_with(kPartSuffix)) return {};
  part.remove_prefix(begin.size());
  if (part.size() <= kPartSuffix.size()) return {};
  part.remove_suffix(kPartSuffix.size());
  return part.find('.') == std::string_view::npos ? part : std::string_view();
}

// What programs leave beside files that they have not all of yet; no tree is copied with it.
// Behind the suffix may stand the offset of a piece, or the mark of a record or a replaced entry.
inline bool is_left_over(std::string_view name) {
  if (name.starts_with(kTemporaryPrefix) &&
      name.size() == kTemporaryPrefix.size() + kTemporaryLetters)
    return true;
  const size_t suffix = name.rfind(kPartSuffix);
  if (!name.starts_with('.') || suffix == name.npos) return false;
  if (name.substr(0, suffix).find('.', 1) == name.npos) return false;  // no version
  const std::string_view rest = name.substr(suffix + kPartSuffix.size());
  return rest.empty() || rest == ".durable" || rest == ".old" ||
         (rest.size() > 1 && rest[0] == '.' &&
          rest.find_first_not_of("0123456789abcdef", 1) == rest.npos);
}

}  // namespace dogfs::procedures
