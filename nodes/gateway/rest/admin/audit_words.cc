#include "nodes/gateway/rest/admin/audit_words.h"

#include <algorithm>
#include <array>

namespace dogfs::nodes {
namespace {

struct RouteTitle {
  std::string_view route;
  std::string_view title;
};
// The audit log's titles. Every REST route that changes something needs a row here.
constexpr auto kRouteTitles = std::to_array<RouteTitle>({
    {"session", "Log in or out"},
    {"POST sso/login", "Begin single sign-on"},
    {"POST sso/session", "Log in by single sign-on"},
    {"GET files/*", "Download"},
    {"PUT files/*", "Upload"},
    {"DELETE files/*", "Delete"},
    {"POST append/*", "Append to"},
    {"GET stat", "Look at"},
    {"GET list", "List"},
    {"POST directories", "Make folder"},
    {"POST move", "Move"},
    {"POST copy", "Copy"},
    {"POST share", "Share"},
    {"PUT quota", "Set quota"},
    {"DELETE trash", "Delete from the trash"},
    {"POST trash/restore", "Restore from the trash"},
    {"DELETE versions", "Delete version"},
    {"POST versions/restore", "Restore version"},
    {"POST snapshots", "Take snapshot"},
    {"DELETE snapshots", "Delete snapshot"},
    {"POST snapshots/keep", "Protect a snapshot from deletion"},
    {"POST snapshots/restore", "Restore from a snapshot"},
    {"POST uploads", "Begin upload"},
    {"PUT uploads", "Upload part"},
    {"POST uploads/complete", "Complete upload"},
    {"DELETE uploads", "Discard upload"},
    {"PUT versioning", "Set versioning"},
    {"PUT bucket/policy", "Save bucket policy"},
    {"DELETE bucket/policy", "Remove bucket policy"},
    {"PUT bucket/public-access", "Set public access block"},
    {"PUT bucket/lifecycle", "Save lifecycle rules"},
    {"DELETE bucket/lifecycle", "Remove lifecycle rules"},
    {"PUT bucket/tags", "Save bucket tags"},
    {"DELETE servers/*", "Remove server"},
    {"GET group", "Read metadata servers"},
    {"POST drain", "Drain"},
    {"POST drain/cancel", "Stop drain"},
    {"POST conversions/cancel", "Cancel conversion"},
    {"POST mounts/evict", "Evict mount"},
    {"POST metadata-groups/split", "Split metadata group"},
    {"POST metadata-groups/move", "Move metadata group"},
    {"PUT metadata-groups/auto", "Set automatic splits and moves"},
    {"PUT security/mode", "Set security mode"},
    {"POST tokens", "Create join token"},
    {"POST tokens/revoke", "Revoke join token"},
    {"POST certificates/renew", "Renew certificates"},
    {"POST certificates/revoke", "Revoke certificate"},
    {"POST encryption/keys", "Create encryption key"},
    {"POST encryption/rotate", "Rotate encryption key"},
    {"POST encryption/rotate-master", "Rotate master key"},
    {"POST encryption/export", "Export key ring"},
    {"PUT storage-policy", "Set storage policy"},
    {"POST users", "Add user"},
    {"PUT users/*", "Change user"},
    {"DELETE users/*", "Remove user"},
    {"POST keys", "Add access key"},
    {"PUT keys/*", "Set expiry of access key"},
    {"DELETE keys/*", "Remove access key"},
    {"POST user-groups", "Add user group"},
    {"PUT user-groups/*", "Change user group"},
    {"DELETE user-groups/*", "Remove user group"},
    {"PUT policies/*", "Save access policy"},
    {"DELETE policies/*", "Remove access policy"},
});

}  // namespace

std::string operation_title(std::string_view operation) {
  if (operation == "other") return "Unknown request";
  operation.remove_prefix(operation.find(':') + 1);
  const auto* const known = std::ranges::find(kRouteTitles, operation, &RouteTitle::route);
  if (known != kRouteTitles.end()) return std::string(known->title);
  std::string title;
  if (operation.starts_with("GET ") || operation.starts_with("HEAD ")) {
    title = "Read";
    operation.remove_prefix(operation.find(' '));
    if (operation.ends_with("/*")) operation.remove_suffix(2);
  }
  for (const char letter : operation) {
    if (letter >= 'A' && letter <= 'Z' && !title.empty())
      title += {' ', static_cast<char>(letter - 'A' + 'a')};
    else
      title += letter == '/' || letter == '-' ? ' ' : letter;
  }
  return title;
}

}  // namespace dogfs::nodes
