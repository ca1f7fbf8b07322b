// Tests everyday commands with several paths, patterns and whole directories. They must behave as
// users of `ls`, `cp`, `find` and `tail` expect.

#include <chrono>
#include <csignal>
#include <filesystem>
#include <thread>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

const Arguments kSmall{"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"};

void check_out(const Cluster& cluster, const Arguments& arguments, const std::string& out) {
  const Outcome outcome = cluster.dogfs(arguments);
  CAPTURE(arguments[0]);
  CAPTURE(outcome.err);
  CHECK_EQ(outcome.exit_code, 0);
  CHECK_EQ(outcome.out, out);
}

void must(const Cluster& cluster, const Arguments& arguments) {
  const Outcome outcome = cluster.dogfs(arguments);
  CAPTURE(arguments[0]);
  CAPTURE(outcome.err);
  CHECK_EQ(outcome.exit_code, 0);
}

void check_fails(const Cluster& cluster, const Arguments& arguments, int exit_code,
                 const std::string& said) {
  const Outcome outcome = cluster.dogfs(arguments);
  CAPTURE(arguments[0]);
  CAPTURE(outcome.err);
  CHECK_EQ(outcome.exit_code, exit_code);
  CHECK(outcome.err.find(said) != std::string::npos);
}

void check_paths(const Cluster& cluster) {
  must(cluster, {"mkdir", "photos", "/films/", "dogfs:/notes"});
  check_out(cluster, {"ls"}, "films/\nnotes/\nphotos/\n");
  for (const char* name : {"b.jpg", "a.jpg", "c.png"})
    CHECK_EQ(cluster.put("/photos/" + std::string(name), name).exit_code, 0);
  check_out(cluster, {"ls", "photos/"}, "a.jpg\nb.jpg\nc.png\n");
  check_out(cluster, {"ls", "/photos/*.jpg"}, "/photos/a.jpg\n/photos/b.jpg\n");
  check_out(cluster, {"ls", "/films", "//photos"}, "/films:\n\n/photos:\na.jpg\nb.jpg\nc.png\n");
  check_out(cluster, {"cat", "/photos/*.jpg", "photos/c.png"}, "a.jpgb.jpgc.png");
  check_fails(cluster, {"ls", "/photos/*.gif"}, 3, "/photos/*.gif");
  check_fails(cluster, {"stat", "/photos/a.jpg/"}, 4, "leave out the slash");
  check_fails(cluster, {"rm", "-rf", ""}, 2, "empty");
  // With several paths, the valid ones are processed, and the worst error sets the exit code.
  check_fails(cluster, {"stat", "/none", "/photos", "a/../b"}, 3, "2 of 3 failed");
  CHECK_EQ(cluster.dogfs({"stat", "/none", "/photos", "--json"}).lines().size(), 2u);
}

// A file name may contain the special characters of patterns.
void check_odd_names(const Cluster& cluster) {
  must(cluster, {"mkdir", "/odd"});
  for (const char* name : {"*", "[ab]", "a", "x"})
    CHECK_EQ(cluster.put("/odd/" + std::string(name), "of " + std::string(name)).exit_code, 0);
  check_out(cluster, {"cat", "/odd/[ab]"}, "of [ab]");
  must(cluster, {"rm", "/odd/*"});
  check_out(cluster, {"ls", "/odd"}, "[ab]\na\nx\n");
  must(cluster, {"rm", "/odd/*"});
  check_out(cluster, {"ls", "/odd"}, "");
  must(cluster, {"rm", "/odd"});
}

// Each argument is one path, even if the command-line parser gives its characters a meaning.
void check_whole_words(const Cluster& cluster) {
  const Arguments names{"++", "[a,b]", "[x]", "a", "b", "ls", "x"};
  for (const auto& name : names) CHECK_EQ(cluster.put(name, "of " + name + "\n").exit_code, 0);
  must(cluster, {"rm", "[x]", "++"});
  must(cluster, {"rm", "-f", "[a,b]", "[none]"});
  check_out(cluster, {"cat", "a", "b", "ls", "x"}, "of a\nof b\nof ls\nof x\n");
  check_out(cluster, {"find", "--name", "[ab]"}, "/a\n/b\n");
  // Local files with such special names also work as relative paths.
  const std::string here = cluster.scratch() / "here";
  std::filesystem::create_directory(here);
  write_file(here + "/x", "kept");
  const Outcome got =
      cluster.dogfs({"-C", here, DOGFS_PROGRAM, "get", "/a", "[x]"}, {.program = "/usr/bin/env"});
  CHECK_EQ(got.exit_code, 0);
  CHECK_EQ(read_file(here + "/x"), "kept");
  CHECK_EQ(read_file(here + "/[x]"), "of a\n");
  must(cluster, {"rm", "a", "b", "ls", "x"});
}

