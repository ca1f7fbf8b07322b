#pragma once
// Renders a recorded run as an HTML page, an SVG image, or a trace for Perfetto. Pure. Each format
// is one text that refers to no other file.

#include <string>

#include "core/base/error.h"
#include "sim/record/recording.h"

namespace dogfs::tool {

std::string render_page(const sim::Recording& recording);
std::string render_picture(const sim::Recording& recording);
std::string render_perfetto(const sim::Recording& recording);

using Renderer = std::string (*)(const sim::Recording&);
// Chooses the renderer by file extension: .html, .svg or .json. kInvalid for any other.
Result<Renderer> renderer_for(const std::string& file);

// Summarises the run: its failure, like "At 12.530 s a committed log entry changed.", or success.
std::string headline_of(const sim::Recording& recording);

}  // namespace dogfs::tool
