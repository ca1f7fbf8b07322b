#pragma once
// ConsolePage: the web console, as files that are part of the program. It gives them to anybody:
// they hold nothing but the page, which asks the REST API for the rest. Stateless.

#include <map>
#include <string>
#include <string_view>

#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

class ConsolePage {
 public:
  ConsolePage();

  // A browser asks for the page or a part of it, and no client of S3 for the list of buckets.
  static bool serves(const HttpRequest& request);
  Task<> serve(HttpExchange& exchange) const;

 private:
  struct Part {
    std::string_view type;
    std::string_view text;
    std::string tag;
  };
  std::map<std::string, Part, std::less<>> parts_;  // by path
};

// A person opens this in a browser.
bool wants_page(const HttpRequest& request);

}  // namespace dogfs::nodes
