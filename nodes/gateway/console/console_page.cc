#include "nodes/gateway/console/console_page.h"

#include <array>

#include "core/http/etag.h"
#include "core/s3/digest.h"

namespace dogfs::nodes {
namespace {

struct PageFile {
  std::string_view path;
  std::string_view type;
  std::string_view text;
};
constexpr std::string_view kScript = "text/javascript; charset=utf-8";
// clang-format off
constexpr std::array kPageFiles = {
    PageFile{"/", "text/html; charset=utf-8",
#include "nodes/gateway/console/page/index.html.inc"
    },
    PageFile{"/-/style.css", "text/css; charset=utf-8",
#include "nodes/gateway/console/page/style.css.inc"
    },
    PageFile{"/-/icon.svg", "image/svg+xml",
#include "nodes/gateway/console/page/icon.svg.inc"
    },
    PageFile{"/-/main.js", kScript,
#include "nodes/gateway/console/page/main.js.inc"
    },
    PageFile{"/-/common.js", kScript,
#include "nodes/gateway/console/page/common.js.inc"
    },
    PageFile{"/-/uploads.js", kScript,
#include "nodes/gateway/console/page/uploads.js.inc"
    },
    PageFile{"/-/files.js", kScript,
#include "nodes/gateway/console/page/files.js.inc"
    },
    PageFile{"/-/cluster.js", kScript,
#include "nodes/gateway/console/page/cluster.js.inc"
    },
    PageFile{"/-/users.js", kScript,
#include "nodes/gateway/console/page/users.js.inc"
    },
    PageFile{"/-/activity.js", kScript,
#include "nodes/gateway/console/page/activity.js.inc"
    },
    PageFile{"/-/table.js", kScript,
#include "nodes/gateway/console/page/table.js.inc"
    },
    PageFile{"/-/shards.js", kScript,
#include "nodes/gateway/console/page/shards.js.inc"
    },
    PageFile{"/-/trash.js", kScript,
#include "nodes/gateway/console/page/trash.js.inc"
    },
    PageFile{"/-/versions.js", kScript,
#include "nodes/gateway/console/page/versions.js.inc"
    },
    PageFile{"/-/quota.js", kScript,
#include "nodes/gateway/console/page/quota.js.inc"
    },
    PageFile{"/-/transfer.js", kScript,
#include "nodes/gateway/console/page/transfer.js.inc"
    },
    PageFile{"/-/drain.js", kScript,
#include "nodes/gateway/console/page/drain.js.inc"
    },
    PageFile{"/-/health.js", kScript,
#include "nodes/gateway/console/page/health.js.inc"
    },
    PageFile{"/-/traffic.js", kScript,
#include "nodes/gateway/console/page/traffic.js.inc"
    },
    PageFile{"/-/policies.js", kScript,
#include "nodes/gateway/console/page/policies.js.inc"
    },
};
// clang-format on

// Nothing from elsewhere, nothing written into the page, and no other page around it.
constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "form-action 'none'; base-uri 'none'; frame-ancestors 'none'";

}  // namespace

ConsolePage::ConsolePage() {
  for (const PageFile& file : kPageFiles) {
    const std::string digest = s3::Digest::of(s3::Algorithm::kSha256, file.text);
    parts_.emplace(file.path, Part{file.type, file.text, s3::to_hex(digest).substr(0, 16)});
  }
}

bool wants_page(const HttpRequest& request) {
  return (request.method == "GET" || request.method == "HEAD") &&
         request.headers.get("accept").find("text/html") != std::string_view::npos;
}

bool ConsolePage::serves(const HttpRequest& request) {
  if (request.path.starts_with("/-/")) return true;  // no bucket has such a name
  const bool is_signed = request.headers.has("authorization") ||
                         request.query.find("X-Amz-Signature=") != request.query.npos;
  return request.path == "/" && wants_page(request) && !is_signed;
}

Task<> ConsolePage::serve(HttpExchange& exchange) const {
  const HttpRequest& request = exchange.request();
  const auto found = parts_.find(request.path);
  HttpResponse response;
  response.headers.add("x-content-type-options", "nosniff");
  response.headers.add("referrer-policy", "no-referrer");
  if (found == parts_.end() || (request.method != "GET" && request.method != "HEAD")) {
    response.status = found == parts_.end() ? 404 : 405;
    response.headers.add("content-type", "text/plain; charset=utf-8");
    (void)co_await exchange.answer(std::move(response), "there is no such page\n");
    co_return;
  }
  const Part& part = found->second;
  response.headers.add("etag", '"' + part.tag + '"');
  response.headers.add("cache-control", "no-cache");  // kept, and asked for again by its tag
  response.headers.add("vary", "accept, authorization");
  response.headers.add("content-security-policy", kPagePolicy);
  if (http::names_tag(request.headers.get("if-none-match"), part.tag)) {
    response.status = 304;
    (void)co_await exchange.answer(std::move(response), {});
    co_return;
  }
  response.headers.add("content-type", part.type);
  (void)co_await exchange.answer(std::move(response), std::string(part.text));
}

}  // namespace dogfs::nodes
