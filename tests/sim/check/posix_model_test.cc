// Tests the POSIX models that check mounts, on hand-made histories.
#include <cerrno>
#include <chrono>
#include <string>
#include <utility>

#include "sim/check/posix/file_model.h"
#include "sim/check/posix/lock_model.h"
#include "sim/check/posix/log_model.h"
#include "sim/check/posix/name_model.h"
#include "sim/check/posix/value_model.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

Instant at_second(int second) { return Instant(std::chrono::seconds(second)); }

// Builds the times of a change that begins at `second`, and is confirmed within that second.
ChangeTimes confirmed_change(MountId mount, int second) {
  return {mount, at_second(second), at_second(second) + 1ms, at_second(second) + 500ms};
}
ReadTimes read_after_open(MountId mount, int opened, int second) {
  return {mount, at_second(opened), at_second(second), at_second(second) + 500ms};
}

template <class Model>
bool model_accepts(const Model& model) {
  Violations violations;
  model.find_violations("/file", violations);
  return violations.empty();
}

TEST_CASE("a read may give old bytes only if it was opened before another mount's close") {
  const auto accepts = [](ReadTimes times, const char* bytes) {
    FileModel file;
    file.write(confirmed_change(1, 1), 0, Buffer::copy("aaaa"));
    file.write(confirmed_change(2, 3), 1, Buffer::copy("bb"));
    file.write({.mount = 2, .began = at_second(7)}, 3, Buffer::copy("c"));
    file.read({times, 0, bytes});
    return model_accepts(file);
  };
  CHECK(accepts(read_after_open(1, 2, 5), "aaaa"));
  CHECK(accepts(read_after_open(1, 2, 5), "abaa"));
  CHECK(accepts(read_after_open(1, 4, 5), "abba"));
  CHECK_FALSE(accepts(read_after_open(1, 4, 5), "abaa"));
  CHECK_FALSE(accepts(read_after_open(2, 2, 5), "aaaa"));
  CHECK_FALSE(accepts(read_after_open(1, 4, 5), "abbc"));
  CHECK(accepts(read_after_open(1, 8, 9), "abbc"));
  CHECK(accepts(read_after_open(1, 8, 9), "abba"));
}

TEST_CASE("a write that another mount has read and overwritten does not return") {
  const std::string older(20, 'a');
  for (const bool was_read : {false, true}) {
    FileModel file;
    file.write({1, at_second(1), at_second(1) + 1ms, at_second(6)}, 0, Buffer::copy(older));
    if (was_read) file.read({read_after_open(2, 2, 2), 0, older});
    file.write(confirmed_change(2, 3), 0, Buffer::copy(std::string(20, 'b')));
    file.read({read_after_open(2, 7, 7), 0, older});
    CHECK_EQ(model_accepts(file), !was_read);
  }
}

TEST_CASE("a download that has a write also has the writes before it") {
  for (const bool one_version : {false, true}) {
    FileModel file;
    file.write(confirmed_change(1, 1), 0, Buffer::copy("aa"));
    file.write(confirmed_change(1, 3), 0, Buffer::copy("b"));
    file.write(confirmed_change(1, 4), 1, Buffer::copy("c"));
    file.read({read_after_open(0, 2, 5), 0, "ac", one_version});
    CHECK_EQ(model_accepts(file), !one_version);
  }
}

TEST_CASE("a length must be that of the last truncation, or of a write behind it") {
  const auto accepts = [](int opened, uint64_t length) {
    FileModel file;
    file.write(confirmed_change(1, 1), 0, Buffer::copy("aaaa"));
    file.truncate(confirmed_change(1, 3), 2);
    file.read_length(read_after_open(2, opened, 5), length);
    return model_accepts(file);
  };
  CHECK((accepts(2, 4) && accepts(2, 2) && accepts(4, 2)));
  CHECK_FALSE((accepts(4, 4) || accepts(2, 3) || accepts(2, 0)));
}

TEST_CASE("a replaced value is not read again") {
  for (const std::string value : {"", "old", "new"}) {
    ValueModel model;
    model.change(confirmed_change(1, 1), "old");
    model.change(confirmed_change(2, 2), "new");
    model.read(read_after_open(3, 3, 3), value);
    CHECK_EQ(model_accepts(model), value == "new");
  }
}

TEST_CASE("a log has each confirmed record once, whole and in order") {
  const std::string first = "first---1", second = "second--2";
  const auto accepts = [&](std::string bytes) {
    LogModel log;
    log.append(confirmed_change(1, 1), Buffer::copy(first));
    log.append(confirmed_change(2, 2), Buffer::copy(second));
    log.read({read_after_open(3, 3, 3), std::move(bytes), true});
    return model_accepts(log);
  };
  CHECK(accepts(first + second));
  CHECK_FALSE(accepts(second));
  CHECK_FALSE(accepts(second + first));
  CHECK_FALSE(accepts(first + second + second));
  CHECK_FALSE(accepts(first + "second--x"));
  CHECK_FALSE(accepts(first + second + std::string(9, '\0')));
}

TEST_CASE("locks that overlap, lost updates and stale reads are found") {
  const auto accepts = [](CriticalSection next) {
    LockModel lock;
    lock.enter({1, true, at_second(1), at_second(3), 0, 7, true});
    lock.enter(next);
    return model_accepts(lock);
  };
  CHECK(accepts({2, true, at_second(4), at_second(5), 7, 8, true}));
  CHECK(accepts({2, true, at_second(4), {}, 0, 8, false}));
  CHECK_FALSE(accepts({2, true, at_second(2), at_second(5), 7, 8, true}));
  CHECK_FALSE(accepts({2, true, at_second(4), {}, 0, 8, true}));
  CHECK_FALSE(accepts({2, false, at_second(4), at_second(5), 0}));
  CHECK_FALSE(accepts({2, false, at_second(4), at_second(5), 9}));
}

TEST_CASE("names need one order, and a creation of unknown outcome may take part") {
  const auto accepts = [](int made, int found, int removed) {
    NameModel names;
    int second = 0;
    const auto add = [&](NameVerb verb, int error) {
      const Instant began = at_second(++second);
      names.begin({.verb = verb,
                   .name = "a",
                   .inode = {error == 0 ? 5U : 0U, '-'},
                   .began = began,
                   .ended = began + 1ms,
                   .error = error});
    };
    add(NameVerb::kMake, made);
    add(NameVerb::kLookUp, found);
    add(NameVerb::kUnlink, removed);
    return model_accepts(names);
  };
  CHECK((accepts(0, 0, 0) && accepts(EIO, 0, 0) && accepts(EIO, ENOENT, 0)));
  CHECK_FALSE(accepts(0, ENOENT, 0));
  CHECK_FALSE(accepts(EIO, 0, ENOENT));
  CHECK_FALSE(accepts(0, 0, EISDIR));
  CHECK_FALSE(accepts(EEXIST, 0, 0));
}

}  // namespace
}  // namespace dogfs::sim::posix
