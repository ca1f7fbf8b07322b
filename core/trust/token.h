#pragma once
// JoinToken: lets one server join a cluster, and tells it which cluster to trust. The cluster
// stores only a digest of the secret. A plain value.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/env/network.h"
#include "core/trust/certificate.h"

namespace dogfs::trust {

struct JoinToken {
  Role role = Role::kChunk;  // kChunk or kMetadata
  crypto::Key secret{};
  Fingerprint authority{};
  std::vector<Address> servers;  // the metadata servers when the token was created

  // Formats the token: a prefix such as "dogfs1-chunk-", then hexadecimal digits with a checksum.
  std::string text() const;
  // Blanks, line ends, quotes, a byte order mark and "NAME=" are ignored. Fails with kInvalid; the
  // message never repeats the text.
  static Result<JoinToken> parse(std::string_view text);
  bool operator==(const JoinToken&) const = default;
};

// The hash under which the cluster stores a join token.
crypto::Key token_digest(const crypto::Key& secret);
// A short id of a join token for display: the first digits of its digest.
std::string token_id(const crypto::Key& digest);

}  // namespace dogfs::trust
