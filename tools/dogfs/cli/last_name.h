#pragma once
// The last component of a path, which names the copy when the destination is a directory. For local
// paths and cluster paths alike. It works on the text only, and does not check that the file
// exists.

#include <string>
#include <string_view>

namespace dogfs::tool {

// Returns "dog.jpg" for "/photos/dog.jpg", and "photos" for "/photos/".
inline std::string last_name(std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  return std::string(path.substr(path.rfind('/') + 1));
}

}  // namespace dogfs::tool
