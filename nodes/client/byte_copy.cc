#include "nodes/client/byte_copy.h"

#include "core/namespace/api/encryption/plain_refusals.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "nodes/client/put/put_parts.h"

namespace dogfs::nodes {
namespace {

Task<Result<metadata::InodeAttributes>> attributes_of_byte_copy(Client& client, metadata::Copy copy,
                                                                metadata::InodeAttributes source) {
  metadata::InodeAttributes out =
      copy.attributes.value_or(attributes_to_copy(copy, std::move(source)));
  if (client.put_parts().options.asker) out.owner.clear();
  if (copy.attributes) co_return out;
  const auto replaced = co_await client.attributes(copy.to);
  if (!replaced && !replaced.error().is(Code::kNotFound)) co_return fail(replaced.error());
  // A put that names no mode keeps the rights of the replaced file.
  if (replaced && replaced->inode.mode && replaced->type == metadata::FileType::kRegular)
    out.mode.reset();
  co_return out;
}

}  // namespace

metadata::InodeAttributes attributes_to_copy(const metadata::Copy& copy,
                                             metadata::InodeAttributes source) {
  const bool leaves_bucket =
      metadata::directory_at_level(copy.from, 2) != metadata::directory_at_level(copy.to, 2);
  std::erase_if(source.labels, [&](const metadata::Label& label) {
    return is_lock_label(label) || label.name == metadata::kUploadLabel ||
           (leaves_bucket && label.name == metadata::kAclLabel);
  });
  return source;
}

Task<Result<Changed>> copy_bytes(Client& client, metadata::Copy copy) {
  CO_TRY(source, co_await client.attributes(copy.from));
  CO_TRY(file, co_await client.open(copy.from, {.hold = true}));
  CO_TRY(opened, co_await client.attributes(copy.from));
  if (copy.from_version && opened.version() != copy.from_version)
    co_return fail(Code::kPrecondition, "{} was changed before it was copied",
                   metadata::shown(copy.from));
  if (opened.id != file->file().file)
    co_return fail(Code::kUnavailable, ErrorReason::kChangedMeanwhile,
                   "{} was replaced before it was copied; try again", metadata::shown(copy.from));
  // The file changed before it was opened, so its digests may not match the bytes that are read.
  if (opened.version() != source.version())
    std::erase_if(opened.inode.labels, metadata::describes_content);
  CO_TRY(attributes, co_await attributes_of_byte_copy(client, copy, std::move(opened.inode)));

  PutOptions options{.overwrite = copy.condition != metadata::PublishCondition::kIfAbsent,
                     .attributes = std::move(attributes),
                     .keep = copy.keep,
                     .size = file->length()};
  if (copy.condition == metadata::PublishCondition::kIfVersion) options.version = copy.version;
  if (opened.encryption) options.encryption.key_name = opened.encryption->key_name;
  OpenFileSource bytes(*file);
  CO_TRY(stored, co_await client.put(copy.to, bytes, std::move(options)));
  co_return Changed{stored.position};
}

}  // namespace dogfs::nodes
