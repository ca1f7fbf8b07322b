#pragma once
// PosixFixture: metadata state machines, with methods that stand in for a mount, the chunk servers
// and the leaders. It keeps the bytes of all blocks, so files can be read. Encryption is faked:
// frames stay readable, and their tags name their key and their place. Owned by one test case,
// which fails when a step is refused that must succeed.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"

#include "tests/core/namespace/groups/groups_fixture.h"

namespace dogfs::metadata {

// Returns the number of seeds to test: `usual`, or more if DOGFS_TEST_SEEDS says so.
uint64_t seeds_to_run(uint64_t usual);

// Returns "ok", the name of an error's code, or "obstacle N" for the POSIX refusal number N.
std::string verdict_of(const Response& response);
std::string verdict_of(Obstacle obstacle);

class PosixFixture : public virtual GroupsFixture {
 public:
  enum class Via : uint8_t { kInline, kPack, kUpload };

  // Creates the bucket /top, and a key named "default".
  PosixFixture();

  // The following methods fail the test on an error; change() also on a POSIX refusal.
  Reply must(const Operation& operation);
  InodeChanged change(const Operation& operation);
  InodeFound inspect(const InodeQuery& query);
  InodeStatus status(const std::string& path) { return inspect({.path = path}).status; }
  InodeName name(const std::string& path);
  InodeName create(const std::string& path, uint64_t writer = 0);
  void encrypt(const std::string& directory);
  void keep_versions();

  // Stores the bytes, encrypted if the file needs that, and returns the write that commits them.
  WriteInode writing(const InodeName& file, ContentChange ranges, const std::string& bytes,
                     Via via);
  InodeChanged write(const InodeName& file, uint64_t offset, const std::string& bytes);
  // Stores a file as a native put would, in blocks of `block_bytes`.
  void put(const std::string& path, const std::string& bytes, uint64_t block_bytes);
  void fill(const UploadStarted& upload, const std::string& stored, uint64_t bytes_per_block,
            std::optional<Sha256Digest> digest = {});
  // Reads the whole file. `contents` has the same meaning as in LocateQuery.
  std::string bytes_of_file(FileHandle file, uint64_t contents = 0);
  std::string bytes_of_file(FileHandle file, uint64_t contents,
                            const std::function<QueryResponse(const Query&)>& locate);

  // Closes the block of packed small writes, and compacts sparse blocks. Returns the move count.
  uint64_t compact();
  void finish_removals();
  // Runs the leaders' cleanup, and also frees removed files that are still kept for mounts.
  void clean_up();
  void split_any(Random& random);
  // Simulates a restart: reloads each metadata group from its own snapshot.
  void restart();
  void check_all() const;

  // Returns all metadata rows by key, except those of client sessions.
  std::map<std::string, std::string> rows() const;
  uint64_t count_rows(Tag tag) const;

  uint64_t block_bytes = 40'000;  // the block size for written data

 protected:
  KeyReference new_key();
  PackedPayload pack(const std::string& stored);
  void close_pack();
  Reply lead_at(BlockId block, const Operation& operation);
  std::string stored_in(const LocatedBlock& block) const;

  std::map<BlockId, std::string> blocks_;
  std::optional<AppendOpened> pack_;
  uint64_t keys_ = 0;
};

}  // namespace dogfs::metadata
