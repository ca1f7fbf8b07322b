#pragma once
// Appender: an open file that records are appended to, by any number of programs at once. Each
// record lies in the file as a whole, exactly once, however often it had to be sent. Made by
// Client::open_append; owned by the program; the client outlives it. One thread; any number of
// appends at a time, of which up to kRecordsInFlightMax travel; those of one appender that were
// begun one after the other's answer lie in that order.
//
// It means the file that it was opened for: once the path names another one, or none, appends are
// refused with kNotFound.

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/rpc/message_codec.h"
#include "nodes/transport/append_sealer.h"

namespace dogfs::proto {
class AppendRecordReply;
}

namespace dogfs::nodes {

class ServerHealth;
class Session;

struct AppendOptions {
  bool create = true;                       // a file that is not there
  std::optional<placement::Policy> policy;  // of a file that this makes
  metadata::InodeAttributes attributes;     // likewise
  // For packs: a record that goes to another block than was tried first is another record, so that
  // the file may have it twice, and the answer is of the block that was asked.
  bool anew = false;
  std::optional<Duration> limit;  // for one record, instead of ClientOptions::append_limit
};

// Where a record lies.
struct Appended {
  uint64_t offset = 0;  // in the file
  BlockId block;        // that was asked; with `anew`, the one that has it
  uint64_t block_offset = 0;
  std::string receipt{};  // with `anew`, for a user: the primary's word for these bytes
};

class Appender {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& calls;
    Session& session;
    Duration open_limit;    // to find the file or make it
    Duration record_limit;  // for one record; AppendOptions::limit goes before both
    ServerHealth& health;
  };
  Appender(const Parts& parts, std::string path, AppendOptions options);
  Appender(const Appender&) = delete;
  Appender& operator=(const Appender&) = delete;

  // Finds the file, or makes it. Errors as of metadata::OpenAppend.
  Task<Result<void>> open();

  // Where the record lies in the file; a quorum of the replicas has it durably. kInvalid: an empty
  // record; kTooLarge: over kAppendRecordBytesMax; kNotFound: the file is gone; kNoSpace, kDenied;
  // kUnavailable: surely not stored; kUnknown: perhaps.
  Task<Result<uint64_t>> append(Buffer record);

  // The same, with the block. Only with AppendOptions::anew is that surely the one.
  Task<Result<Appended>> store(Buffer record);

  metadata::FileHandle file() const { return file_; }

 private:
  struct Attempt;
  // What servers must have free to begin a block.
  struct RoomWanted {
    uint64_t primary_bytes = 0;
    size_t replicas = 0;
  };
  // How long small records take, in windows of time.
  struct Pace {
    Instant window_began;
    Duration total{};  // of the window's records
    int records = 0;
    int slow_windows = 0;           // in a row, in this block
    std::optional<Duration> usual;  // for a record, in windows that were not slow
    Instant stay_until;             // no block is left for its slowness before
    Duration stay{};                // the length of that pause
  };
  using Place = std::shared_ptr<const metadata::AppendOpened>;

  Task<Result<Place>> place(Instant deadline);
  Task<Result<void>> find_place(Instant deadline);
  Task<Result<void>> seal_closed(Instant deadline);
  Task<Result<void>> check_room();
  Task<Result<void>> pause_before_block(Instant deadline);
  bool known() const { return file_ != metadata::FileHandle(); }
  Task<Result<metadata::AppendOpened>> open_block();
  Task<Result<void>> find_sealing();
  void close(const Place& place);
  void suspect(const std::vector<metadata::PlacedShard>& replicas);
  void note_pace(const Place& here, Duration took);
  Duration limit() const;
  void begin_anew(Attempt& attempt, const metadata::AppendOpened& here);
  void stored(Attempt& attempt, const metadata::AppendOpened& here,
              const proto::AppendRecordReply& reply);
  Task<> try_once(Attempt& attempt);
  Task<Result<rpc::Answer<proto::AppendRecordReply>>> send(Attempt& attempt, Place here);
  Task<> after_failure(Attempt& attempt, Place here, Instant sent, Error error);
  void after_closing(const Attempt& attempt, const Place& here,
                     const proto::AppendRecordReply& reply);
  bool is_out_of_reach(const metadata::PlacedShard& primary) const;
  void after_denial(Attempt& attempt, const Place& here, const Error& error);

  const Parts parts_;
  const std::string path_;
  const AppendOptions options_;
  AppendSealer sealer_;
  const uint64_t writer_;
  uint64_t last_request_ = 0;
  std::set<uint64_t> under_way_;
  metadata::FileHandle file_;
  Place place_;                           // null: to be asked for
  std::optional<UnsealedBlock> closed_;   // to be sealed before
  uint32_t closed_in_vain_ = 0;           // blocks, since one last took a record
  std::optional<RoomWanted> wanted_;      // of the last of them, until the servers are looked at
  std::vector<NodeId> full_;              // servers that had too little room for it
  std::optional<Instant> first_failure_;  // of the primary, since it last answered
  int denials_ = 0;                       // of capabilities in a row
  NodeId silent_;                         // a primary that was given up
  std::vector<NodeId> suspects_;          // of holding up blocks; new blocks avoid them
  Instant suspected_until_;
  Pace pace_;
  std::string place_trouble_;  // for those who wait for the place in vain
  bool looking_ = false;       // somebody asks for the place
  Event changed_;
};

}  // namespace dogfs::nodes
