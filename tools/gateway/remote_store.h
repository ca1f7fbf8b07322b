#pragma once
// A bucket of another S3 store, as a command line and the variables of AWS name it.
// Imports and backups share it.

#include <string>

#include "core/base/error.h"
#include "nodes/gateway/import/s3_client.h"

namespace dogfs::tool {

struct RemoteStore {
  nodes::S3Endpoint endpoint;  // without region and TLS
  std::string bucket;
  std::string prefix;
};

// "http://host:port/bucket/prefix". kInvalid.
Result<RemoteStore> remote_store(const std::string& url);

}  // namespace dogfs::tool
