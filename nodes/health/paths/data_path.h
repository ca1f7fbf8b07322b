#pragma once
// DataPath: what one machine has found out about the network between it and one server. Plain
// values.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"

namespace dogfs::nodes {

struct DataPath {
  enum class State : uint8_t {
    kUnknown,
    kOpen,        // full-sized packets pass in both directions
    kAnswers,     // the server refuses the echo, as older builds do
    kDropsLarge,  // only small packets pass
    kSilent,      // nothing answers, or another server does
  };

  NodeId node{};
  StoreId store{};  // zero: any server at the address will do
  std::string name;
  std::string address;
  bool to_chunk_server = false;
  bool heard = true;     // the leader is in contact with the server
  bool doubted = false;  // the server is probably down, so its probe has a short timeout
  State state = State::kUnknown;
  bool local = false;  // both ends are on one machine; only known if some path drops packets
  bool has_probed_peers = false;
  std::vector<NodeId> unreached_peers{};  // chunk servers that this chunk server cannot reach

  // Who answers at the address, if that is not the server with a valid key (keys/occupants.h).
  enum class Occupant : uint8_t { kNoStranger, kOtherServer, kOtherCluster, kUncertified };
  Occupant occupant = Occupant::kNoStranger;
  NodeId other_node{};    // for kOtherServer
  std::string refusal{};  // for kUncertified: why this machine refuses the server's certificate

  bool works() const { return state == State::kOpen || state == State::kAnswers; }
  bool fails() const { return state == State::kDropsLarge || state == State::kSilent; }
};

struct DataPaths {
  std::string_view from = "this machine";  // the probing side's name in messages; a string literal
  std::vector<DataPath> all = {};
};

}  // namespace dogfs::nodes
