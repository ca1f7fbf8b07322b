#include "tools/dogfs/master_key/key_files.h"

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "core/encryption/master_keys.h"
#include "core/encryption/ring_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/cli/warning.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

constexpr size_t kKeyFileHeadBytes = size_t{4} << 20;

// Returns the file's first bytes, or "" if the path is not a regular file.
Result<std::string> head_of_file(const fs::path& path) {
  std::error_code error;
  if (!fs::is_regular_file(path, error)) return std::string();
  std::ifstream file(path, std::ios::binary);
  if (!file)
    return fail_errno(errno, fmt::format("cannot tell whether {} holds a key", path.string()));
  std::string text(kKeyFileHeadBytes, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(file.gcount()));
  return text;
}

bool shows_a_key(std::string text) {
  if (encryption::MasterKeys::parse(text) || encryption::parse_ring_text(text)) return true;
  std::erase(text, '\0');  // makes UTF-16 text searchable
  // Skip metadata exports, whose names and inline files could contain the markers below by chance.
  if (text.substr(0, text.find('\n')).contains("\"dogfs_export\"")) return false;
  return text.contains("DogFS master key") || text.contains("secret_key") ||
         text.contains("PRIVATE KEY-----");
}

}  // namespace

void restrict_to_owner(const fs::path& path) {
  constexpr fs::perms kOthers = fs::perms::group_all | fs::perms::others_all;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::is_regular_file(status) || (status.permissions() & kOthers) == fs::perms::none) return;
  fs::permissions(path, kOthers, fs::perm_options::remove, error);
  if (error)
    warn(fmt::format("other users may read {}, and its mode cannot be changed: {}", path.string(),
                     error.message()));
}

Result<void> check_holds_no_key(const fs::path& path) {
  TRY(text, head_of_file(path));
  if (!shows_a_key(std::move(text))) return {};
  return fail(Code::kExists, "{} holds a key, and is not overwritten; name another file",
              path.string());
}

Result<void> save_key_ring(const fs::path& path, const std::vector<metadata::RingKey>& ring) {
  std::error_code error;
  const fs::path target = fs::weakly_canonical(path, error);
  if (error) return fail_errno(error.value(), path.string());
  if (fs::exists(fs::symlink_status(target, error)) && !fs::is_regular_file(target, error))
    return fail(Code::kInvalid, "{} is not a regular file; name a file, or - for standard output",
                path.string());
  TRY(text, head_of_file(target));
  const auto older = encryption::parse_ring_text(text);
  const auto is_kept = [&](const metadata::RingKey& key) {
    return std::ranges::count(ring, key.fingerprint, &metadata::RingKey::fingerprint) > 0;
  };
  const bool is_outdated =
      older && encryption::ring_text(*older) == text && std::ranges::all_of(*older, is_kept);
  if (!text.empty() && !is_outdated)
    return fail(Code::kExists,
                "{} holds something other than a copy of this key ring, and is not overwritten; "
                "name another file",
                path.string());
  return write_secret_file(target, encryption::ring_text(ring), Existing::kReplace);
}

}  // namespace dogfs::tool
