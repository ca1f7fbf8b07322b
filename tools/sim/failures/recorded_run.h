#pragma once
// Records a run in a worker process, and brings back a text that was made of the recording. Of a
// run that crashes, the recording ends just before the crash.

#include <functional>
#include <optional>
#include <string>

#include "sim/record/recording.h"
#include "tools/sim/selected_run.h"

namespace dogfs::tool {

// Turns a recording into text. Called in the worker process.
using Render = std::function<std::string(const sim::Recording&)>;

// `known`: the result of an earlier run of the capsule, whose violations the recording gets, with
// `first` in front. If that is of the drill, the drill is recorded.
Result<std::string> render_run(const SelectedRun& subject, const sim::Reproducer& capsule,
                               const sim::RunResult& known,
                               const std::optional<sim::Violation>& first, const Render& render);

}  // namespace dogfs::tool
