#pragma once
// KeyLoad: a simulated administrator who encrypts a directory and rotates keys (README.md), on a
// separate host. Also searches the disks for plaintext. Owned by the ReadLoad, outlives the
// processes.

#include <string>
#include <vector>

#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/reads/reader.h"

namespace dogfs::sim {

class Cluster;
class Host;
class World;
struct OperatorClients;

class KeyLoad {
 public:
  KeyLoad(Cluster& cluster, Duration until, ReadRecord& record);

  void start();
  // Whether encryption has been enabled on the directory.
  bool is_set_up() const { return set_up_; }
  void verify() { verifying_ = true; }
  bool verified() const { return verified_; }
  // Searches all disks for plain bytes and for keys.
  void find_violations() { search_disks(keys_); }

 private:
  Task<> main(Env& env);
  Task<> run_operator(OperatorClients clients);
  Task<Result<void>> set_up(nodes::Client& client);
  Task<Result<void>> rotate_master_key(OperatorClients clients);
  Task<Result<void>> rotate_with_key_fault(OperatorClients clients, std::string former_text);
  Task<Result<void>> read_first_file(nodes::Client& client);
  void search_disks(const std::vector<std::string>& keys);
  void keep_searching();

  World& world_;
  Cluster& cluster_;
  const Duration until_;
  ReadRecord& record_;
  Host* host_ = nullptr;
  std::string new_master_key_;     // set while a rotation is in progress
  std::vector<std::string> keys_;  // the master keys and the key ring's keys, in plaintext
  bool set_up_ = false;
  bool searching_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
