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

// File names with this prefix are reserved for DogFS. Object keys that use it are escaped.
inline constexpr std::string_view kReservedName = "%s3-";
// The subdirectory of a bucket that holds its multipart uploads. See also uploads_name().
inline constexpr std::string_view kUploads = "%s3-uploads";
// The subdirectory of a bucket that held noncurrent versions before cluster version 11.
inline constexpr std::string_view kOldVersions = "%s3-versions";
// An object whose key is also the path of a directory is stored in that directory, under this name.
inline constexpr std::string_view kOwnObject = "%s3-own";
// An object key that is no valid path is stored as several names (pieces). This prefix marks the
// last piece. Alone, it names the object whose key ends with a slash.
inline constexpr std::string_view kLastPiece = "%s3-key:";
// Prefix of a directory name that holds a non-final piece of an object key that is no valid path.
inline constexpr std::string_view kMorePiece = "%s3-key+";
inline constexpr size_t kPieceBytesMax = limits::kNameBytesMax - kLastPiece.size();
inline constexpr size_t kPieceBytesMin = kPieceBytesMax - 3;  // except for the last piece

// Splits an object key into path components below its bucket. kInvalid: the key is empty, not
// UTF-8, or has a NUL byte. kTooLarge: it exceeds limits::kKeyBytesMax.
Result<std::vector<std::string>> names_of_key(std::string_view key);
// The path of the object's file, such as "/photos/a/b.txt". Fails for an invalid key.
Result<std::string> path_of_key(std::string_view bucket, std::string_view key);
// The bucket and key of the object stored at a path. key_of_path() returns nothing if the path is
// in no bucket, or no key maps to it.
struct BucketKey {
  std::string bucket;
  std::string key;
};
std::optional<BucketKey> key_of_path(std::string_view path);
// Returns the object's key if it is a plain suffix of the valid `path`, as most keys are.
std::optional<std::string_view> plain_key_of(std::string_view path);
// Every top-level directory is a bucket, unless its name begins with a dot.
inline bool may_be_bucket(std::string_view name) { return !name.starts_with('.'); }

// A bucket that spans metadata groups has numbered upload directories, such as "%s3-uploads-17".
std::string uploads_name(uint16_t number);
// Whether the name is kUploads, with or without a number.
bool is_uploads_name(std::string_view name);

// Convert between a multipart part number and the part's file name.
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
