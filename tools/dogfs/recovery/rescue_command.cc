#include "tools/dogfs/recovery/rescue_command.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "core/base/error.h"
#include "core/base/words.h"
#include "nodes/client/procedures/recovery/rescue.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/master_key/key_files.h"
#include "tools/dogfs/recovery/exported_files.h"
#include "tools/dogfs/recovery/named_rescue.h"
#include "tools/dogfs/recovery/rescue_keys.h"
#include "tools/dogfs/recovery/stored_files.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

// A shard names the file that its block was first written for. Joining files changes only the
// metadata, so a piece cannot be told from a whole file.
constexpr const char* kPiecesNote =
    "A rescued file may be only one piece of a stored file. Files that were stored with\nput "
    "--continue, by an S3 multipart upload or with concat come back as one file for\neach piece, "
    "because only the metadata recorded how the pieces were joined. The names\nsort in the order "
    "in which the pieces were created. That is the right order for\nput --continue; parts of a "
    "multipart upload may have been sent in any order. Join\nthe pieces with cat, and check the "
    "result.\nShards do not say where a mount has written in place. In files/, a file that a "
    "mount\nhas changed has the bytes that were first stored; each later write is another "
    "file,\nor is in a pack. With --export, such files are put together in named/.";

struct RescueRequest {
  std::vector<std::string> sources;
  std::string into;
  std::string key_ring;
  std::string exported;
  MasterKeyLocation master_key;
};

// The output files of a rescue. A file gets the newest blocks that were written for it. Older
// blocks at the same offsets, and blocks of no known file, are saved as separate blocks.
class RescuedFiles {
 public:
  explicit RescuedFiles(fs::path directory) : directory_(std::move(directory)) {}

  Result<void> make() const {
    std::error_code error;
    if (fs::exists(directory_, error) && !fs::is_empty(directory_, error))
      return fail(Code::kExists, "{} is not empty; name a new directory", directory_.string());
    for (const char* name : {"files", "blocks"}) {
      fs::create_directories(directory_ / name, error);
      // Set the mode explicitly, because a default ACL would override the umask.
      if (!error) fs::permissions(directory_ / name, fs::perms::owner_all, error);
      if (error) return fail(Code::kIo, "{}: {}", (directory_ / name).string(), error.message());
    }
    return {};
  }

  Result<void> begin(const procedures::RescuedBlock& block) {
    const ec::ByteRange range{block.file_offset, block.length};
    const auto known = files_.find(block.file);
    const bool covered =
        known != files_.end() && std::ranges::any_of(known->second.there, [&](ec::ByteRange other) {
          return other.offset < range.end() && range.offset < other.end();
        });
    in_file_ = block.file && !covered;
    if (in_file_) files_[block.file].there.push_back(range);
    path_ = in_file_ ? path_of(block.file) : directory_ / "blocks" / hex(block.block.value);
    offset_ = in_file_ ? block.file_offset : 0;
    // Opening for reading and writing keeps the file from being truncated.
    if (!fs::exists(path_)) std::ofstream(path_, std::ios::binary).flush();
    out_ = std::fstream(path_, std::ios::binary | std::ios::in | std::ios::out);
    if (!out_) return fail(Code::kIo, "{} cannot be written", path_.string());
    return {};
  }

  Result<void> write(uint64_t offset, ByteView bytes) {
    out_.seekp(static_cast<std::streamoff>(offset_ + offset));
    out_.write(reinterpret_cast<const char*>(bytes.data()),
               static_cast<std::streamsize>(bytes.size()));
    if (out_) return {};
    return fail(Code::kIo, "{} cannot be written; is the disk full?", path_.string());
  }

  Result<void> end(const procedures::RescuedBlock& block) {
    out_.close();
    if (!out_) return fail(Code::kIo, "{} cannot be written; is the disk full?", path_.string());
    single_blocks_ += !in_file_;
    if (block.missing.empty()) return {};
    if (in_file_)
      files_[block.file].damaged = true;
    else
      fs::rename(path_, path_.string() + ".incomplete");
    return {};
  }

