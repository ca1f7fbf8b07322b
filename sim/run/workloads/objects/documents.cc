#include "sim/run/workloads/objects/documents.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/s3/xml.h"

namespace dogfs::sim {
namespace {

std::string condition_key(model::ConditionKey key) {
  switch (key) {
    case model::ConditionKey::kExistingTag:
      return fmt::format("s3:ExistingObjectTag/{}", model::kTagName);
    case model::ConditionKey::kRequestTag:
      return fmt::format("s3:RequestObjectTag/{}", model::kTagName);
    case model::ConditionKey::kListPrefix: return "s3:prefix";
    case model::ConditionKey::kUserName: return "aws:username";
    case model::ConditionKey::kNone: break;
  }
  return {};
}

std::string statement_text(const model::Statement& statement, std::string_view bucket,
                           bool of_user) {
  std::string text = fmt::format(R"({{"Effect":"{0}","Action":["{1}"],)"
                                 R"("Resource":["arn:aws:s3:::{2}","arn:aws:s3:::{2}/{3}*"])",
                                 statement.deny ? "Deny" : "Allow",
                                 fmt::join(statement.actions, R"(",")"), bucket, statement.prefix);
  if (statement.principal)
    text += fmt::format(R"(,"Principal":{{"AWS":"arn:aws:iam:::user/{}"}})",
                        name_of(*statement.principal));
  else if (!of_user)
    text += R"(,"Principal":"*")";
  if (statement.condition != model::ConditionKey::kNone)
    text += fmt::format(R"(,"Condition":{{"String{}Equals":{{"{}":"{}"}}}})",
                        statement.negated ? "Not" : "", condition_key(statement.condition),
                        statement.value);
  return text + '}';
}

// Returns an XML element that holds `count`, or "" if the count is 0.
std::string count_element(std::string_view name, uint32_t count) {
  return count == 0 ? "" : xml_element(name, std::to_string(count));
}

std::string rule_text(const model::Rule& rule) {
  std::string filter = xml_element("Prefix", rule.prefix);
  if (!rule.tag.empty())
    filter = xml_element("And", filter + xml_element("Tag", xml_element("Key", model::kTagName) +
                                                                xml_element("Value", rule.tag)));
  std::string text = xml_element("Filter", filter) + xml_element("Status", "Enabled");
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
  std::vector<std::string> statements;
  for (const model::Statement& statement : policy)
    statements.push_back(statement_text(statement, bucket, of_user));
  return fmt::format(R"({{"Version":"2012-10-17","Statement":[{}]}})", fmt::join(statements, ","));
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
