#pragma once
// Golden: names and the bytes that they stand for, one a line, in a file of the tree. What was once
// sent or stored has to be read for ever, so a line is never changed: DOGFS_REWRITE=1 only adds
// those that are missing. Owned by one test.

#include <map>
#include <set>
#include <string>
#include <string_view>

namespace dogfs::proto {

class Golden {
 public:
  // tests/core/proto/golden/NAME.txt, seen from the root of the tree.
  explicit Golden(std::string_view name);

  // Fails the test unless these are the bytes that are kept under the name, in hexadecimal.
  void check(const std::string& name, std::string_view bytes);
  // Likewise for one line of text, kept as it is.
  void check_text(const std::string& name, const std::string& text);
  // Likewise, but passes what is not kept yet.
  void check_if_kept(const std::string& name, const std::string& text);
  // The text under the name, or an empty text.
  std::string kept(const std::string& name) const;
  // Fails the test when a name of the file was not checked.
  void finish() const;

 private:
  std::string path_;
  std::map<std::string, std::string> kept_;
  std::set<std::string> checked_;
};

}  // namespace dogfs::proto
