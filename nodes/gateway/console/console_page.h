#pragma once
// ConsolePage: serves the files of the web console, which are compiled into the program. They need
// no login: they hold no data, and the page asks the REST API for everything else. Stateless.

#include <map>
#include <string>
#include <string_view>

#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

class ConsolePage {
 public:
  ConsolePage();

  // True for a browser that asks for the page or its files; false for an S3 client's ListBuckets.
  static bool serves(const HttpRequest& request);
  Task<> serve(HttpExchange& exchange) const;

 private:
  struct Resource {
    std::string_view type;
    std::string_view text;
    std::string etag;
  };
  std::map<std::string, Resource, std::less<>> resources_;  // keyed by URL path
};

}  // namespace dogfs::nodes
