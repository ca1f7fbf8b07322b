#include "tools/dogfs/transfer/local_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstdlib>

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/env/compute.h"
#include "core/env/env.h"
#include "nodes/client/procedures/part_name.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/transfer/carried_attributes.h"
#include "tools/dogfs/transfer/throttle.h"

namespace dogfs::tool {

namespace fs = std::filesystem;

namespace {

constexpr int64_t kNanoseconds = 1'000'000'000;  // of a second

// The inherited descriptor that a path stands for: "-", /dev/stdout, /dev/fd/3, or a link to such a
// one, if a regular file is behind it. That must not be replaced, since others write to it, too.
std::optional<int> output_descriptor(const std::string& path) {
  if (path == "-") return STDOUT_FILENO;
  constexpr int kLinksMax = 40;  // path_resolution(7)
  std::error_code error;
  fs::path link = path;
  for (int i = 0; i < kLinksMax && is_symlink(link, error); ++i) {
    if (equivalent(link.parent_path(), "/proc/self/fd", error) && is_regular_file(link, error))
      return std::stoi(link.filename());
    link = link.parent_path() / read_symlink(link, error);
  }
  return std::nullopt;
}

}  // namespace

// An open file, closed by the last of those who use it.
class LocalDescriptor {
 public:
  LocalDescriptor(int fd, bool owned) : fd_(fd), owned_(owned) {
    struct stat status{};
    regular_ = ::fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
    size_ = regular_ ? static_cast<uint64_t>(status.st_size) : 0;
    modified_ = to_wall_time(status.st_mtim);
  }
  ~LocalDescriptor() {
    if (owned_) ::close(fd_);
  }
  // For writing. A pipe is opened anew where that can be, so that not blocking is its own: how the
  // descriptor itself blocks is shared with other programs.
  static std::shared_ptr<const LocalDescriptor> for_stream(int fd, bool owned) {
    auto given = std::make_shared<const LocalDescriptor>(fd, owned);
    struct stat status{};
    if (::fstat(fd, &status) != 0 || !S_ISFIFO(status.st_mode))
      return given;  // others have offsets
    const auto path = fmt::format("/proc/self/fd/{}", fd);
    const int anew = ::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    if (anew < 0) return given;
    auto file = std::make_shared<LocalDescriptor>(anew, true);
    file->never_blocks_ = true;
    return file;
  }
  LocalDescriptor(const LocalDescriptor&) = delete;
  LocalDescriptor& operator=(const LocalDescriptor&) = delete;

  int fd() const { return fd_; }
  bool regular() const { return regular_; }
  bool never_blocks() const { return never_blocks_; }
  uint64_t size() const { return size_; }
  PreservedAttributes attributes() const {
    struct stat status{};
    if (!regular_ || ::fstat(fd_, &status) != 0) return {};
    return preserved_attributes(status, fd_);
  }
  // Since it was opened. A new name or mode is no change of its bytes.
  bool was_written() const {
    struct stat status{};
    return ::fstat(fd_, &status) != 0 || static_cast<uint64_t>(status.st_size) != size_ ||
           to_wall_time(status.st_mtim) != modified_;
  }
  // Files that the kernel makes up have no blocks, and other sizes than they say.
  bool has_blocks() const {
    struct stat status{};
    return ::fstat(fd_, &status) == 0 && status.st_blocks > 0;
  }
  std::string state() const {
    struct stat status{};
    if (::fstat(fd_, &status) != 0) return "gone";
    return fmt::format("{} {} {} {}.{} {}.{}", status.st_dev, status.st_ino, status.st_size,
                       status.st_mtim.tv_sec, status.st_mtim.tv_nsec, status.st_ctim.tv_sec,
                       status.st_ctim.tv_nsec);
  }

 private:
  int fd_;
  bool owned_;
  bool regular_ = false;
  bool never_blocks_ = false;
  uint64_t size_ = 0;
  WallTime modified_;
};

// How many bytes of a part are surely on the disk: a number in a small file of one sector, written
// in place, so that a power cut leaves this one or the one before.
class PartRecord {
 public:
  explicit PartRecord(int fd) : file_(fd, true) {}

