#pragma once
// The rows of schedules, which lie in slot 0. The key has the kind and the name.
// Pure.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/schedules/schedules.h"

namespace dogfs::metadata {

std::string schedule_key(ScheduleKind kind, std::string_view name);
std::string encode_schedule(const Schedule& row);
// `tail` is that of the key. kUnsupported, kCorrupt.
Result<Schedule> decode_schedule(std::string_view tail, std::string_view bytes);

}  // namespace dogfs::metadata
