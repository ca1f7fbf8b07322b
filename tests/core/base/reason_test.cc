#include <string>
#include <vector>

#include <fmt/ranges.h>

#include "core/base/error.h"
#include "core/base/error_coding.h"

#include "tests/doctest.h"

namespace dogfs {
namespace {

TEST_CASE("an error with a reason is still built, compared and destructured as code and message") {
  Error error = fail(Code::kNoSpace, ErrorReason::kQuota, "{} is full", "/a").error();
  CHECK(error.is(ErrorReason::kQuota));
  CHECK(error == Error{Code::kNoSpace, "/a is full"});
  const auto [code, message] = error;
  CHECK(error == Error{.code = code, .message = message});
  auto& [same_code, same_message] = error;
  same_message = "changed";
  CHECK(fmt::format("{}", error) == "changed (no_space)");
}

TEST_CASE("a reason survives a new context, code or message") {
  const Error lost{Code::kUnknown, "lost", ErrorReason::kGroupLost, 7};
  for (const Error& error :
       std::vector{lost.in("put"), lost.as(Code::kUnavailable),
                   fail(Code::kUnavailable, lost, "no {}", "session").error()}) {
    CHECK(error.is(ErrorReason::kGroupLost));
    CHECK(error.group == 7);
  }
}

TEST_CASE("only the text of an older server is read for a reason") {
  const std::vector<Error> released{
      {Code::kUnavailable, "the server is overloaded; try again later", ErrorReason::kOverloaded},
      {Code::kUnavailable, "metadata group 49152 has no quorum", ErrorReason::kGroupLost, 49152},
      {Code::kPrecondition,
       "the request needs rows that are locked by metadata group 8, which has no quorum",
       ErrorReason::kGroupLost, 8},
      {Code::kPrecondition, "/a is a file, not a directory", ErrorReason::kNotDirectory},
      {Code::kExists, "/a exists and is a file, not a directory"},
      {Code::kExists, "/a is a directory", ErrorReason::kIsDirectory},
      {Code::kPrecondition, "the directory /a is not empty", ErrorReason::kNotEmpty},
      {Code::kTooLarge, "the path /a has 5000 bytes", ErrorReason::kPathTooLong},
      {Code::kNoSpace, "this needs 1 more; see: dogfs quota /a", ErrorReason::kQuota},
      {Code::kUnsupported, "and its bytes came unencrypted; put", ErrorReason::kNeedsEncryption},
      {Code::kNotFound, "there is no /metadata group 1 has no quorum"}};
  for (const Error& error : released) {
    CAPTURE(error.message);
    for (const Error& read : {decode_error(error.code, error.message, 0),
                              decode_error(error.code, "reworded", encode_reason(error))}) {
      CHECK(read.is(error.reason));
      CHECK(read.group == error.group);
    }
    CHECK(decode_error(error.code, error.message, encode_reason({error.code, ""}))
              .is(ErrorReason::kNone));
  }
}

}  // namespace
}  // namespace dogfs
