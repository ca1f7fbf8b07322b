// The library says when a rename brings plain files into an encrypted directory.
#include <string>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

// The file is from before the encryption, so no key is ever unwrapped.
Task<Result<void>> move_plain_tree(Client& client, std::vector<std::string>& warnings) {
  for (const char* path : {"/a/tree/deep", "/a/empty", "/a/near", "/b", "/open"})
    CO_TRY_VOID(co_await client.make_directory(path, true, std::nullopt));
  MemorySource source(pattern(100, 1));
  CO_TRY_VOID(co_await client.put("/a/tree/deep/plain", source, {}));
  metadata::ChangeKeyRing ring;
  ring.keys.push_back({.id = 1,
                       .name = "default",
                       .fingerprint = 1,
                       .master = 2,
                       .wrapped = std::string(metadata::kWrappedKeyBytesMax, 'w')});
  CO_TRY_VOID(co_await client.replace_key_ring(ring));
  metadata::Layout encrypted;
  encrypted.encryption_key = "default";
  for (const char* path : {"/a", "/b"})
    CO_TRY_VOID(co_await client.set_layout(path, encrypted, false));
  const std::vector<metadata::Rename> moves = {{"/a/tree", "/a/near/tree"},
                                               {"/a/empty", "/b/empty"},
                                               {"/a/near/tree", "/b/tree"},
                                               {"/b/tree", "/open/tree"}};
  for (const metadata::Rename& move : moves) {
    if (move.to == "/b/tree") {
      const auto refused = co_await client.rename(move.from, move.to);
      CHECK((!refused && refused.error().is(Code::kPrecondition)));
      CO_TRY_VOID(co_await client.set_layout(move.from, {.encryption_key = ""}, false));
    }
    CO_TRY(moved, co_await client.rename(move.from, move.to));
    warnings.push_back(moved.warning);
  }
  co_return Result<void>();
}

Task<> note_plain_moves(Client& client, std::vector<std::string>& warnings, std::string& error) {
  if (const auto done = co_await move_plain_tree(client, warnings); !done)
    error = done.error().message;
}

TEST_CASE("plain files enter another encrypted directory only if exempt, and with a warning") {
  LocalCluster cluster({.chunks = 3, .policy = "rs-2-1"});
  std::vector<std::string> warnings;
  std::string error;
  REQUIRE(
      cluster.run([&](Env&, Client& client) { return note_plain_moves(client, warnings, error); }));
  REQUIRE_EQ(error, "");
  CHECK_EQ(warnings.at(0), "");
  CHECK_EQ(warnings.at(1), "");
  CHECK(warnings.at(2).contains("brings unencrypted bytes"));
  CHECK_EQ(warnings.at(3), "");
}

}  // namespace
}  // namespace dogfs::nodes::testing
