#include "nodes/gateway/rest/audit_trail.h"

#include <ranges>

#include "core/base/limits.h"
#include "nodes/gateway/rest/admin/audit_words.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kTrailBytesMax = 4 * limits::kMiB;
constexpr size_t kTrailFieldBytesMax = 2 * limits::kKiB;

size_t trail_bytes(const AuditTrail::Record& record) {
  const RequestNote& note = record.note;
  return sizeof(record) + note.operation.size() + note.user.size() + note.path.size() +
         note.detail.size() + note.error.size();
}

}  // namespace

bool is_audited(const HttpRequest& request) {
  constexpr int kForbidden = 403;
  if (request.note->operation.starts_with("sts:")) return true;  // a GET makes credentials, too
  const bool reads = request.method == "GET" || request.method == "HEAD";
  return reads ? request.note->status == kForbidden : request.method != "OPTIONS";
}

void AuditTrail::add(const HttpRequest& request, WallTime now) {
  if (!is_audited(request)) return;
  const RequestNote& note = *request.note;
  records_.push_back({.number = ++last_number_,
                      .time = now,
                      .from = request.peer,
                      .request = request.number,
                      .note = {.operation = note.operation,
                               .user = note.user,
                               .path = note.path.substr(0, kTrailFieldBytesMax),
                               .detail = note.detail.substr(0, kTrailFieldBytesMax),
                               .error = note.error}});
  bytes_ += trail_bytes(records_.back());
  for (; bytes_ > kTrailBytesMax; records_.pop_front()) bytes_ -= trail_bytes(records_.front());
}

std::vector<AuditTrail::Record> AuditTrail::find(const Query& query) const {
  std::vector<Record> found;
  const std::string words = http::lower_case(query.text);
  for (const Record& record : std::views::reverse(records_)) {
    if (found.size() == query.limit) break;
    const RequestNote& note = record.note;
    const bool matches = note.user.contains(query.text) || note.operation.contains(query.text) ||
                         note.path.contains(query.text) || note.detail.contains(query.text) ||
                         http::lower_case(operation_title(note.operation)).contains(words);
    if (record.number < query.before && matches) found.push_back(record);
  }
  return found;
}

}  // namespace dogfs::nodes
