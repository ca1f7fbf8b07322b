#include "core/proto/namespace_codec.h"

#include "core/base/error_coding.h"
#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/namespace_fields.h"
#include "core/proto/wire_reader.h"
#include "core/proto/wire_writer.h"

namespace dogfs::proto {
namespace {

// An answer as it is sent.
template <class Value>
struct Sent {
  const Value& value;
  void describe(auto& fields) { fields.one_of("answer", value); }
};

// A refusal without a reason has no such field, unless a reader would take a reason from its text.
Refusal refusal_for(const Error& error) {
  const bool is_plain = error.is(ErrorReason::kNone) &&
                        decode_error(error.code, error.message, 0).is(ErrorReason::kNone);
  return {error.code, error.message, is_plain ? 0 : encode_reason(error)};
}

template <class Value>
std::string encode_outcome(const Result<Value>& outcome) {
  if (outcome) return WireWriter::bytes_of(Sent<Value>{*outcome});
  const std::variant<Refusal> refusal = refusal_for(outcome.error());
  return WireWriter::bytes_of(Sent<std::variant<Refusal>>{refusal});
}

template <class Value>
Result<Result<Value>> decode_outcome(std::string_view bytes, std::string_view what) {
  TRY(outcome, WireReader::read<AnswerOrRefusal<typename Value::Variant>>(bytes, what));
  Result<Value> answer = std::visit(
      []<class Kind>(Kind& kind) -> Result<Value> {
        if constexpr (std::is_same_v<Kind, Refusal>) {
          return fail(decode_error(kind.code, std::move(kind.message), kind.reason));
        } else {
          return Value(std::move(kind));
        }
      },
      outcome.value);
  return Result<Result<Value>>(std::in_place, std::move(answer));
}

// --- A reader computes with these numbers, so what cannot be is refused here ---

Result<> check(const metadata::LocatedBlock& block) {
  const uint32_t width = block.policy.width();
  if (block.shards.size() > width) {
    return fail(Code::kTooLarge, "{} shards of a block in {}", block.shards.size(),
                block.policy.text());
  }
  for (const auto& shard : block.shards) {
    if (shard.index >= width) {
      return fail(Code::kInvalid, "{} has no shard {}", block.policy.text(), shard.index);
    }
  }
  if (block.block_length <= limits::kBlockBytesMax && block.length <= block.block_length &&
      block.block_offset <= block.block_length - block.length) {
    return {};
  }
  return fail(Code::kInvalid, "block {} of {} bytes does not hold {} at {}", block.block,
              block.block_length, block.length, block.block_offset);
}

// The pieces follow each other, and each has the stored bytes that its length needs.
Result<> check_pieces(const metadata::FileLocation& location) {
  auto block = location.blocks.begin();
  uint64_t offset = location.pieces.empty() ? 0 : location.pieces.front().offset;
  for (const metadata::LocatedPiece& piece : location.pieces) {
    const auto& sealed = piece.sealed;
    bool sound = piece.offset == offset && offset < location.length && piece.length > 0 &&
                 piece.length <= location.length - offset &&
                 location.length <= limits::kFileBytesMax &&
                 std::cmp_less_equal(piece.blocks, location.blocks.end() - block) &&
                 (piece.blocks == 0 || piece.content.empty());
    if (sealed)
      sound = sound && sealed->written <= limits::kFileBytesMax &&
              piece.length <= sealed->written && sealed->start <= sealed->written - piece.length;
    uint64_t stored = piece.content.size();
    for (uint32_t i = 0; sound && i < piece.blocks; ++i) stored += block++->length;
    const uint64_t plain = piece.is_hole() ? 0 : piece.length;
    if (!sound || stored != (sealed ? sealed->stored_bytes(piece.length) : plain))
      return fail(Code::kInvalid, "the piece at offset {} of a file cannot be", piece.offset);
    offset += piece.length;
  }
  return {};
}

Result<> check(metadata::FileLocation& location) {
  const size_t head = location.content.size();
  if (head > location.length) {
    return fail(Code::kInvalid, "a file of {} bytes came with {} inline", location.length, head);
  }
  for (auto& block : location.blocks) {
    TRY_VOID(check(block));
    if (block.file_offset < head) {
      return fail(Code::kInvalid, "block {} lies at {}, in the {} bytes of the file's head",
                  block.block, block.file_offset, head);
    }
    if (block.cell_bytes == 0) block.cell_bytes = location.cell_bytes;
  }
  return check_pieces(location);
}

Result<> check(metadata::InodeFound& found) {
  return found.location ? check(*found.location) : Result<>();
}

Result<> check(const metadata::BlockReferrers& referrers) {
  TRY_VOID(check(referrers.block));
  const uint64_t whole = referrers.block.block_length;
  for (const auto& file : referrers.files) {
    for (const auto& range : file.ranges) {
      if (range.length <= whole && range.offset <= whole - range.length) continue;
      return fail(Code::kInvalid, "a block of {} bytes does not hold {} at {}", whole, range.length,
                  range.offset);
    }
  }
  return {};
}

Result<> check(const placement::MapChanges& changes) { return validate(changes); }

template <class Other>
Result<> check(const Other&) {
  return {};
}

// Alone, it amends a command that it stands behind.
struct Stamp {
  WallTime wall;
  void describe(auto& fields) { fields(5, "wall", wall); }
};

}  // namespace

std::string encode_command(const metadata::Command& command) {
  return WireWriter::bytes_of(command);
}

std::string stamped_command(std::string_view bytes, WallTime wall) {
  return std::string(bytes) + WireWriter::bytes_of(Stamp{wall});
}

Result<metadata::Command> decode_command(std::string_view bytes) {
  TRY(command, WireReader::read<metadata::Command>(bytes, "a command"));
  if (metadata::version_of(command) > metadata::newest_cluster_version())
    return fail(Code::kUnsupported, "a command that this build does not know");
  return command;
}

std::string encode_response(const metadata::Response& response) { return encode_outcome(response); }

Result<metadata::Response> decode_response(std::string_view bytes) {
  return decode_outcome<metadata::Reply>(bytes, "an answer to a command");
}

std::string encode_query(const metadata::Question& question) {
  return WireWriter::bytes_of(question);
}

Result<metadata::Question> decode_query(std::string_view bytes) {
  return WireReader::read<metadata::Question>(bytes, "a query");
}

std::string encode_answer(const metadata::QueryResponse& answer) { return encode_outcome(answer); }

Result<metadata::QueryResponse> decode_answer(std::string_view bytes) {
  TRY(answer, decode_outcome<metadata::Answer>(bytes, "an answer to a query"));
  if (answer) TRY_VOID(std::visit([](auto& kind) { return check(kind); }, *answer));
  return Result<metadata::QueryResponse>(std::in_place, std::move(answer));
}

std::string encode_rewrite_task(const metadata::RewriteTask& task) {
  return WireWriter::bytes_of(task);
}

Result<metadata::RewriteTask> decode_rewrite_task(std::string_view bytes) {
  TRY(task, WireReader::read<metadata::RewriteTask>(bytes, "a task of the rewriter"));
  if (task.recode || (task.target.length > 0 && task.target.length <= limits::kMovedBlockBytesMax))
    return task;
  return fail(Code::kInvalid, "bytes cannot be moved into blocks of {} bytes", task.target.length);
}

std::string encode_export(const ExportQuestion& question) { return WireWriter::bytes_of(question); }

Result<ExportQuestion> decode_export(std::string_view bytes) {
  return WireReader::read<ExportQuestion>(bytes, "a question for an export");
}

std::string encode_export_part(const ExportPart& part) { return WireWriter::bytes_of(part); }

Result<ExportPart> decode_export_part(std::string_view bytes) {
  return WireReader::read<ExportPart>(bytes, "a part of an export");
}

}  // namespace dogfs::proto
