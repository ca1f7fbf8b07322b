#pragma once
// RootKeyCalls: what gateways and operators ask the metadata leader about root keys, with the trust
// of the Env. One thread. Every call may be repeated. Errors: those of MetadataCalls::ask;
// kUnsupported from a leader of an older build.

#include <map>
#include <optional>

#include "core/rpc/waits.h"
#include "core/trust/root_keys.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::proto {
class RootKeyRequest;
}

namespace dogfs::nodes {

struct RootKeyReport {
  ClusterId cluster{};
  bool refused = false;  // the cluster requires a key that the caller lacks; the rest is empty
  uint32_t cluster_version = 0;
  std::optional<trust::Fingerprint> authority{};  // absent if the cluster runs without security
  trust::RootKeys trusted{};                      // the root keys in the trust state
  trust::RootKeys recorded{};                     // the root keys in the record in /.users
  std::map<Address, crypto::Key> gateways{};      // the running gateways, with their root keys
  bool heard_all = false;  // false: the leader is new, and may not know all gateways
  // Whether a gateway that reaches no chunk server should report itself not ready, if known.
  std::optional<bool> withdraw{};

  // The root keys in force. Empty if the cluster has no security and never replaced its root key.
  const trust::RootKeys& keys() const { return authority ? trusted : recorded; }
};

class RootKeyCalls {
 public:
  // `rpc` outlives this and is run by its owner.
  RootKeyCalls(Env& env, rpc::Client& rpc, MetadataCallOptions options,
               Duration limit = waits::kOperation)
      : rpc_(rpc), calls_(env, rpc, std::move(options)), limit_(limit) {}

  // Returns kDenied instead of a report with `refused` set.
  Task<Result<RootKeyReport>> report();
  // Announces a gateway's root key. The report lists no gateways. `cut_off`: the gateway reaches no
  // chunk server.
  Task<Result<RootKeyReport>> announce(crypto::Key key, uint16_t port, bool cut_off = false);
  // These two change a secure cluster's root keys. kPrecondition: the current key changed
  // meanwhile.
  Task<Result<void>> replace(RootKeyReport seen, std::string access_key, std::string secret);
  Task<Result<void>> retire_all_but(crypto::Key current);

 private:
  Task<Result<RootKeyReport>> ask(proto::RootKeyRequest request);

  rpc::Client& rpc_;
  MetadataCalls calls_;
  const Duration limit_;
};

}  // namespace dogfs::nodes
