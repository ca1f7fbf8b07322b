#include "sim/run/object_load.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/env/nursery.h"
#include "core/s3/digest.h"
#include "nodes/gateway/gateway.h"
#include "sim/check/content.h"
#include "sim/run/cluster.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr uint16_t kGatewayPort = 9000;
constexpr Duration kAnswerWithin = 30s;
constexpr Duration kObjectPause = 200ms;
constexpr uint64_t kAnswerMax = 16 << 20;
constexpr uint64_t kPartBytes = 5 << 20;  // the least that the API allows
// The bytes of a write begin with its number, so that a read tells which it saw.
constexpr size_t kNumberDigits = 16;

std::string object_bytes(uint64_t number, uint64_t size) {
  std::string out = fmt::format("{:016x}", number);
  out += make_bytes(size, number).text();
  return out;
}

uint64_t number_in(std::string_view bytes) {
  uint64_t number = 0;
  const std::string_view digits = bytes.substr(0, kNumberDigits);
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

std::string md5(std::string_view bytes) { return s3::Digest::of(s3::Algorithm::kMd5, bytes); }

std::string element(std::string_view xml, std::string_view name) {
  const std::string open = fmt::format("<{}>", name);
  const size_t begin = xml.find(open);
  if (begin == xml.npos) return {};
  const size_t end = xml.find(fmt::format("</{}>", name), begin);
  return std::string(xml.substr(begin + open.size(), end - begin - open.size()));
}

}  // namespace

ObjectLoad::ObjectLoad(World& world, Cluster& cluster, const Objects& load)
    : world_(world), cluster_(cluster), load_(load), sizes_(1), over_(load.clients) {
  if (load.clients == 0) return;
  for (uint32_t i = 1; i <= load.gateways; ++i) {
    gateways_.push_back(&cluster.add_client());
    gateways_.back()->set_main([this, i](Env& env) { return gateway_main(env, i); });
  }
  for (uint32_t i = 1; i <= load.clients; ++i) {
    clients_.push_back(&cluster.add_client());
    clients_.back()->set_main([this, i](Env& env) { return client_main(env, i); });
  }
  checker_ = &world.add_host("object-checker", {});
  checker_->set_main([this](Env& env) { return checker_main(env); });
}

void ObjectLoad::start() {
  running_ = load_.clients;
  for (Host* host : gateways_)
    if (!host->up()) host->boot();
  for (Host* host : clients_)
    if (!host->up()) host->boot();
}

void ObjectLoad::verify() {
  if (checker_ == nullptr)
    verified_ = true;
  else
    checker_->boot();
}

// Keys of which some are in each other's way, were they paths.
std::string ObjectLoad::key(uint64_t number) const {
  constexpr std::string_view kKeys[] = {"a", "a/b", "a/b/c", "a-b", "a//b", "d/e", "d/../e", "f"};
  const uint64_t round = number / std::size(kKeys);
  return std::string(kKeys[number % std::size(kKeys)]) + (round == 0 ? "" : std::to_string(round));
}

nodes::S3Endpoint ObjectLoad::gateway(uint64_t number) const {
  return {.address = {gateways_[number % gateways_.size()]->name(), kGatewayPort},
          .key = {.id = "root", .secret = "secret"}};
}

Task<> ObjectLoad::gateway_main(Env& env, uint32_t number) {
  nodes::GatewayOptions options;
  options.listen = {gateways_[number - 1]->name(), kGatewayPort};
  options.client = cluster_.client_options();
  options.s3.keys = {gateway(0).key};
  nodes::Gateway gateway(env, std::move(options));
  (void)co_await gateway.run();
}

Task<> ObjectLoad::client_main(Env& env, uint32_t number) {
  co_await run_client(env, number);
  if (!over_[number - 1]) --running_;
  over_[number - 1] = true;
}

