#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include "core/base/error.h"

namespace dogfs {
namespace {

TEST_CASE("an error with a reason is still built, compared and destructured as code and message") {
  Error error = fail(Code::kNoSpace, Reason::kQuota, "{} is full", "/a").error();
  CHECK(error.is(Reason::kQuota));
  CHECK(error == Error{Code::kNoSpace, "/a is full"});
  const auto [code, message] = error;
  CHECK(error == Error{.code = code, .message = message});
  auto& [same_code, same_message] = error;
  same_message = "changed";
  CHECK(fmt::format("{}", error) == "changed (no_space)");
}

TEST_CASE("a reason survives a new context, code or message") {
  const Error lost{Code::kUnknown, "lost", Reason::kGroupLost, 7};
  for (const Error& error :
       std::vector{lost.in("put"), lost.as(Code::kUnavailable),
                   fail(Code::kUnavailable, lost, "no {}", "session").error()}) {
    CHECK(error.is(Reason::kGroupLost));
    CHECK(error.group == 7);
  }
}

}  // namespace
}  // namespace dogfs
