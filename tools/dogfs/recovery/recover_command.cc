#include "tools/dogfs/recovery/recover_command.h"

#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <sys/stat.h>
#include <unistd.h>

#include "net/runtime.h"
#include "nodes/metadata/membership/group_recovery.h"

namespace dogfs::tool {
namespace {

struct RecoverRequest {
  std::vector<std::string> directories;
  bool unsafe = false;
  bool force = false;
  bool dry_run = false;
};

Task<> perform(Task<Result<void>> work, Result<void>& result) { result = co_await std::move(work); }

Result<void> work_in(const std::string& directory, const nodes::DirectoryWork& work) {
  // A directory that is missing would be made.
  if (!std::filesystem::is_directory(directory))
    return fail(Code::kNotFound, "{} is not a directory", directory);
  net::Runtime::Options options;
  options.process.name = "recover";
  options.process.data_directory = directory;
  TRY(runtime, net::Runtime::make(std::move(options)));
  Result<void> result = fail(Code::kUnknown, "stopped before it was done");
  runtime->run(perform(work(runtime->env()), result));
  return result;
}

// A server could not read the snapshots that another user has written.
Result<void> check_owner(const std::string& directory) {
  struct stat status{};
  if (::stat(directory.c_str(), &status) != 0 || status.st_uid == ::geteuid()) return {};
  return fail(Code::kPrecondition,
              "{} belongs to the user with id {}. Nothing was changed. Run this command as that "
              "user, as in: sudo -u dogfs dogfs admin recover",
              directory, status.st_uid);
}

void recover(Output& output, const RecoverRequest& request) {
  if (!request.unsafe && !request.dry_run)
    return output.error(
        {Code::kInvalid,
         "this gives up whatever only the lost servers hold. See what that is with --dry-run, and "
         "do it with --unsafe"});
  std::vector<nodes::SurvivingDirectory> directories;
  for (const std::string& directory : request.directories)
    directories.push_back({directory, std::bind_front(work_in, directory)});
  // A run that is cut off has told its changes; the next run no longer finds them.
  bool told = false;
  const auto tell = [&](const std::vector<std::string>& lines) {
    if (std::exchange(told, true)) return;
    for (const auto& line : lines) output.line(line);
    std::ignore = std::fflush(stdout);
  };
  const auto plan = nodes::recover_cluster(
      directories, request.dry_run,
      [&](const std::vector<std::string>& lines) -> Result<void> {
        for (const std::string& directory : request.directories) TRY_VOID(check_owner(directory));
        tell(lines);
        return {};
      },
      request.force);
  if (!plan) return output.error(plan.error());
  output.object({{"plan", *plan}, {"dry_run", request.dry_run}, {"done", !request.dry_run}});
  tell(*plan);
  output.line(request.dry_run ? "nothing was done: --dry-run" : "done");
}

}  // namespace

void add_recover_command(CLI::App& admin, Output& output) {
  CLI::App& command = *admin.add_subcommand(
      "recover", "Start the metadata again from its survivors, when a majority is lost for good");
  const auto request = std::make_shared<RecoverRequest>();
  output.add_json_option(command);
  command
      .add_option("DIRECTORY", request->directories,
                  "Data directories of all surviving metadata servers, damaged or not. The servers "
                  "must not run")
      ->required();
  command.add_flag("--unsafe", request->unsafe, "Carry out the plan, even if changes are lost");
  command.add_flag(
      "--force", request->force,
      "Proceed even if a survivor has no valid key, or a log entry is damaged in every directory");
  command.add_flag("--dry-run", request->dry_run, "Show what would be done, and do nothing");
  command.callback([&output, request] { recover(output, *request); });
}

}  // namespace dogfs::tool
