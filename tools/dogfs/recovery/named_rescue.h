#pragma once
// NamedRescue: puts the files of an export together from rescued blocks, as they were at the time
// of the export. Whole files go to named/, and files with gaps to named-incomplete/. The blocks are
// kept in a directory beside these until the files are written. Blocks on local files.

#include <filesystem>
#include <map>
#include <string>

#include "core/base/error.h"
#include "nodes/client/procedures/recovery/rescue.h"
#include "tools/dogfs/recovery/exported_files.h"
#include "tools/dogfs/recovery/rescue_keys.h"

namespace dogfs::tool {

class Output;

class NamedRescue {
 public:
  struct Totals {
    size_t files = 0;
    size_t incomplete = 0;
  };

  // `exported` and `keys` must outlive this object.
  NamedRescue(const ExportedFiles& exported, const RescueKeys& keys, std::filesystem::path into)
      : exported_(exported), keys_(keys), into_(std::move(into)) {}

  // Rebuilds a block from its shard files into the work directory. Errors come from rescue_block().
  Result<procedures::RescuedBlock> add_block(BlockId block, const procedures::BlockFiles& files);
  // Writes the files and reports each. kIo: the disk is full.
  Result<Totals> finish(Output& output);

 private:
  std::filesystem::path work_directory() const { return into_ / "work"; }
  std::filesystem::path path_of(BlockId block) const;
  // These functions return zeros for lost data, and record the file's first error in `trouble`.
  std::string read_extent(const metadata::Extent& extent, std::string& trouble) const;
  std::string read_part(const metadata::DataRange& part, std::string& trouble) const;
  Result<void> assemble(const ExportedFiles::File& file, const std::filesystem::path& path,
                        std::string& trouble) const;
  // Writes one rescued file, and returns whether it is complete.
  Result<bool> write_file(Output& output, const ExportedFiles::File& file) const;

  const ExportedFiles& exported_;
  const RescueKeys& keys_;
  const std::filesystem::path into_;
  std::map<BlockId, procedures::RescuedBlock> blocks_;
};

}  // namespace dogfs::tool
