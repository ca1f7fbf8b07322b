#include "tools/bench/mount/null_mount.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <ctime>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <system_error>
#include <tuple>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fuse.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/bench/data/loopback.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

// An in-memory FUSE file system with just the requests that tar, git, ls and rm need. It leaves all
// checks to the kernel.
class NullFiles {
 public:
  NullFiles(int device, int group) : device_(device), group_(group) { add_node(S_IFDIR | 0755); }

  [[noreturn]] void serve() {
    std::vector<char> request(size_t{2} * kWriteBytesMax);
    for (;;) {
      if (::read(device_, request.data(), request.size()) < 0) ::_exit(0);
      next_ = request.data();
      const auto in = take<fuse_in_header>();
      if (in.opcode == FUSE_FORGET || in.opcode == FUSE_BATCH_FORGET) continue;
      reply_.assign(sizeof(fuse_out_header), '\0');
      const int error = answer(in.opcode, node(std::max<uint64_t>(in.nodeid, FUSE_ROOT_ID)));
      const fuse_out_header out{static_cast<uint32_t>(reply_.size()), -error, in.unique};
      std::memcpy(reply_.data(), &out, sizeof out);
      std::ignore = ::write(device_, reply_.data(), reply_.size());
    }
  }

 private:
  static constexpr uint32_t kWriteBytesMax = 128 << 10;
  static constexpr uint64_t kCachedSeconds = 1;
  struct File {
    fuse_attr status{};
    std::string bytes;
    std::map<std::string, uint64_t> names;
    std::vector<std::pair<std::string, uint64_t>> listed;  // the names at the latest opendir
    bool is_dirty = false;
  };

  // Handles one FUSE request. Returns 0 or an errno, like all int functions below.
  int answer(uint32_t opcode, File& file) {
    switch (opcode) {
      case FUSE_INIT: return greet();
      case FUSE_LOOKUP: return look_up(file);
      case FUSE_GETATTR: return stat_of_file(file);
      case FUSE_SETATTR: return set_status(file, take<fuse_setattr_in>());
      case FUSE_MKDIR: return add_name(file, add_node(S_IFDIR | take<fuse_mkdir_in>().mode));
      case FUSE_SYMLINK: return add_name(file, add_node(S_IFLNK | 0777));
      case FUSE_LINK: return add_name(file, node(take<fuse_link_in>().oldnodeid));
      case FUSE_CREATE:
        add_name(file, add_node(take<fuse_create_in>().mode));
        return open(file, false);
      case FUSE_OPEN: return open(file, false);
      case FUSE_OPENDIR: return open(file, true);
      case FUSE_UNLINK:
      case FUSE_RMDIR: return remove(file);
      case FUSE_RENAME: return rename(file, node(take<fuse_rename_in>().newdir));
      case FUSE_READLINK: reply_ += file.bytes; return 0;
      case FUSE_READ: return read(file, take<fuse_read_in>());
      case FUSE_WRITE: return write(file, take<fuse_write_in>());
      case FUSE_READDIRPLUS: return list(file, take<fuse_read_in>());
      case FUSE_FLUSH:
      case FUSE_FSYNC: return std::exchange(file.is_dirty, false) ? commit() : 0;
      case FUSE_STATFS: return give(fuse_statfs_out{});
      case FUSE_RELEASE:
      case FUSE_RELEASEDIR: return 0;
      default: return ENOSYS;
    }
  }

  int commit() const {
    std::array<char, NullGroup::kRequestBytes> entry{std::to_underlying(NullGroup::Kind::kEntry)};
    if (::send(group_, entry.data(), entry.size(), MSG_NOSIGNAL) != std::ssize(entry) ||
        ::recv(group_, entry.data(), entry.size(), MSG_WAITALL) != std::ssize(entry))
      ::_exit(1);
    return 0;
  }

  int greet() {
    fuse_init_out out{};
    out.major = FUSE_KERNEL_VERSION;
    out.minor = FUSE_KERNEL_MINOR_VERSION;
    out.max_readahead = out.max_write = kWriteBytesMax;
    out.flags = FUSE_BIG_WRITES | FUSE_DO_READDIRPLUS;
    return give(out);
  }

  int look_up(const File& directory) {
    const auto found = directory.names.find(take_name());
    return found == directory.names.end() ? ENOENT : entry_of_file(node(found->second));
  }

  int add_name(File& directory, File& file) {
    directory.names[take_name()] = file.status.ino;
    if (S_ISLNK(file.status.mode) && file.bytes.empty()) file.bytes = take_name();
    commit();
    return entry_of_file(file);
  }

  int remove(File& directory) {
    const std::string name = take_name();
    if (!node(directory.names.at(name)).names.empty()) return ENOTEMPTY;
    directory.names.erase(name);
    return commit();
  }

