#pragma once
// The bucket that the Host header of a request names (virtual-hosted style). Letter case, a port
// and a final dot do not count, in the header or in a domain. Pure.

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::s3 {

struct Host {
  std::string name;      // in lower case, without the port
  std::string bucket;    // empty: the path names the bucket
  bool unknown = false;  // the name is no IP address, no domain, and not below a domain
};

// The longest domain that fits decides, so a domain below another domain is no bucket.
Host read_host(std::string_view header, std::span<const std::string> domains);

// The buckets that a client may mean by an unknown host: "a" and "a.b" for "a.b.c".
std::vector<std::string> possible_buckets(const Host& host);

}  // namespace dogfs::s3