Task<> ObjectLoad::run_client(Env& env, uint32_t number) {
  Random random = env.random().fork("objects", number);
  nodes::S3Client client(env, gateway(number), kAnswerWithin, kAnswerMax);
  while (!stopping_ && world_.now() < Instant(load_.until)) {
    const std::string name = key(random.below(load_.keys));
    const uint64_t act = random.below(21);
    if (act == 20)
      co_await ask_unknown(client, name, random.next());
    else if (act < 7)
      co_await write(client, name, random.below(load_.size_max), random.chance(1, 3));
    else if (act < 10)
      co_await remove(client, name);
    else if (act < 18)
      co_await read(client, name);
    else if (act < 19 || !load_.parts)
      co_await list(client);
    else
      co_await upload_parts(client, name);
    co_await env.sleep(Duration(
        static_cast<int64_t>(random.below(2 * static_cast<uint64_t>(load_.think.count()) + 1))));
  }
}

size_t ObjectLoad::begin(ObjectAct act, std::string key, uint64_t content) {
  history_.requests.push_back(
      {.act = act, .key = std::move(key), .content = content, .began = world_.now()});
  return history_.requests.size() - 1;
}

// An answer of the kind "try again" says nothing of what became of the request.
void ObjectLoad::end_write(size_t number, const Result<nodes::S3Answer>& answer) {
  constexpr int kPreconditionFailed = 412;
  ObjectRequest& request = history_.requests[number];
  if (!answer || (!answer->good() && answer->status != kPreconditionFailed)) return;
  request.ended = world_.now();
  request.open = false;
  request.refused = !answer->good();
}

Task<> ObjectLoad::write(nodes::S3Client& client, std::string key, uint64_t size, bool if_absent) {
  const uint64_t content = sizes_.size();
  sizes_.push_back(kNumberDigits + size);
  const size_t request = begin(if_absent ? ObjectAct::kPutIfAbsent : ObjectAct::kPut, key, content);
  nodes::S3Request put{.method = "PUT", .path = fmt::format("{}/{}", kBucket, key)};
  if (if_absent) put.headers.add("if-none-match", "*");
  put.body = Buffer::take(object_bytes(content, size));
  writes_.emplace(s3::to_hex(md5(put.body.text())), content);
  end_write(request, co_await client.ask(std::move(put)));
}

// Two parts; one that is not completed leaves nothing but its parts.
Task<> ObjectLoad::upload_parts(nodes::S3Client& client, std::string key) {
  const std::string path = fmt::format("{}/{}", kBucket, key);
  const auto begun =
      co_await client.ask({.method = "POST", .path = path, .query = {{"uploads", ""}}});
  if (!begun || !begun->good()) co_return;
  const std::string id = element(begun->body, "UploadId");
  const uint64_t content = sizes_.size();
  sizes_.push_back(kNumberDigits + kPartBytes + 1);
  const Buffer all = Buffer::take(object_bytes(content, kPartBytes + 1));
  const std::string sums =
      md5(all.text().substr(0, kPartBytes)) + md5(all.text().substr(kPartBytes));
  writes_.emplace(s3::to_hex(md5(sums)) + "-2", content);
  std::string parts;
  for (const int number : {1, 2}) {
    const size_t from = number == 1 ? 0 : kPartBytes;
    const auto put = co_await client.ask(
        {.method = "PUT",
         .path = path,
         .query = {{"partNumber", std::to_string(number)}, {"uploadId", id}},
         .body = all.slice(from, number == 1 ? kPartBytes : all.size() - kPartBytes)});
    if (!put || !put->good()) co_return;
    parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                         put->headers.get("etag"));
  }
  const size_t request = begin(ObjectAct::kPut, key, content);
  end_write(request,
            co_await client.ask({.method = "POST",
                                 .path = path,
                                 .query = {{"uploadId", id}},
                                 .body = Buffer::take(fmt::format("<CompleteMultipartUpload>{}</"
                                                                  "CompleteMultipartUpload>",
                                                                  parts))}));
}

Task<> ObjectLoad::remove(nodes::S3Client& client, std::string key) {
  const size_t request = begin(ObjectAct::kRemove, key, 0);
  end_write(request,
            co_await client.ask({.method = "DELETE", .path = fmt::format("{}/{}", kBucket, key)}));
}

