#pragma once
// The addresses of S3 stores: URLs, and the parts of Amazon's host names. These functions are pure.
// A redirect's URL comes from the network, so they trust no input.

#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::nodes {

struct StoreUrl {
  bool https = false;
  Address address;
  std::string path;  // all that follows the host, as written; empty, or begins with a slash
};
// "[http[s]://]HOST[:PORT][/PATH]". kInvalid, also for a URL with a user or password.
Result<StoreUrl> parse_store_url(std::string_view url);

// Whether the text is safe as the region in a signature and in a host name.
bool is_region_name(std::string_view text);

// [BUCKET.]s3[-fips][.dualstack][.REGION].amazonaws.com[.cn], or the older form with s3-REGION.
struct AmazonHost {
  std::string bucket = {};  // empty: the path names the bucket
  std::string service = "s3";
  std::string region = {};  // empty: the global endpoint

  static std::optional<AmazonHost> parse(std::string_view host);
  std::string to_string() const;
};

}  // namespace dogfs::nodes
