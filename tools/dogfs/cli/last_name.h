#pragma once
// The last name of a path: what something is called where it goes when a person names only a
// directory. For local paths and paths of a cluster, which both have slashes. Text only: nobody is
// asked whether there is such a file.

#include <string>
#include <string_view>

namespace dogfs::tool {

// "dog.jpg" of "/photos/dog.jpg", "photos" of "/photos/".
inline std::string last_name(std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  return std::string(path.substr(path.rfind('/') + 1));
}

}  // namespace dogfs::tool
