#pragma once
// Exports: frozen states of the namespace that somebody reads part by part. Each part says where
// the next begins, so a part may be asked for again. A state that nobody asks of for a minute is
// dropped, and all are when the server ends or another one leads: then the reader begins again.
// Owned by the metadata node.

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

  // Drops idle exports, until cancelled.
  Task<> run();
  // kUnavailable: too many exports are open; kNotFound: this export is unknown or was dropped.
  Result<proto::ExportPart> part(const proto::ExportQuestion& question);
  // For an export of several groups: open() freezes the state under `id`; keep() delays its expiry.
  Result<void> open(uint64_t id);
  Result<void> keep(uint64_t id);
  void close(uint64_t id) { views_.erase(id); }
  metadata::BeginImport settings() const;
  // The cluster's settings at the time when this export was frozen.
  Result<metadata::BeginImport> settings_of_export(uint64_t id);

 private:
  struct View {
    metadata::Snapshot snapshot;
    metadata::BeginImport settings;
    Instant used;
  };
  void drop_idle();

  Env& env_;
  MetadataGroup& group_;
  std::map<uint64_t, View> views_;
};

}  // namespace dogfs::nodes
