// POSIX ACLs and security attributes: who gets which rights, inheritance, and their stored forms.
#include <string>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/posix/acl.h"
#include "core/namespace/store/response_coding.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

PosixAcl team_acl() {
  return {{{AclTag::kOwner, "", 7},
           {AclTag::kUser, "bob", 7},
           {AclTag::kUser, "eve", 0},
           {AclTag::kOwningGroup, "", 4},
           {AclTag::kGroup, "writers", 2},
           {AclTag::kMask, "", 7},
           {AclTag::kOthers, "", 5}}};
}

std::string acl_text_at(PosixFixture& fs, const std::string& path) {
  const InodeStatus status = fs.status(path);
  return posix_acl_text(complete_acl(status.protection.acl, status.mode));
}

TEST_CASE("the first class of an ACL that matches decides, within the mask") {
  InodeAttributes file{.owner = "ann", .group = "staff"};
  set_access_acl(file, team_acl());
  CHECK_EQ(*file.mode, 0775);
  CHECK(grants_rights(file, 0775, {.user = "bob"}, 6));
  CHECK_FALSE(grants_rights(file, 0745, {.user = "bob"}, 2));
  CHECK(grants_rights(file, 0745, {.user = "ann"}, 2));
  CHECK_FALSE(grants_rights(file, 0775, {"eve", {"staff"}}, 4));
  CHECK_FALSE(grants_rights(file, 0775, {"joe", {"staff"}}, 2));
  CHECK_FALSE(grants_rights(file, 0775, {"joe", {"writers"}}, 4));
  CHECK(grants_rights(file, 0775, {"joe", {"staff", "writers"}}, 2));
  CHECK_FALSE(grants_rights(file, 0775, {"joe", {"staff", "writers"}}, 6));
  CHECK(grants_rights(file, 0775, {.user = "joe"}, 4));
}

TEST_CASE("native operations obey an ACL, and only its owner changes it") {
  PosixFixture fs;
  fs.create("/top/f");
  fs.must(SetAttributes{.path = "/top/f", .owner = "ann", .protection = {.acl = team_acl()}});
  fs.restart();
  const auto as = [&](const char* user, const Operation& operation) {
    fs.asker = Asker{.user = user};
    return outcome(fs.ask(operation));
  };
  const SetAttributes removal{.path = "/top/f", .protection = {.acl = PosixAcl()}};
  CHECK_EQ(as("bob", Truncate{"/top/f", 0}), "ok");
  CHECK_EQ(as("eve", Copy{.from = "/top/f", .to = "/top/g"}), "denied");
  CHECK_EQ(as("bob", removal), "denied");
  CHECK_EQ(as("ann", SetAttributes{.path = "/top/f", .mode = 0644}), "ok");
  CHECK_EQ(as("bob", Truncate{"/top/f", 0}), "denied");
  CHECK_EQ(as("ann", removal), "ok");
  CHECK_EQ(as("eve", Copy{.from = "/top/f", .to = "/top/g"}), "ok");
}

TEST_CASE("every writer's new file inherits a default ACL, which overrides the umask") {
  PosixFixture fs;
  CreateEntry creation{.path = "/top/plain", .attributes = {.mode = 0666}, .umask = 077};
  CHECK_EQ(fs.change(creation).status.mode, 0600);
  fs.must(SetAttributes{.path = "/top", .protection = {.default_acl = team_acl()}});
  fs.must(MakeDirectory{.path = "/top/a/b", .parents = true});
  CHECK((fs.status("/top/a/b").protection.default_acl == team_acl()));
  creation.path = "/top/a/b/mounted";
  CHECK_EQ(fs.change(creation).status.mode, 0664);
  fs.must(PutInline{.path = "/top/inline"});
  fs.put("/top/uploaded", "bytes", 4096);
  fs.must(OpenAppend{.path = "/top/appended", .create = true});
  fs.must(PutInline{.object = ObjectWrite{.name = {{"top"}, "keys/object"}}});
  for (const std::string name : {"a/b/mounted", "inline", "uploaded", "appended", "keys/object"}) {
    CAPTURE(name);
    CHECK_EQ(
        acl_text_at(fs, "/top/" + name),
        "user::rw-,user:bob:rwx,user:eve:---,group::r--,group:writers:-w-,mask::rw-,other::r--");
  }
  fs.change(CreateEntry{.path = "/top/link", .type = FileType::kSymlink, .target = "t"});
  CHECK_EQ(acl_text_at(fs, "/top/link"), "");
  fs.check_all();
}

TEST_CASE("an object that replaces a file keeps its ACL, and not its capability") {
  PosixFixture fs;
  fs.create("/top/f");
  fs.must(SetAttributes{.path = "/top/f",
                        .owner = "ann",
                        .protection = {.acl = team_acl(), .security = {{"capability", "c"}}}});
  fs.must(PutInline{.object = ObjectWrite{.name = {{"top"}, "f"}}});
  CHECK_EQ(acl_text_at(fs, "/top/f"), posix_acl_text(team_acl()));
  CHECK(fs.status("/top/f").protection.security.empty());
}

TEST_CASE("a capability ends with a change of bytes or owner, and no user can set it") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const SetAttributes grant{.path = "/top/f",
                            .protection = {.security = {{"capability", "c"}, {"selinux", "s"}}}};
  const auto count = [&](const char* path) { return fs.status(path).protection.security.size(); };
  fs.must(grant);
  CHECK_EQ(count("/top/f"), 2);
  fs.write(file, 0, "new");
  CHECK_EQ(count("/top/f"), 1);
  fs.must(grant);
  fs.must(SetAttributes{.path = "/top/f", .owner = "ann"});
  CHECK_EQ(count("/top/f"), 1);
  fs.must(PutInline{.path = "/top/put",
                    .attributes = {.protection = {.security = grant.protection.security}}});
  CHECK_EQ(count("/top/put"), 1);
  fs.must(grant);
  fs.asker = Asker{.user = "ann"};
  CHECK_EQ(outcome(fs.ask(grant)), "denied");
  fs.must(Copy{.from = "/top/f", .to = "/top/copy"});
  CHECK_EQ(count("/top/copy"), 0);
}

TEST_CASE("a malformed ACL is refused") {
  PosixFixture fs;
  std::vector<PosixAcl> bad(5, team_acl());
  bad[0].entries.pop_back();
  bad[1].entries.erase(bad[1].entries.end() - 2);
  bad[2].entries[2].name = "bob";
  bad[3].entries[1].name = "";
  bad[4].entries[0].rights = 8;
  for (const PosixAcl& acl : bad)
    for (const ProtectionChange& change : {ProtectionChange{.acl = acl}, {.default_acl = acl}})
      CHECK_EQ(outcome(fs.ask(SetAttributes{.path = "/top", .protection = change})), "invalid");
}

TEST_CASE("a session's result keeps an ACL, and changes of ACLs need their cluster version") {
  PosixFixture fs;
  const WriteInode write{.inode = fs.create("/top/f"),
                         .change = {.protection = {.acl = team_acl()}}};
  const InodeChanged done = fs.change(write);
  CHECK_FALSE(done.status.protection.empty());
  CHECK((std::get<InodeChanged>(decode_response(encode_response(done)).value().value()) == done));
  for (const Operation& operation :
       std::vector<Operation>{write, write.change.at("/top/f"), CreateEntry{.umask = 022},
                              PutInline{.attributes = {.protection = done.status.protection}}})
    CHECK_EQ(version_of(Command{.operation = operation}), kProtectionVersion);
}

}  // namespace
}  // namespace dogfs::metadata
