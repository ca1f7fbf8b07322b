#include "tools/sim/failures/recorded_run.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>

#include <sys/mman.h>

#include "tools/dogfs/cli/system_error.h"
#include "tools/sim/guarded_runs.h"

namespace dogfs::tool {

Result<std::string> render_run(const SelectedRun& subject, const sim::Reproducer& capsule,
                               const sim::RunResult& known,
                               const std::optional<sim::Violation>& first, const Render& render) {
  // The forked worker returns the rendered text through this in-memory file, whose offset is
  // shared.
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> shared(
      ::fdopen(::memfd_create("recording", MFD_CLOEXEC), "w+"), std::fclose);
  if (!shared) return fail_errno(errno, "memory for the recording");
  sim::RunOptions options;
  options.drill_alone = first && sim::is_of_drill(*first);
  if (first && first->oracle == sim::Oracle::kCrash && first->when && known.events == 0)
    options.recorded_until = *first->when - 1ns;
  options.recorded = [&](sim::Recording& recording) {
    recording.title =
        options.drill_alone ? "the drill after " + capsule.scenario.name : capsule.scenario.name;
    recording.command = subject.command("replay", capsule.seed);
    recording.violations = known.violations;
    if (first) {
      std::erase(recording.violations, *first);
      recording.violations.insert(recording.violations.begin(), *first);
    }
    const std::string text = render(recording);
    if (std::fwrite(text.data(), 1, text.size(), shared.get()) == text.size())
      std::ignore = std::fputc('\0', shared.get());  // a final NUL marks the text as complete
    std::ignore = std::fflush(shared.get());
  };
  TRY(line, run_guarded([&] { return run_capsule(capsule, subject.mutant, options); }));
  const bool sought = std::fseek(shared.get(), 0, SEEK_END) == 0;
  std::string text(static_cast<size_t>(std::max(0L, std::ftell(shared.get()))), ' ');
  if (sought && std::fseek(shared.get(), 0, SEEK_SET) == 0 &&
      std::fread(text.data(), 1, text.size(), shared.get()) == text.size() &&
      text.ends_with('\0')) {
    text.pop_back();
    return text;
  }
  return fail(Code::kIo, "the run left no recording: {}; see its trace: {}",
              line.result.ok() ? "memory ran out" : line.result.violations.front().text,
              subject.command("replay", capsule.seed));
}

}  // namespace dogfs::tool
