#pragma once
// ShardReads: reads of shards on their way to chunk servers. Short reads that tasks begin in the
// same turn of the event loop, and that go to the same server, travel in one frame. Owned by a
// client, or by a part of a chunk server; it outlives its reads. One thread.
//
// A read that travels alone lets the server send stored bytes unverified. If they fail their
// checksum here, the read is sent once more, and the server verifies: so it learns of damage.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "core/env/event.h"
#include "core/env/network.h"
#include "nodes/transport/links/read_window.h"

namespace dogfs::rpc {
class Client;
class PendingCall;
}  // namespace dogfs::rpc

namespace dogfs::nodes {

class ShardReads {
  struct Frame;

 public:
  struct Request {
    Address server;
    chunk::ShardName name;
    ec::ByteRange range;
    std::optional<uint32_t> checksum;  // the whole shard's checksum; append logs have none
    uint64_t trace = 0;
    Duration limit;  // the idle timeout
    std::string capability{};
    bool checksum_hidden = false;
  };

  // One read; destroying it cancels it. It goes out with the next send().
  class Read {
   public:
    // `changed` is set when outcome() may have changed.
    Read(ShardReads& reads, Request request, Event& changed);
    ~Read();
    Read(const Read&) = delete;
    Read& operator=(const Read&) = delete;

    // Exactly the bytes of the range, or an error as of rpc::Client::call(); absent while the read
    // is in flight. From due() on there is always an outcome. Call it until it gives one.
    std::optional<Result<Buffer>> outcome(Instant deadline);
    // When this read times out: at `deadline` at the latest, if it has made no progress at all.
    Instant due(Instant deadline) const;
    // The RPC that carries this read. Null before the read is sent, and after its answer.
    const rpc::PendingCall* call() const;
    const Address& server() const { return request_.server; }

   private:
    friend class ShardReads;
    void leave_frame();

    ShardReads& reads_;
    const Request request_;
    Event& changed_;
    const Instant begun_;
    std::shared_ptr<Frame> frame_;  // null: it is not sent yet
    size_t place_ = 0;              // this read's index in its frame
    bool mismatched_ = false;
  };

  ShardReads(Env& env, rpc::Client& rpc);

  // Sends all new reads. Yields to ready tasks first, so that their short reads can share a frame.
  Task<> send();
  // Reads that went out in the frame of another read, so far.
  uint64_t shared() const { return shared_; }
  rpc::Client& rpc() const { return rpc_; }
  ReadWindow& window() { return window_; }

 private:
  void send_frame(std::vector<Read*> members);

  Env& env_;
  rpc::Client& rpc_;
  ReadWindow window_;
  std::vector<Read*> unsent_;
  uint64_t shared_ = 0;
};

}  // namespace dogfs::nodes
