#include "tools/view/view.h"

#include "tools/view/lane_layout.h"

namespace dogfs::tool {

Result<Renderer> renderer_for(const std::string& file) {
  if (file.ends_with(".html") || file.ends_with(".htm")) return render_page;
  if (file.ends_with(".svg")) return render_picture;
  if (file.ends_with(".json")) return render_perfetto;
  return fail(Code::kInvalid,
              "the name {:?} gives no format; end it with .html for a page, .svg for a picture or "
              ".json for Perfetto",
              file);
}

std::string headline_of(const sim::Recording& recording) {
  if (recording.violations.empty())
    return recording.verdict.empty() ? "The run kept every promise." : recording.verdict;
  const sim::Violation& first = recording.violations.front();
  return fmt::format("{} {}.", first.when ? "At " + moment_text(*first.when) : "In this run",
                     sim::broken_promise(first));
}

}  // namespace dogfs::tool
