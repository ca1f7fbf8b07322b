#pragma once
// The bucket that the Host header of a request names (virtual-hosted style). Letter case, a port
// and a final dot do not count, in the header or in a domain. Pure.

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::s3 {

struct VirtualHost {
  std::string name;      // in lower case, without the port
  std::string bucket;    // empty: the path names the bucket
  bool unknown = false;  // the host is not an IP address, nor at or below a configured domain
};

// Finds the bucket in a Host header. If configured domains are nested, the longest match wins.
VirtualHost read_host(std::string_view header, std::span<const std::string> domains);

// The buckets that a client may mean by an unknown host: "a" and "a.b" for "a.b.c".
std::vector<std::string> possible_buckets(const VirtualHost& host);

// Whether the host is localhost or among `own_names`, the gateway's names that are not a --domain.
bool is_own_name(const VirtualHost& host, std::span<const std::string> own_names);
// Whether the host is `bucket` in front of one of `own_names`. A name with a single dot does not
// count: a machine called example.org often has its gateway at files.example.org.
bool stands_before_own_name(const VirtualHost& host, std::string_view bucket,
                            std::span<const std::string> own_names);

}  // namespace dogfs::s3
