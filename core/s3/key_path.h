#pragma once
// Where the object of a key lies in the namespace, and back. A key `a/b.txt` of the bucket `photos`
// is the file /photos/a/b.txt. Keys may be what paths cannot (empty names, "..", names over 255
// bytes, hundreds of levels): from the first such name on the rest of the key is written into names
// that begin with "%s3-key", so that the order of keys can be told from them.
//
// A key with a slash at its end and no bytes is the directory itself, as file systems over S3 and
// consoles make them. Pure.

#include <string>
#include <string_view>

#include "core/s3/error.h"

namespace dogfs::s3 {

inline constexpr size_t kKeyBytesMax = 1024;
// Names that begin so belong to the gateway; keys that do are written in another way.
inline constexpr std::string_view kReservedName = "%s3-";
// In a bucket: a directory for each upload of several parts.
inline constexpr std::string_view kUploads = "%s3-uploads";
// And the former versions of its objects.
inline constexpr std::string_view kVersions = "%s3-versions";

struct KeyPlace {
  std::string path;        // below the bucket: "/a/b.txt"
  bool directory = false;  // the key ended with a slash, which the path does not
};
// Refuses an empty or too long key, and what is no UTF-8 or has a NUL byte.
Result<KeyPlace> place_of(std::string_view key);
// "/%s3-key:...": the end of a key as a file below the directory that the key led to so far. "" is
// an object whose key has a slash at its end, and that has bytes.
std::string path_of_last(std::string_view rest);

// What a name in a directory says of keys.
struct NamePart {
  std::string text;        // that a key goes on with
  bool reserved = false;   // it is none of a key
  bool continued = false;  // a directory whose names go on without a slash between
};
NamePart part_of_key(std::string_view name);

}  // namespace dogfs::s3
