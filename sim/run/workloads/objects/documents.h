#pragma once
// Formats the S3 model's settings as request bodies: access policies in JSON, the others in XML.
// Shares no code with the gateway under test. Pure.

#include <string>

#include "sim/check/s3/request.h"

namespace dogfs::sim {

// Formats an access policy as JSON, without principals if `of_user`. `bucket` may have wildcards.
std::string policy_document(const model::Policy& policy, std::string_view bucket, bool of_user);
std::string lifecycle_document(const model::Lifecycle& lifecycle);
std::string ownership_document(bool enforced);
std::string public_access_document(bool blocks_acls);
std::string completion_document(const std::vector<model::NamedPart>& parts);
std::string deletion_document(const std::vector<model::Request>& deletes);

// Returns "<name>text</name>"; the text is not escaped.
std::string xml_element(std::string_view name, std::string_view text);

}  // namespace dogfs::sim
