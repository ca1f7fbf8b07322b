#pragma once
// Re-encoding stored files under a new storage policy: the parts of `dogfs admin policy --existing`
// that plan and start it, and `dogfs admin conversions`, which shows or cancels it.

#include <cstdint>
#include <optional>
#include <string>

#include "core/placement/policy.h"
#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {

// Call it before the storage policy changes. kUnsupported: the cluster's version is too old.
Task<Result<void>> check_can_convert(Context context);
Task<Result<void>> show_conversion_plan(Context context, std::string path, placement::Policy policy,
                                        std::optional<uint64_t> rate);
Task<Result<void>> start_conversion(Context context, std::string path,
                                    std::optional<uint64_t> rate);

void add_conversions_command(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
