#include "nodes/transport/directory_layouts.h"

#include "core/base/outcome.h"
#include "core/namespace/api/path.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kLayoutsMax = 1024;

}  // namespace

std::string directory_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

bool DirectoryLayouts::may_be_encrypted(const std::string& path) const {
  if (!met_encryption_) return false;
  const auto known = layouts_.find(directory_of(path));
  return known == layouts_.end() || !known->second.encryption_key.empty();
}

Task<Result<DirectoryLayouts::Layout>> DirectoryLayouts::find(Session& session, std::string path,
                                                              bool implied) {
  const std::string directory = directory_of(path);
  const Instant now = env_.now();
  const auto known = layouts_.find(directory);
  if (known != layouts_.end() && now - known->second.asked < kLayoutLifetime)
    co_return known->second;
  auto found = co_await session.query_for<metadata::Attributes>(metadata::StatQuery{directory});
  const bool missing =
      found ? found->value.kind == metadata::EntryKind::kFile
            : found.error().is(Code::kNotFound) || found.error().is(Code::kPrecondition);
  for (std::string above = directory; implied && missing && above != "/";) {
    above = directory_of(above);
    found = co_await session.query_for<metadata::Attributes>(metadata::StatQuery{above});
    if (found && found->value.kind == metadata::EntryKind::kDirectory) break;
    if (!found && is_transient(found.error())) break;
  }
  CO_TRY_VOID(found);
  if (found->value.kind == metadata::EntryKind::kFile)
    co_return fail(Code::kPrecondition, ErrorReason::kNotDirectory, "{} is a file, not a directory",
                   metadata::shown(directory));
  if (layouts_.size() >= kLayoutsMax) layouts_.clear();
  const Layout layout{.policy = found->value.policy,
                      .dedup = found->value.content_mode == metadata::ContentMode::kDedup,
                      .encryption_key = found->value.encryption_key,
                      .asked = now};
  met_encryption_ = met_encryption_ || !layout.encryption_key.empty();
  layouts_.insert_or_assign(directory, layout);
  co_return layout;
}

}  // namespace dogfs::nodes