  // Renames files with gaps as incomplete, and returns their number.
  Result<size_t> finish(Output& output, RescueKeys& keys) {
    size_t incomplete = 0;
    std::vector<fs::path> packs;  // blocks that hold, or seem to hold, many small files
    for (auto& [id, file] : files_) {
      std::ranges::sort(file.there, {}, &ec::ByteRange::offset);
      uint64_t end = 0;
      bool whole = !file.damaged;
      for (const ec::ByteRange& range : file.there) {
        whole = whole && range.offset == end;
        end = range.end();
      }
      TRY(decrypted, keys.decrypt_file(path_of(id)));
      DecryptedFile rescued = decrypted.value_or(DecryptedFile{.path = path_of(id), .bytes = end});
      rescued.whole = rescued.whole && whole;
      if (!decrypted) packs.push_back(whole ? path_of(id) : incomplete_path(path_of(id)));
      incomplete += report_file(output, std::move(rescued));
    }
    for (const auto& block : fs::directory_iterator(directory_ / "blocks")) packs.push_back(block);
    for (const fs::path& pack : packs) {
      TRY(packed, keys.decrypt_packed(pack, directory_ / "files"));
      packed_files_ += packed.size();
      for (DecryptedFile& file : packed) incomplete += report_file(output, std::move(file));
    }
    if (single_blocks_ > 0)
      output.line(fmt::format("{}: {} of no known file: small files, appends and older contents",
                              (directory_ / "blocks").string(), counted(single_blocks_, "block")));
    return incomplete;
  }
  size_t count() const { return files_.size() + packed_files_; }

  // Makes all rescued files durable.
  Result<void> sync() const {
    const int directory = ::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool synced = directory >= 0 && ::syncfs(directory) == 0;
    const int code = errno;
    if (directory >= 0) ::close(directory);
    if (synced) return {};
    return fail_errno(code, directory_.string());
  }

 private:
  struct File {
    std::vector<ec::ByteRange> there;
    bool damaged = false;
  };
  static fs::path incomplete_path(const fs::path& path) { return path.string() + ".incomplete"; }
  // Reports a file, and renames it to *.incomplete if it has gaps. Returns 1 in that case, else 0.
  static size_t report_file(Output& output, DecryptedFile file) {
    if (!file.whole) {
      fs::rename(file.path, incomplete_path(file.path));
      file.path = incomplete_path(file.path);
    }
    output.object({{"path", file.path.string()}, {"bytes", file.bytes}, {"whole", file.whole}});
    output.line(fmt::format("{}: {}{}", file.path.string(), size_in_words(file.bytes),
                            file.whole ? "" : ", with gaps"));
    return file.whole ? 0 : 1;
  }
  static std::string hex(uint64_t id) { return fmt::format("{:016x}", id); }
  fs::path path_of(InodeId file) const { return directory_ / "files" / hex(file.value); }

  const fs::path directory_;
  std::map<InodeId, File> files_;
  size_t single_blocks_ = 0;
  size_t packed_files_ = 0;
  // The destination of the block that is being written.
  std::fstream out_;
  fs::path path_;
  uint64_t offset_ = 0;
  bool in_file_ = false;
};

void report_block_problem(Output& output, BlockId block, const std::string& what) {
  output.object({{"block", fmt::format("{:016x}", block.value)}, {"trouble", what}});
  output.line(fmt::format("block {:016x}: {}", block.value, what));
}

// Rescues a block for the files in the export. It also goes to the unnamed output files, unless the
// export uses it and it was sealed by then, so that it has no newer data.
Result<procedures::RescuedBlock> rescue_one_block(BlockId id, const procedures::BlockFiles& found,
                                                  const ExportedFiles& exported, NamedRescue& named,
                                                  RescuedFiles& files) {
  if (exported.needs(id)) {
    TRY(rescued, named.add_block(id, found));
    if (exported.was_sealed(id)) return rescued;
  }
  TRY(rescued,
      procedures::rescue_block(
          id, found, [&](const procedures::RescuedBlock& block) { return files.begin(block); },
          [&](uint64_t offset, ByteView bytes) { return files.write(offset, bytes); }));
  TRY_VOID(files.end(rescued));
  return rescued;
}

