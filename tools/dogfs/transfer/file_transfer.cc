#include "tools/dogfs/transfer/file_transfer.h"

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/posix/set_id_bits.h"
#include "tools/dogfs/transfer/local_file.h"

namespace dogfs::tool {

metadata::InodeAttributes kept_attributes(metadata::InodeAttributes old) {
  // Drop the labels that describe the old content: digests, parts, object lock and version id.
  std::erase_if(old.labels, [](const metadata::Label& label) {
    return metadata::describes_content(label) || metadata::is_lock_label(label) ||
           label.name == metadata::kVersionLabel || label.name == metadata::kPartsLabel ||
           label.name == metadata::kUploadLabel;
  });
  old.accessed.reset();
  if (old.mode) old.mode = metadata::without_set_id_bits(*old.mode);
  return old;
}

Task<Result<nodes::PutOptions>> put_options_for(nodes::Client& client, LocalSource& source,
                                                std::string path, PreviousFile before,
                                                nodes::PutOptions options) {
  options.attributes.mode = source.attributes().mode;
  options.modified = source.attributes().modified;
  if (before == PreviousFile::kReplaced && !options.attributes.mode)
    options.attributes.mode = kModeAsNew;
  if (before != PreviousFile::kKept) co_return options;
  auto found = co_await client.attributes(path);
  if (!found && found.error().is(Code::kNotFound)) co_return options;
  if (!found) co_return fail(std::move(found).error());
  if (found->kind != metadata::EntryKind::kFile) co_return options;  // the put will fail
  // Do not inherit the attributes of a special file, such as a symbolic link's mode 0777.
  if (found->type != metadata::FileType::kRegular) co_return options;
  options.attributes = kept_attributes(std::move(found->inode));
  co_return options;
}

Task<Result<nodes::PutResult>> put_file(nodes::Client& client, LocalSource& source,
                                        std::string path, PreviousFile before,
                                        nodes::PutOptions options) {
  CO_TRY(dressed, co_await put_options_for(client, source, path, before, std::move(options)));
  auto stored = co_await client.put(path, source, dressed);
  // A cluster of version 1 supports no attributes, so retry without them.
  if (!stored && stored.error().is(Code::kUnsupported) && source.size() &&
      dressed.attributes != metadata::InodeAttributes()) {
    CO_TRY_VOID(source.seek(0));
    dressed.attributes = {};
    stored = co_await client.put(path, source, dressed);
  }
  co_return stored;
}

}  // namespace dogfs::tool