  // 0 when there is none, or none that can be read.
  uint64_t read() const {
    std::array<char, kDigits> text{};
    uint64_t bytes = 0;
    if (::pread(file_.fd(), text.data(), kDigits, 0) != kDigits) return 0;
    const auto read = std::from_chars(text.data(), text.data() + kDigits, bytes);
    return read.ptr == text.data() + kDigits ? bytes : 0;
  }
  // An errno, or 0: it is on the disk.
  int write(uint64_t bytes) const {
    const std::string text = fmt::format("{:020}", bytes);
    const bool written = ::pwrite(file_.fd(), text.data(), kDigits, 0) == kDigits;
    return written && ::fdatasync(file_.fd()) == 0 ? 0 : errno;
  }

 private:
  static constexpr ssize_t kDigits = 20;
  LocalDescriptor file_;
};

namespace {

// A job never blocks longer than this, so that a program that was told to stop can.
constexpr int kPatienceMs = 50;
constexpr size_t kReadBytesMax = 4 * limits::kMiB;
constexpr std::string_view kRecordSuffix = ".durable";
// What a power cut costs at most of a get that is continued.
constexpr uint64_t kUnrecordedBytesMax = 16 * limits::kMiB;
constexpr Duration kUnrecordedMax = 1s;

struct Piece {
  int error = 0;
  bool end = false;
  Buffer bytes;  // empty and not the end: nothing came yet
};

bool ready(int fd, short events) {
  pollfd wait{fd, events, 0};
  return ::poll(&wait, 1, kPatienceMs) > 0;
}

// Fills the buffer as far as there are bytes.
Piece read_piece(const LocalDescriptor& file, size_t max) {
  MutableBuffer buffer(max);
  Piece piece;
  size_t filled = 0;
  while (filled < max && (file.regular() || ready(file.fd(), POLLIN))) {
    const ssize_t count = ::read(file.fd(), buffer.data() + filled, max - filled);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) piece.error = errno;
    if (count == 0) piece.end = filled == 0;
    if (count <= 0) break;
    filled += static_cast<size_t>(count);
  }
  buffer.truncate(filled);
  piece.bytes = std::move(buffer).freeze();
  return piece;
}

struct Written {
  int error = 0;
  size_t size = 0;
};

// Writes all, or less when the other end of a pipe is slow.
Written write_piece(const LocalDescriptor& file, const Buffer& bytes) {
  Written written;
  while (written.size < bytes.size() && (file.regular() || ready(file.fd(), POLLOUT))) {
    size_t size = bytes.size() - written.size;
    if (!file.regular() && !file.never_blocks())
      size = std::min<size_t>(size, PIPE_BUF);  // fits, so does not block
    const ssize_t count = ::write(file.fd(), bytes.data() + written.size, size);
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (count < 0) written.error = errno;
    if (count < 0) break;
    written.size += static_cast<size_t>(count);
  }
  return written;
}

bool is_locked(const fs::path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool locked = ::flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  ::close(fd);
  return locked;
}

fs::path parent_of(const fs::path& path) {
  return path.has_parent_path() ? path.parent_path() : fs::path(".");
}

}  // namespace

timespec to_timespec(WallTime time) {
  int64_t seconds = time.nanoseconds / kNanoseconds;
  int64_t rest = time.nanoseconds % kNanoseconds;
  if (rest < 0) {
    --seconds;
    rest += kNanoseconds;
  }
  return {.tv_sec = seconds, .tv_nsec = rest};
}

WallTime to_wall_time(const timespec& time) {
  constexpr int64_t kSecondsMax = INT64_MAX / kNanoseconds;
  if (time.tv_sec >= kSecondsMax) return {kSecondsMax * kNanoseconds};
  if (time.tv_sec <= -kSecondsMax) return {-kSecondsMax * kNanoseconds};
  return {time.tv_sec * kNanoseconds + time.tv_nsec};
}

