#pragma once
// Maps the key of an object to a path, and back. A key `a/b.txt` of the bucket `photos` is the file
// /photos/a/b.txt. Keys allow more than paths do (empty names, "..", names over 255 bytes, hundreds
// of levels). From the first such name on, the rest of the key is cut into pieces: names that begin
// with "%s3-key" and sort like the keys. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::metadata {

// Names with this prefix are reserved for DogFS. A key with such a name is stored as pieces.
inline constexpr std::string_view kReservedName = "%s3-";
// In a bucket: holds a directory for each multipart upload. See also uploads_name().
inline constexpr std::string_view kUploads = "%s3-uploads";
// In a bucket, below kObjectRowsVersion: the noncurrent versions of its objects.
inline constexpr std::string_view kOldVersions = "%s3-versions";
// An object whose key is also the path of a directory is stored in that directory, under this name.
inline constexpr std::string_view kOwnObject = "%s3-own";
// The prefix of a key's last piece. Alone, it names the object whose key ends with a slash.
inline constexpr std::string_view kLastPiece = "%s3-key:";
// The prefix of each earlier piece: a directory whose names continue the key without a slash.
inline constexpr std::string_view kMorePiece = "%s3-key+";
inline constexpr size_t kPieceBytesMax = limits::kNameBytesMax - kLastPiece.size();
inline constexpr size_t kPieceBytesMin = kPieceBytesMax - 3;  // except for the last piece

// The names from the bucket down. kInvalid for an empty key, and for one that is not UTF-8 or has
// a NUL byte; kTooLarge over limits::kKeyBytesMax.
Result<std::vector<std::string>> names_of_key(std::string_view key);
// "/photos/a/b.txt"; errors as of names_of_key().
Result<std::string> path_of_key(std::string_view bucket, std::string_view key);
// The key whose object a path names, also as kOwnObject. key_of_path() returns nothing if the path
// is in no bucket, or no key leads to it.
struct BucketKey {
  std::string bucket;
  std::string key;
};
std::optional<BucketKey> key_of_path(std::string_view path);
// Returns the object's key if it is a plain suffix of the valid `path`, as most keys are.
std::optional<std::string_view> plain_key_of(std::string_view path);
// Every top-level directory is a bucket, unless its name begins with a dot.
inline bool may_be_bucket(std::string_view name) { return !name.starts_with('.'); }

// A striped bucket spreads its multipart uploads over numbered directories: "%s3-uploads-17".
std::string uploads_name(uint16_t number);
// Whether the name is kUploads, with or without a number.
bool is_uploads_name(std::string_view name);

// The name of a part in the directory of its upload, and back.
std::string part_name(uint32_t number);
std::optional<uint32_t> part_number(std::string_view name);

// Escapes dots and slashes, so that the text is valid in a name. The sort order is kept.
std::string escape_key_component(std::string_view text);

// The part that one name of a path contributes to a key.
struct NamePart {
  std::string text;        // to append to the key
  bool reserved = false;   // the name is reserved, and belongs to no key
  bool continued = false;  // the next name continues the key without a slash
};
NamePart part_of_key(std::string_view name);

}  // namespace dogfs::metadata
