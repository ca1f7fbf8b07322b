// A shop stores each order as a file, and tells its customer when that has failed. This test finds
// its mistake: after a timeout the order may be stored all the same. With --mended it passes.
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <dogfs/sim_rapidcheck.h>

using namespace std::chrono_literals;

namespace {

bool mended = false;

// The code under test. False: the customer is told that nothing was ordered.
bool place_order(dogfs::BlockingClient& files, const std::string& path) {
  for (bool in_doubt = false;;) {
    try {
      files.put(path, "one dog basket");
      return true;
    } catch (const dogfs::Failure& failure) {
      in_doubt = in_doubt || (mended && failure.code() == dogfs::Code::kUnknown);
      if (!in_doubt) return false;
    }
  }
}

void orders_are_as_told(const std::vector<dogfs::Fault>& faults) {
  dogfs::SimulatedCluster::Options options;
  options.operation_limit = 1s;
  dogfs::SimulatedCluster cluster(*dogfs::any_seed(), options);
  dogfs::BlockingClient& files = cluster.add_client();
  for (const dogfs::Fault& fault : faults) cluster.inject(fault);

  std::map<std::string, bool> told;
  for (int order = 0; order < 20; ++order) {
    const std::string path = "/order-" + std::to_string(order);
    told[path] = place_order(files, path);
    cluster.sleep(250ms);
  }
  cluster.heal();
  dogfs::BlockingClient& warehouse = cluster.add_client();
  for (const auto& [path, placed] : told) RC_ASSERT(warehouse.exists(path) == placed);
}

}  // namespace

int main(int argc, char** argv) {
  mended = argc > 1 && argv[1] == std::string("--mended");
  return rc::check("an order is stored if the customer is told so", orders_are_as_told) ? 0 : 1;
}
