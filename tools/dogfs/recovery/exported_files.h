#pragma once
// ExportedFiles: the named files of an export, and where their bytes are stored, for a rescue. It
// holds the rows of all files in memory, and trusts none of them. Blocks on the local file.

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/namespace/rules/posix/data_ranges.h"
#include "core/namespace/store/schema.h"

namespace dogfs::tool {

class ExportedFiles {
 public:
  struct File {
    // A relative path of valid names. A noncurrent version is DIRECTORY/.dogfs-versions/ID/NAME.
    std::filesystem::path path;
    metadata::FileHandle handle;  // identifies the metadata row that describes the file's content
  };

  // Fails with kNotFound, or with kInvalid if the file is not an export, is truncated or damaged.
  static Result<ExportedFiles> read(const std::string& path);

  const std::vector<File>& files() const { return files_; }
  const metadata::FileRow& row(const File& file) const { return rows_.at(file.handle); }
  // Visits a file's data ranges in order, through its spans. kCorrupt: a row is missing or wrong.
  using Visit = std::function<void(const metadata::DataRange&)>;
  Result<void> visit(const File& file, const Visit& visit) const;

  // Whether any file with a path in the export has data in this block.
  bool needs(BlockId block) const { return needed_.contains(block); }
  // Whether the block had all its bytes at the time of the export.
  bool was_sealed(BlockId block) const { return sealed_.contains(block); }

 private:
  Result<void> add_line(const std::string& line);
  void name_files();
  Result<void> visit_row(metadata::FileHandle handle, int depth, const Visit& visit) const;

  std::map<metadata::FileHandle, metadata::FileRow> rows_;
  // The directory entries, by parent inode.
  std::map<InodeId, std::map<std::string, metadata::DentryRow>> names_;
  std::vector<File> files_;
  std::set<BlockId> needed_;
  std::set<BlockId> sealed_;
  bool ended_ = false;
};

}  // namespace dogfs::tool
