#pragma once
// The rules of RFC 9112 for a request line and its header lines, beyond their syntax: target forms,
// Host, transfer codings and repeated lines. Plain functions.

#include <expected>
#include <string>

#include "core/http/headers.h"

namespace dogfs::http {

// A request up to its body, as it was sent.
struct RawHead {
  std::string method;
  std::string target;
  bool http_1_0 = false;
  Headers lines = {};
};

struct RequestHead {
  std::string path = {};   // not decoded; "*" for OPTIONS *
  std::string query = {};  // not decoded, without the question mark
  // Repeated lines are joined with a comma, as Signature Version 4 joins them. A header that is no
  // list may only be repeated with the same value, and keeps its lines, because they were signed.
  // The authority of a target in absolute form replaces Host.
  Headers headers = {};
  bool chunked = false;
  bool expects_continue = false;
};

struct HeadRefusal {
  int status = 400;
  std::string reason;
};

std::expected<RequestHead, HeadRefusal> check_head(const RawHead& raw);

}  // namespace dogfs::http
