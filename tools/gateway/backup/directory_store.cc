#include "tools/gateway/backup/directory_store.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/crypto/key.h"
#include "core/env/compute.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/gateway/backup/local_io.h"

namespace dogfs::tool {
namespace {

using StorePath = std::filesystem::path;

Result<void> sync_store_folder(const StorePath& folder) {
  TRY(opened, LocalHandle::open(AT_FDCWD, folder, O_RDONLY | O_DIRECTORY));
  // Some network file systems cannot sync a directory.
  if (::fsync(opened.number()) == 0 || errno == EINVAL || errno == ENOTSUP) return {};
  return fail_errno(errno, folder.native());
}

// What root adds to another user's store, such as the hold of a restore, belongs to that user.
// Otherwise the user's prunes could not read it. Some file systems have no owners.
void give_to_owner_of(const StorePath& store, const LocalHandle& added) {
  struct stat status{};
  if (::geteuid() == 0 && ::stat(store.c_str(), &status) == 0 && status.st_uid != 0)
    std::ignore = ::fchown(added.number(), status.st_uid, status.st_gid);
}

Result<void> make_store_folder(const StorePath& store, const StorePath& folder) {
  if (::mkdir(folder.c_str(), 0700) == 0) {
    if (const auto made = LocalHandle::open(AT_FDCWD, folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW))
      give_to_owner_of(store, *made);
    return sync_store_folder(folder / "..");
  }
  if (errno == ENOENT)
    return fail(Code::kNotFound,
                "the directory above {:?} is missing; mount or create it, or begin an S3 store "
                "with https://",
                folder.native());
  return errno == EEXIST ? Result<void>() : fail_errno(errno, folder.native());
}

Result<void> write_store_object(const StorePath& partial, const StorePath& object,
                                std::string_view bytes) {
  const StorePath store = partial.parent_path().parent_path();
  for (const StorePath& folder : {store, partial.parent_path(), object.parent_path()})
    TRY_VOID(make_store_folder(store, folder));
  TRY(file, LocalHandle::open(AT_FDCWD, partial, O_WRONLY | O_CREAT | O_EXCL));
  give_to_owner_of(store, file);
  TRY_VOID(file.write(0, bytes));
  TRY_VOID(file.sync());
  TRY_VOID(checked_call(::rename(partial.c_str(), object.c_str()), object.native()));
  return sync_store_folder(object.parent_path());
}

Result<Buffer> read_store_object(const StorePath& object, backup::ObjectRange range) {
  TRY(file, LocalHandle::open(AT_FDCWD, object, O_RDONLY));
  struct stat status{};
  TRY_VOID(checked_call(::fstat(file.number(), &status), object.native()));
  const uint64_t whole = std::min(static_cast<uint64_t>(status.st_size), backup::kObjectBytesMax);
  return file.read(range.offset, range.length > 0 ? range.length : whole);
}

Result<std::vector<backup::StoredObject>> list_store_folder(const StorePath& folder) {
  std::vector<backup::StoredObject> objects;
  std::error_code error;
  std::filesystem::directory_iterator at(folder, error);
  struct stat link{};
  if (error == std::errc::no_such_file_or_directory && ::lstat(folder.c_str(), &link) != 0)
    return objects;
  for (; !error && at != std::filesystem::directory_iterator(); at.increment(error)) {
    struct stat status{};
    if (::stat(at->path().c_str(), &status) != 0 && errno != ENOENT)
      return fail_errno(errno, at->path().native());
    // A dangling link is listed: its object is out of reach, and not known to be deleted.
    if (S_ISREG(status.st_mode) || (status.st_mode == 0 && ::lstat(at->path().c_str(), &link) == 0))
      objects.push_back(
          {folder.filename() / at->path().filename(), static_cast<uint64_t>(status.st_size)});
  }
  if (error) return fail_errno(error.value(), folder.native());
  return objects;
}

}  // namespace

template <class T, class Call>
Task<Result<T>> DirectoryStore::while_mounted(size_t work_bytes, Call call) {
  const bool had_format = has_format_;
  const auto guarded = [had_format, call, format = StorePath(directory_) / "format"] {
    const auto has_format = [&] { return ::access(format.c_str(), F_OK) == 0; };
    if (had_format && !has_format()) return std::pair(Result<T>(), false);
    Result<T> result = call();
    return std::pair(std::move(result), has_format());
  };
  auto [result, has_format] = co_await offload(env_, work_bytes, guarded);
  has_format_ = has_format_ || has_format;
  if (has_format || !had_format) co_return std::move(result);
  co_return fail(Code::kUnavailable,
                 "the store {:?} has disappeared; check that its disk is mounted", directory_);
}

Task<Result<void>> DirectoryStore::put(std::string name, Buffer bytes) {
  const StorePath partial = StorePath(directory_) / "partial" /
                            crypto::to_hex(crypto::view(env_.secret_key()).substr(16));
  return while_mounted<void>(bytes.size(), [partial, object = StorePath(directory_) / name, bytes] {
    auto written = write_store_object(partial, object, bytes.text());
    if (!written) ::unlink(partial.c_str());
    if (!written && written.error().is(Code::kNoSpace))
      written.error().message += "; the store is full: free some space, or run dogfs backup prune";
    return written;
  });
}

Task<Result<Buffer>> DirectoryStore::get(std::string name, backup::ObjectRange range) {
  return while_mounted<Buffer>(range.length, [object = StorePath(directory_) / name, range] {
    return read_store_object(object, range);
  });
}

Task<Result<std::vector<backup::StoredObject>>> DirectoryStore::list(std::string folder) {
  return while_mounted<std::vector<backup::StoredObject>>(
      0, [path = StorePath(directory_) / folder] { return list_store_folder(path); });
}

Task<Result<void>> DirectoryStore::remove(std::string name) {
  return while_mounted<void>(0, [object = StorePath(directory_) / name]() -> Result<void> {
    if (::unlink(object.c_str()) == 0) return sync_store_folder(object.parent_path());
    return errno == ENOENT ? Result<void>() : fail_errno(errno, object.native());
  });
}

}  // namespace dogfs::tool
