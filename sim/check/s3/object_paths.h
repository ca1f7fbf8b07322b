#pragma once
// The part of the tree that belongs to the clients of objects. Its oracle is bucket_oracle.h; the
// oracles of files leave it out.

#include <string_view>

namespace dogfs::sim::model {

// Three digits follow.
inline constexpr std::string_view kBucketStem = "objects-";

inline bool is_object_path(std::string_view path) {
  if (!path.starts_with('/')) return false;
  path.remove_prefix(1);
  return path.starts_with(kBucketStem) || path.starts_with(".users") || path.starts_with(".trash");
}

}  // namespace dogfs::sim::model
