#include "tools/gateway/remote_store.h"

#include <cstdlib>
#include <string_view>

#include "core/base/saved_text.h"

namespace dogfs::tool {
namespace {

// A Secret of Kubernetes that was made from a file ends with a line feed.
std::string store_credential(const char* value) {
  return std::string(without_padding(value == nullptr ? "" : value));
}

}  // namespace

Result<RemoteStore> remote_store(const std::string& url) {
  const bool https = url.starts_with("https://");
  const std::string_view rest =
      std::string_view(url).substr(https || url.starts_with("http://") ? url.find("//") + 2 : 0);
  const size_t slash = rest.find('/');
  std::string host(rest.substr(0, slash));
  if (host.contains('@'))
    return fail(Code::kInvalid,
                "a URL takes no key; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (!host.contains(':') || host.ends_with(']')) host += https ? ":443" : ":80";
  TRY(address, Address::parse(host));
  RemoteStore out;
  out.endpoint.address = address;
  const std::string_view path = slash == rest.npos ? "" : rest.substr(slash + 1);
  out.bucket = path.substr(0, path.find('/'));
  if (path.size() > out.bucket.size()) out.prefix = path.substr(out.bucket.size() + 1);
  if (out.bucket.empty())
    return fail(Code::kInvalid, "{} names no bucket; write http://HOST:PORT/BUCKET", url);
  const char* id = std::getenv("AWS_ACCESS_KEY_ID");
  const char* secret = std::getenv("AWS_SECRET_ACCESS_KEY");
  if (id == nullptr || secret == nullptr)
    return fail(Code::kInvalid,
                "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to a key of the other store");
  out.endpoint.key = {.id = store_credential(id), .secret = store_credential(secret)};
  out.endpoint.session_token = store_credential(std::getenv("AWS_SESSION_TOKEN"));
  return out;
}

}  // namespace dogfs::tool
