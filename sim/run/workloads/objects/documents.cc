#include "sim/run/workloads/objects/documents.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/s3/xml.h"

namespace dogfs::sim {
namespace {

// A list of one text is written as that text.
nlohmann::json policy_list(const std::vector<std::string>& texts) {
  return texts.size() == 1 ? nlohmann::json(texts.front()) : nlohmann::json(texts);
}

nlohmann::json statement_json(const model::Statement& statement, std::string_view bucket,
                              bool of_user) {
  std::vector<std::string> resources;
  if (!statement.not_prefixes) resources.push_back(fmt::format("arn:aws:s3:::{}", bucket));
  for (const std::string& prefix : statement.prefixes)
    resources.push_back(fmt::format("arn:aws:s3:::{}/{}*", bucket, prefix));
  std::vector<std::string> users;
  users.reserve(statement.principals.size());
  for (const model::Requester who : statement.principals)
    users.push_back(fmt::format("arn:aws:iam:::user/{}", name_of(who)));
  nlohmann::json json{{"Effect", statement.deny ? "Deny" : "Allow"}};
  json[statement.not_actions ? "NotAction" : "Action"] = policy_list(statement.actions);
  json[statement.not_prefixes ? "NotResource" : "Resource"] = policy_list(resources);
  if (!users.empty())
    json[statement.not_principals ? "NotPrincipal" : "Principal"]["AWS"] = policy_list(users);
  else if (!of_user)
    json["Principal"] = "*";
  for (const model::Condition& condition : statement.conditions)
    json["Condition"][condition.operator_name()][name_of(condition.key)] =
        policy_list(condition.values);
  return json;
}

// Returns an XML element that holds `count`, or "" if the count is 0.
std::string count_element(std::string_view name, uint32_t count) {
  return count == 0 ? "" : xml_element(name, std::to_string(count));
}

std::string filter_text(const model::Rule& rule) {
  const auto tag = [](std::string_view name, std::string_view value) {
    return xml_element("Tag", xml_element("Key", name) + xml_element("Value", value));
  };
  std::vector<std::string> parts;
  if (!rule.prefix.empty()) parts.push_back(xml_element("Prefix", rule.prefix));
  if (!rule.tag.empty()) parts.push_back(tag(model::kTagName, rule.tag));
  if (rule.needs_second_tag) parts.push_back(tag("shape", "round"));
  if (rule.larger_than)
    parts.push_back(xml_element("ObjectSizeGreaterThan", std::to_string(*rule.larger_than)));
  if (rule.smaller_than)
    parts.push_back(xml_element("ObjectSizeLessThan", std::to_string(*rule.smaller_than)));
  const std::string all = fmt::format("{}", fmt::join(parts, ""));
  return xml_element("Filter", parts.size() > 1 ? xml_element("And", all) : all);
}

std::string rule_text(const model::Rule& rule) {
  std::string text =
      filter_text(rule) + xml_element("Status", rule.disabled ? "Disabled" : "Enabled");
  if (rule.days > 0) text += xml_element("Expiration", count_element("Days", rule.days));
  if (rule.lone_markers)
    text += xml_element("Expiration", xml_element("ExpiredObjectDeleteMarker", "true"));
  if (rule.noncurrent_days > 0)
    text += xml_element("NoncurrentVersionExpiration",
                        count_element("NoncurrentDays", rule.noncurrent_days) +
                            count_element("NewerNoncurrentVersions", rule.newer_versions_kept));
  if (rule.upload_days > 0)
    text += xml_element("AbortIncompleteMultipartUpload",
                        count_element("DaysAfterInitiation", rule.upload_days));
  return xml_element("Rule", text);
}

}  // namespace

std::string xml_element(std::string_view name, std::string_view text) {
  return fmt::format("<{0}>{1}</{0}>", name, text);
}

std::string policy_document(const model::Policy& policy, std::string_view bucket, bool of_user) {
  nlohmann::json json{{"Version", "2012-10-17"}};
  for (const model::Statement& statement : policy)
    json["Statement"].push_back(statement_json(statement, bucket, of_user));
  return json.dump();
}

std::string lifecycle_document(const model::Lifecycle& lifecycle) {
  std::string rules;
  for (const model::Rule& rule : lifecycle) rules += rule_text(rule);
  return xml_element("LifecycleConfiguration", rules);
}

std::string ownership_document(bool enforced) {
  const std::string_view ownership = enforced ? "BucketOwnerEnforced" : "ObjectWriter";
  return xml_element("OwnershipControls",
                     xml_element("Rule", xml_element("ObjectOwnership", ownership)));
}

std::string public_access_document(bool blocks_acls) {
  const std::string_view flag = blocks_acls ? "true" : "false";
  return xml_element("PublicAccessBlockConfiguration",
                     xml_element("BlockPublicAcls", flag) + xml_element("IgnorePublicAcls", flag));
}

std::string completion_document(const std::vector<model::NamedPart>& parts) {
  std::string text;
  for (const model::NamedPart& part : parts)
    text += xml_element(
        "Part", count_element("PartNumber", part.number) +
                    xml_element("ETag", (part.keyed_etag.empty() ? part.etag : part.keyed_etag)) +
                    (part.crc32.empty() ? "" : xml_element("ChecksumCRC32", part.crc32)));
  return xml_element("CompleteMultipartUpload", text);
}

std::string deletion_document(const std::vector<model::Request>& deletes) {
  std::string text;
  for (const model::Request& request : deletes)
    text +=
        xml_element("Object", xml_element("Key", s3::xml_escaped(request.key)) +
                                  (request.id.empty() ? "" : xml_element("VersionId", request.id)));
  return xml_element("Delete", text);
}

}  // namespace dogfs::sim
