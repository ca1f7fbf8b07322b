#pragma once
// PendingPut: one put in two calls. store() reads the source and stores its bytes where nobody sees
// them; publish() makes a file or an object of them. Made by Client::begin_put() and owned by the
// caller; the Client and the source outlive it. One thread; one call at a time.
//
// If the target is an object, the cluster may refuse either call with an ObjectOutcome other than
// kDone. The put is then still pending: the caller decides again and repeats the call, and no byte
// is sent twice; or the caller abandons the put. An error or a cancellation ends the put, as does
// its publication; only abandon() may be called then. Errors are those of Client::put().
//
// While the put is pending, the lease of its upload is renewed. Bytes that are not published are
// given up: after an error, by abandon(), or in the background when the put is destroyed.

#include <optional>
#include <string>
#include <variant>

#include "nodes/client/put/file_writer.h"
#include "nodes/client/put/put_source.h"
#include "nodes/client/put/store_options.h"
#include "nodes/client/put/upload_lease.h"
#include "nodes/transport/packer.h"

namespace dogfs::nodes {

class PendingPut {
 public:
  PendingPut(const PutParts& parts, std::string path, ByteSource& source, StoreOptions options);

  // kDone: the source was read to its end. The target lets the cluster refuse a long put before its
  // bytes are sent. Never kUnknown. A call after kDone does nothing.
  Task<Result<metadata::ObjectOutcome>> store(PutTarget target);
  // After store(). A refusal is in `object.outcome` of the result. If the cluster cannot take a
  // small file in the way that it was stored, this call stores the bytes in another way.
  Task<Result<PutResult>> publish(Publication publication);
  // Ends the put, and waits a short time for the cluster to release the blocks of its upload.
  Task<> abandon();

  // If the bytes lie in a pack, and PutPacked may have failed with this error because of the pack:
  // true, and the next call uploads the bytes.
  bool leave_pack_after(const Error& error);

 private:
  // Where the bytes are. A put only moves down this list, or from Inline to Inline with a key.
  struct Unread {};
  struct Inline {
    Buffer plain;
    Buffer stored;
  };
  struct Packed {
    Buffer plain;
    PackedBytes place;
  };
  struct ToUpload {};
  using Stage = std::variant<Unread, Inline, Packed, ToUpload, WrittenBlocks>;
  // Absent: the bytes have moved to another stage, from which they are to be published.
  using Attempt = Task<Result<std::optional<PutResult>>>;

  void begin_call();
  Task<Result<metadata::ObjectOutcome>> store_bytes(PutTarget& target);
  Task<Result<void>> choose_stage(PutTarget& target);
  Task<Result<std::optional<Buffer>>> read_small();
  Task<> store_small(PutTarget& target, Buffer content);
  bool may_pack() const;
  Task<bool> is_in_vain(PutTarget& target);
  void upload_instead(Buffer content);
  Task<Result<metadata::ObjectOutcome>> upload(PutTarget& target);
  Task<Result<metadata::ObjectOutcome>> start(PutTarget& target);

  Attempt publish_stage(Publication& publication);
  Attempt publish_inline(Publication& publication, Inline bytes);
  Attempt publish_packed(Publication& publication, Packed bytes);
  Attempt publish_upload(Publication& publication, WrittenBlocks blocks);
  template <class Operation>
  Task<Result<PutResult>> make_file(Operation operation, Publication& publication);
  PutResult small_result(PutResult made, uint64_t bytes) const;

  // In pending_put_keys.cc.
  bool names_key() const;
  Task<Result<void>> choose_key(PutTarget& target, bool ask);
  Task<Result<bool>> must_encrypt_after_all(PutTarget& target, Error refused);
  uint64_t stored_size(uint64_t plain_bytes) const;

  const PutParts parts_;
  const std::string path_;
  PutSource source_;
  StoreOptions options_;                    // its size counts stored bytes once the upload starts
  std::optional<encryption::DataKey> key_;  // of an encrypted put
  std::string key_name_;
  uint32_t inline_bytes_ = 0;
  Stage stage_;
  std::optional<UploadLease> lease_;
  bool takes_calls_ = true;
};

}  // namespace dogfs::nodes
