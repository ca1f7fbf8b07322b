#pragma once
// Svg: a picture for documents, in the console's colours, light or dark as the reader's system
// says. Styles are classes: text, quiet, small, strong, end, middle for texts; line, raised,
// ink, accent, chosen, fine, soon, now for shapes, which half, faint and wash make paler. Texts are
// escaped. Pure.

#include <string>
#include <string_view>

namespace dogfs::tool {

class Svg {
 public:
  struct Point {
    double x = 0;
    double y = 0;
  };

  void box(Point corner, Point size, std::string_view classes);
  void line(Point from, Point to, std::string_view classes);
  void text(Point at, std::string_view text, std::string_view classes);
  std::string finish(Point size, std::string_view title) const;

 private:
  std::string shapes_;
};

// Escapes the text for HTML or XML, in valid UTF-8.
std::string escape_markup(std::string_view text);

}  // namespace dogfs::tool
