// Keys as paths: each has a place of its own, in which the cluster can keep it, and in their order.
#include "core/namespace/objects/key_path.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/namespace/path.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

std::string path_of(const std::string& key) {
  const auto place = place_of(key);
  return place ? place->path + (place->directory ? "/" : "")
               : std::string(error_name(place.error().code));
}

// What the names of a path say, one after another.
std::string key_of(std::string path) {
  std::string key;
  const std::string whole = "/bucket" + path;  // the names are parts of it
  const auto names = metadata::parse_path(whole);
  REQUIRE_MESSAGE(names, path);
  for (size_t i = 1; i < names->size(); ++i) {
    const NamePart part = part_of_key((*names)[i]);
    CHECK_FALSE(part.reserved);
    key += part.text;
    if (!part.continued && i + 1 < names->size()) key += '/';
  }
  return key;
}

TEST_CASE("keys that are paths are these paths") {
  CHECK_EQ(path_of("a"), "/a");
  CHECK_EQ(path_of("a/b c/d.txt"), "/a/b c/d.txt");
  CHECK_EQ(path_of("photos/"), "/photos/");
  CHECK_EQ(path_of("a//b"), "/a/%s3-key:.2b");
  CHECK_EQ(path_of("/"), "/%s3-key:.2");
  CHECK_EQ(path_of("a/../b"), "/a/%s3-key:.1.1.2b");
  CHECK_EQ(path_of("%s3-own"), "/%s3-key:%s3-own");
  CHECK_EQ(path_of(""), "InvalidArgument");
  CHECK_EQ(path_of(std::string(1025, 'a')), "KeyTooLongError");
  CHECK_EQ(path_of(std::string("a\0b", 3)), "InvalidArgument");
  CHECK_EQ(path_of("\xff"), "InvalidArgument");
  CHECK(part_of_key("%s3-own").reserved);
  CHECK(part_of_key("%s3-uploads").reserved);
}

TEST_CASE("a key of 1,024 bytes works in any shape") {
  std::string deep;
  std::string dotted;
  while (deep.size() < kKeyBytesMax) deep += deep.size() % 2 == 0 ? "a" : "/";
  while (dotted.size() < kKeyBytesMax) dotted += "./";
  std::string letters;
  while (letters.size() < kKeyBytesMax) letters += "é";
  for (const std::string& key : {deep, dotted, letters, std::string(kKeyBytesMax, '/'),
                                 std::string(kKeyBytesMax, '.'), std::string(kKeyBytesMax, 'x')}) {
    const auto place = place_of(key);
    REQUIRE(place);
    CHECK_EQ(key_of(place->path) + (place->directory ? "/" : ""), key);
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
    if (key.size() > kKeyBytesMax) continue;
    const auto place = place_of(key);
    REQUIRE(place);
    const std::string path = place->path + (place->directory ? "/" : "");
    CHECK_EQ(key_of(place->path) + (place->directory ? "/" : ""), key);
    const auto [other, is_new] = keys.emplace(path, key);
    CHECK_EQ(other->second, key);
  }
  CHECK_GT(keys.size(), 1000);
}

}  // namespace
}  // namespace dogfs::s3
