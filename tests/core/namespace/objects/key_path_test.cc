// Tests that each object key maps to its own valid path, and that the paths keep the keys' order.
#include "core/namespace/api/objects/key_path.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/namespace/api/path.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Returns the key's path below the bucket, or the error code.
std::string path_of(const std::string& key) {
  const auto path = path_of_key("bucket", key);
  return path ? path->substr(std::string_view("/bucket").size())
              : std::string(code_name(path.error().code));
}

std::string key_of(const std::string& path) {
  const std::string whole = "/bucket" + path;
  REQUIRE_MESSAGE(parse_path(whole), path);
  const auto found = key_of_path(whole);
  REQUIRE_MESSAGE(found, path);
  return found->key;
}

TEST_CASE("keys that are paths are these paths") {
  CHECK_EQ(path_of("a"), "/a");
  CHECK_EQ(path_of("a/b c/d.txt"), "/a/b c/d.txt");
  CHECK_EQ(path_of("photos/"), "/photos/%s3-key:");
  CHECK_EQ(path_of("a//b"), "/a/%s3-key:.2b");
  CHECK_EQ(path_of("/"), "/%s3-key:.2");
  CHECK_EQ(path_of("a/../b"), "/a/%s3-key:.1.1.2b");
  CHECK_EQ(path_of("%s3-own"), "/%s3-key:%s3-own");
  CHECK_EQ(path_of(""), "invalid");
  CHECK_EQ(path_of(std::string(1025, 'a')), "too_large");
  CHECK_EQ(path_of(std::string("a\0b", 3)), "invalid");
  CHECK_EQ(path_of("\xff"), "invalid");
  CHECK(part_of_key("%s3-own").reserved);
  CHECK(part_of_key("%s3-uploads").reserved);
}

TEST_CASE("a key of 1,024 bytes works in any shape") {
  std::string deep;
  std::string dotted;
  while (deep.size() < limits::kKeyBytesMax) deep += deep.size() % 2 == 0 ? "a" : "/";
  while (dotted.size() < limits::kKeyBytesMax) dotted += "./";
  std::string letters;
  while (letters.size() < limits::kKeyBytesMax) letters += "é";
  for (const std::string& key :
       {deep, dotted, letters, std::string(limits::kKeyBytesMax, '/'),
        std::string(limits::kKeyBytesMax, '.'), std::string(limits::kKeyBytesMax, 'x')}) {
    CHECK_EQ(key_of(path_of(key)), key);
  }
}

TEST_CASE("drawn keys come back from their paths, and no two share one") {
  Random random(7);
  const std::vector<std::string> pieces{"a", "b",    "/", "//",  ".", "..",
                                        "-", "%s3-", "é", "own", "+", std::string(250, 'l')};
  std::map<std::string, std::string> keys;
  for (int i = 0; i < 3000; ++i) {
    std::string key;
    for (uint64_t n = random.between(1, 8); n > 0; --n) key += pieces[random.below(pieces.size())];
    if (key.size() > limits::kKeyBytesMax) continue;
    const std::string path = path_of(key);
    CHECK_EQ(key_of(path), key);
    const auto [other, is_new] = keys.emplace(path, key);
    CHECK_EQ(other->second, key);
  }
  CHECK_GT(keys.size(), 1000);
}

}  // namespace
}  // namespace dogfs::metadata
