#include "nodes/client/procedures/recovery/conversion_text.h"

#include <string>

#include <nlohmann/json.hpp>

#include "core/namespace/store/recoded_generation.h"

namespace dogfs::procedures::row_text {
namespace {

nlohmann::json block_snapshots_to_json(const metadata::BlockSnapshots& part) {
  nlohmann::json out{{"bytes", part.bytes},
                     {"reserved_after", part.reserved_after},
                     {"moved_after", part.moved_after},
                     {"moved_until", part.moved_until},
                     {"weakenings", part.weakenings}};
  for (const auto& [snapshot, bytes] : part.exclusive)
    out["exclusive"].push_back({snapshot, bytes});
  if (const auto& wait = part.wait)
    out["wait"] = {{"until", wait->until},
                   {"home", hex(wait->holder.home)},
                   {"file", hex(wait->holder.file)},
                   {"deferred", wait->is_deferred}};
  if (const auto& agreed = part.agreed)
    out["agreed"] = {{"until", agreed->until},
                     {"holder_home", hex(agreed->holder.home)},
                     {"holder", hex(agreed->holder.file)},
                     {"home", hex(agreed->file.home)},
                     {"file", hex(agreed->file.file)},
                     {"asked_until", agreed->asked_until},
                     {"next_file", hex(agreed->next_file)}};
  if (part.postponed_by) out["postponed_by"] = hex(part.postponed_by);
  return out;
}

InodeId inode_id_in(const nlohmann::json& object, const char* name) {
  return InodeId(number_of(object.at(name).get<std::string>()));
}

metadata::AgreedWeakening agreed_weakening_of(const nlohmann::json& value) {
  return {.until = integer<uint64_t>(value.at("until")),
          .holder = {inode_id_in(value, "holder_home"), inode_id_in(value, "holder")},
          .file = {inode_id_in(value, "home"), inode_id_in(value, "file")},
          .asked_until = integer<uint64_t>(value.at("asked_until")),
          .next_file = inode_id_in(value, "next_file")};
}

metadata::BlockSnapshots block_snapshots_of(const nlohmann::json& value) {
  const auto number = [&](const char* name) { return integer<uint64_t>(value.at(name)); };
  metadata::BlockSnapshots part{.bytes = number("bytes"),
                                .reserved_after = number("reserved_after"),
                                .moved_after = number("moved_after"),
                                .moved_until = number("moved_until"),
                                .weakenings = number("weakenings")};
  for (const nlohmann::json& pair : value.value("exclusive", nlohmann::json::array()))
    part.exclusive.push_back({integer<uint64_t>(pair.at(0)), integer<uint64_t>(pair.at(1))});
  if (value.contains("agreed")) part.agreed = agreed_weakening_of(value.at("agreed"));
  if (value.contains("postponed_by")) part.postponed_by = inode_id_in(value, "postponed_by");
  if (!value.contains("wait")) return part;
  const nlohmann::json& wait = value.at("wait");
  part.wait = {integer<uint64_t>(wait.at("until")),
               {inode_id_in(wait, "home"), inode_id_in(wait, "file")},
               wait.at("deferred").get<bool>()};
  return part;
}

}  // namespace

void add_conversion(const metadata::DirectoryRow& row, nlohmann::json& line) {
  if (!row.conversion) return;
  line["conversion"] = row.conversion->serial;
  if (const auto rate = row.conversion->bytes_per_second) line["conversion_rate"] = *rate;
  for (const metadata::SlotRange slots : row.conversion->done)
    line["converted_slots"].push_back({slots.first, slots.last});
}

void add_conversion(const metadata::BlockRow& row, nlohmann::json& line) {
  if (row.snapshots != metadata::BlockSnapshots())
    line["snapshots"] = block_snapshots_to_json(row.snapshots);
  if (row.born_after != 0) line["born_after"] = row.born_after;
  if (row.converts_to) line["converts_to"] = row.converts_to->text();
  if (row.marked_by) line["marked_by"] = hex(row.marked_by);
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
  if (line.contains("snapshots")) row.snapshots = block_snapshots_of(line.at("snapshots"));
  row.born_after = optional_at<uint64_t>(line, "born_after").value_or(0);
  if (!line.contains("converts_to")) return;
  const auto policy = placement::Policy::parse(line.at("converts_to").get<std::string>());
  if (!policy) throw Malformed{policy.error().message};
  row.converts_to = *policy;
  if (line.contains("marked_by")) row.marked_by = id_at<InodeId>(line, "marked_by");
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