// Some file systems cannot sync a directory, and need not; and one may write into a directory that
// one may not read.
Result<void> sync_directory(const fs::path& directory) {
  const char* const path = directory.empty() ? "." : directory.c_str();
  const int fd = ::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0 && errno == EACCES) return {};
  if (fd < 0) return fail_errno(errno, path);
  const int error = ::fsync(fd) == 0 || errno == EINVAL || errno == ENOTSUP ? 0 : errno;
  ::close(fd);
  if (error != 0) return fail_errno(error, path);
  return {};
}

Result<std::unique_ptr<LocalSource>> LocalSource::open(Env& env, const std::string& path) {
  const bool standard = path == "-";
  const int fd = standard ? STDIN_FILENO : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return fail_errno(errno, path);
  auto file = std::make_shared<const LocalDescriptor>(fd, !standard);
  struct stat status{};
  if (::fstat(fd, &status) != 0) return fail_errno(errno, path);
  if (S_ISDIR(status.st_mode))
    return fail(Code::kInvalid, "{} is a directory; name one file", path);
  auto source = std::unique_ptr<LocalSource>(
      new LocalSource(env, standard ? "standard input" : path, std::move(file)));
  const LocalDescriptor& opened = *source->file_;
  if (opened.regular() && !standard) {
    source->size_ = opened.size();
    source->attributes_ = opened.attributes();
  }
  if (opened.regular()) source->at_ = static_cast<uint64_t>(::lseek(fd, 0, SEEK_CUR));
  source->state_ = opened.state();
  return source;
}

Result<void> LocalSource::seek(uint64_t offset) {
  if (::lseek(file_->fd(), static_cast<off_t>(offset), SEEK_SET) < 0)
    return fail_errno(errno, path_);
  at_ = offset;
  return {};
}

bool LocalSource::is_unchanged() const { return file_->state() == state_; }

Result<void> LocalSource::check_end() const {
  if (!file_->regular()) return {};
  const bool cut = at_ < file_->size() && file_->has_blocks();
  if (!cut && (may_grow_ || !file_->was_written())) return {};
  return fail(Code::kUnavailable,
              "{} was changed while it was read; try again when nobody writes to it, or store the "
              "bytes as they come: cat FILE | dogfs put - PATH",
              path_);
}

Task<Result<Buffer>> LocalSource::read(size_t max) {
  const size_t size = std::min({max, kReadBytesMax, throttle_ ? throttle_->step_bytes() : max});
  for (;;) {
    const Piece piece =
        co_await offload(env_, size, [file = file_, size] { return read_piece(*file, size); });
    if (piece.error != 0) co_return fail_errno(piece.error, path_);
    at_ += piece.bytes.size();
    if (throttle_ && !piece.bytes.empty()) co_await throttle_->pass(piece.bytes.size());
    if (progress_) progress_(at_);
    if (piece.end) CO_TRY_VOID(check_end());
    if (piece.end || !piece.bytes.empty()) co_return piece.bytes;
  }
}

Result<std::unique_ptr<LocalSink>> LocalSink::open(Env& env, const std::string& path,
                                                   const std::string& name, Link link) {
  std::error_code error;
  if (link == Link::kReplaced && fs::is_symlink(path, error)) {
    auto sink = std::unique_ptr<LocalSink>(new LocalSink(env, path));
    TRY_VOID(sink->open_temporary());
    return sink;
  }
  if (const auto fd = output_descriptor(path)) {
    auto sink =
        std::unique_ptr<LocalSink>(new LocalSink(env, path == "-" ? "standard output" : path));
    sink->file_ = LocalDescriptor::for_stream(*fd, false);
    return sink;
  }
  TRY(target, find_target(path, name));
  auto sink = std::unique_ptr<LocalSink>(new LocalSink(env, target));
  if (fs::exists(target, error) && !fs::is_regular_file(target, error)) {
    const int fd = ::open(target.c_str(), O_WRONLY | O_CLOEXEC);
    if (fd < 0) return fail_errno(errno, target.string());
    sink->file_ = LocalDescriptor::for_stream(fd, true);
    return sink;
  }
  TRY_VOID(sink->open_temporary());
  return sink;
}

