
#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/fuzz/targets/targets.h"

#include "tests/doctest.h"

namespace dogfs::fuzz {
namespace {

// A fuzzer tests little if the parser rejects its seed inputs at once.
TEST_CASE("each file of the corpus is understood, unless its name says that it is refused") {
  for (const Target& target : kTargets) {
    for (const auto& entry : std::filesystem::directory_iterator(
             std::filesystem::path("tests/fuzz/corpus") / target.name)) {
      CAPTURE(entry.path().string());
      std::ifstream file(entry.path(), std::ios::binary);
      const std::string bytes(std::istreambuf_iterator<char>(file), {});
      CHECK_NE(target.run(bytes), entry.path().filename().string().starts_with("refused"));
    }
  }
}

}  // namespace

}  // namespace dogfs::fuzz
