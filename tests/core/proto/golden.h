#pragma once
// Golden: a checked-in file of names and their expected bytes, one per line. Bytes that were once
// sent or stored must stay readable, so a line is never changed: DOGFS_REWRITE=1 only adds missing
// lines. Owned by one test.

#include <map>
#include <set>
#include <string>
#include <string_view>

namespace dogfs::proto {

class Golden {
 public:
  // Loads tests/core/proto/golden/NAME.txt, relative to the repository root.
  explicit Golden(std::string_view name);

  // Fails the test unless `bytes` match the hexadecimal line that is stored under `name`.
  void check(const std::string& name, std::string_view bytes);
  // Like check(), for one line of text that is stored verbatim.
  void check_text(const std::string& name, const std::string& text);
  // Like check_text(), but passes if the file has no line for `name` yet.
  void check_if_kept(const std::string& name, const std::string& text);
  // Returns the golden text that is stored under `name`, or "" if there is none.
  std::string kept(const std::string& name) const;
  // Fails the test when a name of the file was not checked.
  void finish() const;

 private:
  std::string path_;
  std::map<std::string, std::string> kept_;
  std::set<std::string> checked_;
};

}  // namespace dogfs::proto