Result<fs::path> LocalSink::find_target(const std::string& path, const std::string& name) {
  std::error_code error;
  fs::path target =
      fs::is_directory(path, error) || path.ends_with('/') ? fs::path(path) / name : fs::path(path);
  if (fs::is_symlink(target, error)) {
    const fs::path meant = fs::weakly_canonical(target, error);
    if (error) return fail_errno(error.value(), target.string());
    target = meant;
  }
  if (fs::is_directory(target, error))
    return fail(Code::kExists, "{} is a directory; nothing was written", target.string());
  return target;
}

Result<std::unique_ptr<LocalSink>> LocalSink::open_to_continue(Env& env, const std::string& path,
                                                               const std::string& name,
                                                               const std::string& version) {
  TRY(target, find_target(path, name));
  std::error_code error;
  if (output_descriptor(path) || (fs::exists(target, error) && !fs::is_regular_file(target, error)))
    return fail(Code::kInvalid, "{} is not a regular file, so it cannot be continued",
                target.string());
  auto sink = std::unique_ptr<LocalSink>(new LocalSink(env, target));
  TRY_VOID(sink->open_partial(version));
  return sink;
}

// Those of other versions of the same file. Whoever goes on with one has a lock on it.
void LocalSink::remove_other_parts(const std::string& version) const {
  const std::string begin = procedures::partial_file_prefix(path_.filename().string());
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(parent_of(path_), error)) {
    const std::string name = entry.path().filename().string();
    std::string_view part = name;
    if (part.ends_with(kRecordSuffix)) part.remove_suffix(kRecordSuffix.size());
    const std::string_view other = procedures::part_version(begin, part);
    if (other.empty() || other == version || is_locked(parent_of(path_) / part)) continue;
    fs::remove(entry.path(), error);
  }
}

void LocalSink::remove_parts() const {
  if (file_->regular()) remove_other_parts("");
}

