#include "tools/view/svg.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace dogfs::tool {
namespace {

// The style sheet of one colour scheme. It avoids CSS variables, which some SVG renderers lack.
constexpr std::string_view kScheme =
    ".ground{{fill:{0}}}text,.ink{{fill:{1}}}text.quiet{{fill:{2}}}rect.quiet{{fill:{2}}}"
    "line{{stroke:{3}}}line.quiet{{stroke:{2}}}.raised{{fill:{3};opacity:.6}}.accent{{fill:{4}}}"
    "line.accent{{stroke:{4}}}.chosen{{fill:{5}}}.fine{{fill:{6}}}.soon{{fill:{7}}}.now{{fill:{8}}}"
    "line.now{{stroke:{8}}}\n";

}  // namespace

// Control characters become blanks, because XML cannot represent most of them.
std::string escape_markup(std::string_view text) {
  const std::string quoted =
      nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  std::string escaped;
  for (const char letter : nlohmann::json::parse(quoted).get<std::string>()) {
    if (std::string_view("<>&\"'").contains(letter))
      escaped += fmt::format("&#{};", int{letter});
    else
      escaped += static_cast<unsigned char>(letter) < ' ' ? ' ' : letter;
  }
  return escaped;
}

void Svg::box(Point corner, Point size, std::string_view classes) {
  shapes_ +=
      fmt::format(R"(<rect x="{:.1f}" y="{:.1f}" width="{:.1f}" height="{:.1f}" class="{}"/>)",
                  corner.x, corner.y, size.x, size.y, classes) +
      '\n';
}

void Svg::line(Point from, Point to, std::string_view classes) {
  shapes_ += fmt::format(R"(<line x1="{:.1f}" y1="{:.1f}" x2="{:.1f}" y2="{:.1f}" class="{}"/>)",
                         from.x, from.y, to.x, to.y, classes) +
             '\n';
}

void Svg::text(Point at, std::string_view text, std::string_view classes) {
  shapes_ += fmt::format(R"(<text x="{:.1f}" y="{:.1f}" class="{}">{}</text>)", at.x, at.y, classes,
                         escape_markup(text)) +
             '\n';
}

std::string Svg::finish(Point size, std::string_view title) const {
  return fmt::format(R"(<svg xmlns="http://www.w3.org/2000/svg" width="{0:.0f}" height="{1:.0f}")"
                     R"( viewBox="0 0 {0:.0f} {1:.0f}")"
                     "\n role=\"img\" font-family=\"system-ui, sans-serif\" "
                     "font-size=\"13\">\n<title>{2}</title>\n"
                     "<style>\n.small{{font-size:11px}}.strong{{font-size:17px;font-weight:600}}"
                     ".end{{text-anchor:end}}.middle{{text-anchor:middle}}.faint{{opacity:.3}}"
                     ".half{{opacity:.55}}.wash{{opacity:.16}}.thick{{stroke-width:2}}\n{3}@media "
                     "(prefers-color-scheme:dark){{{4}}}</style>\n"
                     "<rect width=\"100%\" height=\"100%\" class=\"ground\"/>\n{5}</svg>\n",
                     size.x, size.y, escape_markup(title),
                     fmt::format(kScheme, "#fff", "#1b1e22", "#5a626b", "#dcdfe3", "#0b5f8a",
                                 "#e2eff6", "#1b7446", "#8a5a00", "#b3261e"),
                     fmt::format(kScheme, "#15181b", "#e8eaed", "#a3abb4", "#343a41", "#7cc0e8",
                                 "#1d3443", "#6fcf97", "#e8b454", "#ff8a80"),
                     shapes_);
}

}  // namespace dogfs::tool
