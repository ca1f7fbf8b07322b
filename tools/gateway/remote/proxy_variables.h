#pragma once
// The forward proxy that http_proxy, https_proxy, all_proxy and no_proxy choose for a URL. Each
// variable may also be in upper case. No error shows the proxy's password.

#include <optional>

#include "nodes/gateway/import/s3_address.h"
#include "nodes/gateway/import/s3_client.h"

namespace dogfs::tool {

// Returns the URL's proxy, or nothing for a direct connection. kInvalid for a malformed variable.
Result<std::optional<nodes::HttpProxy>> proxy_for(const nodes::StoreUrl& url);

}  // namespace dogfs::tool
