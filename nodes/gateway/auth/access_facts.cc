#include "nodes/gateway/auth/access_facts.h"

#include "core/http/date.h"
#include "nodes/gateway/objects/object_labels.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kExistingTag = "s3:existingobjecttag/";
constexpr std::string_view kRequestTag = "s3:requestobjecttag/";
constexpr std::string_view kRequestTagNames = "s3:requestobjecttagkeys";
constexpr std::string_view kHeaderKey = "s3:x-amz-";

std::vector<std::string> one_value(std::optional<std::string_view> text) {
  if (!text) return {};
  return {std::string(*text)};
}

std::string resource_of(const AccessQuestion& asked) {
  return fmt::format("arn:aws:s3:::{}{}{}", asked.bucket, asked.key.empty() ? "" : "/", asked.key);
}

}  // namespace

AccessFacts::AccessFacts(const Caller& caller, const AccessQuestion& asked,
                         const metadata::Attributes* file, WallTime now)
    : caller_(caller),
      asked_(asked),
      file_(file),
      now_(now),
      question_{.action = asked.action,
                .resource = resource_of(asked),
                .user = caller.name,
                .user_id = caller.id,
                .facts = [this](std::string_view key) { return find(key); }} {}

AccessFacts::Values AccessFacts::find(std::string_view key) const {
  Values out = of_caller(key);
  if (out.empty()) out = of_tags(key);
  if (key == "s3:prefix" || key == "s3:delimiter" || key == "s3:max-keys")
    return one_value(http::find(asked_.query, key.substr(3)));
  return out.empty() && asked_.request != nullptr ? of_request(key) : out;
}

AccessFacts::Values AccessFacts::of_caller(std::string_view key) const {
  constexpr int64_t kSecond = 1'000'000'000;
  const int64_t seconds = now_.nanoseconds / kSecond;
  if (key == "aws:currenttime") return {http::iso_date(seconds)};
  if (key == "aws:epochtime") return {std::to_string(seconds)};
  if (key == "aws:principaltype") return {caller_.anonymous() ? "Anonymous" : "User"};
  if (caller_.anonymous()) return {};
  if (key == "aws:username") return {caller_.name};
  if (key == "aws:userid") return {caller_.id};
  if (key == "aws:principalarn") return {fmt::format("arn:aws:iam:::user/{}", caller_.name)};
  return {};
}

AccessFacts::Values AccessFacts::of_tags(std::string_view key) const {
  Values out;
  if (key.starts_with(kExistingTag) && file_ != nullptr)
    return one_value(find_label(file_->inode.labels, metadata::LabelKind::kTag,
                                key.substr(kExistingTag.size())));
  const bool of_request = key.starts_with(kRequestTag) || key == kRequestTagNames;
  if (!of_request || asked_.request == nullptr) return out;
  const auto tags = http::parse_query(asked_.request->headers.get("x-amz-tagging"));
  for (const auto& [name, value] : tags.value_or(http::Query())) {
    if (key == kRequestTagNames) out.push_back(name);
    if (key != kRequestTagNames && name == key.substr(kRequestTag.size())) out.push_back(value);
  }
  return out;
}

// What a proxy says of others' addresses is not believed.
AccessFacts::Values AccessFacts::of_request(std::string_view key) const {
  const HttpRequest& request = *asked_.request;
  if (key == "aws:sourceip") return {request.peer.host};
  if (key == "aws:securetransport") return {request.secure ? "true" : "false"};
  if (key == "aws:useragent") return one_value(request.headers.find("user-agent"));
  if (key == "aws:referer") return one_value(request.headers.find("referer"));
  if (key == "s3:versionid") return one_value(http::find(asked_.query, "versionId"));
  if (!key.starts_with(kHeaderKey)) return {};
  const auto value = request.headers.find(key.substr(3));
  if (!value || key != "s3:x-amz-copy-source") return one_value(value);
  const std::string source = http::percent_decode(*value).value_or(std::string(*value));
  return {source.starts_with('/') ? source.substr(1) : source};
}

}  // namespace dogfs::nodes
