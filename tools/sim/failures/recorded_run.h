#pragma once
// Records a simulated run in a worker process, and returns the rendered recording. If the run
// crashes, the recording ends just before the crash.

#include <functional>
#include <optional>
#include <string>

#include "sim/record/recording.h"
#include "tools/sim/selected_run.h"

namespace dogfs::tool {

// Turns a recording into text. Called in the worker process.
using Render = std::function<std::string(const sim::Recording&)>;

// Reruns `capsule` and renders its recording, with the violations of the earlier result `known`,
// led by `first`. If `first` arose in the operator drill after the run, the drill is recorded.
Result<std::string> render_run(const SelectedRun& subject, const sim::Reproducer& capsule,
                               const sim::RunResult& known,
                               const std::optional<sim::Violation>& first, const Render& render);

}  // namespace dogfs::tool
