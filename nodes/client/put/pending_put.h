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

#include "nodes/client/put/staged_bytes.h"
#include "nodes/client/put/store_options.h"
#include "nodes/transport/packer.h"

namespace dogfs::nodes {

class PendingPut {
 public:
  PendingPut(const PutParts& parts, std::string path, ByteSource& source, StoreOptions options);

  // Stores the source's bytes, and returns kDone at its end; later calls do nothing. `target` lets
  // the cluster refuse a long put before its bytes are sent. Never fails with kUnknown.
  Task<Result<metadata::ObjectOutcome>> store(PutTarget target);
  // After store(). A refusal is in `object.outcome` of the result. If the cluster cannot take a
  // small file in the way that it was stored, this call stores the bytes in another way.
  Task<Result<PutResult>> publish(Publication publication);
  // Ends the put, and waits a short time for the cluster to release the blocks of its upload.
  Task<> abandon();

 private:
  // An empty result means that the bytes must be stored in another way before they are published.
  using Attempt = Task<Result<std::optional<PutResult>>>;

  void begin_call();
  Task<Result<metadata::ObjectOutcome>> store_bytes(PutTarget& target);
  Task<Result<void>> begin_storing(PutTarget& target);
  Task<> pack(PutTarget& target);
  Task<bool> is_in_vain(PutTarget& target);
  Task<Result<metadata::ObjectOutcome>> upload(PutTarget& target);
  Task<Result<Session::At<metadata::Reply>>> start(PutTarget& target);

  Attempt publish_stage(Publication& publication);
  Attempt publish_inline(Publication& publication);
  Attempt publish_packed(Publication& publication);
  // Returns true if the bytes are in a pack, and the pack may have caused this PutPacked error. The
  // next call then uploads the bytes instead.
  bool leave_pack_after(const Error& error);
  Attempt publish_upload(Publication& publication);
  template <class Operation>
  Task<Result<PutResult>> make_file(Operation operation, Publication& publication);
  PutResult small_result(PutResult made) const;

  // The key functions are defined in pending_put_keys.cc.
  bool names_key() const;
  Task<Result<void>> choose_key(PutTarget& target, bool ask);
  Task<Result<bool>> choose_key_again(PutTarget& target, Error refused);

  const PutParts parts_;
  const std::string path_;
  StoreOptions options_;
  StagedBytes bytes_;
  std::optional<encryption::DataKey> key_;  // set if the put is encrypted
  std::string key_name_;
  std::optional<PackedBytes> packed_;
  std::optional<StagedBytes::Uploaded> uploaded_;
  bool begun_ = false;
  bool met_changed_directory_ = false;
  bool takes_calls_ = true;
};

}  // namespace dogfs::nodes
