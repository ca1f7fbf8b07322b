#pragma once
// The name of a partly transferred file, kept beside its target until it is complete:
// ".NAME.VERSION.dogfs-part". VERSION has no dot, so a part of "a.b" cannot be mistaken for a part
// of "a". A NAME that is too long is replaced by its digest.

#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/sha256.h"

namespace dogfs::procedures {

inline constexpr std::string_view kPartSuffix = ".dogfs-part";
inline constexpr size_t kPartDigestDigits = 32;
inline constexpr size_t kPartRestBytesMax = 64;  // the longest text around NAME in a part name
// A get that is not resumable writes to this name plus the random letters of mkostemp.
inline constexpr std::string_view kTemporaryPrefix = ".dogfs-get.";
inline constexpr size_t kTemporaryLetters = 6;

inline std::string part_digest(std::string_view text) {
  return Sha256::of(text).text().substr(0, kPartDigestDigits);
}

// ".NAME.", with which the names of all parts of that file begin, and of no other file's.
inline std::string partial_file_prefix(std::string_view name) {
  const bool fits = name.size() + kPartRestBytesMax <= limits::kNameBytesMax;
  return "." + (fits ? std::string(name) : part_digest(name)) + ".";
}

// Extracts VERSION from a local part name with prefix `begin`; empty if `part` is no such name.
inline std::string_view part_version(std::string_view begin, std::string_view part) {
  if (!part.starts_with(begin) || !part.ends_with(kPartSuffix)) return {};
  part.remove_prefix(begin.size());
  if (part.size() <= kPartSuffix.size()) return {};
  part.remove_suffix(kPartSuffix.size());
  return part.find('.') == std::string_view::npos ? part : std::string_view();
}

// Whether this is a temporary file of an unfinished transfer, which tree copies skip. The suffix
// may be followed by a piece's offset, ".durable" (a progress record) or ".old" (a replaced entry).
inline bool is_leftover_partial_file(std::string_view name) {
  if (name.starts_with(kTemporaryPrefix) &&
      name.size() == kTemporaryPrefix.size() + kTemporaryLetters)
    return true;
  const size_t suffix = name.rfind(kPartSuffix);
  if (!name.starts_with('.') || suffix == name.npos) return false;
  if (name.substr(0, suffix).find('.', 1) == name.npos) return false;  // VERSION is missing
  const std::string_view rest = name.substr(suffix + kPartSuffix.size());
  return rest.empty() || rest == ".durable" || rest == ".old" ||
         (rest.size() > 1 && rest[0] == '.' &&
          rest.find_first_not_of("0123456789abcdef", 1) == rest.npos);
}

}  // namespace dogfs::procedures
