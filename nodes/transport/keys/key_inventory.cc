#include "nodes/transport/keys/key_inventory.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "core/env/nursery.h"
#include "core/proto/admin_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/waits.h"
#include "nodes/transport/relay/server_paths.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kKeyAnswerLimit = waits::kOpinion;
constexpr Duration kKeyCommandAnswerLimit =
    waits::kKeyCommand;  // a running key command, plus one more run

using SendKeyQuestion = std::function<Task<Result<rpc::Reply>>(ServerPaths::Request)>;

Task<> ask_key_holder(SendKeyQuestion send, KeyHolder& holder, KeyCommand command) {
  holder = {.node = holder.node, .name = holder.name, .address = holder.address};
  const auto address = Address::parse(holder.address);
  if (!address) co_return;
  proto::MetadataStatusRequest request;
  request.set_only_master_keys(true);
  request.set_run_key_command(command == KeyCommand::kRun);
  const auto answer = co_await send(
      {.to = *address,
       .method = rpc::Method::kMetadataStatus,
       .message = rpc::serialize(request),
       .limit = command == KeyCommand::kRun ? kKeyCommandAnswerLimit : kKeyAnswerLimit});
  proto::MetadataStatusReply reply;
  if (!answer || !rpc::parse(answer->message, reply)) co_return;
  // Another server may have taken the address, or this server waits with an empty directory.
  if (reply.node != holder.node || !reply.store) co_return;
  holder.earlier_release = reply.key_holders.empty();
  if (!holder.earlier_release) holder.read(reply.key_holders.front());
}

// A quick question comes first, so that only a running server gets the key command's long limit.
Task<> ask_running_key_holder(SendKeyQuestion send, KeyHolder& holder, KeyCommand command) {
  co_await ask_key_holder(send, holder, KeyCommand::kLastResult);
  if (holder.answers && command == KeyCommand::kRun) co_await ask_key_holder(send, holder, command);
}

Task<std::vector<KeyHolder>> ask_all_key_holders(Env& env, SendKeyQuestion send,
                                                 std::vector<KeyHolder> servers,
                                                 KeyCommand command) {
  co_await nursery(env, [&](Nursery& children) {
    for (KeyHolder& holder : servers) children.spawn(ask_running_key_holder(send, holder, command));
    return children.join();
  });
  co_return servers;
}

}  // namespace

std::string_view holding_name(KeyHolding holding) {
  switch (holding) {
    case KeyHolding::kNone: return "none";
    case KeyHolding::kMemory: return "memory";
    case KeyHolding::kStored: return "stored";
    case KeyHolding::kUnknown: break;
  }
  return "unknown";
}

KeyHolding KeyHolder::holding(uint64_t master) const {
  if (!answers || master == 0) return KeyHolding::kUnknown;
  if (std::ranges::count(stored, master) > 0) return KeyHolding::kStored;
  return std::ranges::count(held, master) > 0 ? KeyHolding::kMemory : KeyHolding::kNone;
}

void KeyHolder::read(const proto::MasterKeyState& row) {
  answers = true;
  static_cast<proto::MasterKeyState&>(*this) = row;
}

void KeyHolder::read(const metadata::KeyRingFound& found) {
  answers = true;
  trouble = found.trouble;
  held = found.masters;
  if (trouble.empty()) stored = held;
}

std::vector<uint64_t> masters_of_ring(const std::vector<metadata::RingKey>& ring) {
  std::vector<uint64_t> masters;
  for (const metadata::RingKey& row : ring)
    if (std::ranges::count(masters, row.master) == 0) masters.push_back(row.master);
  return masters;
}

void KeyInventory::select_least_held_key(const std::vector<uint64_t>& masters, NodeId leader) {
  const auto safety = [&](uint64_t master) {
    size_t memories = 0;
    size_t files = 0;
    bool leader_holds = false;
    for (const KeyHolder& holder : holders) {
      const KeyHolding how = holder.holding(master);
      if (how >= KeyHolding::kMemory) ++memories;
      if (how == KeyHolding::kStored) ++files;
      if (holder.node == leader) leader_holds = how >= KeyHolding::kMemory;
    }
    return std::tuple(memories > 0, leader_holds, files, memories);
  };
  needed = masters.empty() ? 0 : std::ranges::min(masters, {}, safety);
}

