#include "nodes/gateway/s3/condition_keys.h"

#include <algorithm>
#include <array>

#include "nodes/gateway/s3/copy_source.h"

namespace dogfs::nodes::s3api {
namespace {

using KeyValue = std::optional<std::string>;

constexpr std::array<std::string_view, 4> kRequestKeys = {
    "s3:signatureversion", "s3:authType", "s3:signatureAge", "s3:x-amz-content-sha256"};

KeyValue unless_empty(std::string_view text) { return text.empty() ? KeyValue() : KeyValue(text); }

// The signature's age in milliseconds. A URL without a signing time counts as older than any limit.
KeyValue signature_age(const S3Call& call) {
  if (call.signature.version.empty()) return std::nullopt;
  const int64_t now = call.access.signature_clock_now().nanoseconds / 1'000'000;
  return std::to_string(std::max<int64_t>(0, now - call.signature.time.value_or(0) * 1000));
}

// The source of a copy as "bucket/key", however x-amz-copy-source encodes it.
KeyValue copy_source_name(const S3Call& call) {
  const auto source = read_copy_source(call.headers.get("x-amz-copy-source"));
  if (!source) return std::nullopt;
  return fmt::format("{}/{}{}{}", source->bucket_name, source->key,
                     source->version.empty() ? "" : "?versionId=", source->version);
}

// False for the steps of a multipart upload before its completion.
bool creates_object(const S3Call& call) { return !call.has("uploads") && !call.has("partNumber"); }

KeyValue value_of_key(const S3Call& call, std::string_view key) {
  const std::string_view name = key.substr(key.find(':') + 1);
  if (name == "signatureversion") return unless_empty(call.signature.version);
  if (name == "authType") return unless_empty(call.signature.place);
  if (name == "signatureAge") return signature_age(call);
  if (name == "x-amz-content-sha256") return unless_empty(call.signature.authorization.payload);
  if (name == "x-amz-copy-source") return copy_source_name(call);
  if (name == "LocationConstraint") return unless_empty(call.location);
  if (name == "ObjectCreationOperation") return creates_object(call) ? "true" : "false";
  // Policies demand If-None-Match to prevent overwrites, so only "*", which does that, counts.
  if (name == "if-none-match" && call.headers.get(name) != "*") return std::nullopt;
  const bool in_header = name.starts_with("x-amz-") || name.starts_with("if-");
  const auto value = in_header ? call.headers.find(name) : http::find(call.query, name);
  return value ? KeyValue(*value) : KeyValue();
}

bool comes_from_labels(std::string_view key) {
  return key.starts_with("s3:RequestObjectTag") || key.starts_with("s3:object-lock-");
}

AccessFacts facts_with(const S3Call& call, std::span<const std::string_view> keys) {
  AccessFacts facts = http_facts(call.exchange.request());
  for (const std::string_view key : keys)
    if (!comes_from_labels(key))
      if (KeyValue value = value_of_key(call, key)) facts.add(key, *std::move(value));
  if (const auto excluded = call.headers.find("if-none-match");
      excluded && std::ranges::count(keys, "s3:if-none-match") > 0)
    facts.add(kComparesObjectFact, std::string(*excluded));
  if (call.headers.has("x-amz-if-match-size") ||
      call.headers.has("x-amz-if-match-last-modified-time"))
    facts.add(kComparesObjectFact, "size or time");
  if (std::ranges::any_of(keys, comes_from_labels)) facts.add_labels(call.labels, call.now());
  return facts;
}

}  // namespace

AccessFacts request_facts(const S3Call& call) { return facts_with(call, kRequestKeys); }

AccessFacts operation_facts(const S3Call& call) {
  return facts_with(call, supplied_keys(*call.operation));
}

std::vector<std::string_view> supplied_keys(const Operation& operation) {
  std::vector<std::string_view> keys(kRequestKeys.begin(), kRequestKeys.end());
  for (std::string_view words : operation.keys)
    while (!words.empty()) {
      keys.push_back(words.substr(0, words.find(' ')));
      words.remove_prefix(std::min(keys.back().size() + 1, words.size()));
    }
  return keys;
}

}  // namespace dogfs::nodes::s3api
