#pragma once
// LeaseIndex: the state that expires when a client stops renewing it. That is the sessions, and the
// leases on files: uploads, and the pins that keep a file readable.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "core/namespace/api/queries.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class LeaseIndex {
 public:
  std::optional<SessionRow> session(ClientId client) const;
  const std::map<ClientId, SessionRow>& sessions() const { return sessions_; }
  // All leases on files: uploads, and also pins, copies and open files.
  const std::map<FileHandle, OpenUpload>& uploads() const { return uploads_; }
  size_t count(LeaseKind kind) const { return counts_[std::to_underlying(kind)]; }
  uint32_t pins_on(FileHandle file) const { return static_cast<uint32_t>(pins_.count(file)); }
  bool is_pinned(FileHandle file) const { return pins_.contains(file); }

  void account_file(FileHandle file, std::string_view value, int sign);
  void account_pin(FileHandle pinned, int sign);
  // Indexes (sign 1) or drops (-1) a session. Replacing a session needs only the first call.
  void account_session(const key::Parsed& parsed, std::string_view value, int sign);

 private:
  std::map<ClientId, SessionRow> sessions_;
  std::map<FileHandle, OpenUpload> uploads_;
  std::array<size_t, kLeaseKindNames.size()> counts_{};
  std::multiset<FileHandle> pins_;
};

}  // namespace dogfs::metadata
