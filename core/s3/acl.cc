#include "core/s3/acl.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include <pugixml.hpp>

#include "core/base/error.h"

namespace dogfs::s3 {
namespace {

constexpr std::string_view kAllUsers = "http://acs.amazonaws.com/groups/global/AllUsers";
constexpr std::string_view kAuthenticatedUsers =
    "http://acs.amazonaws.com/groups/global/AuthenticatedUsers";
constexpr std::string_view kGrantHeader = "x-amz-grant-";

struct PermissionName {
  Permission permission;
  std::string_view name;    // the permission's name in XML
  std::string_view header;  // the suffix after x-amz-grant-
};
constexpr std::array kPermissions = {
    PermissionName{Permission::kRead, "READ", "read"},
    PermissionName{Permission::kWrite, "WRITE", "write"},
    PermissionName{Permission::kReadAcp, "READ_ACP", "read-acp"},
    PermissionName{Permission::kWriteAcp, "WRITE_ACP", "write-acp"},
    PermissionName{Permission::kFullControl, "FULL_CONTROL", "full-control"}};

std::string_view permission_name(Permission permission) {
  return kPermissions[static_cast<size_t>(permission)].name;
}

std::optional<Permission> parse_permission(std::string_view name) {
  const auto* const row = std::ranges::find(kPermissions, name, &PermissionName::name);
  if (row == kPermissions.end()) return std::nullopt;
  return row->permission;
}

std::unexpected<Error> malformed_acl(std::string_view why) {
  return refuse(ErrorCode::kMalformedAclError,
                "The XML you provided was not well-formed or did not validate against our "
                "published schema: {}",
                why);
}

// The name of an element without its namespace prefix.
std::string_view acl_local_name(const pugi::xml_node& node) {
  const std::string_view full = node.name();
  return full.substr(full.find(':') + 1);
}

// An empty node if there is no such child.
pugi::xml_node acl_child(const pugi::xml_node& node, std::string_view name) {
  for (const pugi::xml_node& child : node.children())
    if (acl_local_name(child) == name) return child;
  return {};
}

Result<Grant> grant_to_group(std::string_view uri, Permission permission) {
  if (uri == kAllUsers) return Grant{std::string(kEverybody), permission};
  if (uri == kAuthenticatedUsers) return Grant{std::string(kEveryUser), permission};
  return refuse(ErrorCode::kInvalidArgument, "Invalid group uri: {}", uri);
}

// Refuses "*" and "+" as user ids, because internally they stand for S3's groups.
Result<Grant> grant_to_user(std::string grantee, Permission permission, bool by_mail) {
  if (grantee == kEverybody || grantee == kEveryUser)
    return refuse(ErrorCode::kInvalidArgument, "Invalid id: there is no user {}", grantee);
  return Grant{std::move(grantee), permission, by_mail};
}

Result<Grant> read_grant(const pugi::xml_node& node) {
  const auto permission = parse_permission(acl_child(node, "Permission").text().as_string());
  const pugi::xml_node grantee = acl_child(node, "Grantee");
  if (!permission || !grantee) return malformed_acl("a grant needs a Grantee and a Permission");
  if (const auto uri = acl_child(grantee, "URI"))
    return grant_to_group(uri.text().get(), *permission);
  if (const auto mail = acl_child(grantee, "EmailAddress"))
    return grant_to_user(mail.text().get(), *permission, true);
  const std::string id = acl_child(grantee, "ID").text().get();
  if (id.empty()) return malformed_acl("a Grantee has an ID, a URI or an EmailAddress");
  return grant_to_user(id, *permission, false);
}

// Parses an x-amz-grant-* value: `id="alice.5f...", uri="http://...", emailAddress="..."`.
Result<> read_grant_header(std::string_view text, Permission permission, Acl& out) {
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    const std::string_view item = http::trimmed(text.substr(0, comma));
    text.remove_prefix(std::min(comma + 1, text.size()));
    const size_t equals = std::min(item.find('='), item.size());
    const std::string kind = http::lower_case(http::trimmed(item.substr(0, equals)));
    std::string value(http::trimmed(item.substr(std::min(equals + 1, item.size()))));
    std::erase(value, '"');
    if (value.empty() || (kind != "id" && kind != "uri" && kind != "emailaddress"))
      return refuse(ErrorCode::kInvalidArgument,
                    "A grant in a header must look like id=..., uri=... or emailAddress=...");
    TRY(grant, kind == "uri" ? grant_to_group(value, permission)
                             : grant_to_user(value, permission, kind == "emailaddress"));
    out.grants.push_back(std::move(grant));
  }
  return {};
}

Result<pugi::xml_node> setting_document(pugi::xml_document& document, std::string_view xml,
                                        std::string_view root) {
  const auto parsed = document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node node = document.document_element();
  if (parsed && std::string_view(node.name()).ends_with(root)) return node;
  return refuse(ErrorCode::kMalformedXml,
                "The XML you provided was not well-formed or did not validate against our "
                "published schema: {} was expected",
                root);
}

}  // namespace

