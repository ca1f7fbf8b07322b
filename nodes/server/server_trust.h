#pragma once
// ServerTrust: gives a server's Env its trust, and keeps that up to date and on the disk. Owned by
// the node, and outlives all that the node runs; one thread.

#include <functional>
#include <string>
#include <vector>

#include "core/env/event.h"
#include "nodes/server/trust_file.h"
#include "nodes/server/trust_options.h"

namespace dogfs::proto {
class EnrolRequest;
}

namespace dogfs::nodes {

class MetadataCalls;

class ServerTrust {
 public:
  // How the server identifies itself. An empty server has no store id yet, and an empty chunk
  // server no node id.
  struct Self {
    NodeId node;
    StoreId store;
    std::string name;
  };

  ServerTrust(Env& env, trust::Role role, TrustOptions options, TrustFile::Directories directories);

  // --- At the start, in this order ---
  // Reads the trust file, before any connection. kCorrupt, kIo: the file cannot be read, and the
  // options do not replace it.
  Task<Result<void>> load();
  // A metadata server without a certificate signs its own with the bootstrap secrets. kIo,
  // kNoSpace.
  Task<Result<void>> self_certify(trust::BootstrapSecrets foundation, Self self);
  // Whether this server has a join token that it has not used yet.
  bool is_to_join() const;
  // Gets a certificate with the token. Retries for as long as it takes, unless the server has a
  // certificate already. kDenied: the token is refused.
  Task<Result<void>> join(MetadataCalls& metadata, Self self);
  // Runs a registration. While that does not succeed, the server shows the leader its key, so that
  // the status can name a key that locks the server out.
  Task<Result<void>> seek_admission(MetadataCalls& metadata, Self self,
                                    Task<Result<void>> registration);
  // Before a chunk server serves: fetches the trust state that `stamp` identifies, or a later
  // state.
  Task<> catch_up(MetadataCalls& metadata, Self self, uint64_t stamp);

  // After the start: keeps the certificate and the trust state up to date.
  Task<> run(MetadataCalls& metadata, Self self);
  // Gives the key to each disk that lacks it. Call it only after the leader has accepted that key,
  // since a copy that could not be read may hold a newer key.
  Task<> copy_to_all_disks();
  // Notes the stamp of the leader's state of trust. run() fetches the state if the stamp differs.
  void heard(uint64_t stamp);
  // On a metadata server: takes the state of trust from the log.
  void adopt(trust::State state);
  Task<Result<void>> keep_secret(crypto::Key cluster_secret);
  // `given`, plus the token's addresses. With neither, and after load(): the addresses through
  // which this server joined.
  std::vector<Address> with_token_servers(std::vector<Address> given) const;

 private:
  class SaveLock;
  using Change = std::function<void(trust::ServerCredentials&)>;
  trust::Trust& trust() const { return *env_.trust(); }
  bool is_certified() const { return !trust().credentials().chain.empty(); }
  bool is_secure() const { return leader_stamp_ != 0 || trust().stamp() != 0; }
  Task<Result<void>> keep(Change change);
  Task<Result<void>> step(MetadataCalls& metadata, Self self);
  Task<Result<void>> enrol(MetadataCalls& metadata, Self self);
  Task<Result<void>> offer_key(MetadataCalls& metadata, Self self);
  Task<Result<void>> ask_for_certificate(MetadataCalls& metadata, proto::EnrolRequest request);
  Task<Result<bool>> fetch(MetadataCalls& metadata, Self self);
  void forget_old_capability_key();
  Task<> show_key(MetadataCalls& metadata, Self self);
  Task<> keep_showing_key(MetadataCalls& metadata, Self self);

  Env& env_;
  const trust::Role role_;
  TrustOptions options_;
  TrustFile file_;
  uint64_t leader_stamp_ = 0;
  uint64_t saved_stamp_ = 0;
  bool saving_ = false;
  bool refuses_capability_ = false;  // the last test capability for the present key
  Instant next_showing_ = Instant::min();
  Event saved_;
  Event state_changed_;
};

}  // namespace dogfs::nodes
