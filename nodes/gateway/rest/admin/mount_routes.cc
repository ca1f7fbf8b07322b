// Mounts and their locks, over REST: `dogfs admin mounts`, `locks` and `evict`.

#include <nlohmann/json.hpp>

#include "nodes/client/procedures/mounts.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"
#include "nodes/health/mounts_json.h"

namespace dogfs::nodes::rest {

Task<Result<void>> list_mounts(RestCall& call) {
  CO_TRY(survey, co_await procedures::scan_leases(call.client));
  co_return co_await call.answer({{"mounts", mounts_json(survey, call.env.wall_now(), time_text)},
                                  {"locks", locks_json(survey)},
                                  {"incomplete", survey.gap ? survey.gap->message : ""}});
}

Task<Result<void>> evict_mount(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(name, text_of(body, "mount"));
  CO_TRY(mount, procedures::parse_mount_id(name));
  CO_TRY(locks, co_await procedures::evict_mount(call.client, mount));
  co_return co_await call.answer({{"mount", name}, {"locks", locks}});
}

}  // namespace dogfs::nodes::rest