// Checks that an empty path from an unset shell variable, or a stray DOGFS_ variable, does no harm.
void check_variables(const Cluster& cluster) {
  check_fails(cluster, {"rm", "-rf", "dogfs:"}, 2, "dogfs:/ for the root");
  check_fails(cluster, {"sync", "--delete", cluster.scratch().path().string(), "dogfs:"}, 2,
              "dogfs:/ for the root");
  check_fails(cluster, {"get", "s3://photos/a.jpg"}, 2, "not a path of the cluster");
  const auto with = [&](const std::string& variable, Arguments arguments) {
    arguments.insert(arguments.end(), {"--cluster", cluster.directory()});
    return run(cluster.scratch(), arguments, {.environment = variable});
  };
  CHECK_EQ(with("DOGFS_NAME=chunk-a", {"find", "/photos", "--type", "d"}).out, "/photos\n");
  CHECK_EQ(with("DOGFS_FORCE=true", {"rm", "/none"}).exit_code, 3);
  // The first release supported this variable.
  CHECK(with("DOGFS_LONG=true", {"ls", "/"}).out.find("rs-2-1") != std::string::npos);
}

void check_many(const Cluster& cluster) {
  must(cluster, {"cp", "/photos/a.jpg", "/photos/b.jpg", "/films"});
  must(cluster, {"cp", "-r", "/photos", "/copy"});
  must(cluster, {"cp", "-r", "/photos", "/copy"});
  check_out(cluster, {"find", "/copy", "-type", "f", "-name", "*.png"},
            "/copy/c.png\n/copy/photos/c.png\n");
  check_fails(cluster, {"cp", "-r", "/copy", "/copy/photos"}, 2, "into itself");
  check_fails(cluster, {"cp", "/photos/a.jpg", "/photos/b.jpg", "/none"}, 3, "dogfs mkdir /none");
  must(cluster, {"mv", "/films/*", "notes"});
  check_out(cluster, {"ls", "/films", "/notes"}, "/films:\n\n/notes:\na.jpg\nb.jpg\n");
  must(cluster, {"mv", "/notes/a.jpg", "/films"});
  check_out(cluster, {"ls", "/films"}, "a.jpg\n");
  // `mv` of a directory replaces an empty target directory.
  must(cluster, {"mkdir", "/old", "/empty"});
  must(cluster, {"mv", "/old", "/empty"});
  check_fails(cluster, {"mv", "/empty", "/notes"}, 4, "dogfs mv /empty /notes/");
  // `mv` does not replace an empty directory whose quota or policy would be lost.
  must(cluster, {"mkdir", "/limited", "/mirrored"});
  must(cluster, {"quota", "/limited", "--entries", "9"});
  must(cluster, {"admin", "policy", "/mirrored", "--block", "1MiB"});
  for (const char* to : {"/limited", "/mirrored"}) {
    check_fails(cluster, {"mv", "/empty", to}, 4, "would be lost");
    must(cluster, {"mv", "/empty", std::string(to) + "/"});
    must(cluster, {"mv", std::string(to) + "/empty", "/"});
    must(cluster, {"rm", to});
  }
  must(cluster, {"mv", "/empty", "/notes/"});
  must(cluster, {"rm", "-rf", "/none", "/none/*", "/copy", "/notes/empty"});
  check_fails(cluster, {"rm", "/none", "/films/a.jpg"}, 3, "1 of 2 failed");
  check_out(cluster, {"ls"}, "films/\nnotes/\nphotos/\n");
}

