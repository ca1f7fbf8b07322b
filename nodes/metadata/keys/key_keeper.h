#pragma once
// KeyKeeper: holds a metadata server's master keys, and does all that needs them, outside the state
// machine. It judges commands before they enter the log, and adds keys to answers. The caller has
// checked the asker's rights before. Owned by the metadata node; one thread.

#include <map>
#include <string>

#include "core/encryption/master_keys.h"
#include "core/env/event.h"
#include "nodes/metadata/keys/master_key_source.h"
#include "nodes/metadata/metadata_group.h"

namespace dogfs::nodes {

class KeyKeeper {
 public:
  KeyKeeper(Env& env, MasterKeySource source);

  // The state that a request is judged by. `current` as MetadataGroup::is_current.
  struct View {
    const metadata::StateMachine& state;
    bool current = false;
  };

  // Reads the source again. If that fails, the keys of before stay.
  Task<> load();
  // Loads whenever a key was missed.
  Task<> run();

  // An error: the command must not enter the log. kUnsupported: it has plain bytes of an encrypted
  // directory; kDenied: its key was granted to another user; kUnavailable: no master key.
  Result<void> admit(View view, const metadata::Command& command);
  // The answer of the state machine, with its keys. kUnavailable: the master key is missing.
  metadata::QueryResponse answer(View view, const metadata::Question& question);

 private:
  Result<crypto::Key> open(const metadata::RingKey& row);
  Result<crypto::Key> open(View view, uint32_t id);
  std::unexpected<Error> missing(std::string_view needed);
  static Result<void> admit_plain(View view, const metadata::PutInline& put);
  Result<void> admit_key(View view, const metadata::KeyReference& key, std::string_view user);
  Result<void> add_data_keys(View view, metadata::FileLocation& location);
  Result<void> add_change(const metadata::KeyRingQuery& query, metadata::KeyRingFound& found);

  Env& env_;
  const MasterKeySource source_;
  encryption::MasterKeys masters_;
  std::string trouble_;                        // of the last load
  std::map<std::string, crypto::Key> opened_;  // keys of the ring, by their rows
  Event missed_;
  Event loaded_;
  bool loading_ = false;
  Instant rests_until_;  // so a caller who asks again after a slow command gets its result
};

}  // namespace dogfs::nodes
