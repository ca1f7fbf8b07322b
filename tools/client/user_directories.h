#pragma once
// Where DogFS keeps a user's own files, as the XDG Base Directory Specification names the places.
// A path is empty when the environment names no home.

#include <filesystem>

namespace dogfs {

// Holds the profiles of `dogfs login`.
std::filesystem::path profiles_directory();

// The directory of the newest `cluster up` of this user, or empty.
std::filesystem::path last_cluster_directory();
void remember_last_cluster(const std::filesystem::path& directory);

}  // namespace dogfs
