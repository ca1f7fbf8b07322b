#include "core/namespace/store/indexes/lease_index.h"

#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {

std::optional<SessionRow> LeaseIndex::session(ClientId client) const {
  const auto found = sessions_.find(client);
  return found == sessions_.end() ? std::nullopt : std::optional(found->second);
}

void LeaseIndex::account_file(FileHandle file, std::string_view value, int sign) {
  if (peek_file_state(value) != FileState::kUpload) return;
  const auto row = must_decode<FileRow>(value);
  if (row.holds) account_pin(*row.holds, sign);
  const LeaseKind kind = *row.lease();
  counts_[std::to_underlying(kind)] += sign;
  keep_in(uploads_, sign, file,
          {.file = file, .client = row.client, .epoch = row.epoch, .kind = kind});
}

void LeaseIndex::account_pin(FileHandle pinned, int sign) { keep_in(pins_, sign, pinned); }

void LeaseIndex::account_session(const key::Parsed& parsed, std::string_view value, int sign) {
  if (key::request_of(parsed.tail)) return;
  const ClientId client = key::client_of(parsed.tail);
  if (sign > 0) sessions_[client] = must_decode<SessionRow>(value);
  if (sign < 0) sessions_.erase(client);
}

}  // namespace dogfs::metadata