bool Acl::allows(std::string_view id, Permission permission, bool public_too) const {
  if (!id.empty() && id == owner) return true;
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    if (grant.permission != permission && grant.permission != Permission::kFullControl)
      return false;
    if (grant.grantee == kEverybody) return public_too;
    if (grant.grantee == kEveryUser) return public_too && !id.empty();
    return !id.empty() && grant.grantee == id;
  });
}

bool Acl::is_public() const {
  return std::ranges::any_of(grants, [](const Grant& grant) {
    return grant.grantee == kEverybody || grant.grantee == kEveryUser;
  });
}

Acl private_acl(const std::string& owner) {
  return {.owner = owner, .grants = {{owner, Permission::kFullControl}}};
}

bool is_owners_only_acl(std::string_view name) {
  return name == "private" || name == "bucket-owner-read" || name == kOwnerFullControl;
}

Result<Acl> canned_acl(std::string_view name, const std::string& owner,
                       const std::string& bucket_owner) {
  Acl out{.owner = owner, .grants = {}};
  const auto grant = [&](std::string_view grantee, Permission permission) {
    out.grants.push_back({std::string(grantee), permission});
  };
  if (name == "public-read" || name == "public-read-write") grant(kEverybody, Permission::kRead);
  if (name == "public-read-write") grant(kEverybody, Permission::kWrite);
  if (name == "authenticated-read") grant(kEveryUser, Permission::kRead);
  if (name == "bucket-owner-read" && bucket_owner != owner) grant(bucket_owner, Permission::kRead);
  if (name == kOwnerFullControl && bucket_owner != owner)
    grant(bucket_owner, Permission::kFullControl);
  if (out.grants.empty() && !is_owners_only_acl(name))
    return refuse(ErrorCode::kInvalidArgument, "There is no canned ACL {}", name);
  grant(owner, Permission::kFullControl);
  return out;
}

bool is_acl_header(const http::Header& header) {
  return header.name == "x-amz-acl" || header.name.starts_with(kGrantHeader);
}

bool has_acl_headers(const http::Headers& headers) {
  return std::ranges::any_of(headers, is_acl_header);
}

Result<Acl> read_acl_headers(const http::Headers& headers, const std::string& owner,
                             const std::string& bucket_owner) {
  Acl out{.owner = owner, .grants = {}};
  for (const PermissionName& row : kPermissions) {
    const std::string name = fmt::format("{}{}", kGrantHeader, row.header);
    for (const http::Header& header : headers)
      if (header.name == name) TRY_VOID(read_grant_header(header.value, row.permission, out));
  }
  if (out.grants.size() > kGrantsMax)
    return refuse(ErrorCode::kInvalidArgument, "An ACL has at most {} grants", kGrantsMax);
  const auto canned = headers.find("x-amz-acl");
  if (std::ranges::count(headers, "x-amz-acl", &http::Header::name) > 1)
    return refuse(ErrorCode::kInvalidArgument, "A request can name only one canned ACL");
  if (canned && !out.grants.empty())
    return refuse(ErrorCode::kInvalidRequest,
                  "Specifying both Canned ACLs and Header Grants is not allowed");
  if (!out.grants.empty()) return out;
  return canned_acl(canned.value_or("private"), owner, bucket_owner);
}

Result<Acl> read_acl(std::string_view xml) {
  pugi::xml_document document;
  const auto parsed = document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node root = document.document_element();
  const pugi::xml_node list = acl_child(root, "AccessControlList");
  if (!parsed || !std::string_view(root.name()).ends_with("AccessControlPolicy"))
    return malformed_acl("AccessControlPolicy was expected");
  Acl out{.owner = acl_child(acl_child(root, "Owner"), "ID").text().get(), .grants = {}};
  for (const pugi::xml_node& node : list.children()) {
    TRY(grant, read_grant(node));
    out.grants.push_back(std::move(grant));
  }
  if (out.grants.size() > kGrantsMax) return malformed_acl("it has more than 100 grants");
  return out;
}

