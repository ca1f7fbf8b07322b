#pragma once
// Exports: frozen states of the namespace that somebody reads part by part. Each part says where
// the next begins, so a part may be asked for again. A state that nobody asks of for a minute is
// dropped, and all are when the server ends: then the reader begins again. A state outlasts the
// server's leadership (nodes/transport/relay/former_leaders.h). A lost first answer leaves a state
// whose id no reader knows, so such a state soon makes room for another. Owned by the metadata
// node.

#include <cstdint>
#include <map>

#include "core/base/time.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class Exports {
 public:
  Exports(Env& env, MetadataGroup& group) : env_(env), group_(group) {}

  static constexpr Duration kIdleMax = std::chrono::seconds(60);

  // Drops what is idle, for ever.
  Task<> run();
  // kUnavailable: too many are read at a time; kNotFound: this one is not, or no longer.
  Result<proto::ExportPart> part(const proto::ExportQuestion& question);
  // For an export of several groups: freezes the state under this id, and counts it as used.
  Result<void> open(uint64_t id);
  // Records that the export has a reader, who will ask this group for its rows later.
  Result<void> keep(uint64_t id);
  bool holds(uint64_t id) const { return views_.contains(id); }
  static Error dropped_error();
  void close(uint64_t id) { views_.erase(id); }
  metadata::BeginImport settings() const;
  // As they were when that state was frozen.
  Result<metadata::BeginImport> settings_of_export(uint64_t id);

 private:
  struct View {
    metadata::Snapshot snapshot;
    metadata::BeginImport settings;
    Instant used;
    bool is_read = false;     // it stays for a moment, since the last answer may get lost
    bool has_reader = false;  // somebody has come back with its id
  };
  void drop_idle();
  void make_room();
  Result<View*> use(uint64_t id);

  Env& env_;
  MetadataGroup& group_;
  std::map<uint64_t, View> views_;
};

}  // namespace dogfs::nodes
