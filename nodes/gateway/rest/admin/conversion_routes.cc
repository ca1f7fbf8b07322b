// Conversions to other storage policies, over REST: `dogfs admin conversions` and its --cancel.

#include <nlohmann/json.hpp>

#include "core/namespace/api/cluster_version.h"
#include "nodes/client/procedures/conversions.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"
#include "nodes/health/conversions_json.h"

namespace dogfs::nodes::rest {

Task<Result<void>> list_conversions(RestCall& call) {
  CO_TRY(status, co_await call.client.cluster_status());
  if (status.settings.cluster_version < metadata::kAgingVersion)
    co_return co_await call.answer(conversions_json({}));
  CO_TRY(all, co_await procedures::list_conversions(call.client));
  co_return co_await call.answer(conversions_json(all));
}

Task<Result<void>> cancel_conversion(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY_VOID(co_await procedures::cancel_conversion(call.client, path));
  co_return co_await call.answer({{"cancelled", path}});
}

}  // namespace dogfs::nodes::rest
