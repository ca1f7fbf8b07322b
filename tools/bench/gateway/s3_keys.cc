// Benchmarks S3 listings and bulk deletions, with a single client.

#include <nlohmann/json.hpp>

#include "core/s3/checksums/digest.h"
#include "tools/bench/gateway/s3_stores.h"

namespace dogfs::tool {
namespace {

constexpr uint32_t kKeysOfRequest = 1000;
constexpr uint32_t kKeysOfRound = 4 * kKeysOfRequest;
constexpr uint32_t kListingsOfRound = 10;

std::string prefix_of_round(uint32_t round) { return fmt::format("keys-{}/", round); }
std::string key_of_round(uint32_t round, uint32_t number) {
  return fmt::format("{}object-{:07}", prefix_of_round(round), number);
}

Result<void> store_keys(S3Stores& stores, const nodes::S3Endpoint& store, uint32_t round) {
  constexpr uint32_t kThreads = 16;
  const Buffer content = Buffer::take(std::string(limits::kKiB, 'x'));
  TRY_VOID(stores.in_threads(
      store, kThreads, [&](S3Connection& connection, uint32_t thread) -> Result<void> {
        for (uint32_t number = thread; number < kKeysOfRound; number += kThreads) {
          const std::string path = fmt::format("{}/{}", kBenchBucket, key_of_round(round, number));
          TRY_VOID(require_success_status(
              connection.ask({.method = "PUT", .path = path, .body = content}), path));
        }
        return {};
      }));
  return {};
}

Result<void> delete_keys(S3Connection& connection, uint32_t round) {
  for (uint32_t first = 0; first < kKeysOfRound; first += kKeysOfRequest) {
    std::vector<std::string> keys;
    keys.reserve(kKeysOfRequest);
    for (uint32_t number = first; number < first + kKeysOfRequest; ++number)
      keys.push_back(key_of_round(round, number));
    TRY_VOID(delete_objects(connection, std::string(kBenchBucket), keys));
  }
  return {};
}

void report_keys(S3Stores& stores, std::string_view operation, uint64_t keys,
                 const std::vector<double>& seconds) {
  const double rate = static_cast<double>(keys) / seconds.front();
  stores.report(
      {{"operation", operation}, {"threads", 1}, {"keys_per_s", rate}},
      fmt::format("{} of {} keys a request: {:.0f} keys/s", operation, kKeysOfRequest, rate),
      seconds);
}

}  // namespace

uint64_t count_elements(std::string_view xml, std::string_view start_tag) {
  uint64_t count = 0;
  for (size_t at = xml.find(start_tag); at != std::string_view::npos;
       at = xml.find(start_tag, at + 1))
    ++count;
  return count;
}

std::string text_after_tag(std::string_view xml, std::string_view start_tag) {
  const size_t at = xml.find(start_tag);
  if (at == std::string_view::npos) return {};
  xml.remove_prefix(at + start_tag.size());
  return std::string(xml.substr(0, xml.find('<')));
}

Result<void> delete_objects(S3Connection& connection, const std::string& bucket,
                            const std::vector<std::string>& keys) {
  std::string xml = "<Delete>";
  for (const std::string& key : keys) xml += fmt::format("<Object><Key>{}</Key></Object>", key);
  xml += "</Delete>";
  nodes::S3Request request{.method = "POST", .path = bucket, .query = {{"delete", ""}}};
  request.headers.add("content-md5", s3::to_base64(s3::Digest::of(s3::Algorithm::kMd5, xml)));
  request.body = Buffer::take(std::move(xml));
  TRY(answer, require_success_status(connection.ask(request), bucket));
  if (const uint64_t deleted = count_elements(answer.body, "<Deleted>"); deleted != keys.size())
    return fail(Code::kCorrupt, "{} of {} keys were deleted; the first error is {}: {}", deleted,
                keys.size(), text_after_tag(answer.body, "<Code>"),
                text_after_tag(answer.body, "<Message>"));
  return {};
}

Result<double> list_all_keys(S3Stores& stores, const nodes::S3Endpoint& store,
                             const std::string& prefix, uint64_t keys) {
  return stores.in_threads(store, 1, [&](S3Connection& connection, uint32_t) -> Result<void> {
    uint64_t listed = 0;
    for (std::string token;;) {
      nodes::S3Request request{.path = std::string(kBenchBucket),
                               .query = {{"list-type", "2"}, {"prefix", prefix}}};
      if (!token.empty()) request.query.emplace_back("continuation-token", token);
      TRY(answer, require_success_status(connection.ask(request), kBenchBucket));
      listed += count_elements(answer.body, "<Contents>");
      token = text_after_tag(answer.body, "<NextContinuationToken>");
      if (token.empty() || listed > keys) break;
    }
    if (listed == keys) return {};
    return fail(Code::kCorrupt, "{} keys were listed below {}, not {}", listed, prefix, keys);
  });
}

Result<void> measure_keys(S3Stores& stores) {
  TRY(listing,
      stores.take_turns([&](const nodes::S3Endpoint& store, uint32_t round) -> Result<double> {
        TRY_VOID(store_keys(stores, store, round));
        double seconds = 0;
        for (uint32_t i = 0; i < kListingsOfRound; ++i) {
          TRY(once, list_all_keys(stores, store, prefix_of_round(round), kKeysOfRound));
          seconds += once;
        }
        return seconds;
      }));
  report_keys(stores, "listing", uint64_t{kKeysOfRound} * kListingsOfRound, listing);
  TRY(deletion,
      stores.take_turns([&](const nodes::S3Endpoint& store, uint32_t round) -> Result<double> {
        TRY(seconds, stores.in_threads(store, 1, [&](S3Connection& connection, uint32_t) {
          return delete_keys(connection, round);
        }));
        TRY_VOID(list_all_keys(stores, store, prefix_of_round(round), 0));
        return seconds;
      }));
  report_keys(stores, "deletion", kKeysOfRound, deletion);
  return {};
}

}  // namespace dogfs::tool
