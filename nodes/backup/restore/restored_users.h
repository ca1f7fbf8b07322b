#pragma once
// RestoredUsers: decides which users, groups, access keys and policies a restore changes, and
// encrypts the keys' secrets for the target's root key. It never replaces a secret that it cannot
// read, or a record that gives the caller access. Owned by a restore; its arguments outlive it.

#include <cstddef>
#include <set>
#include <string>

#include "nodes/client/procedures/restoring/name_pairs.h"
#include "nodes/client/procedures/restoring/restore_options.h"
#include "nodes/gateway/auth/root_key/secret_store.h"

namespace dogfs::backup {

using procedures::NamePair;

struct RootKeys {
  nodes::AccessKey target = {};  // it encrypts users' secrets
  nodes::AccessKey saved = {};   // of the cluster that was backed up
};

class RestoredUsers {
 public:
  RestoredUsers(Env& env, nodes::Client& client, const procedures::RestoreOptions& options,
                const RootKeys& keys);

  // Finds the caller's own records. Call it first.
  Task<Result<void>> find_caller();

  // Rewrites the saved record of an access key so that the key works in the target cluster. Here
  // and below, `record` is a file for which procedures::holds_users() is true.
  void adapt_key(NamePair& record);
  // Whether the restore must keep the target's record: it gives the caller access, or was created
  // on the standby cluster itself.
  bool keeps(const NamePair& record) const;
  // Whether both sides describe the same user, key, group or policy, not just the same name.
  static bool has_same_subject(const NamePair& record);
  // Labels the saved record with a digest of its text, by which is_edited() notices a later edit.
  static void add_digest(NamePair& record);
  // Whether the restore would discard an edit that was made since the last restore.
  static bool is_edited(const NamePair& record);

  // The saved access keys whose secrets no given root key decrypts, and that the target lacks.
  size_t unreadable_keys() const { return unreadable_keys_.size(); }

 private:
  Env& env_;
  const procedures::RestoreOptions& options_;
  nodes::UsersRecords records_;
  const nodes::SecretStore secrets_;
  const nodes::SecretStore old_secrets_;
  std::set<std::string> callers_paths_;
  std::set<std::string> unreadable_keys_;
};

}  // namespace dogfs::backup
