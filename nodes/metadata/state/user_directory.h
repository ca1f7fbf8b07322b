#pragma once
// UserDirectory: the users of /.users by their public keys, as of the last applied entry. It reads
// records when they are first needed, and forgets them in the entry that changes them, so it is
// never stale. Owned by the MetadataState, beside the state machine; one thread.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/digest.h"
#include "core/namespace/state_machine.h"
#include "core/trust/client_key.h"
#include "nodes/access/caller.h"
#include "nodes/access/verdict_cache.h"

namespace dogfs::nodes::rights {

struct KnownUser {
  trust::ClientKey key;
  Caller caller;
  metadata::Asker asker;
  std::optional<int64_t> expires = {};  // the access key's expiry, in seconds since 1970
  Digest rights = {};                   // of the groups and the access policies
  mutable VerdictCache verdicts = {};   // cached access decisions for `caller`
};

// Whether kDisabledListPath names the caller's user or key. Only the root group has that file.
bool is_listed_as_disabled(const metadata::Tables& tables, const Caller& caller);

class UserDirectory {
 public:
  explicit UserDirectory(const metadata::StateMachine& machine) : machine_(machine) {}

  // Null: no access key has this public half, or its user is disabled or gone. Valid until the next
  // entry is applied.
  const KnownUser* find(const crypto::Key& key);

  void applied(const metadata::Operation& operation);
  // Drops all cached records, as is needed when the whole state was replaced.
  void forget();
  // Rises whenever a record may have changed.
  uint64_t version() const { return version_; }

 private:
  void changed(std::string_view path);
  void update_index();
  void index_key(const std::string& access_key);
  std::optional<KnownUser> read_holder(const crypto::Key& key, const std::string& access_key) const;
  std::optional<std::string> record(std::string_view kind, std::string_view name) const;

  const metadata::StateMachine& machine_;
  bool indexed_ = false;
  uint64_t version_ = 0;
  std::map<crypto::Key, std::string> access_keys_;
  std::map<std::string, crypto::Key> public_keys_;  // the inverse of access_keys_
  std::set<std::string> changed_keys_;  // access keys changed since the index was updated
  std::map<crypto::Key, std::optional<KnownUser>> users_;
};

}  // namespace dogfs::nodes::rights
