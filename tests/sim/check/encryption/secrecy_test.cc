// Tests the oracles of encryption at rest, on hand-made files and logs.
#include "sim/check/encryption/secrecy.h"

#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/api/encryption/segment.h"
#include "sim/check/content.h"
#include "sim/check/encryption/key_streams.h"
#include "sim/check/posix/segment_seeds.h"

#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("a disk holds neither a key nor a piece of an encrypted file's plain bytes") {
  const std::vector<std::string> keys{"the first key", "the second key"};
  const auto judge = [&](std::string_view bytes) {
    Violations violations;
    check_secrecy("meta-1:wal-3", bytes, keys, violations);
    return violations;
  };
  CHECK(judge(make_bytes(200, 1).text()).empty());
  check_sole_report(judge(make_marked_bytes(200, 1).text().substr(65, 43)), Oracle::kSecrecy,
                    "has plain bytes");
  check_sole_report(judge("..." + keys[1] + "..."), Oracle::kSecrecy, "has a plain key");
}

// The key stream of each frame repeats one byte of `streams`.
std::string forged_segment(std::string_view plain, std::string_view streams) {
  std::string stored(metadata::kSegmentHeaderBytes, 'h');
  for (size_t frame = 0; frame < streams.size(); ++frame) {
    for (const char byte :
         plain.substr(frame * metadata::kPlainFrameBytes, metadata::kPlainFrameBytes))
      stored += static_cast<char>(byte ^ streams[frame]);
    stored.append(metadata::kFrameTagBytes, 't');
  }
  return stored;
}

TEST_CASE("no two frames have one key stream, and a segment has the size of its format") {
  const auto judge = [](std::string_view streams) {
    const Buffer first = make_bytes(16, 1), second = make_bytes(metadata::kPlainFrameBytes + 16, 2);
    Violations violations;
    KeyStreams seen;
    seen.add("/a", first.text(), forged_segment(first.text(), "a"), violations);
    seen.add("/b", second.text(), forged_segment(second.text(), streams), violations);
    return violations;
  };
  CHECK(judge("bc").empty());
  check_sole_report(judge("ba"), Oracle::kSecrecy, "nonce of frame 0 of /a");
  check_sole_report(judge("bb"), Oracle::kSecrecy, "nonce of frame 0 of /b");
  check_sole_report(judge("b"), Oracle::kSecrecy, "and is stored in");
}

TEST_CASE("only the retry of a write may repeat its seed") {
  const auto write = [](const char* seed, const char* content) {
    const metadata::WriteInode operation{.bytes = metadata::ContentChange{.content = content},
                                         .key = metadata::KeyReference{1, seed}};
    return CommittedCommand{LogIndex(1), {.operation = operation}, metadata::InodeChanged{}};
  };
  Violations violations;
  std::vector<CommittedCommand> log{write("one", "a"), write("two", "b"), write("one", "a")};
  CHECK_EQ(posix::check_segment_seeds(log, violations), 2);
  CHECK(violations.empty());
  log.push_back(write("two", "c"));
  posix::check_segment_seeds(log, violations);
  check_sole_report(violations, Oracle::kSecrecy, "has the seed of the write");
}

}  // namespace
}  // namespace dogfs::sim
