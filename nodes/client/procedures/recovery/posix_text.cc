#include "nodes/client/procedures/recovery/posix_text.h"

#include <nlohmann/json.hpp>

#include "core/namespace/api/file_type_keys.h"

namespace dogfs::procedures::row_text {
namespace {

using namespace metadata;

constexpr std::array<std::string_view, 3> kRetentionModeKeys{"NONE", "GOVERNANCE", "COMPLIANCE"};
constexpr std::array<std::string_view, 4> kPieceKinds{"hole", "extents", "inline", "span"};
constexpr std::array<std::string_view, 3> kLockTypes{"", "shared", "exclusive"};

json lock_to_json(const FileLock& lock) {
  return {{"claim", hex(lock.claim)}, {"owner", hex(InodeId(lock.owner))},
          {"whole", lock.whole},      {"type", kLockTypes[static_cast<size_t>(lock.type)]},
          {"first", lock.first},      {"last", lock.last},
          {"process", lock.process}};
}

FileLock lock_of(const json& value) {
  return {.claim = id_at<InodeId>(value, "claim"),
          .owner = id_at<InodeId>(value, "owner").value,
          .whole = value.at("whole").get<bool>(),
          .type = name_of<LockType>(value.at("type"), kLockTypes),
          .first = integer<uint64_t>(value.at("first")),
          .last = integer<uint64_t>(value.at("last")),
          .process = integer<uint32_t>(value.at("process"))};
}

json hard_link_to_json(const HardLink& link) {
  return {{"file", handle_to_json(link.file)},
          {"more_names", link.more_names},
          {"blocks", link.blocks},
          {"length", link.length},
          {"data_bytes", link.data_bytes},
          {"target", bytes_to_json(link.target)}};
}

HardLink hard_link_of(const json& value) {
  return {.file = handle_of(value.at("file")),
          .more_names = integer<uint32_t>(value.at("more_names")),
          .blocks = integer<uint32_t>(value.at("blocks")),
          .length = integer<uint64_t>(value.at("length")),
          .data_bytes = integer<uint64_t>(value.at("data_bytes")),
          .target = bytes_of(value.at("target"))};
}

}  // namespace

json handle_to_json(FileHandle file) { return json::array({hex(file.home), hex(file.file)}); }

FileHandle handle_of(const json& value) {
  return {InodeId(number_of(value.at(0).get<std::string>())),
          InodeId(number_of(value.at(1).get<std::string>()))};
}

json piece_to_json(const Piece& piece) {
  json out{{"kind", kPieceKinds[static_cast<size_t>(piece.kind)]}, {"length", piece.length}};
  if (piece.kind == PieceKind::kInline) out["content_offset"] = piece.content_offset;
  if (piece.kind == PieceKind::kSpan) {
    out["span"] = handle_to_json(piece.span);
    out["data_bytes"] = piece.span_data_bytes;
    out["plain_bytes"] = piece.span_plain_bytes;
  }
  if (const auto& slice = piece.sealed)
    out["slice"] = {slice->start, slice->written, slice->key.ring_key,
                    bytes_to_json(slice->key.seed)};
  return out;
}

Piece piece_of(const json& value) {
  Piece out{.kind = name_of<PieceKind>(value.at("kind"), kPieceKinds),
            .length = integer<uint64_t>(value.at("length"))};
  if (out.kind == PieceKind::kInline)
    out.content_offset = integer<uint64_t>(value.at("content_offset"));
  if (out.kind == PieceKind::kSpan) {
    out.span = handle_of(value.at("span"));
    out.span_data_bytes = integer<uint64_t>(value.at("data_bytes"));
    out.span_plain_bytes = integer<uint64_t>(value.at("plain_bytes"));
  }
  if (!value.contains("slice")) return out;
  const json& slice = value.at("slice");
  out.sealed = SegmentSlice{.key = {integer<uint32_t>(slice.at(2)), bytes_of(slice.at(3))},
                            .start = integer<uint64_t>(slice.at(0)),
                            .written = integer<uint64_t>(slice.at(1))};
  return out;
}

void add_posix(const PosixRow& from, json& line) {
  if (from.type != FileType::kRegular) line["type"] = file_type_key(from.type);
  if (from.device != 0) line["device"] = from.device;
  if (from.changed) line["changed"] = from.changed->nanoseconds;
  if (const auto& place = from.place)
    line["place"] = {{"in", hex(place->directory)},
                     {"name", bytes_to_json(place->name)},
                     {"removed", place->removed}};
  for (const FileHandle link : from.links) line["links"].push_back(handle_to_json(link));
  if (from.link) line["link"] = hard_link_to_json(*from.link);
  if (from.claims > 0) line["claims"] = from.claims;
  for (const FileLock& lock : from.locks) line["locks"].push_back(lock_to_json(lock));
  for (const FileLock& lock : from.lapsed_locks) line["lapsed_locks"].push_back(lock_to_json(lock));
  if (from.lock_changes > 0) line["lock_changes"] = from.lock_changes;
  if (!from.claimed_path.empty()) line["claimed_path"] = bytes_to_json(from.claimed_path);
  for (const HeldBytes& held : from.held)
    line["held"].push_back(json::array({held.cuts, held.pins, handle_to_json(held.span)}));
  if (from.writer != 0) line["writer"] = hex(InodeId(from.writer));
  if (const DefaultRetention& given = from.default_retention; given != DefaultRetention())
    line["default_retention"] = {{"mode", retention_mode_name(given.mode)},
                                 {"seconds", given.seconds},
                                 {"started", given.started},
                                 {"until", given.until}};
  for (const InodeId directory : from.charged_quotas)
    line["charged_quotas"].push_back({{"of", hex(directory)}});
  if (from.lingers) line["lingers"] = true;
  if (from.sharers > 0) line["sharers"] = from.sharers;
}

PosixRow posix_of(const Line& line) {
  PosixRow out;
  if (line.contains("type")) out.type = name_of<FileType>(line.at("type"), kFileTypeKeys);
  out.device = optional_at<uint64_t>(line, "device").value_or(0);
  if (const auto changed = optional_at<int64_t>(line, "changed")) out.changed = WallTime{*changed};
  if (line.contains("place")) {
    const json& place = line.at("place");
    out.place = {id_at<InodeId>(place, "in"), bytes_of(place.at("name")),
                 place.at("removed").get<bool>()};
  }
  for (const json& link : line.value("links", json::array())) out.links.push_back(handle_of(link));
  if (line.contains("link")) out.link = hard_link_of(line.at("link"));
  out.claims = optional_at<uint32_t>(line, "claims").value_or(0);
  for (const json& lock : line.value("locks", json::array())) out.locks.push_back(lock_of(lock));
  for (const json& lock : line.value("lapsed_locks", json::array()))
    out.lapsed_locks.push_back(lock_of(lock));
  out.lock_changes = optional_at<uint64_t>(line, "lock_changes").value_or(0);
  if (line.contains("claimed_path")) out.claimed_path = bytes_of(line.at("claimed_path"));
  for (const json& held : line.value("held", json::array()))
    out.held.push_back(
        {integer<uint64_t>(held.at(0)), integer<uint32_t>(held.at(1)), handle_of(held.at(2))});
  if (line.contains("writer")) out.writer = id_at<InodeId>(line, "writer").value;
  if (line.contains("default_retention")) {
    const json& given = line.at("default_retention");
    out.default_retention = {name_of<RetentionMode>(given.at("mode"), kRetentionModeKeys),
                             integer<int64_t>(given.at("seconds")),
                             integer<int64_t>(given.at("started")),
                             integer<int64_t>(given.at("until"))};
  }
  for (const json& quota : line.value("charged_quotas", json::array()))
    out.charged_quotas.push_back(id_at<InodeId>(quota, "of"));
  out.lingers = line.value("lingers", false);
  out.sharers = optional_at<uint32_t>(line, "sharers").value_or(0);
  return out;
}

}  // namespace dogfs::procedures::row_text
