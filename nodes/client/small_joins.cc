#include "nodes/client/small_joins.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "nodes/client/byte_copy.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

// kPrecondition: the file has changed since `source` was read.
Task<Result<void>> put_like_target(Client& client, std::string path, metadata::Attributes source,
                                   metadata::Attributes target) {
  MemorySink sink;
  GetOptions whole;
  whole.file = metadata::FileHandle{source.home, source.id};
  whole.length = source.length;
  CO_TRY_VOID(co_await client.get(path, sink, std::move(whole)));
  PutOptions options;
  options.version = source.version();
  options.modified = source.modified;
  options.attributes = attributes_to_copy({.from = path, .to = path}, source.inode);
  if (client.put_parts().options.asker) options.attributes.owner.clear();
  if (source.encryption) options.encryption.key_name = source.encryption->key_name;
  options.in_blocks = !target.is_inline();
  if (options.in_blocks)
    options.policy = target.policy.is_weaker_than(source.policy) ? source.policy : target.policy;
  MemorySource bytes(sink.bytes);
  CO_TRY_VOID(co_await client.put(path, bytes, std::move(options)));
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> prepare_small_join(Client& client, std::string path,
                                      std::vector<std::string> sources, std::optional<uint64_t> at,
                                      Error refusal) {
  const bool weaker = refusal.is(Reason::kWeakerBlocks);
  if (!weaker && !refusal.is(Code::kPrecondition)) co_return fail(refusal);
  CO_TRY(inline_bytes, co_await client.put_parts().session.inline_bytes());
  CO_TRY(target, co_await client.attributes(path));
  if (at && *at != target.length) co_return fail(refusal);
  // While memory is short the session's limit is 0, but a put into blocks still works.
  const uint32_t most =
      std::max(inline_bytes, !weaker && !target.is_inline() ? limits::kInlineBytesDefault : 0);
  uint64_t length = target.length;
  bool has_inline = length > 0 && target.is_inline();
  bool has_blocks = length > 0 && !target.is_inline();
  std::vector<std::pair<std::string, metadata::Attributes>> unlike;
  for (const std::string& name : sources) {
    CO_TRY(source, co_await client.attributes(name));
    length += source.length;
    if (length > most) co_return fail(refusal);
    if (source.appending) co_return Result<void>();  // the next attempt seals its block
    if (source.length == 0) continue;
    (source.is_inline() ? has_inline : has_blocks) = true;
    if (!source.is_inline() || !target.is_inline()) unlike.emplace_back(name, source);
  }
  // The rewriter may have moved the last inline file since the refusal.
  if (!weaker && !(has_inline && has_blocks))
    co_return has_blocks ? Result<void>() : Result<void>(fail(refusal));
  for (const auto& [name, source] : unlike) {
    const auto put = co_await put_like_target(client, name, source, target);
    if (!put && !put.error().is(Code::kPrecondition)) co_return put;
  }
  co_return Result<void>();
}

}  // namespace dogfs::nodes
