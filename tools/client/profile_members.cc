#include "tools/client/profile_members.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/saved_text.h"

namespace dogfs {
namespace {

constexpr size_t kGrownLoginBytesMax = 32 << 10;
// The limit for saved servers, because a client that looks for its cluster calls all at once.
constexpr size_t kProfileMembersTriedMax = 32;

std::string missing_server_lines(const std::filesystem::path& file,
                                 const std::vector<Address>& members) {
  const auto profile = Profile::read(file);
  std::string lines;
  for (const Address& member : members) {
    const std::string text = member.to_string();
    if (profile && std::ranges::count(profile->servers, member) == 0 &&
        trim_secret_value(text) == text)
      lines += fmt::format("server = {}\n", text);
  }
  return lines;
}

void append_to_login(int descriptor, std::string lines) {
  struct stat before{};
  std::array<char, 2> end{};
  if (lines.empty() || ::fstat(descriptor, &before) != 0 ||
      static_cast<size_t>(before.st_size) + lines.size() > kGrownLoginBytesMax ||
      ::pread(descriptor, end.data(), end.size(), before.st_size - 2) != 2)
    return;
  if (end[0] == '\0' || end[1] == '\0') return;  // the file is UTF-16, so do not append UTF-8
  if (end[1] != '\n') lines.insert(0, "\n");
  if (std::cmp_not_equal(::write(descriptor, lines.data(), lines.size()), lines.size()))
    std::ignore = ::ftruncate(descriptor, before.st_size);
  // Restore the mtime, because the newest login file wins when several name the same server.
  const std::array times{before.st_atim, before.st_mtim};
  ::futimens(descriptor, times.data());
}

// Appends the new servers to the login file. A rewrite could undo a concurrent login or logout.
void add_to_login(const std::filesystem::path& file, const std::vector<Address>& members) {
  if (missing_server_lines(file, members).empty()) return;
  const int descriptor = ::open(file.c_str(), O_RDWR | O_APPEND | O_CLOEXEC);
  if (descriptor < 0) return;
  if (::flock(descriptor, LOCK_EX | LOCK_NB) == 0)
    append_to_login(descriptor, missing_server_lines(file, members));
  ::close(descriptor);
}

}  // namespace

SavedMembers members_of_profile(const std::optional<Profile>& profile,
                                const std::vector<Address>& given) {
  if (!profile || !profile->cluster ||
      std::ranges::find_first_of(profile->servers, given) == profile->servers.end())
    return {};
  SavedMembers saved{.cluster = profile->cluster,
                     .servers = {profile->servers.rbegin(), profile->servers.rend()}};
  saved.servers.resize(std::min(saved.servers.size(), kProfileMembersTriedMax));
  if (!profile->file.empty() && profile->file == login_file(profile->cluster))
    saved.save = [file = profile->file](const auto& members) { add_to_login(file, members); };
  return saved;
}

}  // namespace dogfs
