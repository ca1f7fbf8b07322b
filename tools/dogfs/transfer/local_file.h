#pragma once
// Local files as the client's source and sink of bytes. Both do their work off the event loop, and
// own the file together with the jobs that use it. "-" is standard input or output, which may also
// be named by a pipe or a terminal: waiting for it never keeps the program from ending.

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <time.h>

#include "core/base/time.h"
#include "nodes/client/byte_stream.h"
#include "nodes/client/procedures/file_source.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs {
class Env;
}

namespace dogfs::tool {

class LocalDescriptor;
class PartRecord;
class Throttle;

class LocalSource final : public procedures::FileSource {
 public:
  // Opens a local file for reading. Errors: kNotFound, kDenied, or kInvalid for a directory.
  static Result<std::unique_ptr<LocalSource>> open(Env& env, const std::string& path);

  // The size of a regular file when it was opened.
  std::optional<uint64_t> size() const override { return size_; }
  const PreservedAttributes& attributes() const { return attributes_; }
  // kUnavailable at the end of a regular file that was changed since it was opened: the bytes read
  // may mix several versions.
  Task<Result<Buffer>> read(size_t max) override;
  // Allows others to append to the file during the read; the bytes read so far stay valid.
  void let_grow() { may_grow_ = true; }
  // Limits the read rate. The throttle must outlive all reads.
  void limit(Throttle& throttle) { throttle_ = &throttle; }
  // `progress`, unless empty, is called with the position after each read.
  void watch(std::function<void(uint64_t bytes)> progress) { progress_ = std::move(progress); }

  const std::string& path() const override { return path_; }
  // Regular files only: continues reading at `offset`.
  Result<void> seek(uint64_t offset) override;
  // A text that describes a regular file as it was opened: its identity, its size, and the times of
  // the last changes to its content and inode.
  const std::string& state() const override { return state_; }
  bool is_unchanged() const override;

 private:
  LocalSource(Env& env, std::string path, std::shared_ptr<const LocalDescriptor> file)
      : env_(env), path_(std::move(path)), file_(std::move(file)) {}
  Result<void> check_end() const;

  Env& env_;
  std::string path_;
  std::shared_ptr<const LocalDescriptor> file_;
  std::optional<uint64_t> size_;
  PreservedAttributes attributes_;
  std::string state_;
  uint64_t at_ = 0;  // the position in a regular file, even if it is standard input
  bool may_grow_ = false;
  Throttle* throttle_ = nullptr;
  std::function<void(uint64_t bytes)> progress_;
};

// A new regular file appears whole, by commit(), or not at all: until then its bytes are in a
// temporary file beside it, which the destructor removes. A pipe or a device is written directly. A
// resumable sink keeps its temporary file if it is not committed, and the next run continues after
// the durable bytes. Their count is recorded in a ".durable" file beside it, because after a power
// cut a file may have its full length but hold zeros.
class LocalSink final : public nodes::ByteSink {
 public:
  // How a symbolic link at the path is treated.
  enum class Link { kFollowed, kReplaced };
  // Opens the destination. If `path` is a directory, the file is `name` inside it. Errors:
  // kNotFound for a missing directory, kDenied, kInvalid.
  static Result<std::unique_ptr<LocalSink>> open(Env& env, const std::string& path,
                                                 const std::string& name,
                                                 Link link = Link::kFollowed);
  // Like open(), but resumable. The temporary file is named after the remote file's `version`, and
  // those of other versions are removed. kInvalid: the path is not a regular file. kUnavailable:
  // another process is downloading to it.
  static Result<std::unique_ptr<LocalSink>> open_to_continue(Env& env, const std::string& path,
                                                             const std::string& name,
                                                             const std::string& version);
  ~LocalSink() override;

  Task<Result<void>> write(Buffer bytes) override;
  // Limits the write rate. The throttle must outlive all writes.
  void limit(Throttle& throttle) { throttle_ = &throttle; }
  // `progress`, unless empty, is called with the bytes written since the sink was opened.
  void watch(std::function<void(uint64_t bytes)> progress) { progress_ = std::move(progress); }
  // Sets the file's attributes, except that a replaced file's mode stays. Call it before writing,
  // so that the temporary file is never more readable than the final file.
  Result<void> carry(PreservedAttributes attributes);
  // Syncs the written bytes, off the event loop: then commit() has little to wait for.
  Task<Result<void>> sync();
  // On success, the file and its name survive a power cut.
  Result<void> commit();
  // Like commit(), but the name is durable only after sync_directory() on its directory. May run
  // off the event loop, when nobody else uses the sink.
  Result<void> commit_file();
  // Removes the partial files of earlier downloads of this file, except those still in use.
  void remove_parts() const;
  // Whether an unfinished download leaves a partial file that the next run can resume.
  bool leaves_part() const { return kept_ && !temporary_.empty() && written_ > 0; }
  // The number of bytes that an earlier download left in the temporary file.
  uint64_t begins_at() const { return begins_at_; }
  // Marks the temporary file as not resumable, so that it is removed.
  void give_up() { kept_ = false; }
  std::string path() const { return path_.string(); }

 private:
  LocalSink(Env& env, std::filesystem::path path) : env_(env), path_(std::move(path)) {}
  // Resolves the destination if `path` is a directory or a link. Errors: kExists, kInvalid.
  static Result<std::filesystem::path> find_target(const std::string& path,
                                                   const std::string& name);
  Result<void> open_temporary();
  Result<void> open_partial(const std::string& version);
  void remove_other_parts(const std::string& version) const;
  Result<void> take_mode();
  Result<void> set_attributes() const;
  Task<Result<void>> write_down();
  std::filesystem::path record_path() const;

  Env& env_;
  std::filesystem::path path_;
  std::filesystem::path temporary_;  // the file that is written until commit(); empty if none
  bool kept_ = false;                // keep the temporary file if the sink is not committed
  uint64_t begins_at_ = 0;
  PreservedAttributes attributes_;
  bool replaces_ = false;  // the path names an existing file
  bool synced_ = false;
  std::shared_ptr<const LocalDescriptor> file_;
  std::shared_ptr<const PartRecord> record_;  // set only for a resumable download
  uint64_t written_ = 0;  // bytes in the resumable file, including those of earlier runs
  uint64_t written_down_ = 0;
  Instant written_down_at_;
  Throttle* throttle_ = nullptr;
  std::function<void(uint64_t bytes)> progress_;
};

timespec to_timespec(WallTime time);
// Converts a timespec, clamped to the years 1678 to 2261 that a WallTime can hold.
WallTime to_wall_time(const timespec& time);

// Makes the directory's entries survive a power cut. "" is the working directory.
Result<void> sync_directory(const std::filesystem::path& directory);

}  // namespace dogfs::tool
