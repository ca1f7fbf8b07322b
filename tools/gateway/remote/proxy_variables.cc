#include "tools/gateway/remote/proxy_variables.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <string_view>

#include "core/http/headers.h"
#include "core/http/percent.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/policy/policy_address.h"
#include "tools/gateway/remote/aws_profile.h"

namespace dogfs::tool {
namespace {

// Reads a proxy variable. Its lower-case form takes precedence, even if empty.
std::string proxy_variable(const char* upper_name) {
  const char* lower = std::getenv(http::lower_case(upper_name).c_str());
  return first_setting({lower != nullptr ? lower : std::getenv(upper_name)});
}

bool no_proxy_entry_matches(std::string_view entry, const Address& address) {
  if (entry == "*") return true;
  const std::string port = fmt::format(":{}", address.port);
  if (entry.ends_with(port) && !s3::AddressRange::parse(entry)) entry.remove_suffix(port.size());
  if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
  if (const auto ip = s3::AddressRange::parse(address.host)) {
    const auto range = s3::AddressRange::parse(entry);
    return range && range->contains(*ip);
  }
  const auto between_dots = [](std::string_view name) {
    name.remove_prefix(std::min(name.find_first_not_of("*."), name.size()));
    return '.' + http::lower_case(name) + (name.ends_with('.') ? "" : ".");
  };
  return between_dots(address.host).ends_with(between_dots(entry));
}

Result<nodes::HttpProxy> parse_proxy_url(std::string_view text, const std::string& variable) {
  if (http::lower_case(text).starts_with("http://")) text.remove_prefix(text.find("//") + 2);
  const size_t at = text.rfind('@');
  const auto url = nodes::parse_store_url(text.substr(at + 1));
  if (text.contains("://") || !url)
    return fail(Code::kInvalid,
                "{} names no plain HTTP proxy; write http://[USER:PASSWORD@]HOST:PORT, or list the "
                "store in no_proxy",
                variable);
  if (at == text.npos) return nodes::HttpProxy{url->address};
  std::string login(text.substr(0, at));
  if (!login.contains(':')) login += ':';
  return nodes::HttpProxy{url->address,
                          "Basic " + s3::to_base64(http::percent_decode(login).value_or(login))};
}

}  // namespace

Result<std::optional<nodes::HttpProxy>> proxy_for(const nodes::StoreUrl& url) {
  std::string exceptions = proxy_variable("NO_PROXY");
  std::ranges::replace(exceptions, ' ', ',');
  for (const std::string_view entry : http::list_items(exceptions))
    if (no_proxy_entry_matches(entry, url.address)) return std::nullopt;
  for (const char* name : {url.https ? "HTTPS_PROXY" : "HTTP_PROXY", "ALL_PROXY"}) {
    const std::string value = proxy_variable(name);
    if (value.empty()) continue;
    TRY(proxy, parse_proxy_url(value, http::lower_case(name)));
    return proxy;
  }
  return std::nullopt;
}

}  // namespace dogfs::tool
