#pragma once
// Encodes and decodes the schedules of snapshots and backups. Their rows are in slot 0, and each
// key has the schedule's kind and name.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/schedules/schedules.h"

namespace dogfs::metadata {

std::string schedule_key(ScheduleKind kind, std::string_view name);
std::string encode_schedule(const Schedule& row);
// Decodes a schedule from its row and the end of its key. Errors: kUnsupported, kCorrupt.
Result<Schedule> decode_schedule(std::string_view tail, std::string_view bytes);

}  // namespace dogfs::metadata
