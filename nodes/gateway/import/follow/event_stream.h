#pragma once
// EventStream: one connection on which the primary names the keys that change. It speaks DogFS's
// native form, which resumes at a cursor, or else MinIO's, which begins at the present. Owned by a
// follower; one call at a time. After an error, open a new stream.

#include <memory>
#include <string>
#include <vector>

#include "core/s3/events/native_line.h"
#include "nodes/gateway/import/follow/minio_pace.h"
#include "nodes/gateway/import/remote_bucket.h"

namespace dogfs::nodes {

// In MinIO's form, lines have no cursor, and each piece of the stream ends with a heartbeat.
struct StreamLine : s3::NativeLine {
  // For a heartbeat: every change that is older has been named. By this machine's clock, and in
  // doubt too early.
  std::optional<Instant> sent_through = {};
};

class EventStream {
 public:
  EventStream(Env& env, RemoteBucket& remote) : env_(env), remote_(remote) {}

  // kUnsupported: the store sends no events. Otherwise the errors of BucketClient.
  Task<Result<void>> open(std::string prefix, std::string cursor);
  // Whether the stream begins at the cursor. If not, any key may have changed before its first
  // line.
  bool is_resumed() const { return is_resumed_; }
  bool is_native() const { return is_native_; }
  // The next lines, possibly none. kUnavailable: the stream has ended, or was silent for too long.
  Task<Result<std::vector<StreamLine>>> read();
  // A new stream would date its heartbeats better, since a clock has drifted or jumped.
  bool has_drifted() const { return has_drifted_; }

 private:
  Task<Result<void>> request(http::Query query);
  void add_minio_line(std::string_view text, std::vector<StreamLine>& lines);
  Result<void> add_native_line(std::string_view text, std::vector<StreamLine>& lines);

  Env& env_;
  RemoteBucket& remote_;
  std::unique_ptr<S3Client> connection_;
  std::string unread_;  // the beginning of a line
  bool is_native_ = false;
  bool is_resumed_ = false;
  bool has_drifted_ = false;
  Instant opened_;
  // The primary's clock showed `their_anchor_` no earlier than at `our_anchor_`.
  std::optional<WallTime> their_anchor_;
  Instant our_anchor_;
  MinioPace pace_{Instant()};
};

}  // namespace dogfs::nodes
