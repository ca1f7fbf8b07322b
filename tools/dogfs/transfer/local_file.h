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
  // kNotFound, kDenied; kInvalid for a directory.
  static Result<std::unique_ptr<LocalSource>> open(Env& env, const std::string& path);

  // Of a regular file, as it was when opened.
  std::optional<uint64_t> size() const override { return size_; }
  const PreservedAttributes& attributes() const { return attributes_; }
  // kUnavailable at the end of a regular file that was changed since it was opened: what was read
  // is no state that the file ever had.
  Task<Result<Buffer>> read(size_t max) override;
  // Others may put more behind its end meanwhile: what came until then is sound all the same.
  void let_grow() { may_grow_ = true; }
  // The throttle outlives all reads.
  void limit(Throttle& throttle) { throttle_ = &throttle; }
  // `progress`, unless empty, is called with the position after each read.
  void watch(std::function<void(uint64_t bytes)> progress) { progress_ = std::move(progress); }

  const std::string& path() const override { return path_; }
  // Of a regular file: reads on from there.
  Result<void> seek(uint64_t offset) override;
  // Of a regular file, as it was when opened: which it is, its size, and when it was changed, its
  // inode included. Text.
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
  uint64_t at_ = 0;  // of a regular file, standard input or not
  bool may_grow_ = false;
  Throttle* throttle_ = nullptr;
  std::function<void(uint64_t bytes)> progress_;
};

// A new regular file appears whole, by commit(), or not at all: until then its bytes are in a
// temporary file beside it, which goes when this object does. What is no regular file (a pipe, a
// device) is written to as bytes come. One that is opened to be continued keeps its temporary file
// when it is not committed, and goes on the next time behind what is surely on the disk of it: so
// much is written down beside it (".durable") as it comes, for after a power cut a file may be as
// long as it was and hold zeros.
class LocalSink final : public nodes::ByteSink {
 public:
  // What becomes of a symbolic link at the path.
  enum class Link { kFollowed, kReplaced };
  // `path` may be a directory: then the file is `name` in it. kNotFound: the directory; kDenied;
  // kInvalid.
  static Result<std::unique_ptr<LocalSink>> open(Env& env, const std::string& path,
                                                 const std::string& name,
                                                 Link link = Link::kFollowed);
  // The same for a regular file, whose temporary file is named by `version` of what is stored: one
  // of another version is removed. kInvalid: it is no regular file; kUnavailable: somebody else is
  // at it.
  static Result<std::unique_ptr<LocalSink>> open_to_continue(Env& env, const std::string& path,
                                                             const std::string& name,
                                                             const std::string& version);
  ~LocalSink() override;

  Task<Result<void>> write(Buffer bytes) override;
  // The throttle outlives all writes.
  void limit(Throttle& throttle) { throttle_ = &throttle; }
  // `progress`, unless empty, is called with the bytes written since the sink was opened.
  void watch(std::function<void(uint64_t bytes)> progress) { progress_ = std::move(progress); }
  // What the file is to carry, but for the mode of one that it replaces. Before any bytes
  // are written: others may read those only if they may read the file.
  Result<void> carry(PreservedAttributes attributes);
  // Brings its bytes to the disk, off the event loop: then commit() has little to wait for.
  Task<Result<void>> sync();
  // Done: the file and its name outlast a power cut.
  Result<void> commit();
  // The same but for the name: that does once sync_directory() was called for its directory. May
  // run off the event loop, when nobody else uses the sink.
  Result<void> commit_file();
  // What earlier ones of the same file have left to be continued, but for those that go on now.
  void remove_parts() const;
  // It was cut off, and the next one that continues it need not begin anew.
  bool leaves_part() const { return kept_ && !temporary_.empty() && written_ > 0; }
  // What an earlier one has left in the temporary file.
  uint64_t begins_at() const { return begins_at_; }
  // The temporary file is of no use for later.
  void give_up() { kept_ = false; }
  std::string path() const { return path_.string(); }

 private:
  LocalSink(Env& env, std::filesystem::path path) : env_(env), path_(std::move(path)) {}
  // The file that is meant, in a directory or behind a link. kExists, kInvalid.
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
  std::filesystem::path temporary_;  // empty: none
  bool kept_ = false;                // when it is not committed
  uint64_t begins_at_ = 0;
  PreservedAttributes attributes_;
  bool replaces_ = false;  // a file that is there
  bool synced_ = false;
  std::shared_ptr<const LocalDescriptor> file_;
  std::shared_ptr<const PartRecord> record_;  // of one that can be continued
  uint64_t written_ = 0;                      // of that: all of it, what was there included
  uint64_t written_down_ = 0;
  Instant written_down_at_;
  Throttle* throttle_ = nullptr;
  std::function<void(uint64_t bytes)> progress_;
};

timespec to_timespec(WallTime time);
// Years before 1678 and after 2261 become the first and the last that a WallTime can hold.
WallTime to_wall_time(const timespec& time);

// Then the names in it outlast a power cut. "" is the working directory.
Result<void> sync_directory(const std::filesystem::path& directory);

}  // namespace dogfs::tool
