#include "core/proto/cluster_codec.h"

#include "core/proto/admin_messages.h"
#include "core/proto/cluster_messages.h"

#include "tests/doctest.h"

namespace dogfs::proto {
namespace {

placement::Node some_node() {
  placement::Node node;
  node.id = NodeId(1003);
  node.kind = placement::NodeKind::kChunk;
  node.name = "chunk-3";
  node.store = StoreId(0xfeed);
  node.address = "127.0.0.1:7003";
  node.zone = "rack-1";
  node.capacity_bytes = 1000;
  node.used_bytes = 10;
  node.state = placement::NodeState::kSuspect;
  node.newest_version = 7;
  node.changed = MapVersion(9);
  return node;
}

template <class Message>
Result<Message> as_received(const Message& sent) {
  Message message;
  TRY_VOID(from_wire(to_wire(sent), message));
  return message;
}

Result<placement::MapChanges> received_map(const placement::Node& node) {
  TRY(reply, as_received(HeartbeatReply{.map = {{MapVersion(9), true, {node}}}}));
  TRY_VOID(validate(*reply.map));
  return *reply.map;
}

TEST_CASE("cluster map changes come back as they were") {
  const auto back = received_map(some_node());
  REQUIRE(back);
  CHECK_EQ(back->version, MapVersion(9));
  CHECK(back->full);
  CHECK((back->nodes == std::vector{some_node()}));
}

TEST_CASE("a node that cannot be is refused") {
  placement::Node node = some_node();
  node.state = static_cast<placement::NodeState>(250);
  CHECK_FALSE(received_map(node));
  std::string bytes = to_wire(HeartbeatReply{.map = {{.nodes = {node}}}});
  bytes.replace(bytes.find("\xfa\x01"), 2, "\x81\x02");  // 257 must not be cut down to 1
  HeartbeatReply reply;
  REQUIRE(from_wire(bytes, reply));
  CHECK_FALSE(validate(*reply.map));
  node.state = placement::NodeState::kLive;
  CHECK(received_map(node));
  node.address = "nowhere";
  CHECK_FALSE(received_map(node));
}

TEST_CASE("an unknown value in the map of a heartbeat's reply fails only the map") {
  std::vector nodes(3, some_node());
  nodes[0].kind = static_cast<placement::NodeKind>(9);
  nodes[1].state = static_cast<placement::NodeState>(9);
  nodes[2].slow = static_cast<placement::Slowness>(9);
  for (const placement::Node& node : nodes) {
    const auto reply = as_received(HeartbeatReply{.map = {{.nodes = {node}}}, .trust_stamp = 7});
    REQUIRE(reply);
    CHECK_EQ(reply->trust_stamp, 7u);
    CHECK_FALSE(validate(*reply->map));
  }
}

TEST_CASE("what a chunk server says of its disks and its compactions comes back as it was") {
  const DiskReports reports{.node = NodeId(7),
                            .name = "chunk-3",
                            .disks = {{.name = "disk-1", .failure = "gone", .used_bytes = 5}},
                            .compacted = {.blocks = 3, .bytes = 40'000}};
  MetadataStatusReply status;
  status.disks = {reports};
  CHECK((as_received(status).value().disks.at(0) == reports));
}

TEST_CASE("the texts of a disk are cut, and a failed disk always has a reason") {
  HeartbeatRequest request{.disks = {{.name = std::string(600, 'x')}}};
  CHECK_LT(to_wire(request).size(), 520u);
  REQUIRE(from_wire("\x22\xdd\x04\x18\x01\x22\xd8\x04" + std::string(600, 'x'), request));
  CHECK_EQ(request.disks.at(0).name.size(), 512u);
  CHECK_EQ(request.disks.at(0).failure, "it failed");
}

TEST_CASE("a task for an append block comes back as it was, and an unknown kind is none") {
  const metadata::AppendTask task{.file = {InodeId(7), InodeId(8)},
                                  .block = BlockId(9),
                                  .generation = Generation(1),
                                  .kind = metadata::AppendTaskKind::kConvert};
  HeartbeatReply reply{.append_tasks = {task}};
  CHECK((as_received(reply).value().append_tasks.at(0) == task));
  CHECK(is_valid(task));
  for (const uint32_t kind : {0, 3}) {
    reply.append_tasks[0].kind = static_cast<metadata::AppendTaskKind>(kind);
    CHECK_FALSE(is_valid(as_received(reply).value().append_tasks.at(0)));
  }
}

TEST_CASE("text that is no UTF-8 gets an error of its own, not a broken message") {
  CHECK(as_received(RegisterRequest{.name = "chunk-\xff", .address = "\xff:1", .zone = "\xff"}));
  placement::Node node = some_node();
  node.zone = "\xff";
  const auto refused = received_map(node);
  REQUIRE_FALSE(refused);
  CHECK_EQ(refused.error().code, Code::kInvalid);
  CHECK(refused.error().message.contains("zone"));
}

TEST_CASE("a registration names a kind and a disk, and failed disks do not count") {
  RegisterRequest request{.name = "chunk-1"};
  CHECK_FALSE(operation_of(request));
  request.kind = placement::NodeKind::kChunk;
  CHECK_FALSE(operation_of(request));
  request.disks = {{.capacity_bytes = 100, .used_bytes = 7},
                   {.failure = "gone", .capacity_bytes = 100}};
  const auto node = operation_of(request);
  REQUIRE(node);
  CHECK_EQ(node->capacity_bytes, 100u);
  CHECK_EQ(node->used_bytes, 7u);
  CHECK_EQ(node->disks, 2u);
}

}  // namespace
}  // namespace dogfs::proto
