#pragma once
// How a server comes into a secure cluster, as its flags or its server.json say: by a join token,
// or by the recovery file. Both are needed only until the server has its certificate.

#include <string>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/trust/trust.h"

namespace dogfs::tool {

struct ServerConfig;

struct TrustSettings {
  std::string token;
  std::string token_file;
  std::string recovery_file;  // metadata servers only
  bool secure = false;        // create a secure cluster, and write its recovery file
};

// Whether the server has its own key. If so, it also knows the addresses at which it joined.
bool has_own_key(const std::string& data_directory);
// Reads the server's file `trust`, even while the server runs. kNotFound, kDenied, kCorrupt.
Result<trust::ServerCredentials> read_own_key(const std::string& data_directory);

// Reads the token or recovery file, and sets the credentials, cluster id and seed addresses in
// `config`, whose data directory must be set. Errors: kInvalid, kNotFound, kDenied.
Result<void> apply_trust(const TrustSettings& settings, bool metadata, ServerConfig& config);
// Before a metadata server without a key certifies itself: compares the recovery file with the log
// on the Env's disk. kDenied: the file's authority was retired, or is another cluster's. A retired
// root key is left out, with a warning.
Task<Result<void>> check_recovery_file(Env& env, ServerConfig& config);

}  // namespace dogfs::tool
