#pragma once
// Reconciles the rows of mounts (rules/posix/README.md) after a forced recovery. Pure functions on
// the gathered rows, for reconcile_names.cc.

#include <set>

#include "core/namespace/recovery/unreconciled_rows.h"

namespace dogfs::metadata {

// Erases files that lack a span (a row with part of their extent tree), and incomplete spans, and
// adds them to `broken`. A file that was written in place has no prefix that could serve as a
// shorter file. Also erases the hard links of files that are gone. Call it after files that lack
// blocks were truncated or erased.
void drop_broken_pieces(UnreconciledRows& rows, std::set<FileHandle>& broken);

// Rebuilds the cross-references between rows: reference counts, leases, pins, locks, links and
// names. Call it after names are reconciled, and before blocks are.
void reconcile_inodes(UnreconciledRows& rows);

}  // namespace dogfs::metadata
