#pragma once
// PartialAnswerMerge: merges the partial answers of several metadata groups into one page or total.
// It says which groups to ask, and asks again where an answer ran out before the page was full. All
// answers must have the same read point. Pure; lives within one attempt of a read.
//
//   for (auto asks = merge.next(); !asks.empty(); asks = merge.next())
//     for (each ask) merge.add(ask.source, that group's partial answer);

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/partition/partial_answer.h"

namespace dogfs::metadata {

class PartialAnswerMerge {
 public:
  // `sources` is the number of metadata groups to ask. The query must satisfy may_spread().
  PartialAnswerMerge(Query query, size_t sources);

  struct SourceRequest {
    size_t source = 0;
    Query query;
    KeyPortion portion;
  };
  // Returns the next requests to send, or none if the answer is complete.
  std::vector<SourceRequest> next();
  void add(size_t source, PartialAnswer share);
  // Records that this metadata group contributes nothing to the answer.
  void skip(size_t source) { sources_[source].ended = true; }

  // Returns keys that may span two groups. Each needs list_cross_group_key() before the next round.
  std::vector<std::string> take_cross_group_keys();
  void add_cross_group_answer(PartialAnswer share);

  // The last name or key read from this group. Returns nothing if the group was read to its end.
  std::optional<std::string> last_key_read(size_t source) const;
  QueryResponse finish() &&;

 private:
  enum class Kind : uint8_t { kName, kObject, kStandIn, kPrefix, kUpload };
  struct Item {
    std::string_view key;
    std::string_view upload;  // the upload id
    Kind kind = Kind::kName;
    PartialAnswer* share = nullptr;
    size_t index = 0;
    size_t bytes = 0;
  };
  struct Source {
    Query query;
    KeyPortion portion;
    // The metadata group has returned all its items up to this key and upload id.
    std::string bound_key = {};
    std::string bound_upload = {};
    uint64_t ahead = 0;
    bool ended = false;
  };

  // Returns false if the partial answer is an error or a refusal, which becomes the whole answer.
  bool take_items(PartialAnswer& share);
  void add_items(const std::vector<Item>& items);
  static std::vector<Item> merged(const std::vector<Item>& one, const std::vector<Item>& other);
  std::vector<Item> items_of(PartialAnswer& share, const KeyListing& page) const;
  void note_end(Source& source, const PartialAnswer& share) const;
  SourceRequest ask(size_t source, size_t limit);
  size_t items_within(const Source& source) const;
  // Returns how many items fill the page, or nothing if there are too few so far.
  std::optional<size_t> page_size() const;
  Listing names(size_t count);
  KeyListing keys(size_t count);

  const Query query_;
  const size_t limit_;
  std::vector<Source> sources_;
  std::deque<PartialAnswer> shares_;
  std::vector<Item> items_;  // in the order of the page
  std::set<std::string> joint_keys_;
  std::vector<std::string> new_joint_keys_;
  std::optional<QueryResponse> refusal_;
  bool begun_ = false;
  bool joint_key_cut_ = false;  // one key has more versions than a page
};

}  // namespace dogfs::metadata
