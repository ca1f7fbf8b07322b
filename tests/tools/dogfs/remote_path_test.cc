#include "tools/dogfs/transfer/remote_path.h"

#include <map>
#include <string>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::tool {
namespace {

// Directories and what they hold; a name with a slash at its end is a directory.
using NamedTree = std::map<std::string, std::vector<std::string>>;

std::vector<std::string> expand(const NamedTree& tree, std::string_view pattern) {
  PathExpansion expansion(pattern);
  while (const auto look = expansion.next()) {
    const auto names = [&](const std::string& path) {
      const auto at = tree.find(path);
      return at == tree.end() ? std::vector<std::string>() : at->second;
    };
    if (look->lists)
      for (const auto& name : names(look->path)) {
        const bool directory = name.ends_with('/');
        expansion.found_entry(*look, name.substr(0, name.size() - (directory ? 1 : 0)), directory);
      }
    else
      for (const auto& name : names(parent_path(look->path)))
        if (path_below(parent_path(look->path), name) == look->path) expansion.found(*look);
  }
  return expansion.take_paths();
}

}  // namespace

TEST_CASE("a path is the same however it is typed") {
  for (const char* typed : {"/photos", "photos", "/photos/", "//photos//", "dogfs:/photos",
                            "dogfs:photos/", "./photos", "/photos/."})
    CHECK_EQ(remote_path(typed), "/photos");
  for (const char* typed : {"/", "//", ".", "dogfs:/", "dogfs:."}) {
    CHECK_EQ(remote_path(typed), "/");
    CHECK(names_directory(typed));
  }
  CHECK_EQ(remote_path("a/b c//[x]*"), "/a/b c/[x]*");
  CHECK_EQ(remote_path("/dogfs:x"), "/dogfs:x");
  CHECK_EQ(remote_path("dogfs://photos"), "/photos");
  CHECK_EQ(remote_path("/s3://photos"), "/s3:/photos");
  CHECK_EQ(remote_path("notes/a://b"), "/notes/a:/b");
}

TEST_CASE("what can be no path is refused with the reason") {
  const auto why = [](std::string_view typed) {
    const auto path = remote_path(typed);
    REQUIRE_FALSE(path);
    return path.error();
  };
  CHECK(why("").message.find("empty") != std::string::npos);
  CHECK(why("dogfs:").message.find("dogfs:/ for the root") != std::string::npos);
  for (const char* typed : {"s3://photos/dog.jpg", "file:///home"}) {
    CHECK(why(typed).message.find(typed) != std::string::npos);
    CHECK(why(typed).message.find("not a path of the cluster") != std::string::npos);
  }
  CHECK(why("/a/../b").message.find("/a/../b") != std::string::npos);
  CHECK(why("/broken\xff").message.find("UTF-8") != std::string::npos);
  CHECK_EQ(why(std::string(256, 'n')).code, Code::kTooLarge);
}

TEST_CASE("something goes into what is named as a directory, and else there") {
  CHECK_EQ(remote_destination("photos/", "/tmp/dog.jpg"), "/photos/dog.jpg");
  CHECK_EQ(remote_destination("dogfs:/", "dog.jpg"), "/dog.jpg");
  CHECK_EQ(remote_destination("/photos", "/tmp/dog.jpg"), "/photos");
  CHECK_EQ(remote_destination("/new/", "/old/"), "/new/old");
  CHECK_FALSE(remote_destination("/photos/", "/"));
  CHECK_EQ(parent_path("/a/b"), "/a");
  CHECK_EQ(parent_path("/a"), "/");
}

TEST_CASE("a pattern matches whole names") {
  struct Row {
    const char* pattern;
    const char* matched;
    const char* other;
  };
  const Row rows[] = {
      {"*.jpg", "dog.jpg", "dog.jpg.txt"},
      {"*", "", nullptr},
      {"a*b*c", "a-b-bxc", "a-b-bx"},
      {"?", "\xf0\x9f\x90\x95", "ab"},
      {"200[0-4]", "2003", "2005"},
      {"[!0-9]*", "x1", "1x"},
      {"[^ab]", "c", "a"},
      {"[]x]", "]", "["},
      {"[\xc3\xa0-\xc3\xbc]", "\xc3\xa4", "a"},
      {"[a", "[a", "a"},
      {"\\*", "*", "x"},
      {"[\\]-a]", "]", "b"},
      {"back\\\\*", "back\\slash", "back"},
      {"", "", "x"},
  };
  for (const Row& row : rows) {
    CAPTURE(row.pattern);
    CHECK(matches_pattern(row.pattern, row.matched));
    if (row.other != nullptr) CHECK_FALSE(matches_pattern(row.pattern, row.other));
  }
  // A pattern with many stars must not take exponential time.
  CHECK_FALSE(matches_pattern("*a*a*a*a*a*a*a*a*a*a*b", std::string(255, 'a')));
}

TEST_CASE("a pattern in a path finds what is there, sorted") {
  const NamedTree tree{{"/", {".trash/", "ada/", "bob/", "notes"}},
                       {"/ada", {".profile", "notes", "photos/"}},
                       {"/ada/photos", {"a.jpg", "b.jpg", "c.png"}},
                       {"/bob", {"photos/"}},
                       {"/bob/photos", {"a.jpg"}}};
  using Paths = std::vector<std::string>;
  CHECK_EQ(expand(tree, "/*"), Paths{"/ada", "/bob", "/notes"});
  CHECK_EQ(expand(tree, "/*/notes"), Paths{"/ada/notes"});
  CHECK_EQ(expand(tree, "/*/photos/*.jpg"),
           Paths{"/ada/photos/a.jpg", "/ada/photos/b.jpg", "/bob/photos/a.jpg"});
  CHECK_EQ(expand(tree, "/ada/.p*"), Paths{"/ada/.profile"});
  CHECK_EQ(expand(tree, "/none/*"), Paths());
}

}  // namespace dogfs::tool
