// Fuzzes the parsers of S3's XML documents, signatures, policies and forms.

#include "core/base/check.h"
#include "core/http/form_reader.h"
#include "core/s3/acl.h"
#include "core/s3/answers.h"
#include "core/s3/chunked_body.h"
#include "core/s3/cors.h"
#include "core/s3/lifecycle.h"
#include "core/s3/object_lock.h"
#include "core/s3/policy/form_policy.h"
#include "core/s3/policy/policy.h"
#include "core/s3/requests.h"
#include "core/s3/signature_v2.h"

#include "tests/fuzz/targets/targets.h"

namespace dogfs::fuzz {
namespace {

constexpr int64_t kNow = 1'798'761'600;  // 2027-01-01

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

// Returns nothing if the form is broken or unfinished.
std::optional<s3::FormFields> read_form(std::string_view bytes, size_t step) {
  using Event = http::FormReader::Event;
  http::FormReader reader("X");
  s3::FormFields fields;
  for (;;) {
    const Event event = reader.next();
    if (event == Event::kEnd) return fields;
    if (event == Event::kBroken || (event == Event::kWaits && bytes.empty())) return std::nullopt;
    if (event == Event::kBytes) fields[reader.part().name] += reader.take();
    if (event != Event::kWaits) continue;
    reader.add(bytes.substr(0, step));
    bytes.remove_prefix(std::min(step, bytes.size()));
  }
}

}  // namespace

// Checks that a parsed lifecycle survives being stored and read back, and that an error response
// which quotes the input is always well-formed XML.
bool fuzz_xml(std::string_view bytes) {
  s3::XmlWriter error("Error", false);
  error.text("Code", "A").text("Message", s3::xml_text(bytes));
  CHECK(s3::read_error(std::move(error).end()).starts_with("A: "));
  std::ignore = s3::read_tag_header(bytes, 10);
  if (s3::read_new_lifecycle(bytes)) CHECK(s3::read_lifecycle(bytes).has_value());
  if (const auto lifecycle = s3::read_lifecycle(bytes)) {
    const auto again = s3::read_lifecycle(lifecycle->document);
    CHECK(again && std::ranges::equal(again->rules, lifecycle->rules, {},
                                      &s3::LifecycleRule::prefix, &s3::LifecycleRule::prefix));
    std::ignore = lifecycle->expiry_of_lone_marker("key", kNow);
    return true;
  }
  return s3::read_completion(bytes) || s3::read_deletion(bytes) || s3::read_tags(bytes, 10) ||
         s3::read_versioning(bytes) || s3::read_acl(bytes) || s3::read_cors(bytes) ||
         s3::read_lock_configuration(bytes) || s3::read_retention(bytes, kNow) ||
         s3::read_legal_hold(bytes) || s3::read_listing(bytes) ||
         s3::read_public_access_block(bytes) || s3::read_ownership(bytes) ||
         s3::read_bucket_configuration(bytes, 50);
}

// The input's lines are the path, the query, headers and, after an empty line, a body in chunks.
// The secret depends on the bytes, so no signature in them can be right.
bool fuzz_signature(std::string_view bytes) {
  const std::string secret(bytes);
  http::Headers headers;
  const s3::SignedRequest request{"PUT", take_line(bytes), take_line(bytes), headers};
  for (std::string_view line; !(line = take_line(bytes)).empty();)
    headers.add(line.substr(0, line.find(':')), line.substr(line.find(':') + 1));
  std::vector<Buffer> pieces;
  std::ignore = s3::ChunkedBody(std::nullopt).add(Buffer::copy(bytes), pieces);
  s3::ChunkedBody body(s3::ChunkSigning{.key = secret});
  CHECK(!body.add(Buffer::copy(bytes), pieces) || !body.ended());
  const auto old = s3::read_authorization_v2(request).value_or(std::nullopt);
  if (old) CHECK(!s3::verify_v2(request, *old, "", secret, kNow));
  auto authorization = s3::read_authorization(request).value_or(std::nullopt);
  if (!authorization) return old.has_value();
  CHECK(!s3::verify(request, *authorization, secret, kNow));
  authorization->signature = s3::sign(request, *authorization, secret);
  return s3::verify(request, *authorization, secret, kNow).has_value();
}

// The input's first line is the value of every condition key.
bool fuzz_policy(std::string_view bytes) {
  const std::string fact(take_line(bytes));
  auto policy = s3::Policy::parse_bucket_policy(bytes, "b");
  if (!policy) policy = s3::Policy::parse_user_policy(bytes);
  if (!policy) return false;
  std::ignore = policy->is_public();
  std::ignore =
      policy->decision_for({.action = "s3:GetObject",
                            .resource = "arn:aws:s3:::b/" + fact,
                            .user = "alice",
                            .user_id = "alice.1",
                            .facts = [&](std::string_view) { return std::vector{fact}; }});
  return true;
}

// A form's fields must not depend on how the bytes arrive. The policy is given without base64.
bool fuzz_form(std::string_view bytes) {
  std::ignore = http::FormReader::boundary(take_line(bytes));
  const auto fields = read_form(bytes, bytes.size());
  const auto slowly = read_form(bytes, 7);
  if (!fields || !slowly) return false;
  CHECK(*fields == *slowly);
  std::ignore = s3::read_form_authorization(*fields);
  return s3::check_form(*fields, s3::to_base64(s3::field(*fields, "policy")), kNow).has_value();
}

}  // namespace dogfs::fuzz
