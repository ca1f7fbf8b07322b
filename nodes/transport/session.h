#pragma once
// Session: a client's word with the metadata leader. It opens a session when the first change needs
// one, numbers the requests, sends each until it is answered, and tells the leader which answers it
// has, so that each change is applied once. Queries need none of that. Owned by the Client; one
// thread; at most kClientRequestsMax changes are under way in each group, and further ones wait
// within their limit. Answers are confirmed for each group, so a lost group holds up no other.
//
// An expired session is replaced: by the next change, and at once when the request surely never
// arrived before. A session that has long been idle is tried before it carries a change.
//
// Several callers may share one session: each has a view of it, which notes its own answers.

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "nodes/transport/clock/last_use.h"
#include "nodes/transport/request_window.h"
#include "nodes/transport/sent_request.h"

namespace dogfs::nodes {

class MetadataCalls;
class RoutedRequest;

class Session {
 public:
  // `limit` is for one change or query, with all its attempts. An `asker` is named in each, and
  // then permissions are checked.
  Session(Env& env, MetadataCalls& calls, Duration limit, std::optional<metadata::Asker> asker);
  // A view of the other's session. `sent` hears of each request, before it is sent.
  using RequestSent = std::function<void(ClientId, RequestId)>;
  Session(const Session& other, RequestSent sent);
  // A view of the other's session that names no asker: for what is the cluster's own.
  static Session for_nobody(const Session& other);
  // The same, with a limit of its own.
  static Session for_nobody(const Session& other, Duration limit);

  // A view of this session with another limit.
  Session with_limit(Duration limit) const { return Session(*this, {}, asker_, limit); }
  // `watcher` hears of each request of this view before it is sent. It hears nothing in its place
  // once that request is known to have had no effect, if the change goes on under another number.
  using RequestWatcher = std::function<void(std::optional<SentRequest>)>;
  void watch(RequestWatcher watcher) { watcher_ = std::move(watcher); }
  // For changes that rest on earlier answers. Once the metadata have another history than now, the
  // changes of this view fail with ErrorReason::kOtherHistory, and are never applied after that.
  void stay_in_present_history();

  template <class T>
  struct At {
    LogIndex position;  // the log index at which it holds
    T value;
  };

  // Errors: those of the state machine; kUnavailable, surely not applied; kUnknown, perhaps.
  Task<Result<At<metadata::Reply>>> execute(metadata::Operation operation);
  // The same, when the answer must be a T; any other is kUnknown.
  template <class T>
  Task<Result<At<T>>> execute_for(metadata::Operation operation) {
    CO_TRY(done, co_await execute(std::move(operation)));
    if (T* value = std::get_if<T>(&done.value)) co_return At<T>{done.position, std::move(*value)};
    co_return fail(Code::kUnknown, "the metadata server answered another question");
  }

  // Fetches the stored answer to a request of a process that has died. A request that has not been
  // executed gets a refusal or a referral now, so a late copy has no effect. Errors: kUnavailable,
  // ask again; kUnknown, the cluster has forgotten the answer or the session.
  Task<Result<metadata::Response>> settle(SentRequest sent) { return settle(sent, limit_); }
  // Makes a group refuse that request and all earlier requests of its session, and forget the
  // earlier answers. Fails only with kUnavailable.
  Task<Result<void>> fence(SentRequest last);

  // The length up to which the cluster keeps files in their inode. Opens a session if there is
  // none.
  Task<Result<uint32_t>> inline_bytes();

  Task<Result<At<metadata::Answer>>> query(metadata::Query query);
  template <class T>
  Task<Result<At<T>>> query_for(metadata::Query asked) {
    CO_TRY(answer, co_await query(std::move(asked)));
    if (T* value = std::get_if<T>(&answer.value))
      co_return At<T>{answer.position, std::move(*value)};
    co_return fail(Code::kCorrupt, "the metadata server answered another question");
  }

  // From now on this view, and views that are made of it, read a tree snapshot and change nothing.
  void set_snapshot(metadata::SnapshotNumber snapshot) { snapshot_ = snapshot; }
  metadata::SnapshotNumber snapshot() const { return snapshot_; }

  MetadataCalls& calls() const { return calls_; }
  // Of the answer that came last to this view, a refusal included.
  LogIndex last_position() const { return last_position_; }
  // So many answers came so far.
  uint64_t answers() const { return answers_; }

 private:
  Session(const Session& other, RequestSent sent, std::optional<metadata::Asker> asker,
          Duration limit);
  // The session's part in one group.
  struct Lane {
    explicit Lane(Env& env) : room(env) {}
    RequestWindow window;
    Event room;    // a request has ended
    LastUse used;  // when the log last answered
  };
  // One registration at the metadata leader. Requests keep the one that they began with.
  struct Registered {
    ClientId client;
    uint32_t inline_bytes = 0;
    LastUse opened;
    RequestId last_request;
    std::map<GroupId, Lane> lanes;

    bool has_room(const Lane& lane) const;
    RequestId mark(const Lane& lane) const;
  };
  class Request;
  struct Shared {
    explicit Shared(Env& env) : changed(env) {}
    std::shared_ptr<Registered> registered;  // null: none, or it expired
    bool opening = false;
    std::optional<Error> failure;  // of the last opening
    Event changed;                 // `opening` has ended
  };

  Task<Result<std::shared_ptr<Registered>>> registered(RoutedRequest& way);
  Task<Result<void>> open(Duration limit);
  Task<Result<void>> try_idle(std::shared_ptr<Registered> registered, Lane& lane,
                              std::optional<metadata::Route> route, RoutedRequest& way);
  Task<Result<metadata::Response>> settle(SentRequest sent, Duration limit);
  void note(LogIndex answered_at);

  Env& env_;
  MetadataCalls& calls_;
  const Duration limit_;
  const std::optional<metadata::Asker> asker_;
  const std::shared_ptr<Shared> shared_;
  const RequestSent sent_;  // may be empty
  RequestWatcher watcher_;  // may be empty
  metadata::SnapshotNumber snapshot_ = 0;
  std::optional<uint64_t> history_;  // see stay_in_present_history()
  LogIndex last_position_;
  uint64_t answers_ = 0;
};

}  // namespace dogfs::nodes
