#pragma once
// with_cleanup: runs a task, and then a second task however the first has ended. A cancellation
// reaches only the body, and goes on when the clean-up has ended. So that must bound its own time.

#include <functional>

#include "core/env/env.h"

namespace dogfs {

Task<> with_cleanup(Env& env, std::move_only_function<Task<>()> body,
                    std::move_only_function<Task<>()> cleanup);

}  // namespace dogfs
