#include "tools/gateway/publish_users.h"

#include "core/base/words.h"
#include "core/trust/client_key.h"
#include "nodes/gateway/auth/users.h"

namespace dogfs::tool {

Task<Result<std::vector<std::string>>> publish_users_keys(Context context, RootKey::KeyPair root) {
  nodes::Users users(context.env, context.client, root.secret, root.id);
  CO_TRY(published, co_await users.publish_keys());
  std::vector<std::string> notes;
  if (published.changed > 0)
    notes.push_back(fmt::format("native clients can log in with {} of users",
                                counted(published.changed, "more key")));
  for (const nodes::UserKey& key : published.short_secrets)
    notes.push_back(
        fmt::format("the key {} of {} serves S3 only: its secret has under {} characters",
                    key.key.id, key.user, trust::kSecretLettersMin));
  for (const nodes::UserKey& key : published.unreadable)
    notes.push_back(
        fmt::format("the key {} of {} serves no native client: it was made under another root key",
                    key.key.id, key.user));
  co_return notes;
}

}  // namespace dogfs::tool
