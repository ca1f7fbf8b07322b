#include "tools/dogfs/keys/key_holders.h"

#include <algorithm>

#include "core/env/deadline.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "nodes/client/client.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

Task<> ask_with(Nursery& children, nodes::Client& client, KeyHolder& holder) {
  children.spawn(client.run());
  auto found = co_await client.key_ring();
  holder.answers = found.has_value();
  holder.trouble = found ? found->trouble : found.error().message;
  if (found) holder.masters = std::move(found->masters);
}

Task<> ask_holder(Env& env, Address address, KeyHolder& holder) {
  nodes::Client client(env,
                       {.metadata = {std::move(address)}, .refused_limit = 200ms, .stale = true});
  co_await nursery(env, [&](Nursery& children) { return ask_with(children, client, holder); });
}

}  // namespace

Task<Result<std::vector<KeyHolder>>> ask_key_holders(Context context) {
  CO_TRY(status, co_await context.client.cluster_status());
  std::vector<KeyHolder> holders;
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != placement::NodeKind::kMetadata || node.state == placement::NodeState::kGone)
      continue;
    KeyHolder holder{.name = node.name};
    if (auto address = Address::parse(node.address))
      co_await ask_holder(context.env, *std::move(address), holder);
    holders.push_back(std::move(holder));
  }
  co_return holders;
}

Task<Result<void>> check_first_master_key(Context context, bool all) {
  CO_TRY(holders, co_await ask_key_holders(context));
  const KeyHolder* first = nullptr;
  for (const KeyHolder& holder : holders) {
    if (!holder.answers && all)
      co_return fail(Code::kPrecondition,
                     "{} does not answer, and may lack the new master key; start it, or give "
                     "--force",
                     holder.name);
    if (!holder.answers) continue;
    if (!holder.trouble.empty())
      co_return fail(Code::kPrecondition, "{} cannot read its master key: {}", holder.name,
                     holder.trouble);
    if (holder.masters.empty())
      co_return fail(Code::kPrecondition,
                     "{} has no master key; make one with: dogfs admin key new-master FILE, and "
                     "start every metadata server with a copy: --master-key-file FILE",
                     holder.name);
    if (first == nullptr) first = &holder;
    if (holder.masters[0] != first->masters[0])
      co_return fail(Code::kPrecondition,
                     "{} has master key {:016x} first, and {} has {:016x}; give all metadata "
                     "servers the same keys",
                     first->name, first->masters[0], holder.name, holder.masters[0]);
  }
  co_return Result<void>();
}

Task<std::optional<std::string>> missing_master_key_note(Context context) {
  const auto ring = co_await within(context.env, 1s, context.client.key_ring());
  if (!ring || ring->keys.empty() || std::ranges::count(ring->masters, ring->keys[0].master) > 0)
    co_return std::nullopt;
  co_return fmt::format(
      "encrypted files cannot be read: the leader lacks master key {:016x}; see: dogfs admin key "
      "list",
      ring->keys[0].master);
}

Task<Result<void>> create_ring_key(Context context, std::string name) {
  CO_TRY(ring, co_await context.client.key_ring());
  if (ring.keys.empty()) CO_TRY_VOID(co_await check_first_master_key(context, false));
  CO_TRY_VOID(co_await context.client.create_key(std::move(name)));
  context.output.note(
      "encrypted files are lost without the master key and the key ring. Keep copies of both away "
      "from the cluster; the ring is printed by: dogfs admin key export");
  co_return Result<void>();
}

}  // namespace dogfs::tool
