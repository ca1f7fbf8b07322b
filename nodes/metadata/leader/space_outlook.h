#pragma once
// The leader's answer to a writer that found no space: whether waiting can help. Pure. The writer's
// side is nodes/transport/overload/space_wait.h.

#include <cstdint>
#include <vector>

#include "core/proto/cluster_messages.h"
#include "core/proto/reports.h"

namespace dogfs::nodes {

// The bytes that must be deleted before a disk of this server takes `bytes` of new data. UINT64_MAX
// if no disk could ever take them; 0 if the space of a working disk is unknown.
uint64_t bytes_missing_on(const proto::DiskReports& server, uint64_t bytes);

struct ServerShortage {
  uint64_t missing_bytes = 0;
  uint64_t coming_bytes = 0;  // at most so many bytes are about to be deleted
};

proto::SpaceOutlookReply space_outlook(std::vector<ServerShortage> servers,
                                       uint32_t servers_needed);

}  // namespace dogfs::nodes
