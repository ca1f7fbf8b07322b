#include "nodes/gateway/import/s3_address.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/http/headers.h"

namespace dogfs::nodes {

Result<StoreUrl> parse_store_url(std::string_view url) {
  const bool https = url.starts_with("https://");
  if (https || url.starts_with("http://")) url.remove_prefix(url.find("//") + 2);
  std::string host(url.substr(0, url.find('/')));
  const std::string_view path = url.substr(host.size());
  if (!host.contains(':') || host.ends_with(']')) host += https ? ":443" : ":80";
  const auto address = Address::parse(host);
  // A secret may hold a slash, and must not appear in the error.
  if (host.contains('@') || (!address && url.contains('@')))
    return fail(Code::kInvalid,
                "a URL takes no key; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (!address) return fail(address.error());
  return StoreUrl{https, *address, std::string(path)};
}

bool is_region_name(std::string_view text) {
  return !text.empty() && text.size() < 64 &&
         http::lower_case(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") ==
             std::string::npos;
}

std::optional<AmazonHost> AmazonHost::parse(std::string_view host) {
  const std::string name = '.' + http::lower_case(host);
  if (!name.ends_with(".amazonaws.com") && !name.ends_with(".amazonaws.com.cn")) return {};
  std::string_view rest = std::string_view(name).substr(0, name.rfind(".amazonaws"));
  const size_t service = rest.rfind(".s3");
  if (service == std::string_view::npos) return {};
  AmazonHost out{.bucket = service == 0 ? "" : name.substr(1, service - 1)};
  rest.remove_prefix(service + 3);
  for (const std::string_view part : {"-accelerate", "-accesspoint", "-fips", ".dualstack"}) {
    if (!rest.starts_with(part)) continue;
    out.service += part;
    rest.remove_prefix(part.size());
  }
  if (rest.empty() || rest == "-external-1") return out;
  out.region = rest.substr(1);
  return is_region_name(out.region) ? std::optional(out) : std::nullopt;
}

std::string AmazonHost::to_string() const {
  const bool is_global = region.empty() || service.contains("accelerate");
  return fmt::format("{}{}{}.amazonaws.com{}", bucket.empty() ? "" : bucket + '.', service,
                     is_global ? "" : '.' + region, region.starts_with("cn-") ? ".cn" : "");
}

}  // namespace dogfs::nodes
