#include "core/namespace/api/snapshots/tree_snapshots.h"

#include <algorithm>

#include "core/base/words.h"
#include "core/namespace/api/path.h"

namespace dogfs::metadata {

Result<> check_snapshot_name(std::string_view name) {
  const auto is_plain = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  };
  const auto is_allowed = [&](char c) { return is_plain(c) || c == '.' || c == '_' || c == '-'; };
  if (!name.empty() && name.size() <= kSnapshotNameBytesMax && is_plain(name.front()) &&
      std::ranges::all_of(name, is_allowed))
    return {};
  return fail(Code::kInvalid,
              "{} cannot name a snapshot; use 1 to {} letters, digits, '.', '_' and '-', and begin "
              "with a letter or a digit",
              shown(name), kSnapshotNameBytesMax);
}

std::string readers_in_words(const std::vector<ReaderHold>& holds) {
  if (holds.empty()) return {};
  const ReaderHold& first = holds.front();
  std::string words = first.reader;
  if (!first.user.empty()) words += " by " + first.user;
  if (holds.size() > 1) words += " and " + counted(holds.size() - 1, "more reader");
  return words;
}

bool is_at_or_below(std::string_view path, std::string_view top) {
  return path.starts_with(top) &&
         (top == "/" || path.size() == top.size() || path[top.size()] == '/');
}

}  // namespace dogfs::metadata
