#pragma once
// Recording: the events of a simulated or real run, for the viewer (tools/view). Events are added
// by node name, in any order. The recording never influences the run. Beyond kEventsMax, messages,
// states and notes are only counted. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/check/history.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct Interval {
  Instant from;
  Instant until = kNever;  // kNever if still open when the recording ended
};

class Recording {
 public:
  static constexpr size_t kEventsMax = 1'000'000;
  // The pseudo-node for events that affect no single node.
  static constexpr std::string_view kNetwork = "network";

  enum class Kind : uint8_t { kLeader, kDown, kFault, kRepair, kOperation };
  struct Span {
    uint32_t node = 0;
    Kind kind = Kind::kFault;
    Interval time;
    std::string label;
    std::string detail = {};
    Outcome outcome = Outcome::kDone;  // only for kOperation
    bool declined = false;             // the operation got a valid error such as "not found"
  };
  struct Note {
    uint32_t node = 0;
    Instant at;
    bool warning = false;
    std::string text;
  };
  struct Message {
    uint32_t from = 0;
    uint32_t to = 0;
    Interval time;  // has no end if a partition blocks the message
    std::string text;
  };
  // A text that describes one topic of a node's state, valid until the next text on that topic.
  struct State {
    uint32_t node = 0;
    Instant at;
    std::string topic;
    std::string text;
  };
  // The further losses that the block most at risk survives. Below 0, that block is unreadable.
  struct Margin {
    Instant at;
    std::optional<int> least;  // absent: no file has a block
    uint64_t lacking = 0;      // blocks that lack a shard
  };

  // Returns the span's number, for end().
  size_t begin(std::string_view node, Kind kind, Instant at, std::string label,
               std::string detail = {});
  void end(size_t span, Instant at) { spans_.at(span).time.until = at; }
  void add_operation(std::string_view node, Interval time, Outcome outcome, std::string asked,
                     std::string told, bool declined = false);
  // Adds the history's operations. Client n becomes node "client-n", and client 0 "checker".
  void add_history(const History& history);
  void add_note(std::string_view node, Instant at, bool warning, std::string text);
  void add_message(std::string_view from, std::string_view to, Interval time, std::string text);
  // Both setters ignore a value that equals the previous value.
  void set_state(std::string_view node, Instant at, const std::string& topic, std::string text);
  void set_margin(Margin margin);
  // Ends any leadership of the group by this node. A non-empty `label` begins a new leadership.
  void set_lead(std::string_view node, uint64_t group, Instant at, const std::string& label);
  // Records that a node starts or stops. Stopping also ends all its leaderships.
  void set_running(std::string_view node, Instant at, bool running);

  // Returns the node's number, and adds the node if it is new.
  uint32_t node(std::string_view name);
  const std::vector<std::string>& nodes() const { return nodes_; }
  const std::vector<Span>& spans() const { return spans_; }
  const std::vector<Note>& notes() const { return notes_; }
  const std::vector<Message>& messages() const { return messages_; }
  const std::vector<State>& states() const { return states_; }
  const std::vector<Margin>& margins() const { return margins_; }
  size_t events() const {
    return spans_.size() + notes_.size() + messages_.size() + states_.size();
  }
  uint64_t left_out() const { return left_out_; }

  std::string title;
  std::string verdict;  // how a user's own program failed; empty if it did not
  std::string command;  // the command line that reproduces the run
  bool simulated = true;
  Instant ended;
  std::vector<Violation> violations;

 private:
  bool has_capacity();

  std::vector<std::string> nodes_;
  std::map<std::string, uint32_t, std::less<>> numbers_;
  std::vector<Span> spans_;
  std::vector<Note> notes_;
  std::vector<Message> messages_;
  std::vector<State> states_;
  std::vector<Margin> margins_;
  std::map<std::pair<uint32_t, std::string>, size_t> last_states_;
  std::map<std::pair<uint32_t, uint64_t>, size_t> leads_;  // open kLeader spans, by node and group
  std::map<uint32_t, size_t> downs_;                       // open kDown spans, by node
  uint64_t left_out_ = 0;
};

}  // namespace dogfs::sim