void check_lists(const Cluster& cluster) {
  CHECK_EQ(cluster.put("/films/long", std::string(2000, 'x')).exit_code, 0);
  CHECK_EQ(cluster.put("/films/short", "x").exit_code, 0);
  must(cluster, {"chmod", "0640", "/films/long", "/films/short"});
  must(cluster, {"chown", "ada:staff", "/films/*"});
  check_out(cluster, {"ls", "-S", "/films"}, "long\nshort\n");
  check_out(cluster, {"ls", "-tr", "/films"}, "long\nshort\n");
  const std::string detailed = cluster.dogfs({"ls", "-lhtR", "/films"}).out;
  for (const char* said : {"/films:\n", "-rw-r-----", "ada", "staff", " 2.0K ", "short\n"})
    CHECK(detailed.find(said) != std::string::npos);
  check_out(cluster, {"ls", "-R", "/"},
            "/:\nfilms/\nnotes/\nphotos/\n\n/films:\nlong\nshort\n\n/notes:\nb.jpg\n\n/photos:\n"
            "a.jpg\nb.jpg\nc.png\n");
  check_out(cluster, {"tree", "/"},
            "/\n├── films/\n│   ├── long\n│   └── short\n├── notes/\n│   └── b.jpg\n└── photos/\n"
            "    ├── a.jpg\n    ├── b.jpg\n    └── c.png\n\n3 directories, 6 files\n");
  check_out(cluster, {"find", "/", "--size", "+1KiB"}, "/films/long\n");
  check_out(cluster, {"find", "films", "--age", "-1h", "--size", "-2"}, "/films/short\n");
  check_out(cluster, {"find", "/", "--maxdepth", "1", "--type", "d", "--mtime", "+1"}, "");
  check_fails(cluster, {"find", "/", "--type", "x"}, 2, "--type x");
}

void check_space(const Cluster& cluster) {
  const std::string all = cluster.dogfs({"du", "-h"}).out;
  for (const char* said : {"2.0K", "/films\n", "/notes\n", "/photos\n", " /\n"})
    CHECK(all.find(said) != std::string::npos);
  CHECK(all.ends_with(" /\n"));
  CHECK(cluster.dogfs({"du", "-s"}).out.find("/films") == std::string::npos);
  CHECK_EQ(cluster.dogfs({"du", "--json"}).lines().size(), 1u);
  const auto disks = cluster.dogfs({"df", "--json"}).lines().at(0);
  CHECK_EQ(disks.at("servers"), 3);
  CHECK(disks.at("free_bytes") > disks.at("room_bytes"));
  must(cluster, {"df", "-h"});

  // Each limit is set, shown and removed on its own.
  must(cluster, {"quota", "/films", "--bytes", "1MiB"});
  must(cluster, {"quota", "/films", "--entries", "7"});
  const auto limits = [&] { return cluster.dogfs({"quota", "/films", "--json"}).lines().at(0); };
  CHECK_EQ(limits().at("bytes"), 1 << 20);
  CHECK_EQ(limits().at("entries"), 7);
  CHECK_EQ(limits().at("used_entries"), 2);
  must(cluster, {"quota", "/films", "--bytes", "none"});
  CHECK_FALSE(limits().contains("bytes"));
  CHECK_EQ(limits().at("entries"), 7);

  // No variable turns a command that shows a setting into a change.
  for (const auto& [variable, command] : std::vector<std::pair<std::string, Arguments>>{
           {"DOGFS_ENTRIES=1", {"quota", "/films"}},
           {"DOGFS_POLICY=rep-1", {"admin", "policy", "/films"}}}) {
    const std::string before = cluster.dogfs(command).out;
    Arguments addressed = command;
    addressed.insert(addressed.end(), {"--cluster", cluster.directory()});
    CHECK(run(cluster.scratch(), addressed, {.environment = variable})
              .err.contains("ignores the variable"));
    CHECK_EQ(cluster.dogfs(command).out, before);
  }
}

std::string lines(int from, int to) {
  std::string out;
  for (int i = from; i <= to; ++i) out += "line " + std::to_string(i) + "\n";
  return out;
}

