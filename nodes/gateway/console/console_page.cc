#include "nodes/gateway/console/console_page.h"

#include <algorithm>
#include <array>

#include "core/http/etag.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::nodes {
namespace {

struct PageFile {
  std::string_view name;
  std::string_view text;
};
constexpr auto kPageFiles = std::to_array<PageFile>({
#include "nodes/gateway/console/page_files.inc"
});

constexpr std::string_view media_type(std::string_view name) {
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".svg")) return "image/svg+xml";
  return "";
}
static_assert(std::ranges::none_of(kPageFiles,
                                   [](const PageFile& file) {
                                     return media_type(file.name).empty();
                                   }),
              "a file in page/ has an extension that media_type() does not know");

// No resource from another origin, no inline script or style, and no embedding in other pages.
constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "media-src 'self'; frame-src 'self'; "
    "form-action 'none'; base-uri 'none'; frame-ancestors 'none'";

bool wants_page(const HttpRequest& request) {
  return (request.method == "GET" || request.method == "HEAD") &&
         request.headers.get("accept").find("text/html") != std::string_view::npos;
}

}  // namespace

ConsolePage::ConsolePage() {
  for (const PageFile& file : kPageFiles) {
    const std::string digest = s3::Digest::of(s3::Algorithm::kSha256, file.text);
    resources_.emplace(
        file.name == "index.html" ? "/" : "/-/" + std::string(file.name),
        Resource{media_type(file.name), file.text, s3::to_hex(digest).substr(0, 16)});
  }
}

bool ConsolePage::serves(const HttpRequest& request) {
  if (request.path.starts_with("/-/")) return true;  // no bucket has such a name
  const bool is_signed = request.headers.has("authorization") ||
                         request.query.find("X-Amz-Signature=") != request.query.npos;
  return request.path == "/" && wants_page(request) && !is_signed;
}

Task<> ConsolePage::serve(HttpExchange& exchange) const {
  const HttpRequest& request = exchange.request();
  const auto found = resources_.find(request.path);
  HttpResponse response;
  response.headers.add("x-content-type-options", "nosniff");
  response.headers.add("referrer-policy", "no-referrer");
  if (found == resources_.end() || (request.method != "GET" && request.method != "HEAD")) {
    response.status = found == resources_.end() ? 404 : 405;
    const bool exists = response.status == 405;
    if (exists) response.headers.add("allow", "GET, HEAD");
    response.headers.add("content-type", "text/plain; charset=utf-8");
    std::string reason = exists ? "this page can only be read\n" : "there is no such page\n";
    (void)co_await exchange.answer(std::move(response), std::move(reason));
    co_return;
  }
  const Resource& resource = found->second;
  response.headers.add("etag", '"' + resource.etag + '"');
  response.headers.add("cache-control", "no-cache");  // cached, and revalidated by its ETag
  response.headers.add("vary", "accept, authorization");
  response.headers.add("content-security-policy", kPagePolicy);
  if (http::etag_list_matches(request.headers.get("if-none-match"), resource.etag)) {
    response.status = 304;
    (void)co_await exchange.answer(std::move(response), {});
    co_return;
  }
  response.headers.add("content-type", resource.type);
  (void)co_await exchange.answer(std::move(response), std::string(resource.text));
}

}  // namespace dogfs::nodes
