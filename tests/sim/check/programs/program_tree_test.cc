// Tests the model of a program's files, on hand-made readings.
#include "sim/check/programs/program_tree.h"

#include <string>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// A directory with one file, and a reading that keeps every promise. The tests spoil the reading.
struct PromisedFile {
  PromisedFile() {
    promised.entries["/d"].settings.quota.entries = 5;
    ProgramEntry& file = promised.entries["/d/f"];
    file.kind = ProgramEntry::Kind::kFile;
    file.bytes = std::string(5000, 'x');
    file.attributes = {.owner = "ada", .group = "staff", .mode = 0640, .accessed = WallTime{1}};
    file.modified = WallTime{2};
    file.inode = InodeId(7);
    file.is_new = false;
    file.losses = 2;
    file.hole_bytes = 0;
    file.is_encrypted = true;
    file.stored.blocks = {{.block = BlockId(1), .policy = *placement::Policy::parse("rep-3")}};
    found = promised;
  }
  ProgramEntry& seen() { return found.entries.at("/d/f"); }
  std::string flaw() const { return promised.find_flaw(found, "/d"); }
  // The flaw of a reading in which only the file was changed so.
  std::string flaw_after(void (*forge)(ProgramEntry&)) const {
    ProgramTree forged = found;
    forge(forged.entries.at("/d/f"));
    return promised.find_flaw(forged, "/d");
  }

  ProgramTree promised;
  ProgramTree found;
};

TEST_CASE_FIXTURE(PromisedFile, "a reading has exactly the promised names below its top") {
  promised.entries["/dd"] = {};
  CHECK_EQ(flaw(), "");
  found.entries["/d/g"] = seen();
  CHECK_EQ(flaw(), "/d/g should not exist");
  found.remove("/d/g");
  found.remove("/d/f");
  CHECK_EQ(flaw(), "/d/f is missing");
}

TEST_CASE_FIXTURE(PromisedFile, "a file that was read has the promised bytes, times and id") {
  CHECK_EQ(flaw_after([](auto& file) { file.bytes[9] = 'y'; }),
           "/d/f has other bytes from offset 9 on");
  CHECK_EQ(flaw_after([](auto& file) { file.hole_bytes = 10; }), "/d/f has other holes");
  CHECK_EQ(flaw_after([](auto& file) { file.is_encrypted = false; }), "/d/f is not encrypted");
  CHECK_EQ(flaw_after([](auto& file) { file.modified = WallTime{3}; }), "/d/f has another time");
  CHECK_EQ(flaw_after([](auto& file) { file.attributes.accessed.reset(); }),
           "/d/f has another time of access");
  CHECK_EQ(flaw_after([](auto& file) { file.inode = InodeId(8); }), "/d/f has another id");
}

TEST_CASE_FIXTURE(PromisedFile, "a file that was read has the promised kind, length and rights") {
  const auto is_seen = [this](void (*forge)(ProgramEntry&)) {
    return flaw_after(forge).contains(", and should be a file of ada:staff");
  };
  CHECK(is_seen([](auto& file) { file.kind = ProgramEntry::Kind::kSymlink; }));
  CHECK(is_seen([](auto& file) { file.bytes.pop_back(); }));
  CHECK(is_seen([](auto& file) { file.attributes.owner = "bob"; }));
  CHECK(is_seen([](auto& file) { file.attributes.group = "guests"; }));
  CHECK(is_seen([](auto& file) { file.attributes.mode = 0600; }));
  CHECK(is_seen([](auto& file) { file.attributes.labels = {{.name = "user.a"}}; }));
  CHECK(is_seen([](auto& file) { file.attributes.protection.security = {{"selinux", "a"}}; }));
  CHECK(is_seen([](auto& file) {
    file.attributes.protection.acl.entries = {{metadata::AclTag::kUser, "bob", 4}};
  }));
}

TEST_CASE_FIXTURE(PromisedFile, "derived rights may be narrower than the request, but not wider") {
  promised.entries.at("/d/f").derives_rights = true;
  CHECK_EQ(flaw_after([](auto& file) { file.attributes.mode = 0600; }), "");
  CHECK(flaw_after([](auto& file) { file.attributes.mode = 0644; }).contains("and should be"));
}

TEST_CASE_FIXTURE(PromisedFile, "a directory that was read has the promised settings") {
  found.entries.at("/d").settings.quota.entries = 6;
  CHECK(flaw().starts_with("/d has the settings"));
}

TEST_CASE_FIXTURE(PromisedFile, "only a conversion lowers the losses that a file must survive") {
  const auto weaker = *placement::Policy::parse("rep-2");
  seen().stored.blocks[0].policy = weaker;
  promised.entries.at("/d").settings.policy = found.entries.at("/d").settings.policy = weaker;
  promised.follow_conversions();
  CHECK(flaw().starts_with("/d/f was promised to survive 2 losses"));
  promised.entries.at("/d").conversion = ProgramEntry::Conversion::kEnding;
  promised.follow_conversions();
  CHECK_EQ(flaw(), "");
}

TEST_CASE_FIXTURE(PromisedFile, "the cluster chooses a new file's id once, and keeps its links") {
  ProgramEntry& file = promised.entries.at("/d/f");
  file.is_new = true;
  promised.entries["/d/g"] = file;
  seen().inode = InodeId(20);
  found.entries["/d/g"] = seen();
  CHECK_EQ(flaw(), "");
  const auto renumber = [](ProgramEntry& entry) { entry.inode = InodeId(21); };
  CHECK_EQ(flaw_after(renumber), "/d/g has other hard links");
  promised.entries.at("/d/g").inode = InodeId(8);
  CHECK_EQ(flaw(), "/d/g has other hard links");

  promised.learn(found);
  CHECK_EQ(flaw(), "");
  CHECK_EQ(flaw_after(renumber), "/d/f has another id");
}

TEST_CASE_FIXTURE(PromisedFile, "a restore promises the saved files, and removes others if asked") {
  for (const bool removes : {false, true}) {
    ProgramTree present = promised;
    present.move("/d/f", "/d/later");
    ProgramTree with_both = present;
    with_both.entries["/d/f"] = seen();
    with_both.entries["/d/f"].inode = InodeId(20);
    REQUIRE(present.restore(promised, {.from = "/d", .to = "/d", .removes = removes}));
    CHECK_EQ(present.find_flaw(found, "/d"), removes ? "" : "/d/later is missing");
    CHECK_EQ(present.find_flaw(with_both, "/d"), removes ? "/d/later should not exist" : "");
  }
}

}  // namespace
}  // namespace dogfs::sim
