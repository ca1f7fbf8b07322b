#pragma once
// EncryptionKeyGuard: does all that needs a metadata server's master keys, outside the state
// machine. It checks commands before they enter the log, and adds keys to answers. The caller has
// checked the user's rights before. Owned by the metadata node; one thread.

#include <map>
#include <string>

#include "core/encryption/data_keys.h"
#include "nodes/metadata/security/keys/key_watch.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class EncryptionKeyGuard {
 public:
  EncryptionKeyGuard(Env& env, HeldKeys& held, KeyWatch& watch)
      : env_(env), held_(held), watch_(watch) {}

  // The state that a request is checked against. `current` is MetadataGroup::is_current().
  struct View {
    const metadata::StateMachine& state;
    bool current = false;
  };

  HeldKeys& held() { return held_; }
  KeyWatch& watch() { return watch_; }

  // An error: the command must not enter the log. kUnsupported: it has plain bytes of an encrypted
  // directory; kDenied: its key was granted to another user; kUnavailable: no master key.
  // kPrecondition, or kUnsupported for the first key: the servers have different master keys.
  Result<void> admit(View view, const metadata::Command& command);
  // The answer of the state machine, with its keys. kUnavailable: the master key is missing.
  metadata::QueryResponse answer(View view, const metadata::Question& question);

 private:
  Result<crypto::Key> open(const metadata::RingKey& row);
  Result<crypto::Key> open(View view, uint32_t id);
  std::unexpected<Error> missing(std::string_view needed);
  static Result<void> admit_plain(View view, const metadata::PutInline& put);
  Result<void> admit_key(View view, const metadata::KeyReference& key, std::string_view user);
  static Result<void> admit_import(View view);
  Result<void> admit_ring(View view, const metadata::ChangeKeyRing& change);
  Result<void> admit_master(const metadata::ChangeKeyRing& change, bool gives_up);
  Result<void> add_data_keys(View view, metadata::FileLocation& location);
  Result<void> add_change(const metadata::KeyRingQuery& query, metadata::KeyRingFound& found);

  Env& env_;
  HeldKeys& held_;
  KeyWatch& watch_;
  std::map<std::string, crypto::Key> opened_;  // the decrypted keys of the key ring, by their rows
  encryption::GrantSecrets grants_;
};

}  // namespace dogfs::nodes
