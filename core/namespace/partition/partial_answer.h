#pragma once
// One metadata group's partial answer to a listing or a usage query. Usually it is the plain answer
// on the group's own rows (own_view.h). A listing of keys also ends early where more keys would
// probably be wasted, and reports the keys that the group cannot list by itself.

#include <string>
#include <tuple>
#include <vector>

#include "core/namespace/api/objects/object_queries.h"
#include "core/namespace/api/queries.h"

namespace dogfs::metadata {

class Tables;

// How many of a metadata group's keys are asked for, within the query's limit.
struct KeyPortion {
  std::string from = {};  // the first key to list
  uint32_t usual = 0;    // stop after this many entries, not counting a folder that is listed whole
  bool follows = false;  // list the first large folder to its end, and stop at the next
  auto fields(this auto& self) { return std::tie(self.from, self.usual, self.follows); }
};

struct PartialAnswerNotes {
  std::string reached = {};  // if set, the partial answer ended early, after this key
  uint64_t ahead = 0;        // estimated number of keys after `reached` in the same folder
  std::vector<std::string> markers = {};  // for each listed version: the marker to resume after it
  std::vector<std::string> joint_keys = {};  // keys whose versions may be in two metadata groups
  // The indexes of listed objects that are only this metadata group's copies of directories. An
  // entry for the same key from the group that stores the directory's contents takes precedence.
  std::vector<uint32_t> stand_ins = {};
  auto fields(this auto& self) {
    return std::tie(self.reached, self.ahead, self.markers, self.joint_keys, self.stand_ins);
  }
};

struct PartialAnswer {
  QueryResponse answer;
  PartialAnswerNotes notes = {};
};

// Lists the keys that this metadata group stores. Call it within read_local_rows().
KeyListing list_own_keys(const Tables& tables, const ObjectsQuery& query, const KeyPortion& portion,
                         PartialAnswerNotes& notes);
// Lists the versions of a key that spans two metadata groups. `view` belongs to a JointView.
PartialAnswer list_cross_group_key(const Tables& view, const ObjectsQuery& query,
                                   const std::string& key);

}  // namespace dogfs::metadata