void check_ends(const Cluster& cluster) {
  const std::string all = lines(1, 50'000);  // more than is read at once
  CHECK_EQ(cluster.put("/no-end", "a\nb").exit_code, 0);
  CHECK_EQ(cluster.put("/log", all).exit_code, 0);
  check_out(cluster, {"head", "/log"}, lines(1, 10));
  check_out(cluster, {"head", "-3", "/log"}, lines(1, 3));
  check_out(cluster, {"head", "-c", "6", "/log"}, "line 1");
  check_out(cluster, {"tail", "/log"}, lines(49'991, 50'000));
  check_out(cluster, {"tail", "-n", "49999", "/log"}, lines(2, 50'000));
  check_out(cluster, {"tail", "-n", "60000", "/log"}, all);
  check_out(cluster, {"tail", "-c", "3", "/log"}, "00\n");
  check_out(cluster, {"tail", "-n", "+49999", "/log"}, lines(49'999, 50'000));
  check_out(cluster, {"tail", "-n", "+50001", "/log"}, "");
  check_out(cluster, {"tail", "-c", "+3", "/no-end", "-n", "+1"}, "b");
  check_out(cluster, {"head", "-n", "-49998", "/log"}, lines(1, 2));
  check_out(cluster, {"head", "-c", "-538888", "/log"}, "line 1");
  check_fails(cluster, {"tail", "-n", "many", "/log"}, 2, "--lines: 'many' is not a number");
  check_out(cluster, {"tail", "-1", "/no-end"}, "b");
  check_out(cluster, {"head", "-1", "/no-end", "/log"},
            "==> /no-end <==\na\n\n==> /log <==\nline 1\n");
}

// Appended data is visible at once: its length to ls, and its bytes to tail -f.
void check_growing(const Cluster& cluster) {
  const auto append = [&](const std::string& text) {
    CHECK_EQ(cluster.dogfs({"append", "-", "/growing"}, {.input = text}).exit_code, 0);
  };
  append("first\n");
  for (const auto& entry : cluster.dogfs({"ls", "--json"}).lines())
    if (entry.at("name") == "growing") CHECK_EQ(entry.at("bytes"), 6);
  const std::string printed = cluster.scratch() / "printed";
  Running tail(cluster.scratch(), {"tail", "-f", "/growing"},
               {.environment = "DOGFS_CLUSTER=" + cluster.directory(), .output = printed});
  const auto wait_for = [&](const std::string& text) {
    REQUIRE(eventually([&] { return read_file(printed) == text; }));
  };
  wait_for("first\n");
  append("second\n");
  wait_for("first\nsecond\n");
  CHECK_EQ(cluster.put("/growing", "new\n").exit_code, 0);
  wait_for("first\nsecond\nnew\n");
  tail.signal(SIGINT);
  CHECK_EQ(tail.wait().exit_code, 128 + SIGINT);
}

// When tail follows two files, it prints each piece under the name of its file.
void check_growing_both(const Cluster& cluster) {
  const auto append = [&](const std::string& text, const std::string& path) {
    CHECK_EQ(cluster.dogfs({"append", "-", path}, {.input = text}).exit_code, 0);
  };
  append("1\n", "/one");
  append("2\n", "/two");
  const std::string printed = cluster.scratch() / "both";
  Running tail(cluster.scratch(), {"tail", "-f", "/one", "/two"},
               {.environment = "DOGFS_CLUSTER=" + cluster.directory(), .output = printed});
  std::string all;
  const auto wait_for = [&](const std::string& more) {
    all += more;
    REQUIRE(eventually([&] { return read_file(printed) == all; }));
  };
  wait_for("==> /one <==\n1\n\n==> /two <==\n2\n");
  append("more of 1\n", "/one");
  wait_for("\n==> /one <==\nmore of 1\n");
  append("and more\n", "/one");
  wait_for("and more\n");
  tail.signal(SIGINT);
  CHECK_EQ(tail.wait().exit_code, 128 + SIGINT);
}

// Listings omit the trash unless it is asked for.
void check_trash_apart(const Cluster& cluster) {
  must(cluster, {"mkdir", "-p", "/gone/below"});
  must(cluster, {"rm", "-r", "/gone"});
  check_out(cluster, {"find", "/", "--name", "*below*"}, "");
  CHECK(cluster.dogfs({"find", "/.trash", "--name", "below"}).out.ends_with("/below\n"));
  CHECK(cluster.dogfs({"tree", "/.trash"}).out.find("below") != std::string::npos);
  for (const Arguments& all : {Arguments{"tree"}, Arguments{"ls", "-R"}, Arguments{"du"}})
    CHECK(cluster.dogfs(all).out.find("below") == std::string::npos);
}

// A bare number means seconds. At a terminal, a value that would purge files needs confirmation.
void check_trash_time(const Cluster& cluster) {
  const auto at_terminal = [&](const std::string& line) {
    return cluster.dogfs({"-qec", line, "/dev/null"}, {.program = "/usr/bin/script"});
  };
  const auto typed = [&](const std::string& words) {
    return at_terminal("exec " + std::string(DOGFS_PROGRAM) + " " + words);
  };
  const auto removed = [&] { return cluster.dogfs({"trash", "list", "--json"}).lines().size(); };
  check_out(cluster, {"trash", "36h"}, "from now on, removed files are kept for 36 hours\n");
  const size_t before = removed();
  REQUIRE(before > 1);
  std::this_thread::sleep_for(std::chrono::milliseconds(1100));  // ages the trash by over a second
  const Outcome asked = typed("trash 1");
  CHECK_EQ(asked.exit_code, 4);
  CHECK(asked.out.find("Write 1d for days, or 1s if you mean it") != std::string::npos);
  CHECK_EQ(removed(), before);
  CHECK_EQ(typed("trash 3600").exit_code, 0);  // purges nothing, so needs no confirmation
  const Outcome script = at_terminal(std::string(DOGFS_PROGRAM) + " trash 1 || exit 1; exit 0");
  CHECK_EQ(script.exit_code, 0);
  CHECK(script.out.find("are kept for 1 second; " + std::to_string(before) +
                        " entries in the trash are now removed for good") != std::string::npos);
  CHECK_EQ(typed("trash 0").exit_code, 0);
}

void check_trash(const Cluster& cluster) {
  must(cluster, {"trash", "30d"});
  must(cluster, {"mkdir", "/kept"});
  for (const char* text : {"old", "new"}) {
    CHECK_EQ(cluster.put("/kept/a", text).exit_code, 0);
    must(cluster, {"rm", "/kept/a"});
  }
  const std::string shown = cluster.dogfs({"trash"}).out;
  for (const char* said : {"/kept/a\n", "30 days", "dogfs trash restore"})
    CHECK(shown.find(said) != std::string::npos);
  CHECK_EQ(cluster.dogfs({"trash", "list", "--json"}).lines().at(1).at("was"), "/kept/a");
  check_out(cluster, {"trash", "restore", "kept/a"}, "/kept/a\n");
  check_out(cluster, {"cat", "/kept/a"}, "new");
  check_fails(cluster, {"trash", "restore", "/kept/a"}, 4, "--to PATH");
  check_out(cluster, {"trash", "restore", "/kept/a", "--to", "/kept/before"}, "/kept/before\n");
  check_out(cluster, {"cat", "/kept/before"}, "old");
  check_fails(cluster, {"trash", "restore", "/kept/a"}, 3, "not in the trash");
  // A part of a directory that was removed as a whole can be restored, too.
  must(cluster, {"rm", "-r", "/kept"});
  check_out(cluster, {"trash", "restore", "/kept/before"}, "/kept/before\n");
  check_out(cluster, {"ls", "/kept"}, "before\n");
  must(cluster, {"rm", "/kept/*", "/films/*"});
  check_out(cluster, {"trash", "restore", "/films/*"}, "/films/long\n/films/short\n");
}

void check_wrong_server(const Cluster& cluster) {
  for (const auto& line : cluster.control({"status", "--json"}).lines()) {
    if (line.value("kind", "") != "chunk") continue;
    const std::string address = line.at("address");
    check_fails(cluster, {"ls", "--cluster", address}, 2, address + " is not a metadata server");
  }
}

}  // namespace

TEST_CASE("many files are worked with as people are used to") {
  const Cluster cluster(kSmall);
  check_paths(cluster);
  check_odd_names(cluster);
  check_whole_words(cluster);
  check_variables(cluster);
  check_many(cluster);
  check_lists(cluster);
  check_space(cluster);
  check_ends(cluster);
  check_growing(cluster);
  check_growing_both(cluster);
  check_trash(cluster);
  check_trash_apart(cluster);
  check_trash_time(cluster);
  check_wrong_server(cluster);
}

}  // namespace dogfs::test
