#include "core/s3/policy/policy_keys.h"

#include <algorithm>
#include <array>

#include "core/http/headers.h"

namespace dogfs::s3 {
namespace {

constexpr ConditionKey identity_key(std::string_view name, KeyType type = KeyType::kText) {
  return {.name = name, .type = type, .limits_public = true};
}

constexpr ConditionKey change_key(std::string_view name, KeyType type = KeyType::kText) {
  return {.name = name, .type = type, .scope = KeyScope::kChanges};
}

constexpr auto kConditionKeys = std::to_array<ConditionKey>({
    // Condition keys about the caller, the time and the connection.
    {"aws:currenttime", KeyType::kDate},
    {"aws:epochtime", KeyType::kDate},
    identity_key("aws:principalaccount"),
    identity_key("aws:principalarn"),
    {"aws:principalisawsservice", KeyType::kBool},
    {"aws:principaltype"},
    {"aws:referer"},
    {"aws:resourceaccount"},
    {"aws:securetransport", KeyType::kBool},
    identity_key("aws:sourceip", KeyType::kAddress),
    {"aws:useragent"},
    identity_key("aws:userid"),
    {"aws:username"},
    {"aws:viaawsservice", KeyType::kBool},
    {"s3:resourceaccount"},
    // Condition keys about the request's signature.
    {"s3:authtype"},
    {"s3:signatureage", KeyType::kNumber},
    {"s3:signatureversion"},
    {"s3:x-amz-content-sha256"},
    // Condition keys about the operation's parameters and headers.
    {"s3:delimiter", KeyType::kText, KeyScope::kListings},
    {"s3:max-keys", KeyType::kNumber, KeyScope::kListings},
    {"s3:prefix", KeyType::kText, KeyScope::kListings},
    {kExistingTagKey, KeyType::kText, KeyScope::kObjects},
    {"s3:versionid", KeyType::kText, KeyScope::kObjects},
    change_key("s3:if-match"),
    change_key("s3:if-none-match"),
    change_key("s3:locationconstraint"),
    change_key("s3:object-lock-legal-hold"),
    change_key("s3:object-lock-mode"),
    change_key("s3:object-lock-remaining-retention-days", KeyType::kNumber),
    change_key("s3:object-lock-retain-until-date", KeyType::kDate),
    change_key("s3:objectcreationoperation", KeyType::kBool),
    change_key("s3:requestobjecttag/"),
    change_key("s3:requestobjecttagkeys", KeyType::kTexts),
    change_key("s3:x-amz-acl"),
    change_key("s3:x-amz-copy-source"),
    change_key("s3:x-amz-grant-full-control"),
    change_key("s3:x-amz-grant-read"),
    change_key("s3:x-amz-grant-read-acp"),
    change_key("s3:x-amz-grant-write"),
    change_key("s3:x-amz-grant-write-acp"),
    change_key("s3:x-amz-metadata-directive"),
    change_key("s3:x-amz-object-ownership"),
    change_key("s3:x-amz-server-side-encryption"),
    change_key("s3:x-amz-server-side-encryption-aws-kms-key-id"),
    change_key("s3:x-amz-server-side-encryption-customer-algorithm"),
    change_key("s3:x-amz-storage-class"),
    change_key("s3:x-amz-website-redirect-location"),
    // Always absent: no request comes with a second factor, or from a service, a VPC, an
    // organisation or an access point of AWS.
    {"aws:multifactorauthage", KeyType::kNumber},
    {"aws:multifactorauthpresent", KeyType::kBool},
    identity_key("aws:principalorgid"),
    identity_key("aws:sourceaccount"),
    identity_key("aws:sourcearn"),
    identity_key("aws:sourceowner"),
    identity_key("aws:sourcevpc"),
    identity_key("aws:sourcevpce"),
    identity_key("s3:dataaccesspointaccount"),
    identity_key("s3:dataaccesspointarn"),
});

}  // namespace

std::span<const ConditionKey> condition_keys() { return kConditionKeys; }

std::string policy_key(std::string_view spelled) {
  const size_t slash = std::min(spelled.find('/'), spelled.size());
  return http::lower_case(spelled.substr(0, slash)) + std::string(spelled.substr(slash));
}

const ConditionKey* find_condition_key(std::string_view key) {
  const size_t slash = key.find('/');
  if (slash != key.npos && (slash + 1 == key.size() || key.contains("${"))) return nullptr;
  const std::string_view name = slash == key.npos ? key : key.substr(0, slash + 1);
  const auto* const row = std::ranges::find(kConditionKeys, name, &ConditionKey::name);
  return row == kConditionKeys.end() ? nullptr : row;
}

}  // namespace dogfs::s3
