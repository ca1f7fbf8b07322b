#include "core/namespace/store/schedule_rows.h"

#include "core/namespace/api/schedules/keep_rules.h"
#include "core/namespace/store/row_coding.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

std::string schedule_key(ScheduleKind kind, std::string_view name) {
  const std::string tail = static_cast<char>(kind) + std::string(name);
  return key::of({.id = 0, .tag = Tag::kSchedule, .tail = tail});
}

std::string encode_schedule(const Schedule& row) {
  Encoder out = begin_row();
  put_number(out, row.every_seconds);
  put_text(out, row.keep);
  out.i64(row.since.nanoseconds).i64(row.succeeded.nanoseconds);
  put_text(out, row.failure);
  return std::move(out).take();
}

Result<Schedule> decode_schedule(std::string_view tail, std::string_view bytes) {
  RowReader in(bytes);
  Schedule row{.kind = static_cast<ScheduleKind>(tail[0]), .name = std::string(tail.substr(1))};
  row.every_seconds = in.number_up_to(kScheduleSecondsMax);
  row.keep = in.text(0, kScheduleTextBytesMax);
  row.since.nanoseconds = in.plain().i64();
  row.succeeded.nanoseconds = in.plain().i64();
  row.failure = in.text(0, kScheduleTextBytesMax);
  const bool lacks_interval = row.kind == ScheduleKind::kSnapshots && row.every_seconds == 0;
  if (row.kind > ScheduleKind::kBackup || lacks_interval || !parse_keep_rules(row.keep))
    in.refuse();
  return in.finish(std::move(row), "schedule");
}

}  // namespace dogfs::metadata
