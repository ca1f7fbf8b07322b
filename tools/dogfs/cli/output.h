#pragma once
// Output: how a command answers. For a person, plain text on stdout and errors on stderr; with
// --json, one JSON object a line on stdout, errors included. Carries the exit code of the worst
// error, the highest, to the end of main(); an answer that cannot be written is one. Lives in
// main(); one thread.
//
// No control character reaches a terminal from here (terminal_text.h). A pipe or a file gets lines
// unchanged, so that scripts can read names; errors and notes are escaped wherever they go.

#include <cstdio>
#include <memory>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"
#include "tools/dogfs/cli/exit_code.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output {
 public:
  void add_json_option(CLI::App& command);
  void use_json() { json_ = true; }
  bool json() const { return json_; }
  // The command writes file bytes to stdout: JSON goes to stderr instead.
  void give_up_stdout() { stdout_taken_ = true; }

  // One object, only with --json.
  void object(const nlohmann::json& value);
  // One line for a person, not with --json.
  void line(std::string_view text);
  // {"error": {"code", "message", "exit_code"}}, or "dogfs: message" on stderr.
  void error(const Error& error);
  // "dogfs: text" on stderr, not with --json. The exit code stays as it is.
  void note(std::string_view text);

  // Draws over the last line of stderr, which is a terminal. Any other output wipes that line.
  void show_progress(std::string_view text);
  void wipe_progress();

  int exit_code() const { return exit_code_; }
  void set_exit_code(int code) { exit_code_ = code; }

 private:
  void write_json(const nlohmann::json& value);
  void write(std::FILE* out, std::string_view text);

  bool json_ = false;
  bool stdout_taken_ = false;
  bool progress_shown_ = false;
  int exit_code_ = kOk;
};

// The callback of a command: it performs the parsed request, and reports a failure to `output`.
template <class Request, class Function>
auto command_callback(Output& output, std::shared_ptr<Request> request, Function perform) {
  return [&output, request = std::move(request), perform] {
    if (const auto done = perform(output, *request); !done) output.error(done.error());
  };
}

}  // namespace dogfs::tool
