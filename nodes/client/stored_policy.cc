#include "nodes/client/stored_policy.h"

#include "nodes/client/encryption/stored_files.h"

namespace dogfs::nodes {

void StoredPolicy::add(const metadata::LocatedBlock& block,
                       std::optional<placement::Policy> of_file) {
  const auto stored = block.log ? of_file : block.policy;
  if (stored && (!weakest || stored->is_weaker_than(*weakest))) weakest = stored;
}

std::string StoredPolicy::text() const {
  return fmt::format("{}, weaker than its directory's {}", weakest->text(), demanded->text());
}

Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path) {
  CO_TRY(file, co_await client.attributes(path));
  StoredPolicy out;
  if (file.blocks == 0) co_return out;
  const auto directory = co_await directory_above(client, path);
  if (directory && !path.starts_with("/.trash/")) out.demanded = directory->policy;
  metadata::LocateQuery query{
      .path = path, .reading = metadata::Reading::kStored, .knows_pieces = true};
  for (;;) {
    const auto page = co_await client.ask_objects<metadata::FileLocation>(query);
    if (!page && page.error().is(Code::kDenied)) co_return StoredPolicy{file.policy, out.demanded};
    CO_TRY_VOID(page);
    const uint64_t begin = query.offset;
    for (const metadata::LocatedBlock& block : page->blocks) {
      out.add(block, file.policy);
      query.offset = block.file_offset + block.length;
    }
    if (!page->pieces.empty())
      query.offset = page->pieces.back().offset + page->pieces.back().length;
    if (!page->more || query.offset <= begin) co_return out;
  }
}

}  // namespace dogfs::nodes
