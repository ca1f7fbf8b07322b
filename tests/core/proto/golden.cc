#include "tests/core/proto/golden.h"

#include <cstdlib>
#include <fstream>

#include "tests/doctest.h"

namespace dogfs::proto {
namespace {

std::string hex(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) out += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return out;
}

}  // namespace

Golden::Golden(std::string_view name) : path_(fmt::format("tests/core/proto/golden/{}.txt", name)) {
  std::ifstream in(path_);
  for (std::string line; std::getline(in, line);) {
    const size_t blank = line.find(' ');
    if (!line.starts_with('#') && blank != line.npos) {
      kept_[line.substr(0, blank)] = line.substr(blank + 1);
    }
  }
}

void Golden::check(const std::string& name, std::string_view bytes) {
  check_text(name, hex(bytes));
}

void Golden::check_text(const std::string& name, const std::string& text) {
  CAPTURE(name);
  CHECK_MESSAGE(checked_.insert(name).second, "two examples have one name");
  const auto found = kept_.find(name);
  if (found == kept_.end() && std::getenv("DOGFS_REWRITE") != nullptr) {
    std::ofstream(path_, std::ios::app) << name << ' ' << text << '\n';
  } else if (found == kept_.end()) {
    FAIL_CHECK(path_ << " does not have it yet: DOGFS_REWRITE=1 adds it");
  } else {
    CHECK_EQ(text, found->second);
  }
}

void Golden::check_if_kept(const std::string& name, const std::string& text) {
  if (kept_.contains(name) || std::getenv("DOGFS_REWRITE") != nullptr) check_text(name, text);
}

std::string Golden::kept(const std::string& name) const {
  return kept_.contains(name) ? kept_.at(name) : "";
}

void Golden::finish() const {
  for (const auto& [name, bytes] : kept_) {
    CHECK_MESSAGE(checked_.contains(name), path_ << " has " << name << ", which nothing encodes");
  }
}

}  // namespace dogfs::proto
