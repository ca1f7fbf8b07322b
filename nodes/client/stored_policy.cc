#include "nodes/client/stored_policy.h"

#include "core/env/await_both.h"
#include "nodes/client/encryption/stored_files.h"
#include "nodes/client/put/put_parts.h"

namespace dogfs::nodes {

void StoredPolicy::add(const metadata::LocatedBlock& block,
                       std::optional<placement::Policy> of_file) {
  const auto stored = block.log ? of_file : block.policy;
  if (stored && (!weakest || stored->is_weaker_than(*weakest))) weakest = stored;
}

std::string StoredPolicy::text() const {
  return fmt::format("{}, weaker than its directory's {}", weakest->text(), demanded->text());
}

namespace {

Task<Result<StoredPolicy>> policy_of_blocks(Client& client, std::string path,
                                            std::optional<placement::Policy> of_file) {
  StoredPolicy out;
  metadata::LocateQuery query{
      .path = path, .reading = metadata::Reading::kStored, .knows_pieces = true};
  for (;;) {
    const auto page = co_await client.ask_objects<metadata::FileLocation>(query);
    if (!page && page.error().is(Code::kDenied)) co_return StoredPolicy{.weakest = of_file};
    CO_TRY_VOID(page);
    const uint64_t begin = query.offset;
    for (const metadata::LocatedBlock& block : page->blocks) {
      out.add(block, of_file);
      query.offset = block.file_offset + block.length;
    }
    if (!page->pieces.empty())
      query.offset = page->pieces.back().offset + page->pieces.back().length;
    if (!page->more || query.offset <= begin) co_return out;
  }
}

}  // namespace

Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path) {
  CO_TRY(file, co_await client.attributes(path));
  co_return co_await find_stored_policy(client, std::move(path), std::move(file));
}

Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path,
                                              metadata::Attributes file) {
  if (file.blocks == 0) co_return StoredPolicy();
  auto [directory, stored] =
      co_await await_both(client.put_parts().env, directory_above(client, path),
                          policy_of_blocks(client, path, file.policy));
  if (stored && directory && !path.starts_with("/.trash/")) stored->demanded = directory->policy;
  co_return stored;
}

}  // namespace dogfs::nodes
