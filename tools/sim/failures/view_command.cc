// `dogfs sim view`: a run as a page, a picture or a trace for Perfetto.
#include <memory>

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/sim/failures/failure.h"
#include "tools/sim/failures/failure_commands.h"
#include "tools/sim/failures/recorded_run.h"
#include "tools/sim/guarded_runs.h"
#include "tools/view/view.h"

namespace dogfs::tool {
namespace {

struct ViewRequest {
  SelectedRun subject;
  std::string file = "run.html";
};

Result<void> run_view(Output& output, const ViewRequest& request) {
  TRY(renderer, renderer_for(request.file));
  TRY_VOID(check_spares_input(request.file, request.subject.file));
  TRY(capsule, request.subject.load());
  TRY(known, run_guarded([&] { return run_capsule(capsule, request.subject.mutant); }));
  const auto first = choose_violation(known.result, request.subject.mutant, "");
  TRY(text, render_run(request.subject, capsule, known.result, first, renderer));
  TRY_VOID(replace_file(request.file, text));
  output.object({{"type", "view"},
                 {"file", request.file},
                 {"seed", capsule.seed},
                 {"ok", known.result.ok()},
                 {"bytes", text.size()}});
  output.line(fmt::format(
      "{} shows seed {}, {}", request.file, capsule.seed,
      first ? fmt::format("in which {}", sim::broken_promise(*first)) : "which passed"));
  return {};
}

}  // namespace

void add_view_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<ViewRequest>();
  Command command(app, "view", "Draw a run: as a page, as a picture, or for Perfetto");
  output.add_json_option(command.app());
  request->subject.add_options(command);
  command
      .option(
          "-o,--output", request->file,
          "The file to write; .svg gives a picture, .json a trace for Perfetto [default: run.html]")
      .on_run(command_callback(output, request, run_view));
}

}  // namespace dogfs::tool
