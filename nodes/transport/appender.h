#pragma once
// Appender: an open file that records are appended to, by any number of programs at once. Each
// record is stored in the file as a whole, exactly once, however often it had to be sent. Made by
// Client::open_append; owned by the program; the client outlives it. One thread; any number of
// appends at a time, of which up to kRecordsInFlightMax are in flight. An append that starts after
// another has returned is stored after it.
//
// It is bound to the file that it was opened for: once the path names another one, or none, appends
// are refused with kNotFound.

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
#include "nodes/transport/clock/last_use.h"
#include "nodes/transport/links/primary_watch.h"
#include "nodes/transport/overload/space_wait.h"

namespace dogfs::proto {
class AppendRecordReply;
}

namespace dogfs::nodes {

class ServerHealth;
class Session;

struct AppendOptions {
  bool create = true;                       // create the file if it does not exist
  std::optional<placement::Policy> policy;  // used only if the file is created
  metadata::InodeAttributes attributes;     // used only if the file is created
  // For packs: a retry in another block counts as a new record. The file may then hold the record
  // twice, but the result names the block that really has it.
  bool anew = false;
  std::optional<Duration> limit;  // the timeout per record; overrides ClientOptions::append_limit
};

// Where an appended record is stored.
struct Appended {
  uint64_t offset = 0;  // the record's offset in the file
  BlockId block;        // the block last tried; certain to hold the record only with `anew`
  uint64_t block_offset = 0;
  std::string receipt{};  // with `anew`, for a user: the primary's signed proof of these bytes
};

class Appender {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& calls;
    Session& session;
    Duration open_limit;    // the timeout for finding or creating the file
    Duration record_limit;  // the timeout per record; AppendOptions::limit overrides both
    ServerHealth& health;
  };
  Appender(const Parts& parts, std::string path, AppendOptions options);
  Appender(const Appender&) = delete;
  Appender& operator=(const Appender&) = delete;

  // Finds the file, or makes it. Errors as for metadata::OpenAppend.
  Task<Result<void>> open();

  // Returns the record's file offset once a quorum of the replicas has it durably. kInvalid: an
  // empty record; kTooLarge: over kAppendRecordBytesMax; kNotFound: the file is gone; kNoSpace,
  // kDenied; kUnavailable: surely not stored; kUnknown: perhaps stored.
  Task<Result<uint64_t>> append(Buffer record);

  // Like append(), and also returns the block, which is reliable only with AppendOptions::anew.
  Task<Result<Appended>> store(Buffer record);

  metadata::FileHandle file() const { return file_; }

 private:
  struct Attempt;
  // The free space that servers need to begin a block.
  struct RoomWanted {
    uint64_t primary_bytes = 0;
    size_t replicas = 0;
    placement::DeviceClass device_class = placement::DeviceClass::kDefault;
  };
  // The latency of small appends per time window, to detect a block whose servers are slow.
  struct Pace {
    Instant window_began;
    Duration total{};  // the summed latency of this window's records
    int records = 0;
    int slow_windows = 0;           // consecutive slow windows in this block
    std::optional<Duration> usual;  // a record's latency in windows that were not slow
    Instant stay_until;             // until then, no block is abandoned for being slow
    Duration stay{};                // the length of the hold-off that ends at stay_until
  };
  using Place = std::shared_ptr<const metadata::AppendOpened>;

  Task<Result<Place>> place(Instant deadline);
  Task<Result<void>> find_place(Instant deadline);
  Task<Result<void>> seal_closed(Instant deadline);
  Task<Result<void>> check_room(Instant deadline);
  Task<bool> await_space(WantedSpace wanted);
  Task<Result<void>> pause_before_block(Instant deadline);
  bool known() const { return file_ != metadata::FileHandle(); }
  Task<Result<metadata::AppendOpened>> open_block();
  Task<Result<void>> find_sealing();
  void close(const Place& place);
  void suspect(const std::vector<metadata::PlacedShard>& replicas);
  void leave_slow_primary(const Place& here);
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
  PrimaryWatch watch_;
  const uint64_t writer_;
  uint64_t last_request_ = 0;
  LastUse last_record_{parts_.env};
  std::set<uint64_t> under_way_;
  metadata::FileHandle file_;
  Place place_;  // the open block; null until it is looked up
  Instant placed_at_;
  std::optional<UnsealedBlock> closed_;  // a closed block that must be sealed before the next opens
  uint32_t closed_in_vain_ = 0;          // blocks that closed since a record was last stored
  std::optional<RoomWanted> wanted_;     // space that the last failed block needed, until checked
  std::vector<NodeId> full_;             // servers that had too little space for a new block
  std::optional<Instant> first_failure_;  // the primary's first failure since its last answer
  int denials_ = 0;                       // consecutive refusals of a capability
  NodeId silent_;                         // the last primary that was given up as unresponsive
  std::vector<NodeId> suspects_;  // servers that seem to stall appends; new blocks avoid them
  Instant suspected_until_;
  Pace pace_;
  std::string place_trouble_;  // why no block could be opened, for appends that time out
  bool looking_ = false;       // some task is looking up the open block
  Event changed_;
  bool awaits_space_ = false;
  Duration space_waits_{};  // their total time, which the default time limits leave out
  Instant full_until_{};    // a wait was in vain, so the records behind it are refused at once
};

}  // namespace dogfs::nodes
