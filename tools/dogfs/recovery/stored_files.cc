#include "tools/dogfs/recovery/stored_files.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>

#include "core/chunk/append_file.h"
#include "core/chunk/shard_batch.h"
#include "core/chunk/shard_file.h"
#include "core/chunk/store_identity.h"
#include "nodes/client/procedures/recovery/rescue.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

using Blocks = std::map<BlockId, procedures::BlockFiles, std::greater<>>;

std::optional<ClusterId> cluster_of(const fs::path& data_directory) {
  std::ifstream file(data_directory / "identity", std::ios::binary);
  const std::string bytes((std::istreambuf_iterator<char>(file)), {});
  const auto identity = chunk::decode_identity(as_bytes(bytes));
  if (!identity) return std::nullopt;
  return identity->cluster;
}

void add_files(const fs::path& data_directory, Blocks& blocks) {
  std::error_code error;
  for (const fs::path& file : shard_files_in(data_directory, error))
    if (const auto name = chunk::parse_file_name(file.filename().string()))
      blocks[name->block].shards[name->generation].push_back(file);
  for (const auto& entry : fs::directory_iterator(data_directory / "appends", error))
    if (const auto name = chunk::parse_append_file_name(entry.path().filename().string()))
      blocks[name->block].logs.push_back(entry.path());
}

// Returns `directory` if it is a data directory, or else the data directories below it.
Result<std::vector<fs::path>> data_directories(const std::string& directory) {
  std::error_code error;
  if (!fs::is_directory(directory, error))
    return fail(Code::kNotFound, "{} is no directory", directory);
  std::vector<fs::path> found;
  if (fs::is_directory(fs::path(directory) / "shards", error))
    return std::vector{fs::path(directory)};
  for (fs::recursive_directory_iterator at(directory, fs::directory_options::skip_permission_denied,
                                           error);
       !error && at != fs::recursive_directory_iterator(); at.increment(error)) {
    if (!at->is_directory(error) || !fs::is_directory(at->path() / "shards", error)) continue;
    found.push_back(at->path());
    at.disable_recursion_pending();
  }
  return found;
}

}  // namespace

std::vector<fs::path> shard_files_in(const fs::path& data_directory, std::error_code& error) {
  std::vector<fs::path> files;
  const auto add = [&](const fs::path& file) {
    if (chunk::parse_file_name(file.filename().string())) files.push_back(file);
  };
  for (const auto& entry : fs::directory_iterator(data_directory / "shards", error)) {
    add(entry.path());
    if (!chunk::parse_batch_name(entry.path().filename().string())) continue;
    std::error_code skipped;
    for (fs::directory_iterator file(entry.path(), skipped), end; !skipped && file != end;
         file.increment(skipped))
      add(file->path());
  }
  return files;
}

Result<procedures::RawStoredFile> open_stored_file(const std::string& path) {
  std::error_code error;
  if (!fs::exists(path, error)) return fail(Code::kNotFound, "there is no such file");
  const uint64_t size = fs::file_size(path, error);
  if (error) return fail(Code::kInvalid, "not a file that can be read: {}", error.message());
  const auto file = std::make_shared<std::ifstream>(path, std::ios::binary);
  if (!file->is_open()) return fail(Code::kDenied, "cannot be opened");
  const auto read = [file](uint64_t offset, size_t length) {
    std::string bytes(length, '\0');
    file->clear();
    file->seekg(static_cast<std::streamoff>(offset));
    file->read(bytes.data(), static_cast<std::streamsize>(length));
    bytes.resize(static_cast<size_t>(file->gcount()));
    return bytes;
  };
  return procedures::RawStoredFile{fs::path(path).filename(), size, read};
}

Result<Blocks> find_blocks(const std::vector<std::string>& directories) {
  Blocks blocks;
  std::optional<ClusterId> cluster;
  for (const std::string& directory : directories) {
    TRY(found, data_directories(directory));
    if (found.empty())
      return fail(Code::kInvalid,
                  "{} is no data directory of a chunk server, and there is none below it",
                  directory);
    for (const fs::path& data : found) {
      const auto its = cluster_of(data);
      if (its && cluster && *its != *cluster)
        return fail(Code::kPrecondition,
                    "{} is of another cluster than those before it; rescue one at a time",
                    data.string());
      if (its) cluster = its;
      add_files(data, blocks);
    }
  }
  for (auto& [id, files] : blocks) files.open = open_stored_file;
  return blocks;
}

}  // namespace dogfs::tool
