#include "nodes/client/admin/import_steps.h"

#include <utility>
#include <variant>

#include "core/base/outcome.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kImportStepPatience = waits::kSurvey;
constexpr Duration kImportStepPause = 100ms;

// Sends one import command, and retries while it has certainly not been applied. With
// `until_served`, also repeats a FinishImport while its group still waits for the root group.
Task<Result<void>> send_import_step(Env& env, Session& session, metadata::Operation step,
                                    bool until_served) {
  for (const Instant end = env.now() + kImportStepPatience;; co_await env.sleep(kImportStepPause)) {
    auto answer = co_await session.execute(step);
    if (answer && (!until_served || std::holds_alternative<metadata::Done>(answer->value)))
      co_return Result<void>();
    if ((answer || is_transient_refusal(answer.error())) && env.now() < end) continue;
    if (!answer) co_return fail(std::move(answer).error());
    co_return fail(Code::kUnavailable, "the group has not heard from the root group");
  }
}

}  // namespace

Task<Result<void>> send_import_steps(Env& env, Session& session,
                                     std::vector<metadata::Operation> steps) {
  std::vector<metadata::FinishImport> ends;
  for (metadata::Operation& step : steps) {
    if (const auto* end = std::get_if<metadata::FinishImport>(&step)) ends.push_back(*end);
    CO_TRY_VOID(co_await send_import_step(env, session, std::move(step), false));
  }
  for (const metadata::FinishImport& end : ends)
    if (const auto served = co_await send_import_step(env, session, end, true); !served)
      co_return fail(Code::kUnknown,
                     "the import is complete, but metadata group {} may not serve yet: {}. It "
                     "begins by itself; see: dogfs status",
                     end.target->first_slot, served.error().message);
  co_return Result<void>();
}

}  // namespace dogfs::nodes
