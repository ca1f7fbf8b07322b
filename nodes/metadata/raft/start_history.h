#pragma once
// StartHistory: the file "starts" of a metadata server's data directory. It counts the starts of
// this directory, and the starts that other members announced
// (nodes/metadata/membership/member_greetings.h). A start has a number and a random id, its life. A
// directory was restored from a copy if the others know a higher number, or the same number with
// another life. It has forgotten its later promises, and counts as empty.
//
// The number grows only after others have heard of the last start, so that a copy which is started
// in isolation cannot overtake its original. A start also lists the earlier lives with its number,
// because a server may be heard and then die before it records that.
//
// The file also says whether the files of a directory without an identity ever held valid state. A
// directory without the file counts as never started. Owned by the RaftServer; one thread.

#include <map>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/event.h"
#include "core/raft/types.h"

namespace dogfs::nodes {

inline constexpr const char* kStartsFile = "starts";

struct Start {
  uint64_t number = 0;
  uint64_t life = 0;

  bool operator==(const Start&) const = default;
};

class StartHistory {
 public:
  // What is known of this server's own directory.
  enum class Own {
    kUnknown,  // the file is missing or says nothing about this directory
    kBlank,    // being created or set aside: its files count only beside an identity
    kBegun,    // it was started, and nobody else may have heard of it
    kTold,     // another member has heard of this start
    kCopy,     // it was restored from a copy
  };

  explicit StartHistory(Env& env) : env_(env), saved_(env) {}

  // Loads the file; call it first. A damaged file counts as missing. Fails only for lack of
  // resources.
  Task<Result<void>> read();
  Own own() const { return own_; }
  const Start& start() const { return start_; }
  // The random ids of earlier starts that had the same number as this start.
  const std::vector<uint64_t>& earlier_lives() const { return earlier_; }

  // Records this directory's state. This and the next two are durable on return. kIo; after
  // kNoSpace nothing has changed.
  Task<Result<void>> note(Own own);
  // Counts a start of the directory with this store id.
  Task<Result<void>> begin(StoreId store);
  // Records another member's start. False: that member has already announced a later start.
  Task<Result<bool>> hear(raft::Member member, Start start, std::vector<uint64_t> earlier_lives);

 private:
  void read_line(std::string_view line);
  std::string text() const;
  Task<Result<void>> save();

  Env& env_;
  Own own_ = Own::kUnknown;
  StoreId store_;
  Start start_;
  std::vector<uint64_t> earlier_;
  std::map<raft::Member, Start> others_;
  bool saving_ = false;
  Event saved_;
};

}  // namespace dogfs::nodes
