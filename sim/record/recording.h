#pragma once
// Recording: what happened in a run of either world, for pictures of it (tools/view). Whoever runs
// it adds things by the names of their nodes, in any order. Nothing that a run decides depends on
// it. Beyond kEventsMax, messages, states and notes are only counted. Pure.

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
  Instant until = kNever;  // it had not ended when the recording did
};

class Recording {
 public:
  static constexpr size_t kEventsMax = 1'000'000;
  // The node of what befalls no single one.
  static constexpr std::string_view kNetwork = "network";

  enum class Kind : uint8_t { kLeader, kDown, kFault, kRepair, kOperation };
  struct Span {
    uint32_t node = 0;
    Kind kind = Kind::kFault;
    Interval time;
    std::string label;
    std::string detail = {};
    Outcome outcome = Outcome::kDone;  // of an operation
    bool declined = false;             // it was rightly refused: "not found", "exists" and the like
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
    Interval time;  // one that a partition holds back does not end
    std::string text;
  };
  // One aspect of a node's state, which holds until the next with the same topic.
  struct State {
    uint32_t node = 0;
    Instant at;
    std::string topic;
    std::string text;
  };
  // The further losses that the most endangered block survives; below 0 it cannot be read.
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
  // Client n is "client-n", client 0 "checker".
  void add_history(const History& history);
  void add_note(std::string_view node, Instant at, bool warning, std::string text);
  void add_message(std::string_view from, std::string_view to, Interval time, std::string text);
  // Each is dropped if it says the same as the one before.
  void set_state(std::string_view node, Instant at, const std::string& topic, std::string text);
  void set_margin(Margin margin);
  // Ends the node's lead of that group, if it has any; with a label a new one begins.
  void set_lead(std::string_view node, uint64_t group, Instant at, const std::string& label);
  // A node that goes down leads nothing any more.
  void set_running(std::string_view node, Instant at, bool running);

  // The node's number; it is added if it is new.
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
  std::string verdict;  // says how a user's own program has failed; empty: it has not
  std::string command;  // that repeats the run
  bool simulated = true;
  Instant ended;
  std::vector<Violation> violations;

 private:
  bool has_room();

  std::vector<std::string> nodes_;
  std::map<std::string, uint32_t, std::less<>> numbers_;
  std::vector<Span> spans_;
  std::vector<Note> notes_;
  std::vector<Message> messages_;
  std::vector<State> states_;
  std::vector<Margin> margins_;
  std::map<std::pair<uint32_t, std::string>, size_t> last_states_;
  std::map<std::pair<uint32_t, uint64_t>, size_t> leads_;  // spans, by node and group
  std::map<uint32_t, size_t> downs_;                       // likewise
  uint64_t left_out_ = 0;
};

}  // namespace dogfs::sim