Result<void> LocalSink::open_partial(const std::string& version) {
  const std::string begin = procedures::partial_file_prefix(path_.filename().string());
  remove_other_parts(version);
  temporary_ = parent_of(path_) / (begin + version).append(procedures::kPartSuffix);
  kept_ = true;
  const int fd = ::open(temporary_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return fail_errno(errno, path_.string());
  file_ = std::make_shared<const LocalDescriptor>(fd, true);
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0)
    return fail(Code::kUnavailable, "another command is fetching {}", path_.string());
  const int record = ::open(record_path().c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (record < 0) return fail_errno(errno, path_.string());
  record_ = std::make_shared<const PartRecord>(record);
  begins_at_ = std::min(record_->read(), file_->size());
  written_ = written_down_ = begins_at_;
  written_down_at_ = env_.now();
  if (::ftruncate(fd, static_cast<off_t>(begins_at_)) != 0 || ::lseek(fd, 0, SEEK_END) < 0)
    return fail_errno(errno, temporary_.string());
  // A record of more than there is would be believed once the file is that long.
  const int error = record_->write(begins_at_);
  if (error != 0) return fail_errno(error, temporary_.string());
  TRY_VOID(sync_directory(path_.parent_path()));
  return take_mode();
}

Result<void> LocalSink::open_temporary() {
  std::string pattern = (path_.parent_path() / procedures::kTemporaryPrefix).string();
  pattern.append(procedures::kTemporaryLetters, 'X');
  const int fd = ::mkostemp(pattern.data(), O_CLOEXEC);
  if (fd < 0) return fail_errno(errno, path_.string());
  file_ = std::make_shared<const LocalDescriptor>(fd, true);
  temporary_ = pattern;
  return take_mode();
}

// Mode, ACL and owner of a file that is replaced, or the mode of any new one.
Result<void> LocalSink::take_mode() {
  struct stat before{};
  const mode_t mask = ::umask(0);
  ::umask(mask);
  replaces_ = ::lstat(path_.c_str(), &before) == 0 && S_ISREG(before.st_mode);
  // Only root gives files away (chown(2)). Others keep the group if they are in it.
  if (replaces_ && ::fchown(file_->fd(), before.st_uid, before.st_gid) != 0) {
    before.st_mode &= ~mode_t{S_ISUID};
    if (::fchown(file_->fd(), static_cast<uid_t>(-1), before.st_gid) != 0)
      before.st_mode &= ~mode_t{S_ISGID};
  }
  if (replaces_) TRY_VOID(take_local_acl(path_.string(), file_->fd()));
  if (::fchmod(file_->fd(), replaces_ ? before.st_mode & 07777 : 0666 & ~mask) != 0)
    return fail_errno(errno, path_.string());
  return {};
}

Result<void> LocalSink::carry(PreservedAttributes attributes) {
  attributes_ = attributes;
  if (temporary_.empty() || replaces_ || !attributes.mode) return {};
  // Its owner has to open a part again, to go on with it.
  if (::fchmod(file_->fd(), (*attributes.mode & 0666) | 0600) != 0)
    return fail_errno(errno, path_.string());
  return {};
}

// Nobody gets a program that runs as its owner by getting a file.
Result<void> LocalSink::set_attributes() const {
  if (attributes_.mode && !replaces_ && ::fchmod(file_->fd(), *attributes_.mode & 0777) != 0)
    return fail_errno(errno, path_.string());
  if (!attributes_.modified) return {};
  const timespec times[] = {{.tv_sec = 0, .tv_nsec = UTIME_OMIT},
                            to_timespec(*attributes_.modified)};
  if (::futimens(file_->fd(), times) != 0) return fail_errno(errno, path_.string());
  return {};
}

LocalSink::~LocalSink() {
  if (temporary_.empty()) return;
  if (!kept_) {
    ::unlink(temporary_.c_str());
    if (record_) ::unlink(record_path().c_str());
  } else if (record_ && written_ > written_down_ && ::fdatasync(file_->fd()) == 0) {
    (void)record_->write(written_);
  }
}

fs::path LocalSink::record_path() const { return fs::path(temporary_).concat(kRecordSuffix); }

Task<Result<void>> LocalSink::write(Buffer bytes) {
  synced_ = false;
  while (!bytes.empty()) {
    const Buffer step =
        bytes.slice(0, std::min(bytes.size(), throttle_ ? throttle_->step_bytes() : SIZE_MAX));
    const Written written = co_await offload(
        env_, step.size(), [file = file_, step] { return write_piece(*file, step); });
    if (written.error != 0) co_return fail_errno(written.error, path_.string());
    if (throttle_) co_await throttle_->pass(written.size);
    written_ += written.size;
    if (progress_) progress_(written_ - begins_at_);
    bytes = bytes.suffix(written.size);
  }
  const bool due = written_ - written_down_ >= kUnrecordedBytesMax ||
                   env_.now() - written_down_at_ >= kUnrecordedMax;
  if (record_ && due) co_return co_await write_down();
  co_return Result<void>();
}

Task<Result<void>> LocalSink::write_down() {
  const uint64_t bytes = written_;
  const int error = co_await offload(env_, 0, [file = file_, record = record_, bytes] {
    return ::fdatasync(file->fd()) == 0 ? record->write(bytes) : errno;
  });
  if (error != 0) co_return fail_errno(error, path_.string());
  written_down_ = bytes;
  written_down_at_ = env_.now();
  co_return Result<void>();
}

Task<Result<void>> LocalSink::sync() {
  if (!temporary_.empty()) CO_TRY_VOID(set_attributes());
  // Of what is no file a disk alone has anything to sync.
  const int error = co_await offload(env_, 0, [file = file_] {
    return ::fsync(file->fd()) == 0 || (!file->regular() && errno == EINVAL) ? 0 : errno;
  });
  if (error != 0) co_return fail_errno(error, path_.string());
  synced_ = true;
  co_return Result<void>();
}

Result<void> LocalSink::commit() {
  if (temporary_.empty()) return {};
  TRY_VOID(commit_file());
  return sync_directory(path_.parent_path());
}

Result<void> LocalSink::commit_file() {
  if (temporary_.empty()) return {};
  if (!synced_) {
    TRY_VOID(set_attributes());
    if (::fsync(file_->fd()) != 0) return fail_errno(errno, path_.string());
  }
  if (::rename(temporary_.c_str(), path_.c_str()) != 0) return fail_errno(errno, path_.string());
  if (record_) ::unlink(record_path().c_str());
  temporary_.clear();
  return {};
}

}  // namespace dogfs::tool