// Lists the grants to groups before the grants to users, as S3 does.
XmlWriter acl_document(const Acl& acl) {
  const auto is_group = [](const Grant& grant) {
    return grant.grantee == kEverybody || grant.grantee == kEveryUser;
  };
  std::vector<Grant> grants;
  std::ranges::copy_if(acl.grants, std::back_inserter(grants), is_group);
  std::ranges::copy_if(acl.grants, std::back_inserter(grants), std::not_fn(is_group));
  XmlWriter xml("AccessControlPolicy");
  {
    const auto owner = xml.in("Owner");
    xml.text("ID", acl.owner).text("DisplayName", name_of_id(acl.owner));
  }
  {
    const auto list = xml.in("AccessControlList");
    for (const Grant& grant : grants) {
      constexpr std::string_view kType =
          "xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=";
      const auto element = xml.in("Grant");
      const bool group = is_group(grant);
      {
        const auto grantee =
            xml.in("Grantee", fmt::format("{}\"{}\"", kType, group ? "Group" : "CanonicalUser"));
        if (group)
          xml.text("URI", grant.grantee == kEverybody ? kAllUsers : kAuthenticatedUsers);
        else
          xml.text("ID", grant.grantee).text("DisplayName", name_of_id(grant.grantee));
      }
      xml.text("Permission", permission_name(grant.permission));
    }
  }
  return xml;
}

std::string acl_text(const Acl& acl) {
  std::string out = acl.owner;
  for (const Grant& grant : acl.grants)
    out += fmt::format(" {}={}", permission_name(grant.permission), grant.grantee);
  return out;
}

std::optional<Acl> parse_acl_text(std::string_view text) {
  const auto take = [&] {
    const size_t space = std::min(text.find(' '), text.size());
    const std::string_view word = text.substr(0, space);
    text.remove_prefix(std::min(space + 1, text.size()));
    return word;
  };
  Acl out{.owner = std::string(take()), .grants = {}};
  while (!text.empty()) {
    const std::string_view word = take();
    const size_t equals = std::min(word.find('='), word.size());
    const auto permission = parse_permission(word.substr(0, equals));
    if (!permission || equals == word.size()) return std::nullopt;
    out.grants.push_back({std::string(word.substr(equals + 1)), *permission});
  }
  return out;
}

std::string name_of_id(std::string_view id) { return std::string(id.substr(0, id.rfind('.'))); }

bool is_person_id(std::string_view id) {
  constexpr size_t kDigits = 32;
  return id.starts_with(kPersonPrefix) && id.size() == kPersonPrefix.size() + kDigits &&
         id.find_first_not_of("0123456789abcdef", kPersonPrefix.size()) == id.npos;
}

Result<PublicAccessBlock> read_public_access_block(std::string_view xml) {
  pugi::xml_document document;
  TRY(root, setting_document(document, xml, "PublicAccessBlockConfiguration"));
  PublicAccessBlock out;
  // A mistyped setting must not pass for a block that is switched off.
  for (const pugi::xml_node& node : root.children()) {
    const std::string_view name = acl_local_name(node);
    bool* flag = name == "BlockPublicAcls"         ? &out.block_acls
                 : name == "IgnorePublicAcls"      ? &out.ignore_acls
                 : name == "BlockPublicPolicy"     ? &out.block_policy
                 : name == "RestrictPublicBuckets" ? &out.restrict_buckets
                                                   : nullptr;
    const std::string value = http::lower_case(http::trimmed(node.text().get()));
    if (flag == nullptr || (value != "true" && value != "false"))
      return refuse(ErrorCode::kMalformedXml,
                    "A public access block has BlockPublicAcls, IgnorePublicAcls, "
                    "BlockPublicPolicy and RestrictPublicBuckets, each true or false");
    *flag |= value == "true";
  }
  return out;
}

XmlWriter public_access_block_document(const PublicAccessBlock& block) {
  XmlWriter xml("PublicAccessBlockConfiguration");
  xml.flag("BlockPublicAcls", block.block_acls).flag("IgnorePublicAcls", block.ignore_acls);
  xml.flag("BlockPublicPolicy", block.block_policy);
  xml.flag("RestrictPublicBuckets", block.restrict_buckets);
  return xml;
}

bool is_ownership(std::string_view text) {
  return text == kOwnerEnforced || text == kOwnerPreferred || text == kObjectWriter;
}

Result<std::string> read_ownership(std::string_view xml) {
  pugi::xml_document document;
  TRY(root, setting_document(document, xml, "OwnershipControls"));
  std::string text = acl_child(acl_child(root, "Rule"), "ObjectOwnership").text().get();
  if (is_ownership(text)) return text;
  return refuse(ErrorCode::kMalformedXml,
                "ObjectOwnership must be BucketOwnerEnforced, BucketOwnerPreferred"
                " or ObjectWriter");
}

}  // namespace dogfs::s3
