#include "nodes/client/procedures/recovery/schedule_text.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "core/namespace/store/schedule_rows.h"

namespace dogfs::procedures::row_text {
namespace {

constexpr std::array<std::string_view, 2> kScheduleKindNames{"snapshots", "backup"};

}  // namespace

Result<json> schedule_line(std::string_view tail, std::string_view value) {
  TRY(row, metadata::decode_schedule(tail, value));
  return json{{"kind", "schedule"},
              {"of", kScheduleKindNames.at(std::to_underlying(row.kind))},
              {"name", bytes_to_json(row.name)},
              {"every_seconds", row.every_seconds},
              {"keep", row.keep},
              {"since", row.since.nanoseconds},
              {"succeeded", row.succeeded.nanoseconds},
              {"failure", bytes_to_json(row.failure)}};
}

metadata::ImportedRow schedule_row(const Line& line) {
  const metadata::Schedule row{
      .kind = name_of<metadata::ScheduleKind>(line.at("of"), kScheduleKindNames),
      .name = bytes_of(line.at("name")),
      .every_seconds = integer<uint64_t>(line.at("every_seconds")),
      .keep = bytes_of(line.at("keep")),
      .since = {integer<int64_t>(line.at("since"))},
      .succeeded = {integer<int64_t>(line.at("succeeded"))},
      .failure = bytes_of(line.at("failure"))};
  return {metadata::schedule_key(row.kind, row.name), metadata::encode_schedule(row)};
}

}  // namespace dogfs::procedures::row_text