// It must change nothing, so the history has no request for it: if it runs as a plain PUT or
// DELETE, later reads see bytes of no write, or miss the object.
Task<> ObjectLoad::ask_unknown(nodes::S3Client& client, std::string key, uint64_t choice) {
  struct Unknown {
    std::string_view method;
    std::string_view parameter;
    std::string_view header;
  };
  constexpr std::array kUnknown = {Unknown{"PUT", "annotation", ""},
                                   Unknown{"DELETE", "annotation", ""},
                                   Unknown{"PUT", "renameObject", "x-amz-rename-source"},
                                   Unknown{"PUT", "partNumber", ""},
                                   Unknown{"DELETE", "notInventedYet", ""},
                                   Unknown{"PUT", "", "x-amz-write-offset-bytes"},
                                   Unknown{"DELETE", "", "x-amz-if-not-invented-yet"}};
  const Unknown unknown = kUnknown[choice % kUnknown.size()];
  nodes::S3Request request{.method = std::string(unknown.method),
                           .path = fmt::format("{}/{}", kBucket, key)};
  if (!unknown.parameter.empty()) request.query.emplace_back(unknown.parameter, "");
  if (!unknown.header.empty()) request.headers.add(unknown.header, "1");
  if (unknown.method == "PUT") request.body = Buffer::take(std::string("of an unknown operation"));
  (void)co_await client.ask(std::move(request));
}

// False: no answer that says anything.
Task<bool> ObjectLoad::read(nodes::S3Client& client, std::string key) {
  constexpr int kNotFound = 404;
  const size_t request = begin(ObjectAct::kGet, key, 0);
  const auto answer = co_await client.ask({.path = fmt::format("{}/{}", kBucket, key)});
  if (!answer || (!answer->good() && answer->status != kNotFound)) co_return false;
  ObjectRequest& told = history_.requests[request];
  told.ended = world_.now();
  told.open = false;
  if (!answer->good()) co_return true;
  told.content = number_in(answer->body);
  const bool known = told.content > 0 && told.content < sizes_.size();
  if (!known || answer->body != object_bytes(told.content, sizes_[told.content] - kNumberDigits))
    history_.wrong.push_back(fmt::format("the object {} has {} bytes that no write stored as one",
                                         key, answer->body.size()));
  co_return true;
}

// What a listing says of each key is as good as a read of it: its tag names the write.
Task<> ObjectLoad::list(nodes::S3Client& client) {
  const Instant began = world_.now();
  const auto answer = co_await client.ask(
      {.path = kBucket, .query = {{"list-type", "2"}, {"encoding-type", "url"}}});
  if (!answer || !answer->good()) co_return;
  std::map<std::string, uint64_t> seen;
  std::string last;
  for (size_t at = answer->body.find("<Key>"); at != std::string::npos;
       at = answer->body.find("<Key>", at + 1)) {
    const std::string_view rest = std::string_view(answer->body).substr(at);
    const std::string name = http::percent_decode(element(rest, "Key")).value_or("");
    // Quotes are written as "&quot;".
    std::string tag = element(rest, "ETag");
    const size_t from = tag.find(';') + 1;
    tag = tag.substr(from, tag.rfind('&') - from);
    if (name <= last)
      history_.wrong.push_back(fmt::format("a listing has the key {} behind {}", name, last));
    last = name;
    const auto write = writes_.find(tag);
    if (write == writes_.end())
      history_.wrong.push_back(
          fmt::format("a listing gives {} the tag {}, of no write", name, tag));
    else
      seen.emplace(name, write->second);
  }
  for (uint64_t i = 0; i < load_.keys; ++i) {
    const size_t number = begin(ObjectAct::kList, key(i), seen[key(i)]);
    history_.requests[number].began = began;
    history_.requests[number].ended = world_.now();
    history_.requests[number].open = false;
  }
}

Task<> ObjectLoad::checker_main(Env& env) {
  nodes::S3Client client(env, gateway(0), kAnswerWithin, kAnswerMax);
  for (uint64_t i = 0; i < load_.keys; ++i)
    while (!co_await read(client, key(i))) co_await env.sleep(kObjectPause);
  verified_ = true;
}

}  // namespace dogfs::sim
