#pragma once
// A mark for a weaker storage policy may wait for long. From cluster version 20 on, the entries
// that carry it out ask again who needs the block: its files, by their present directories, and the
// snapshots that were taken meanwhile (README.md#a-weakening-asks-again).

#include <optional>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

bool weakenings_ask_again(const Tables& tables);

inline placement::Policy stronger_policy(const placement::Policy& first,
                                         const placement::Policy& second) {
  return first.is_weaker_than(second) ? second : first;
}

// The strongest storage policy among the directories of a file's names.
placement::Policy policy_of_names(const Tables& tables, InodeId directory, const FileRow& row);

struct FileDemands {
  placement::Policy policy;     // the block's mark, or a stronger policy that a file demands
  std::optional<InodeId> next;  // the files from this id on are left for another entry
};
// Asks the next few files of a marked block, from the id `from` on.
FileDemands ask_files(const Tables& tables, BlockId id, const BlockRow& block, InodeId from);

// For the commit of a recoding to the weaker mark. Returns true if nobody needs more. Otherwise it
// has stored its progress or withdrawn the mark, and the commit has to be sent again.
bool confirm_weakening(Tables& tables, BlockId id, BlockRow block);
// For a move of the file's bytes out of the block. If the file or a snapshot may need more than the
// block's weaker mark, the block's destined policy is its present policy afterwards.
void confirm_weakening_by_move(Tables& tables, BlockId id, FileHandle file);

Response apply(Tables& tables, const EntryContext& entry, const CancelPostponed& operation);

}  // namespace dogfs::metadata