const KeyHolder* KeyInventory::find(NodeId node) const {
  const auto found = std::ranges::find(holders, node, &KeyHolder::node);
  return found == holders.end() ? nullptr : &*found;
}

KeyHolding KeyInventory::holding(NodeId node) const {
  const KeyHolder* holder = find(node);
  return holder == nullptr ? KeyHolding::kUnknown : holder->holding(needed);
}

std::vector<std::string> KeyInventory::names(KeyHolding holding) const {
  std::vector<std::string> out;
  for (const KeyHolder& holder : holders)
    if (holder.holding(needed) == holding) out.push_back(holder.name);
  return out;
}

Result<uint64_t> KeyInventory::common_first_key() const {
  const KeyHolder* first = nullptr;
  for (const KeyHolder& holder : holders) {
    if (!holder.answers) continue;
    if (!holder.trouble.empty())
      return fail(Code::kPrecondition, "{} cannot read its master key: {}", holder.name,
                  holder.trouble);
    if (holder.stored.empty())
      return fail(Code::kPrecondition,
                  "{} has no master key; make one with: dogfs admin key new-master FILE, and "
                  "start every metadata server with a copy: --master-key-file FILE",
                  holder.name);
    if (first == nullptr) first = &holder;
    if (holder.stored[0] != first->stored[0])
      return fail(Code::kPrecondition,
                  "{} has master key {:016x} first, and {} has {:016x}; give all metadata "
                  "servers the same keys",
                  first->name, first->stored[0], holder.name, holder.stored[0]);
  }
  if (first != nullptr) return first->stored[0];
  return fail(Code::kPrecondition, "no metadata server names its master keys; see: dogfs status");
}

Result<void> KeyInventory::check_outlasts_stop(const std::set<NodeId>& stopping) const {
  if (needed == 0 || !names(KeyHolding::kStored).empty()) return {};
  for (const KeyHolder& holder : holders)
    if (stopping.contains(holder.node) && !lacks(holder.node))
      return fail(Code::kPrecondition,
                  "no metadata server finds master key {:016x} in its file or command, so the "
                  "memory of {} may hold the last copy. First {}",
                  needed, holder.name, kSaveMasterKeyAdvice);
  return {};
}

Result<void> KeyInventory::check_is_lost() const {
  for (const KeyHolder& holder : holders) {
    if (holds(holder.node))
      return fail(Code::kPrecondition,
                  "master key {:016x} is not lost: {} holds it. To replace it without a loss: "
                  "dogfs admin key rotate-master",
                  needed, holder.name);
    if (holder.earlier_release)
      return fail(Code::kPrecondition, "{} runs an earlier release; upgrade it first", holder.name);
    if (!holder.answers)
      return fail(Code::kPrecondition,
                  "{} does not answer, and may hold master key {:016x}; start it, or remove it",
                  holder.name, needed);
  }
  return {};
}

Task<std::vector<KeyHolder>> ask_key_holders(Env& env, rpc::Client& connections,
                                             std::vector<KeyHolder> servers, KeyCommand command) {
  const auto send = [&connections](ServerPaths::Request request) {
    return connections.call(request.to, request.method, std::move(request.message), request.limit);
  };
  return ask_all_key_holders(env, send, std::move(servers), command);
}

Task<std::vector<KeyHolder>> ask_key_holders(Env& env, ServerPaths& ways,
                                             std::vector<KeyHolder> servers, KeyCommand command) {
  const auto send = [&ways](ServerPaths::Request request) { return ways.read(std::move(request)); };
  return ask_all_key_holders(env, send, std::move(servers), command);
}

}  // namespace dogfs::nodes
