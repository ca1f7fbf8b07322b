#include "tools/dogfs/transfer/file_transfer.h"

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/directory_pages.h"
#include "tools/dogfs/cli/last_name.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/part_name.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {

metadata::InodeAttributes kept_attributes(metadata::InodeAttributes old) {
  // Digests, parts, the lock and the id of a version are those of the old bytes.
  std::erase_if(old.labels, [](const metadata::Label& label) {
    return metadata::speaks_of_content(label) || metadata::is_lock_label(label) ||
           label.name == metadata::kVersionLabel || label.name == metadata::kPartsLabel ||
           label.name == metadata::kUploadLabel;
  });
  old.accessed.reset();
  return old;
}

Task<Result<bool>> keeps_versions(nodes::Client& client, std::string path) {
  const size_t slash = path.find('/', 1);
  if (slash == std::string::npos) co_return false;
  const auto bucket = co_await client.attributes(path.substr(0, slash));
  if (!bucket && bucket.error().is(Code::kNotFound)) co_return false;
  CO_TRY_VOID(bucket);
  co_return versioning_of(bucket->inode.labels) != metadata::Versioning::kNever;
}

Task<Result<std::string>> remote_part_begin(nodes::Client& client, std::string path) {
  CO_TRY(versioned, co_await keeps_versions(client, path));
  co_return std::string(versioned ? metadata::kReservedName : "") + part_begin(last_name(path));
}

Task<Result<void>> make_directory_like(nodes::Client& client, std::string path,
                                       metadata::InodeAttributes like) {
  bool is_new = false;
  if (!like.owner.empty() || !like.group.empty() || like.mode) {
    const auto found = co_await client.attributes(path);
    if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
    is_new = !found;
  }
  CO_TRY_VOID(co_await client.make_directory(path, true, std::nullopt));
  if (!is_new) co_return Result<void>();
  metadata::SetAttributes changes{.path = path};
  changes.owner = std::move(like.owner);
  changes.group = std::move(like.group);
  changes.mode = like.mode;
  const auto changed = co_await client.set_attributes(std::move(changes));
  if (!changed) co_return fail(changed.error().in(path));
  co_return Result<void>();
}

Task<Result<nodes::PutOptions>> dress(nodes::Client& client, LocalSource& source, std::string path,
                                      Before before, nodes::PutOptions options) {
  options.attributes.mode = source.attributes().mode;
  options.modified = source.attributes().modified;
  if (before != Before::kKept) co_return options;
  auto found = co_await client.attributes(path);
  if (!found && found.error().is(Code::kNotFound)) co_return options;
  if (!found) co_return fail(std::move(found).error());
  if (found->kind != metadata::EntryKind::kFile) co_return options;    // to be refused
  if (found->type != metadata::FileType::kRegular) co_return options;  // a link's mode is 0777
  options.attributes = kept_attributes(std::move(found->inode));
  co_return options;
}

Task<Result<nodes::PutResult>> put_file(nodes::Client& client, LocalSource& source,
                                        std::string path, Before before,
                                        nodes::PutOptions options) {
  CO_TRY(dressed, co_await dress(client, source, path, before, std::move(options)));
  auto stored = co_await client.put(path, source, dressed);
  // A cluster of the first version knows files without attributes alone.
  if (!stored && stored.error().is(Code::kUnsupported) && source.size() &&
      dressed.attributes != metadata::InodeAttributes()) {
    CO_TRY_VOID(source.seek(0));
    dressed.attributes = {};
    stored = co_await client.put(path, source, dressed);
  }
  co_return stored;
}

Task<> remove_parts(nodes::Client& client, std::string path) {
  constexpr uint32_t kListed = 8;  // mostly there is none
  const std::string directory = parent_path(path);
  const std::string begin = (co_await remote_part_begin(client, path)).value_or("");
  if (begin.empty()) co_return;
  nodes::DirectoryPages pages(client, {.path = directory, .after = begin, .limit = kListed});
  while (!pages.at_end()) {
    const auto page = co_await pages.next();
    if (!page) co_return;
    for (const auto& entry : *page) {
      const std::string& name = entry.name;
      if (!name.starts_with(begin)) co_return;
      const size_t suffix = name.find(kPartSuffix, begin.size());
      if (suffix == name.npos) continue;
      // Behind the suffix a piece has its offset.
      const std::string_view part = std::string_view(name).substr(0, suffix + kPartSuffix.size());
      const bool is_part = part_version(begin, part).size() == kPartDigestDigits;
      if (is_part && entry.attributes.kind == metadata::EntryKind::kFile)
        (void)co_await client.remove(path_below(directory, name), false, true);
    }
  }
}

}  // namespace dogfs::tool
