// Access control lists: what they grant, and how they are encoded.
#include "core/s3/acl.h"

#include "tests/doctest.h"

namespace dogfs::s3 {

TEST_CASE("canned lists grant what their names say") {
  const auto canned = [](std::string_view name) { return canned_acl(name, "o.1", "b.2").value(); };
  CHECK_FALSE(canned("private").allows("", Permission::kRead, true));
  CHECK(canned("private").allows("o.1", Permission::kWriteAcp, false));
  CHECK(canned("public-read").allows("", Permission::kRead, true));
  CHECK_FALSE(canned("public-read").allows("", Permission::kRead, false));
  CHECK_FALSE(canned("public-read").allows("", Permission::kWrite, true));
  CHECK(canned("public-read-write").allows("", Permission::kWrite, true));
  CHECK(canned("authenticated-read").allows("x.3", Permission::kRead, true));
  CHECK_FALSE(canned("authenticated-read").allows("", Permission::kRead, true));
  CHECK(canned("bucket-owner-read").allows("b.2", Permission::kRead, false));
  CHECK_FALSE(canned("bucket-owner-read").allows("b.2", Permission::kReadAcp, false));
  CHECK(canned("bucket-owner-full-control").allows("b.2", Permission::kWriteAcp, false));
  CHECK_EQ(canned_acl("public", "o", "b").error().code, ErrorCode::kInvalidArgument);
}

TEST_CASE("lists are kept as text and sent as XML") {
  for (const char* name : {"private", "public-read-write", "authenticated-read"}) {
    const Acl acl = canned_acl(name, "alice.5f", "alice.5f").value();
    CHECK(parse_acl_text(acl_text(acl)) == acl);
    const auto read = read_acl(acl_document(acl).end());
    REQUIRE(read);
    CHECK(*read == acl);
  }
  CHECK_FALSE(parse_acl_text("alice.5f SOMETHING=*"));
  CHECK_EQ(read_acl("<AccessControlPolicy><AccessControlList><Grant/></AccessControlList>"
                    "</AccessControlPolicy>")
               .error()
               .code,
           ErrorCode::kMalformedAclError);
}

TEST_CASE("headers grant to ids, groups and addresses of mail") {
  http::Headers headers;
  headers.add("x-amz-grant-read", "id=\"bob.1\", emailAddress=\"eve@example.org\"");
  headers.add("x-amz-grant-full-control",
              "uri=http://acs.amazonaws.com/groups/global/AuthenticatedUsers");
  const Acl acl = read_acl_headers(headers, "alice.5f", "alice.5f").value();
  REQUIRE_EQ(acl.grants.size(), 3);
  CHECK(acl.grants[0] == Grant{"bob.1", Permission::kRead});
  CHECK(acl.grants[1] == Grant{"eve@example.org", Permission::kRead, true});
  CHECK(acl.grants[2] == Grant{std::string(kEveryUser), Permission::kFullControl});
  headers.add("x-amz-acl", "private");
  CHECK_EQ(read_acl_headers(headers, "a", "a").error().code, ErrorCode::kInvalidRequest);
}

TEST_CASE("slips in ACL headers and public access blocks are refused") {
  const auto read = [](std::initializer_list<http::Header> lines) {
    http::Headers headers;
    for (const http::Header& line : lines) headers.add(line.name, line.value);
    return read_acl_headers(headers, "o.1", "b.2");
  };
  CHECK_FALSE(read({{"x-amz-acl", "bucket-owner-anything"}}));
  CHECK_FALSE(read({{"x-amz-acl", "private"}, {"x-amz-acl", "public-read"}}));
  CHECK_FALSE(read({{"x-amz-grant-read", "id=*"}}));
  const auto twice = read({{"x-amz-grant-read", "id=a.1"}, {"x-amz-grant-read", "id=c.3"}});
  CHECK_EQ(twice.value().grants.size(), 2);
  for (const char* setting :
       {"<BlockPublicAcl>true</BlockPublicAcl>", "<BlockPublicAcls>on</BlockPublicAcls>"})
    CHECK_FALSE(read_public_access_block(fmt::format(
        "<PublicAccessBlockConfiguration>{}</PublicAccessBlockConfiguration>", setting)));
}

}  // namespace dogfs::s3
