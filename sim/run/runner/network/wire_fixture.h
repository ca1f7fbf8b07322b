#pragma once
// WireFixture: a faultless cluster with the product's defaults, and clients behind a link whose
// traffic is measured. Each measurement has a new host, and runs the world until it has ended.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/wire.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/runner/network/file_mover.h"
#include "sim/run/runner/network/wire_meter.h"
#include "sim/world/path.h"

namespace dogfs::sim {

struct WireCluster {
  uint32_t metadata = 3;
  uint32_t chunk = 3;
  std::string policy = "rs-2-1";
  bool secure = true;
};

struct WireTransfer {
  TransferInterface by = TransferInterface::kClient;
  bool puts = false;  // if false, the transfer gets files that nobody has read yet
  uint32_t files = 1;
  uint64_t file_bytes = 0;
  uint32_t at_once = 1;
  // The number of other files that are transferred first, one by one, without being measured.
  uint32_t warm_ups = 0;
  uint64_t warm_up_bytes = 64 << 10;
};

struct WirePlace {
  HostLink link = {};
  std::optional<HostLink> later_link = {};  // replaces `link` after a quarter of the transfer
  std::vector<Host*> afar = {};             // servers with an extra latency of `distance`
  Duration distance{};
};

class WireFixture {
 public:
  using Program = std::function<Task<Result<void>>(Env&)>;

  // `options` must outlive this object.
  WireFixture(uint64_t seed, const WireCluster& cluster, const RunOptions& options);

  DrillFixture& drill() { return drill_; }
  // Returns options like those of a command-line client, which does not know the cluster's id.
  nodes::ClientOptions client_options();
  // Starts the cluster. If it returns false, drill().violations() has the reason.
  bool start();
  WireRecord transfer(const WirePlace& place, const WireTransfer& transfer);
  // Measures a program's traffic from its start to its exit.
  WireRecord measure(const WirePlace& place, const Program& program);

 private:
  WireRecord run_on(Host& host, const WirePlace& place, const Program& program);
  Task<> run_program(Env& env, Program program);
  void begin_record();
  void end_record(const Result<void>& outcome);
  Task<Result<void>> move_all(Env& env, FileMover& mover, WireTransfer transfer);
  Task<> move_one(FileMover& mover, bool puts, std::string name, uint64_t size);

  // The state of the current measurement.
  Host* host_ = nullptr;
  WirePlace place_;
  WireRecord record_;
  std::optional<WireMeter> meter_;
  Buffer content_;  // each file's content is a prefix of this buffer
  uint32_t transfers_ = 0;
  DrillFixture drill_;  // declared last, since its processes refer to the members above
};

}  // namespace dogfs::sim
