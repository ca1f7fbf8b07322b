#pragma once
// FilePlaces: one version of a file, and where its bytes are. It asks the metadata leader once, and
// again only for blocks that it does not know, or whose places have failed. An answer counts only
// for bytes that are still those of this version. Shared by the reads of an open file; one thread.

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "nodes/client/read/known_pieces.h"
#include "nodes/client/read/read_path.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

// Whether a read has failed because its file was changed, so that another attempt cannot help.
bool is_changed_meanwhile(const Error& error);

class FilePlaces {
 public:
  struct Located : metadata::LocatedBlock {
    Instant when;
  };
  using Extent = std::shared_ptr<const Located>;

  // The file as it is now, for reads within the range of the query. Errors of a LocateQuery. The
  // answer becomes the last places of the name `guessed_as`.
  static Task<Result<std::shared_ptr<FilePlaces>>> open(ReadPath& path, Session& session,
                                                        metadata::LocateQuery query,
                                                        std::optional<PlacesName> guessed_as = {});
  // From an answer that has the length of an open block; reads end before `end`.
  FilePlaces(ReadPath& path, const Session& session, metadata::FileLocation location, uint64_t end);

  metadata::FileHandle file() const { return file_; }
  const metadata::Opening& opening() const { return opening_; }
  uint64_t length() const { return length_; }  // stored bytes, as all offsets but segment()'s
  uint64_t plain_length() const { return plain_length_; }
  // Without the name of its key.
  const std::optional<metadata::FileEncryption>& encryption() const { return encryption_; }
  LogIndex position() const { return position_; }
  // The first bytes of the file, which live in its inode.
  const Buffer& head() const { return head_; }
  // The first answer did not name all blocks of the range.
  bool incomplete() const { return incomplete_; }
  // Its last block may still be open for appends.
  bool ends_open() const;
  // The leader said that the file was removed or replaced.
  bool gone() const { return gone_; }
  const Session& session() const { return session_; }

  // For a pin on this version.
  metadata::HoldFile hold_request() const { return {file_, opening_, contents_}; }

  // The file was written in place. It is then read by the next three functions, and not by extents.
  bool in_pieces() const { return in_pieces_; }
  KnownPieces::Piece known_piece(uint64_t offset) const { return pieces_.at(offset); }
  // The piece with the first byte of the range, which the caller is about to read. Errors of
  // find().
  Task<Result<KnownPieces::Piece>> find_piece(ec::ByteRange range);
  // After a read of that piece has failed: its new places, or null if they are the same.
  Task<Result<KnownPieces::Piece>> relocate_piece(KnownPieces::Piece failed, ec::ByteRange range);

  // The extent that has the byte at `offset`; null if it is not known.
  Extent known(uint64_t offset) const;
  // The same, and asks if it must. kUnavailable: the file was changed, or no leader answers.
  Task<Result<Extent>> find(uint64_t offset);
  // Of an encrypted file: the segment that has this plain byte. Errors as of find().
  Task<Result<metadata::LocatedSegment>> segment(uint64_t offset);
  // After a read of this extent has failed at `offset`: its new places, or null if there are none.
  // kUnavailable: the file was changed and has lost this block, or no leader answers.
  Task<Result<Extent>> relocate(Extent failed, uint64_t offset);
  // Whether the extent was located so long ago that repairs may have moved its shards since.
  bool may_have_moved(const Located& extent) const;
  // For places that still work, though not all of them. True at most every few seconds.
  bool take_refresh_turn();
  // Saves memory: of many extents it forgets all but a few around this offset.
  void keep_only_near(uint64_t offset);

 private:
  Task<Result<metadata::FileLocation>> ask(uint64_t offset);
  Task<Result<metadata::FileLocation>> ask(metadata::LocateQuery query);
  Task<Result<KnownPieces::Piece>> ask_for_piece(ec::ByteRange range);
  const metadata::LocatedSegment* known_segment(uint64_t offset) const;
  void learn(std::vector<metadata::LocatedSegment> segments);
  void learn(std::vector<metadata::LocatedBlock> blocks, uint64_t near);

  ReadPath& path_;
  Session session_;
  const metadata::FileHandle file_;
  const metadata::Opening opening_;
  const uint64_t contents_;  // names the bytes of this version; 0: the leader does not say
  const Buffer head_;
  const bool incomplete_;
  const bool in_pieces_;
  const uint64_t length_;
  const uint64_t plain_length_;
  const uint64_t end_;
  LogIndex position_;
  std::map<uint64_t, Extent> extents_;  // by file offset; no two overlap
  std::optional<metadata::FileEncryption> encryption_;
  std::map<uint64_t, metadata::LocatedSegment> segments_;  // by plain offset
  KnownPieces pieces_;
  Instant asked_;
  bool gone_ = false;
};

}  // namespace dogfs::nodes
