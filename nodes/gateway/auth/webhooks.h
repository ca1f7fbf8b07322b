#pragma once
// Webhooks: the URLs to which buckets may send their events. Only administrators change them. A
// record has the form of an access key's, with the URL as the holder. So a token is sealed like a
// user's secret, and opens for no other URL. Owned by its user; any number of calls at a time.

#include <optional>
#include <string>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/gateway/auth/root_key/secret_store.h"
#include "nodes/gateway/objects/users_records.h"

namespace dogfs::nodes {

struct Webhook {
  std::string name;
  std::string url;
  std::optional<std::string> token = "";  // empty: none; absent: not stored for this root key
};

// kInvalid.
Result<void> check_webhook(const Webhook& webhook);

class Webhooks {
 public:
  // Both arguments outlive this object.
  Webhooks(Client& client, SecretStore& secrets)
      : client_(client), records_(client), secrets_(secrets) {}

  // kInvalid; kExists, unless `replace`; kUnsupported below cluster version 19.
  Task<Result<void>> put(Webhook webhook, bool replace);
  // kNotFound.
  Task<Result<Webhook>> find(std::string name);
  Task<Result<std::vector<Webhook>>> list();
  // Also discards the waiting events. kNotFound; kPrecondition: a bucket's rule names the webhook.
  Task<Result<void>> remove(std::string name);
  // The buckets with active rules, or those whose rules send no event, as after a restore.
  Task<Result<std::vector<std::string>>> buckets_with_rules(bool are_active);
  // kNotFound: the bucket has no rules to switch, or a rule to activate names a missing webhook.
  Task<Result<void>> switch_rules(std::string bucket, bool activates);

 private:
  Webhook opened(const UsersRecord& record) const;

  Client& client_;
  UsersRecords records_;
  SecretStore& secrets_;
};

}  // namespace dogfs::nodes
