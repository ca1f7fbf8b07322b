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
  std::optional<trust::Fingerprint> authority{};  // nothing: the cluster is open
  trust::RootKeys trusted{};                      // as the state of trust lists them
  trust::RootKeys recorded{};                     // as the record in /.users lists them
  std::map<Address, crypto::Key> gateways{};      // the running gateways, with their root keys
  bool heard_all = false;                         // else the leader is new, and may miss gateways
  std::optional<bool> withdraw{};  // to a gateway that is cut off, if the leader can tell

  // Empty for an open cluster whose root key was never replaced.
  const trust::RootKeys& keys() const { return authority ? trusted : recorded; }
};

class RootKeyCalls {
 public:
  // `rpc` outlives this and is run by its owner.
  RootKeyCalls(Env& env, rpc::Client& rpc, MetadataCallOptions options,
               Duration limit = waits::kOperation)
      : rpc_(rpc), calls_(env, rpc, std::move(options)), limit_(limit) {}

  // kDenied in place of a report that says `refused`.
  Task<Result<RootKeyReport>> report();
  // For a gateway. The report lists no gateways. `cut_off`: it reaches no chunk server.
  Task<Result<RootKeyReport>> announce(crypto::Key key, uint16_t port, bool cut_off = false);
  // These change the state of trust. kPrecondition: the current root key has changed meanwhile.
  Task<Result<void>> replace(RootKeyReport seen, std::string access_key, std::string secret);
  Task<Result<void>> retire_all_but(crypto::Key current);

 private:
  Task<Result<RootKeyReport>> ask(proto::RootKeyRequest request);

  rpc::Client& rpc_;
  MetadataCalls calls_;
  const Duration limit_;
};

}  // namespace dogfs::nodes