  int rename(File& from, File& to) {
    const uint64_t moved = from.names.extract(take_name()).mapped();
    to.names[take_name()] = moved;
    return commit();
  }

  // Handles setattr. For a file with uncommitted writes, the commit is deferred until close.
  int set_status(File& file, const fuse_setattr_in& in) {
    if ((in.valid & FATTR_MODE) != 0) file.status.mode = in.mode;
    if ((in.valid & FATTR_MTIME) != 0) file.status.mtime = in.mtime;
    if ((in.valid & FATTR_SIZE) != 0) file.bytes.resize(in.size);
    if (!file.is_dirty) commit();
    return stat_of_file(file);
  }

  int open(File& file, bool lists) {
    if (lists) file.listed.assign(file.names.begin(), file.names.end());
    fuse_open_out out{};
    out.open_flags = FOPEN_KEEP_CACHE;
    return give(out);
  }

  int read(const File& file, const fuse_read_in& in) {
    reply_.append(file.bytes, std::min<size_t>(in.offset, file.bytes.size()), in.size);
    return 0;
  }

  int write(File& file, const fuse_write_in& in) {
    file.bytes.resize(std::max<size_t>(file.bytes.size(), in.offset));
    file.bytes.replace(in.offset, in.size, next_, in.size);
    file.is_dirty = true;
    return give(fuse_write_out{in.size, 0});
  }

  int list(const File& directory, const fuse_read_in& in) {
    for (uint64_t at = in.offset; at < directory.listed.size(); ++at) {
      const auto& [name, number] = directory.listed[at];
      const size_t end =
          reply_.size() + FUSE_DIRENT_ALIGN(FUSE_NAME_OFFSET_DIRENTPLUS + name.size());
      if (end > in.size) break;
      entry_of_file(node(number));
      give(std::array{number, at + 1});  // these two arrays are a fuse_dirent
      give(std::array{static_cast<uint32_t>(name.size()), node(number).status.mode >> 12});
      reply_.append(name).resize(end);
    }
    return 0;
  }

  File& node(uint64_t number) { return files_.at(number - FUSE_ROOT_ID); }
  File& add_node(uint32_t mode) {
    File& file = files_.emplace_back();
    file.status.ino = files_.size();
    file.status.mode = mode;
    file.status.nlink = 1;
    file.status.mtime = static_cast<uint64_t>(std::time(nullptr));
    return file;
  }
  int stat_of_file(File& file) {
    file.status.size = file.bytes.size();
    return give(fuse_attr_out{kCachedSeconds, 0, 0, file.status});
  }
  int entry_of_file(File& file) {
    file.status.size = file.bytes.size();
    return give(
        fuse_entry_out{file.status.ino, 0, kCachedSeconds, kCachedSeconds, 0, 0, file.status});
  }
  int give(const auto& part) {
    reply_.append(reinterpret_cast<const char*>(&part), sizeof part);
    return 0;
  }
  template <class Part>
  Part take() {
    Part part{};
    std::memcpy(&part, std::exchange(next_, next_ + sizeof part), sizeof part);
    return part;
  }
  std::string take_name() { return std::exchange(next_, next_ + std::strlen(next_) + 1); }

  const int device_;
  const int group_;
  std::deque<File> files_;      // all inodes ever created, including removed files
  const char* next_ = nullptr;  // the parse position in the current request
  std::string reply_;
};

}  // namespace

Result<std::unique_ptr<NullMount>> NullMount::start(const std::filesystem::path& directory) {
  std::error_code ignored;
  std::filesystem::create_directories(directory / "mount", ignored);
  TRY(group, NullGroup::start(directory));
  std::unique_ptr<NullMount> made(new NullMount(std::move(group), directory / "mount"));
  const int device = ::open("/dev/fuse", O_RDWR | O_CLOEXEC);
  if (device < 0) return fail_errno(errno, "/dev/fuse");
  const std::string options =
      fmt::format("fd={},rootmode=40000,user_id={},group_id={}", device, ::geteuid(), ::getegid());
  const bool is_mounted =
      ::mount("baseline", made->path_.c_str(), "fuse", MS_NOSUID | MS_NODEV, options.c_str()) == 0;
  made->process_ = is_mounted ? ::fork() : -1;
  if (made->process_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // die with the benchmark, however it ends
    NullFiles(device, connect_on_loopback(made->group_.address().port)).serve();
  }
  const int error = errno;
  ::close(device);
  if (made->process_ < 0) return fail_errno(error, "cannot mount the baseline");
  return made;
}

NullMount::~NullMount() {
  ::umount2(path_.c_str(), MNT_DETACH);
  if (process_ <= 0) return;
  ::kill(process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
}

}  // namespace dogfs::tool
