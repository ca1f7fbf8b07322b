#include "tools/dogfs/admin/clock_command.h"

#include <algorithm>
#include <cstdint>

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {
namespace {

struct ClockRequest {
  std::string cluster;
  bool accept = false;
};

Task<Result<void>> show_clock(Context context, ClockRequest request) {
  CO_TRY(time, co_await context.client.cluster_time());
  if (request.accept) {
    CO_TRY(accepted, co_await context.client.accept_time());
    time = accepted;
  }
  const auto doubt = static_cast<uint64_t>(
      std::max<int64_t>(Duration(time.stamp.nanoseconds - time.trusted.nanoseconds) / 1s, 0));
  context.output.object(
      {{"time", utc(time.stamp)}, {"trusted_time", utc(time.trusted)}, {"doubt_seconds", doubt}});
  if (doubt == 0) {
    context.output.line(utc(time.stamp));
    co_return Result<void>();
  }
  context.output.line(fmt::format("new files are dated {}, but ages are counted up to {}",
                                  utc(time.stamp), utc(time.trusted)));
  context.output.line(
      "check the servers' clocks. If all servers share a machine and its clock is right, run: "
      "dogfs admin clock --accept");
  co_return Result<void>();
}

}  // namespace

void add_clock_command(CLI::App& admin, Output& output) {
  auto made = add_client_command(admin, output, "clock",
                                 "Show the time by which files are dated and expire", show_clock);
  made.command.flag("--accept", made.request->accept,
                    "Trust the clock of the cluster's only machine after a step or downtime. Files "
                    "that are due by that clock expire");
}

}  // namespace dogfs::tool
