// The library tells the caller about plain files in encrypted directories.
#include <string>
#include <variant>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

Task<Result<void>> encrypt_a_and_b(Client& client) {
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
  co_return Result<void>();
}

// Moves a tree between encrypted directories. Its file predates the encryption, so needs no key.
Task<Result<void>> move_plain_tree(Client& client, std::vector<std::string>& warnings) {
  for (const char* path : {"/a/tree/deep", "/a/empty", "/a/near", "/b", "/open"})
    CO_TRY_VOID(co_await client.make_directory(path, true, std::nullopt));
  MemorySource source(pattern(100, 1));
  CO_TRY_VOID(co_await client.put("/a/tree/deep/plain", source, {}));
  CO_TRY_VOID(co_await encrypt_a_and_b(client));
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

Task<> put_below_plain_file(Client& client) {
  for (const char* path : {"/a", "/b"}) {
    const auto made = co_await client.make_directory(path, true, std::nullopt);
    CHECK(made.has_value());
  }
  MemorySource first(pattern(100, 1));
  const auto stored = co_await client.put("/a/file", first, {});
  const auto encrypted = co_await encrypt_a_and_b(client);
  CHECK((stored && encrypted));
  for (const char* path : {"/a/file/x", "/a/file/x/y"}) {
    MemorySource source(pattern(100, 2));
    const auto put = co_await client.put(path, source, {.overwrite = true});
    CHECK((!put && put.error().is(Code::kPrecondition) &&
           put.error().is(ErrorReason::kNotDirectory)));
  }
}

TEST_CASE("a put below a file in an encrypted directory is not told to try again") {
  LocalCluster cluster({.chunks = 3, .policy = "rs-2-1", .inline_bytes = 4096});
  // Fakes a valid path, since a real leader refuses unencrypted bytes before it checks their path.
  cluster.metadata.falsify = [](metadata::Operation& operation) {
    if (auto* put = std::get_if<metadata::PutInline>(&operation)) put->path = "/a/file";
  };
  REQUIRE(cluster.run([](Env&, Client& client) { return put_below_plain_file(client); }));
}

}  // namespace
}  // namespace dogfs::nodes::testing
