#include "tools/dogfs/admin/stand_ins_command.h"

#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/namespace/api/stand_ins.h"
#include "nodes/client/client.h"
#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {
namespace {

struct StandInsRequest {
  std::string cluster;
  std::string state;  // empty: only show the setting
};

Task<Result<void>> choose_stand_ins(Context context, StandInsRequest request) {
  if (!request.state.empty()) {
    if (request.state != "on" && request.state != "off")
      co_return fail(Code::kInvalid, "STATE must be on or off");
    CO_TRY_VOID(co_await context.client.set_stand_ins(request.state == "on"));
  }
  CO_TRY(status, co_await context.client.cluster_status());
  const bool allowed = metadata::allows_stand_ins(status.settings);
  const uint64_t waiting = status.counters.stand_in_blocks;
  context.output.object({{"stand_ins", allowed}, {"stand_in_blocks", waiting}});
  context.output.line(allowed ? "on" : "off");
  if (status.settings.cluster_version < metadata::kAgingVersion)
    context.output.line("stand-in replicas need a newer cluster version: dogfs admin upgrade");
  if (waiting > 0) context.output.line(counted(waiting, "block") + " to convert");
  co_return Result<void>();
}

}  // namespace

void add_stand_ins_command(CLI::App& admin, Output& output) {
  auto made = add_client_command(admin, output, "stand-ins",
                                 "Show or set whether puts store replicas while servers are down",
                                 choose_stand_ins);
  made.command.argument("STATE", made.request->state, "on or off", "");
}

}  // namespace dogfs::tool
