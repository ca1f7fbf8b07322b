#pragma once
// The conditions on the rows of mounts that hold at every log index: a part of check_invariants().
// Pure; the files are decoded once, by the caller.

#include <map>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// kCorrupt unless
// - the pieces of each row use its stored bytes, and agree with the spans that they name;
// - each span counts its sharers, and each file its claims and its pins;
// - each lock has its claim, and conflicts with no other lock;
// - a file and its hard links name each other, and each place is the file's name;
// - each row of times has its directory.
// `files`: all rows of files.
Result<> check_posix_rows(const Tables& tables, const std::map<FileHandle, FileRow>& files);

// Whether the lengths in an inner entry of a file's extent tree match its child row, `span`.
bool agrees_with_span(const Piece& piece, const FileRow& span);

}  // namespace dogfs::metadata
