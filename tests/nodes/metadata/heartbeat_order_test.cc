#include "nodes/metadata/relay/heartbeat_order.h"

#include <cstdint>

#include "core/proto/cluster_messages.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

TEST_CASE("a heartbeat is refused only if a later one of the same start has overtaken it") {
  HeartbeatOrder order;
  const auto admits = [&order](uint32_t node, uint32_t life, uint64_t number) {
    proto::HeartbeatRequest request;
    request.node = NodeId(node);
    request.life = life;
    request.number = number;
    return order.admit(request).has_value();
  };
  CHECK(admits(4, 77, 6));
  CHECK(admits(4, 77, 6));
  CHECK_FALSE(admits(4, 77, 5));
  CHECK(admits(5, 77, 1));
  CHECK(admits(4, 0, 0));
  CHECK(admits(4, 78, 1));
}

}  // namespace
}  // namespace dogfs::nodes
