#include "core/proto/messages.h"

#include "core/proto/admin_messages.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/group_news.h"
#include "core/proto/raft_codec.h"
#include "core/proto/snapshot_messages.h"
#include "core/proto/wire_reader.h"
#include "core/proto/wire_writer.h"

namespace dogfs::proto {

#define CALL_MESSAGE(Name)                                           \
  std::string to_wire(const struct Name& message) {                  \
    return WireWriter::measured_bytes_of(message);                   \
  }                                                                  \
  Result<> from_wire(std::string_view bytes, struct Name& message) { \
    return WireReader::read_call(bytes, "a " #Name, message);        \
  }
#include "core/proto/messages.def"

}  // namespace dogfs::proto
