#include "nodes/client/procedures/recovery/conversion_text.h"

#include <string>

#include <nlohmann/json.hpp>

#include "core/namespace/store/recoded_generation.h"

namespace dogfs::procedures::row_text {

void add_conversion(const metadata::DirectoryRow& row, nlohmann::json& line) {
  if (!row.conversion) return;
  line["conversion"] = row.conversion->serial;
  if (const auto rate = row.conversion->bytes_per_second) line["conversion_rate"] = *rate;
  for (const metadata::SlotRange slots : row.conversion->done)
    line["converted_slots"].push_back({slots.first, slots.last});
}

void add_conversion(const metadata::BlockRow& row, nlohmann::json& line) {
  if (row.converts_to) line["converts_to"] = row.converts_to->text();
  if (row.unchecked_from) line["unchecked_from"] = hex(*row.unchecked_from);
}

void read_conversion(const Line& line, metadata::DirectoryRow& row) {
  if (!line.contains("conversion")) return;
  row.conversion = {.serial = integer<uint64_t>(line.at("conversion")),
                    .bytes_per_second = optional_at<uint64_t>(line, "conversion_rate")};
  for (const nlohmann::json& slots : line.value("converted_slots", nlohmann::json::array()))
    row.conversion->done.push_back(
        {integer<uint16_t>(slots.at(0)), integer<uint16_t>(slots.at(1))});
}

void read_conversion(const Line& line, metadata::BlockRow& row) {
  if (!line.contains("converts_to")) return;
  const auto policy = placement::Policy::parse(line.at("converts_to").get<std::string>());
  if (!policy) throw Malformed{policy.error().message};
  row.converts_to = *policy;
  if (line.contains("unchecked_from")) row.unchecked_from = id_at<InodeId>(line, "unchecked_from");
}

nlohmann::json generation_to_json(Generation generation) {
  if (metadata::recoded_in(generation)) return hex(generation);
  return generation.value;
}

Generation generation_of(const nlohmann::json& value) {
  return Generation(value.is_string() ? number_of(value.get<std::string>())
                                      : integer<uint64_t>(value));
}

}  // namespace dogfs::procedures::row_text
