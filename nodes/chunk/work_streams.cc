#include "nodes/chunk/work_streams.h"

#include "core/env/nursery.h"

namespace dogfs::nodes {

void WorkStreams::start(Nursery& children, bool repairing) {
  for (auto& [server, stream] : streams_) {
    stream.gave_repairs = stream.gave_repairs && repairing;
    if (!std::exchange(stream.wanted, false) && !stream.gave_repairs) continue;
    stream.again = true;
    if (!std::exchange(stream.calling, true)) children.spawn(call(server));
  }
  std::erase_if(streams_, [](const auto& entry) { return !entry.second.calling; });
}

Task<> WorkStreams::call(Address server) {
  Stream& stream = streams_.at(server);  // start() does not erase it during a call
  while (std::exchange(stream.again, false)) {
    const auto outcome = co_await exchange_(server);
    if (!outcome) {
      stream = {};
      co_return;
    }
    stream.wanted = stream.wanted || outcome->more_work;
    stream.gave_repairs = stream.gave_repairs || outcome->gave_repairs;
  }
  stream.calling = false;
}

}  // namespace dogfs::nodes