Result<void> rescue(Output& output, RescueRequest request) {
  if (request.key_ring.empty() && !request.master_key.empty()) request.key_ring = request.exported;
  if (request.into.empty())
    return fail(Code::kInvalid, "say where the files are to go: --into DIRECTORY");
  TRY(keys, RescueKeys::open(request.key_ring, request.master_key));
  if (request.key_ring.empty() && !request.master_key.empty())
    output.note("the master key opens no file without the key ring; give --key-ring, too");
  const PrivateFiles private_files;  // owner-only output: modes are lost, and data may be decrypted
  TRY(blocks, find_blocks(request.sources));
  TRY(exported, request.exported.empty() ? ExportedFiles() : ExportedFiles::read(request.exported));
  NamedRescue named(exported, keys, request.into);
  RescuedFiles files(request.into);
  TRY_VOID(files.make());
  size_t lost = 0, damaged = 0;
  for (const auto& [id, found] : blocks) {
    const auto rescued = rescue_one_block(id, found, exported, named, files);
    if (rescued) {
      damaged += !rescued->missing.empty();
      if (!rescued->missing.empty())
        report_block_problem(output, id,
                             fmt::format("{} lost: {}", counted(rescued->missing.size(), "stripe"),
                                         rescued->trouble));
      continue;
    }
    if (!rescued.error().is(Code::kCorrupt)) return fail(rescued.error());
    ++lost;
    report_block_problem(output, id, "lost: " + rescued.error().message);
  }
  TRY(of_export, named.finish(output));
  TRY(incomplete, files.finish(output, keys));
  incomplete += of_export.incomplete;
  const size_t count = files.count() + of_export.files;
  if (keys.still_encrypted() > 0)
    output.note(fmt::format(
        "{} still encrypted; give the newest --key-ring and its --master-key-file. Files with a "
        "customer's key stay encrypted",
        counted(keys.still_encrypted(), "file is", "files are")));
  const bool any = files.count() > 0;
  if (any)
    TRY_VOID(replace_file(fs::path(request.into) / "README.txt", std::string(kPiecesNote) + '\n'));
  TRY_VOID(files.sync());
  if (any) output.line(kPiecesNote);
  output.object({{"files", count},
                 {"files_named", of_export.files},
                 {"files_incomplete", incomplete},
                 {"files_still_encrypted", keys.still_encrypted()},
                 {"blocks", blocks.size()},
                 {"blocks_damaged", damaged},
                 {"blocks_lost", lost},
                 {"note", any ? kPiecesNote : ""}});
  output.line(fmt::format("{} in {}, {} with gaps; {}, {} lost and {} damaged",
                          counted(count, "file or piece", "files or pieces"), request.into,
                          incomplete, counted(blocks.size(), "block"), lost, damaged));
  if (incomplete + lost + damaged + keys.still_encrypted() > 0)
    output.set_exit_code(exit_code(Code::kCorrupt));
  return {};
}

}  // namespace

void add_rescue_command(CLI::App& admin, Output& output) {
  const auto request = std::make_shared<RescueRequest>();
  Command command(admin, "rescue",
                  "Recover file contents from chunk servers' data directories when all metadata "
                  "are lost; file names need --export");
  output.add_json_option(command.app());
  add_master_key_options(command.app(), request->master_key);
  command
      .arguments("DIRECTORY", request->sources,
                 "Data directories of chunk servers, or what holds them; they are only read")
      .option("--into", request->into, "A new directory for the files")
      .option("--export", request->exported,
              "A file of dogfs admin export: gives its files their names")
      .option("--key-ring", request->key_ring,
              "For encrypted files: the file of dogfs admin key export or admin export")
      .on_run(command_callback(output, request, rescue));
}

}  // namespace dogfs::tool
