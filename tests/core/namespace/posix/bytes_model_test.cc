// Compares files that are written in place with plain strings as a model.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr int kByteActions = 70;

// Each seed has its own mixture of versions, encryption, groups and sizes.
class ByteModel {
 public:
  explicit ByteModel(uint64_t seed)
      : random_(seed),
        versioned_(seed % 3 == 0),
        splits_(seed % 4 >= 2),
        encrypted_from_(seed % 2 == 0 ? -1 : static_cast<int>(seed % 5 / 3) * kByteActions / 2),
        length_max_(seed % 5 == 1 ? 150 : 150'000) {
    if (versioned_) fs_.keep_versions();
    if (splits_) fs_.split(kRootGroup);
    for (const char* path : {"/top/a", "/top/b", "/top/c"}) {
      fs_.create(path);
      files_[path];
    }
  }

  void step(int action) {
    if (action == encrypted_from_) fs_.encrypt("/top");
    fs_.wall.nanoseconds += 1000;
    fs_.block_bytes = random_.between(5000, 80'000);
    const std::string path = any_path();
    act(path);
    fs_.check_all();
    check_file(path);
    if (versioned_) note_versions(false);
    if (action % 20 == 19) check_everything();
  }

  void check_everything() {
    for (const auto& [path, bytes] : files_) check_file(path);
    for (const Held& held : holds_) check_held(held);
    if (versioned_) note_versions(true);
  }

  void check_all_is_freed() {
    while (!holds_.empty()) release();
    const BucketName bucket{.name = "top"};
    for (const ObjectVersion& version : versions())
      fs_.must(DeleteObject{.name = {bucket, version.key, versioned_ ? version.version : ""}});
    fs_.clean_up();
    fs_.compact();
    fs_.check_all();
    CHECK_EQ(fs_.joined().counters().blocks, 0);
    CHECK_EQ(fs_.count_rows(Tag::kReferrer), 0);
    CHECK_LE(fs_.count_rows(Tag::kFile), 1);  // only the pack's row may remain
  }

 private:
  using Via = PosixFixture::Via;
  struct Held {
    UploadStarted pin;
    FileHandle file;
    uint64_t contents = 0;
    std::string bytes;
  };

  void act(const std::string& path) {
    switch (random_.below(24)) {
      case 0:
      case 1: return copy_range(path);
      case 2: return copy_file(path);
      case 3: return cut(path);
      case 4: return put(path);
      case 5:
      case 6: return merge(path, any_range(files_[path].size()));
      case 7: return void(fs_.compact());
      case 8:
      case 9: return hold(path);
      case 10: return release();
      case 11: return fs_.clean_up();
      case 12: return splits_ && fs_.groups.size() < 4 ? fs_.split_any(random_) : fs_.restart();
      case 13: return move(path);
      default: return write(path);
    }
  }

  std::string any_path() { return fmt::format("/top/{:c}", 'a' + random_.below(5) % 3); }
  uint64_t any_length() { return random_.below(length_max_) >> random_.below(8); }
  FileRange any_range(uint64_t end) {
    const uint64_t offset = random_.below(end + 1);
    return {offset, std::min(any_length() + 1, end - offset)};
  }
  std::string any_bytes(uint64_t length) {
    std::string out;
    while (out.size() < length) out += fmt::format("{:x}", random_.next());
    return out.substr(0, length);
  }
  bool may_be_plain() const { return encrypted_from_ > 0; }

  ContentChange any_change(uint64_t length) {
    ContentChange out;
    if (random_.chance(1, 10)) out.length = random_.below(length + length / 4 + 2);
    if (random_.chance(1, 12)) out.length_min = random_.below(length_max_);
    if (random_.chance(1, 8)) out.hole = any_range(length_max_);
    out.at_end = length < length_max_ && random_.chance(1, 6);
    const bool scattered = length_max_ > 1000 && random_.chance(1, 2);
    uint64_t offset = random_.chance(1, 3) ? 0 : random_.below(out.at_end ? 3 : length_max_);
    for (uint64_t left = scattered ? limits::kRangesPerWrite : random_.below(3); left > 0; --left) {
      out.ranges.push_back({offset, 1 + (scattered ? random_.below(20) : any_length())});
      offset = out.ranges.back().end() + random_.below(40);
    }
    return out;
  }

  static void overwrite(std::string& file, uint64_t offset, const std::string& bytes) {
    if (bytes.empty()) return;
    file.resize(std::max(file.size(), offset + bytes.size()));
    file.replace(offset, bytes.size(), bytes);
  }

  // Builds the write, and stores its bytes inline if they fit.
  WriteInode stored(const std::string& path, const ContentChange& change, const std::string& bytes,
                    uint64_t length) {
    const bool small = std::max(length, files_[path].size()) <= 100 && random_.chance(4, 5);
    const Via via = random_.chance(1, 2) ? Via::kPack : Via::kUpload;
    WriteInode write = fs_.writing(fs_.name(path), change, bytes, small ? Via::kInline : via);
    write.writer = random_.below(3);
    write.closes = random_.chance(1, 4);
    return write;
  }

  void write(const std::string& path) {
    std::string file = files_[path];
    const ContentChange change = any_change(file.size());
    file.resize(change.length.value_or(file.size()));
    file.resize(std::max(file.size(), change.length_min));
    if (const auto& hole = change.hole; hole && hole->offset < file.size())
      overwrite(file, hole->offset,
                std::string(std::min(hole->length, file.size() - hole->offset), '\0'));
    const uint64_t origin = change.at_end ? file.size() : 0;
    std::string payload;
    for (const FileRange& range : change.ranges) {
      const std::string bytes = any_bytes(range.length);
      overwrite(file, origin + range.offset, bytes);
      payload += bytes;
    }
    const uint64_t reach =
        std::max(file.size(), change.at_end ? files_[path].size() + file.size() : 0);
    const InodeChanged done = fs_.change(stored(path, change, payload, reach));
    files_[path] = std::move(file);
    if (!done.crowded.empty() && random_.chance(1, 4)) merge(path, done.crowded.back());
  }

  void merge(const std::string& path, FileRange range) {
    if (range.length == 0) return;
    const InodeStatus before = fs_.status(path);
    const std::string& file = files_[path];
    const WriteInode write = stored(path, {.ranges = {range}, .merges = before.contents},
                                    file.substr(range.offset, range.length), file.size());
    const std::string verdict = verdict_of(fs_.ask(write));
    if (versioned_ && verdict == verdict_of(Obstacle::kChanged)) {
      if (write.bytes->upload) fs_.must(AbandonUpload{*write.bytes->upload, Epoch(1)});
      return;
    }
    REQUIRE_EQ(verdict, "ok");
    const InodeStatus after = fs_.status(path);
    CHECK_EQ(after.changes, before.changes);
    CHECK((after.modified == before.modified && after.changed == before.changed));
  }

  void copy_range(const std::string& path) {
    const std::string from = any_path();
    const FileRange source{random_.below(files_[from].size() + 2), 1 + any_length()};
    const uint64_t offset = random_.below(length_max_);
    const ContentChange change{.ranges = {{offset, source.length}},
                               .copied = CopiedPayload{fs_.name(from), source.offset}};
    const auto done =
        std::get<InodeChanged>(fs_.must(WriteInode{.inode = fs_.name(path), .bytes = change}));
    if (done.obstacle == Obstacle::kCrossDevice) {
      REQUIRE((may_be_plain() || length_max_ < 1000 || source.offset <= 100));
      return;
    }
    REQUIRE_EQ(verdict_of(done.obstacle), "ok");
    REQUIRE_EQ(done.copied > 0, source.offset < files_[from].size());
    REQUIRE_LE(done.copied, source.length);
    if (done.copied > 0)
      overwrite(files_[path], offset, files_[from].substr(source.offset, done.copied));
  }

  void copy_file(const std::string& path) {
    const std::string from = any_path();
    if (from == path) return;
    const std::string verdict = verdict_of(fs_.ask(Copy{.from = from, .to = path}));
    if (verdict == "ok")
      files_[path] = files_[from];
    else
      REQUIRE(may_be_plain());
  }

  // Renames a random file to `path`, often into another metadata group than the one with its inode.
  void move(const std::string& path) {
    const std::string from = any_path();
    if (from == path) return;
    fs_.change(MoveEntry{.from = from, .to = path});
    files_[path] = std::exchange(files_[from], "");
    fs_.create(from, random_.below(3));
  }

  void cut(const std::string& path) {
    files_[path].resize(random_.below(files_[path].size() + 1));
    fs_.must(Truncate{path, files_[path].size()});
  }

  void put(const std::string& path) {
    files_[path] = any_bytes(any_length());
    fs_.put(path, files_[path], fs_.block_bytes / 4);
  }

  void hold(const std::string& path) {
    const InodeStatus status = fs_.status(path);
    const Reply pin = fs_.must(HoldFile{.file = status.file, .contents = status.contents});
    holds_.push_back({std::get<UploadStarted>(pin), status.file, status.contents, files_[path]});
  }

  void release() {
    if (holds_.empty()) return;
    std::swap(holds_[random_.below(holds_.size())], holds_.back());
    check_held(holds_.back());
    fs_.must(AbandonUpload{holds_.back().pin.file, holds_.back().pin.epoch});
    holds_.pop_back();
  }

  // A reader knows the file's length, so extra bytes after that length do not matter.
  void check_held(const Held& held) {
    REQUIRE(fs_.bytes_of_file(held.file, held.contents).starts_with(held.bytes));
  }

  void check_file(const std::string& path) {
    CAPTURE(path);
    const InodeStatus status = fs_.status(path);
    const std::string& bytes = files_[path];
    REQUIRE_EQ(status.length, bytes.size());
    REQUIRE_LE(status.data_bytes, status.length);
    REQUIRE((fs_.bytes_of_file(status.file) == bytes));
  }

  std::vector<ObjectVersion> versions() {
    const auto page = fs_.read(ObjectsQuery{{.name = "top"}, {.limit = 1000}, versioned_});
    REQUIRE(page.has_value());
    return std::get<KeyListing>(*page).objects;
  }

  // Records all versions, and checks that a version id or an ETag never comes to mean other bytes.
  void note_versions(bool reads) {
    for (const ObjectVersion& version : versions()) {
      if (version.delete_marker) continue;
      for (const std::string& id : {version.version, version.etag}) {
        const std::string name = version.key + " " + id;
        if (version.latest) {
          const std::string& bytes = files_["/top/" + version.key];
          REQUIRE((versions_.try_emplace(name, bytes).first->second == bytes));
        } else if (reads && id == version.version && versions_.contains(name)) {
          REQUIRE((fs_.bytes_of_file(version.file) == versions_.at(name)));
        }
      }
    }
  }

  Random random_;
  const bool versioned_;
  const bool splits_;
  const int encrypted_from_;  // the number of the action at which encryption starts
  const uint64_t length_max_;
  PosixFixture fs_;
  std::map<std::string, std::string> files_;
  std::map<std::string, std::string> versions_;
  std::vector<Held> holds_;
};

TEST_CASE("files, their holds and their versions have the bytes of a model, and leave nothing" *
          doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds_to_run(12); ++seed) {
    CAPTURE(seed);
    ByteModel model(seed);
    for (int action = 0; action < kByteActions; ++action) {
      CAPTURE(action);
      model.step(action);
    }
    model.check_everything();
    model.check_all_is_freed();
  }
}

}  // namespace
}  // namespace dogfs::metadata
