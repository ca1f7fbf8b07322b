#include "core/namespace/rules/objects/key_walk.h"

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/store/access/object_rows.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

constexpr std::string_view kBehindReserved = "%s3.";

bool has_name_marker(std::string_view name, std::string_view sign) {
  return sign.empty() ? !is_hidden_name(name) : name.starts_with(sign);
}

}  // namespace

KeyWalk::KeyWalk(const Tables& tables, InodeId bucket, bool versions)
    : tables_(tables), versions_(versions) {
  ahead_.emplace(std::pair("", Kind::kDirectory), Lookahead{.directory = bucket});
  const bool kept = versions && tables.bucket(bucket).versioning != Versioning::kNever;
  if (const auto old = kept ? find_old_versions(tables, bucket) : std::nullopt)
    ahead_.emplace(std::pair("", Kind::kDirectory), Lookahead{.directory = old->id, .old = true});
}

void KeyWalk::skip_to(std::string floor) {
  if (floor > floor_) floor_ = std::move(floor);
}

std::optional<KeyWalk::Candidate> KeyWalk::next(std::string_view prefix) {
  while (!ahead_.empty()) {
    auto first = ahead_.extract(ahead_.begin());
    auto& [key, kind] = first.key();
    Lookahead& ahead = first.mapped();
    if (key > prefix && !key.starts_with(prefix)) break;
    // Skip keys that renames of their directories have made too long.
    if (key.size() > limits::kPathBytesMax && kind != Kind::kStream) continue;
    if (kind == Kind::kKey) {
      if (key >= floor_) return gather(std::move(key), ahead);
    } else if (ahead.base >= floor_ || floor_.starts_with(ahead.base)) {
      if (kind == Kind::kDirectory) {
        enter(ahead);
        continue;
      }
      add(ahead, ahead.entry);
      // Skip the other versions of this name: their hidden names continue with a NUL byte.
      std::string from =
          std::max(std::string(visible_name(ahead.entry.name)) + '\x01', first_wanted(ahead));
      advance_stream(std::move(ahead), std::move(from));
    }
  }
  ahead_.clear();
  return std::nullopt;
}

void KeyWalk::enter(const Lookahead& directory) {
  if (directory.directory_counts) {
    Lookahead itself = directory;
    itself.entry.name = kLastPiece;
    ahead_.emplace(std::pair(directory.base, Kind::kKey), std::move(itself));
  }
  const bool hidden = versions_ && objects_below(tables_, directory.directory).versions;
  const auto reserved = tables_.first_entry(directory.directory, kReservedName);
  const bool pieces = hidden || (reserved && reserved->name.starts_with(kReservedName));
  for (const std::string_view sign : {std::string_view(), kDormantSign, kVersionSign}) {
    for (const std::string_view beginning : {std::string_view(), kMorePiece, kLastPiece}) {
      if ((!sign.empty() && !hidden) || (!beginning.empty() && !pieces)) continue;
      Lookahead stream = directory;
      stream.sign = sign;
      stream.beginning = beginning;
      if (beginning.empty() && sign != kVersionSign) add_shorter_names(stream);
      std::string from = first_wanted(stream);
      advance_stream(std::move(stream), std::move(from));
    }
  }
}

// Adds directories whose names sort before the start but whose keys follow it: "a/x" > "a-b" > "a".
void KeyWalk::add_shorter_names(const Lookahead& stream) {
  const std::string first = first_wanted(stream);
  for (size_t end = 1; end < std::min(first.size(), limits::kNameBytesMax + 1); ++end) {
    if (static_cast<uint8_t>(first[end]) >= '/' || first[end - 1] == '\0') continue;
    const std::string name = first.substr(0, end);
    if (name.starts_with(kReservedName) || is_hidden_name(name)) return;
    const std::string stored = std::string(stream.sign) + name;
    if (const auto found = tables_.dentry(stream.directory, stored)) add(stream, {stored, *found});
  }
}

std::string KeyWalk::first_wanted(const Lookahead& stream) const {
  std::string_view rest;
  if (floor_.starts_with(stream.base)) rest = std::string_view(floor_).substr(stream.base.size());
  if (stream.beginning.empty()) return std::string(rest.substr(0, rest.find('/')));
  const size_t length = stream.beginning == kMorePiece ? kPieceBytesMin : kPieceBytesMax + 1;
  return std::string(stream.beginning) + escape_key_component(rest).substr(0, length);
}

void KeyWalk::advance_stream(Lookahead stream, std::string from) {
  const auto at = [&](std::string_view name) {
    auto entry = tables_.first_entry(stream.directory, std::string(stream.sign).append(name));
    return entry && has_name_marker(entry->name, stream.sign) ? entry : std::nullopt;
  };
  auto entry = at(from);
  if (entry && stream.beginning.empty() && visible_name(entry->name).starts_with(kReservedName))
    entry = at(kBehindReserved);
  if (!entry || !visible_name(entry->name).starts_with(stream.beginning)) return;
  std::string least = stream.base + part_of_key(visible_name(entry->name)).text;
  stream.entry = *std::move(entry);
  ahead_.emplace(std::pair(std::move(least), Kind::kStream), std::move(stream));
}

bool KeyWalk::holds_keys(InodeId directory) const {
  const ObjectPresence below = objects_below(tables_, directory);
  return below.keys || (versions_ && below.versions) || !tables_.traits(directory).implied;
}

void KeyWalk::add(const Lookahead& stream, const NamedDentry& entry) {
  const std::string_view name = visible_name(entry.name);
  const NamePart part = part_of_key(name);
  std::string key = stream.base + part.text;
  const bool directory = entry.dentry.kind == EntryKind::kDirectory;
  if (directory && holds_keys(entry.dentry.id)) {
    Lookahead below{.directory = entry.dentry.id,
                    .base = part.continued ? key : key + '/',
                    .old = stream.old,
                    .directory_counts = !stream.old && stream.beginning.empty() &&
                                        !tables_.traits(entry.dentry.id).implied};
    ahead_.emplace(std::pair(below.base, Kind::kDirectory), below);
  }
  Lookahead found{
      .directory = stream.directory, .old = stream.old, .entry = {std::string(name), {}}};
  if (stream.old) {
    const auto own = directory ? tables_.dentry(entry.dentry.id, kOwnObject) : std::nullopt;
    if (!own || own->kind != EntryKind::kDirectory) return;
    found.directory = own->id;
  }
  if (stream.sign != kDormantSign && !key.empty())
    ahead_.emplace(std::pair(std::move(key), Kind::kKey), std::move(found));
}

KeyWalk::Candidate KeyWalk::gather(std::string key, const Lookahead& first) {
  Candidate out{.key = std::move(key), .home = {}};
  const auto take = [&](const Lookahead& ahead) {
    if (ahead.old) {
      out.home.old_versions = ahead.directory;
    } else if (!out.home.directory) {
      out.home.directory = ahead.directory;
      out.home.name = ahead.entry.name;
    }
    out.home.directory_counts = out.home.directory_counts || ahead.directory_counts;
  };
  take(first);
  for (; !ahead_.empty() && ahead_.begin()->first.first == out.key; ahead_.erase(ahead_.begin()))
    take(ahead_.begin()->second);
  return out;
}

}  // namespace dogfs::metadata
