#include "tests/replicated_map/map_node.h"

#include "core/env/deadline.h"
#include "core/env/nursery.h"

namespace dogfs::nodes {
namespace {

const MapState& state_of(const RaftHost& host) {
  return static_cast<const MapState&>(host.state());
}

std::unexpected<Error> split_off(std::string_view key) {
  return fail(Code::kNotLeader, "the key {} belongs to another group now", key);
}

}  // namespace

MapNodeOptions map_node_options(int number, const std::vector<Address>& servers) {
  constexpr ClusterId kCluster{77};
  const auto store_of = [](NodeId node) { return StoreId(100 + node.value); };
  MapNodeOptions options;
  options.listen = servers.at(static_cast<size_t>(number - 1));
  options.raft.node = NodeId(static_cast<uint32_t>(number));
  options.raft.cluster = kCluster;
  Bootstrap birth{store_of(options.raft.node), {}};
  for (const auto& address : servers) {
    const NodeId node(static_cast<uint32_t>(options.raft.peers.size() + 1));
    options.raft.peers.push_back({node, fmt::format("meta-{}", node), address});
    birth.voters.push_back({node, store_of(node)});
  }
  options.raft.bootstrap = std::move(birth);
  return options;
}

Task<Result<void>> MapNode::run() {
  RaftServerOptions options = options_.raft;
  if (options_.groups != nullptr)
    options.make_state = [] { return std::make_unique<MapState>(MapState::Keys::kNone); };
  auto raft = co_await RaftServer::open(env_, std::move(options), state_);
  if (!raft) co_return fail(raft.error());
  raft_ = std::move(*raft);
  auto listener = env_.network().listen(options_.listen);
  if (!listener) co_return fail(listener.error());
  server_ = std::make_unique<rpc::Server>(env_, raft_->identity());
  raft_->register_with(*server_);
  server_->handle(rpc::Method::kMetadataExecute,
                  [this](rpc::Call call) { return append(std::move(call)); });
  server_->handle(rpc::Method::kMetadataQuery,
                  [this](rpc::Call call) { return get(std::move(call)); });
  co_await nursery(env_, [&](Nursery& children) { return serve(children, std::move(*listener)); });
  co_return fail(failure_.value_or(Error{Code::kClosed, "stopped"}));
}

Task<> MapNode::serve(Nursery& children, std::unique_ptr<Listener> listener) {
  children.spawn(server_->serve(std::move(listener)));
  if (options_.groups != nullptr) children.spawn(options_.groups->attend(env_, *raft_));
  auto ended = co_await raft_->run();
  if (!ended) failure_ = ended.error();
}

// A group that lags here may still claim keys that it has given away.
Result<RaftHost*> MapNode::owner(std::string_view key) {
  RaftHost* found = nullptr;
  for (RaftHost* host : raft_->groups().hosts()) {
    if (!state_of(*host).owns(key)) continue;
    if (found == nullptr || state_of(*found).first_key() < state_of(*host).first_key())
      found = host;
  }
  if (found == nullptr) return split_off(key);
  return found;
}

Task<Result<rpc::Reply>> MapNode::append(rpc::Call call) {
  const std::string_view key = call.message.text().substr(0, call.message.text().find(' '));
  CO_TRY(host, owner(key));
  CO_TRY(done, co_await host->propose(call.message));
  if (done.reply.empty()) co_return split_off(key);
  co_return rpc::Reply{done.reply, {}};
}

Task<Result<rpc::Reply>> MapNode::get(rpc::Call call) {
  const std::string key(call.message.text());
  CO_TRY(host, owner(key));
  CO_TRY_VOID(co_await host->read_barrier());
  if (!state_of(*host).owns(key)) co_return split_off(key);
  co_return rpc::Reply{Buffer::take(state_of(*host).get(key)), {}};
}

Task<> map_node_main(Env& env, MapNodeOptions options) {
  MapNode node(env, std::move(options));
  auto ended = co_await node.run();
  env.log().warning("map node ended: {}", ended.error());
}

}  // namespace dogfs::nodes
