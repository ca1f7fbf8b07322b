#include "core/s3/address/virtual_host.h"

#include <algorithm>

#include "core/http/headers.h"

namespace dogfs::s3 {
namespace {

std::string bare_host_name(std::string_view text) {
  text = text.substr(0, text.find(':'));
  if (text.ends_with('.')) text.remove_suffix(1);
  return http::lower_case(text);
}

}  // namespace

VirtualHost read_host(std::string_view header, std::span<const std::string> domains) {
  if (header.starts_with('[')) return {};  // an IPv6 address
  VirtualHost out{.name = bare_host_name(header), .bucket = {}};
  size_t longest = 0;
  for (const std::string& spelled : domains) {
    const std::string domain = bare_host_name(spelled);
    if (domain.size() > longest && (out.name == domain || out.name.ends_with('.' + domain)))
      longest = domain.size();
  }
  if (longest == 0)
    out.unknown = out.name.find_first_not_of("0123456789.") != std::string::npos;
  else if (longest < out.name.size())
    out.bucket = out.name.substr(0, out.name.size() - longest - 1);
  return out;
}

std::vector<std::string> possible_buckets(const VirtualHost& host) {
  constexpr size_t kBucketBytesMax = 63;
  std::vector<std::string> out;
  if (!host.unknown) return out;
  for (size_t dot = host.name.find('.'); dot <= kBucketBytesMax; dot = host.name.find('.', dot + 1))
    out.push_back(host.name.substr(0, dot));
  return out;
}

bool is_own_name(const VirtualHost& host, std::span<const std::string> own_names) {
  return host.name == "localhost" || std::ranges::any_of(own_names, [&](const std::string& own) {
           return bare_host_name(own) == host.name;
         });
}

bool stands_before_own_name(const VirtualHost& host, std::string_view bucket,
                            std::span<const std::string> own_names) {
  if (!host.name.starts_with(std::string(bucket) + '.')) return false;
  const VirtualHost rest{.name = host.name.substr(bucket.size() + 1), .bucket = {}};
  return std::ranges::count(rest.name, '.') != 1 && is_own_name(rest, own_names);
}

}  // namespace dogfs::s3
