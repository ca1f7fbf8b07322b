#include "nodes/transport/shard_reads.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"

namespace dogfs::nodes {
namespace {

bool is_short_read(const ShardReads::Request& request) {
  return request.range.length <= limits::kSharedReadBytesMax;
}

// Whether replies may queue for seconds. Their bytes may then leave the server's memory, and have
// to be sent twice.
bool delays_replies(const rpc::OwnLink& link, Instant now) {
  return link.rate < limits::kMiB && link.may_be_full(now);
}

void encode_read(const ShardReads::Request& read, proto::ShardReadRequest& out) {
  out.mutable_name()->set_block(read.name.block.value);
  out.mutable_name()->set_shard(read.name.shard);
  out.mutable_name()->set_generation(read.name.generation.value);
  out.set_offset(read.range.offset);
  out.set_length(read.range.length);
  out.set_trace(read.trace);
  if (read.checksum) out.set_checksum(*read.checksum);
  if (!read.capability.empty()) out.set_capability(read.capability);
  out.set_checksum_hidden(read.checksum_hidden);
}

}  // namespace

// One RPC that carries several reads. It is cancelled when the last of them is destroyed.
struct ShardReads::Frame {
  struct Member {
    Event* changed = nullptr;  // null once the read has left the frame
    uint64_t length = 0;
    std::optional<Result<Buffer>> outcome;  // absent after the call if the read was not served
  };

  void wake() const {
    for (const Member& member : members)
      if (member.changed != nullptr) member.changed->set();
  }

  // If the call failed, only the first read gets the error. The others are sent again. So is a read
  // whose bytes failed their checksum, unless the server was to verify them.
  void end(Result<rpc::Reply> reply) {
    ended = true;
    mismatched = reader_verifies && call && call->mismatched();
    call.reset();
    if (mismatched) return;
    if (auto shared_out = reply ? distribute_replies(*reply) : fail(std::move(reply).error());
        !shared_out)
      members.front().outcome.emplace(fail(std::move(shared_out).error()));
  }

  Result<void> distribute_replies(const rpc::Reply& reply) {
    proto::ShardReadReply told;
    TRY_VOID(rpc::parse(reply.message, told));
    const auto served = [&](size_t i) {
      return i == 0 || (std::cmp_less_equal(i, told.more_served_size()) &&
                        told.more_served(static_cast<int>(i - 1)));
    };
    uint64_t bytes = 0;
    for (size_t i = 0; i < members.size(); ++i) bytes += served(i) ? members[i].length : 0;
    if (bytes != reply.bulk.size()) return fail(Code::kCorrupt, "it sent another number of bytes");
    size_t at = 0;
    for (size_t i = 0; i < members.size(); ++i) {
      if (!served(i)) continue;
      members[i].outcome.emplace(reply.bulk.slice(at, members[i].length));
      at += members[i].length;
    }
    return {};
  }

  std::vector<Member> members;
  std::unique_ptr<rpc::PendingCall> call;
  bool reader_verifies = false;
  bool ended = false;
  bool mismatched = false;
};

ShardReads::ShardReads(Env& env, rpc::Client& rpc)
    : env_(env), rpc_(rpc), window_(env, rpc.own_link()) {}

ShardReads::Read::Read(ShardReads& reads, Request request, Event& changed)
    : reads_(reads), request_(std::move(request)), changed_(changed), begun_(reads.env_.now()) {
  reads_.unsent_.push_back(this);
}

ShardReads::Read::~Read() {
  if (frame_)
    leave_frame();
  else
    std::erase(reads_.unsent_, this);
}

void ShardReads::Read::leave_frame() {
  frame_->members[place_].changed = nullptr;
  frame_.reset();
}

const rpc::PendingCall* ShardReads::Read::call() const {
  return frame_ ? frame_->call.get() : nullptr;
}

Instant ShardReads::Read::due(Instant deadline) const {
  const rpc::PendingCall* const sent = call();
  if (sent == nullptr) return deadline;
  return sent->progressed() == Instant::min() ? std::min(sent->due(), deadline) : sent->due();
}

std::optional<Result<Buffer>> ShardReads::Read::outcome(Instant deadline) {
  const Instant now = reads_.env_.now();
  while (frame_) {
    Frame& frame = *frame_;
    if (frame.call && frame.call->outcome()) frame.end(std::move(*frame.call->outcome()));
    if (frame.members[place_].outcome) return std::move(frame.members[place_].outcome);
    if (!frame.ended) break;
    if (frame.mismatched) {
      mismatched_ = true;
      reads_.env_.log().info("{} from {} fails its checksum; the server is asked to verify it",
                             chunk::describe(request_.name), request_.server.to_string());
    }
    leave_frame();
    reads_.send_frame({this});
  }
  if (now < due(deadline)) return std::nullopt;
  if (frame_ && frame_->members.size() == 1) return fail(frame_->call->give_up(now - begun_));
  return fail(Code::kUnknown, "{} did not answer in time", request_.server.to_string());
}

Task<> ShardReads::send() {
  const auto is_short = [](const Read* read) { return is_short_read(read->request_); };
  if (std::ranges::any_of(unsent_, is_short)) co_await env_.sleep(Duration());
  std::vector<std::vector<Read*>> frames;
  for (Read* read : unsent_) {
    const auto takes = [&](const std::vector<Read*>& frame) {
      return frame.size() < limits::kReadsPerFrameMax && is_short(frame.front()) &&
             frame.front()->request_.server == read->request_.server;
    };
    const auto shared = is_short(read) ? std::ranges::find_if(frames, takes) : frames.end();
    (shared == frames.end() ? frames.emplace_back() : *shared).push_back(read);
  }
  unsent_.clear();
  for (std::vector<Read*>& frame : frames) send_frame(std::move(frame));
}

void ShardReads::send_frame(std::vector<Read*> members) {
  const auto frame = std::make_shared<Frame>();
  proto::ShardReadRequest message;
  Duration limit{};
  for (Read* read : members) {
    encode_read(read->request_, frame->members.empty() ? message : *message.add_more());
    limit = std::max(limit, read->request_.limit);
    read->frame_ = frame;
    read->place_ = frame->members.size();
    frame->members.push_back({&read->changed_, read->request_.range.length, std::nullopt});
  }
  frame->reader_verifies = members.size() == 1 && !members.front()->mismatched_ &&
                           !delays_replies(rpc_.own_link(), env_.now());
  message.set_reader_verifies(frame->reader_verifies);
  shared_ += members.size() - 1;
  auto call =
      rpc_.start(members.front()->request_.server, rpc::Method::kShardRead, rpc::serialize(message),
                 std::min<Duration>(limit, limits::kCallDeadlineMax),
                 [woken = frame.get()] { woken->wake(); });
  if (call) {
    frame->call = *std::move(call);
    return;
  }
  frame->end(fail(std::move(call).error()));
  frame->wake();
}

}  // namespace dogfs::nodes
