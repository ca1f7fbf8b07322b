#pragma once
// The settings of the model as the documents that S3 takes: access policies in JSON, the others in
// XML. They are written here, and not with the code of the gateway. Pure.

#include <string>

#include "sim/check/s3/request.h"

namespace dogfs::sim {

// `bucket` may have wildcards. A user's policy has no principals.
std::string policy_document(const model::Policy& policy, std::string_view bucket, bool of_user);
std::string lifecycle_document(const model::Lifecycle& lifecycle);
std::string ownership_document(bool enforced);
std::string public_access_document(bool blocks_acls);
std::string completion_document(const std::vector<model::NamedPart>& parts);
std::string deletion_document(const std::vector<model::Request>& deletes);

// Returns "<name>text</name>"; the text is not escaped.
std::string xml_element(std::string_view name, std::string_view text);

}  // namespace dogfs::sim
