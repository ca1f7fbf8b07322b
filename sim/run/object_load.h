#pragma once
// ObjectLoad: clients of the S3 API, and the gateways that they ask, on simulated machines of their
// own. HTTP, signatures and all go over the simulated network. In the end every key is read once
// more. Their bucket is theirs alone; other oracles know nothing of it. Owned by the run, outlives
// the processes.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "nodes/gateway/import/s3_client.h"
#include "sim/check/objects.h"
#include "sim/run/scenario.h"

namespace dogfs::sim {

class Cluster;
class Host;
class World;

class ObjectLoad {
 public:
  // The directory that is the bucket.
  static constexpr const char* kBucket = "/objects";

  ObjectLoad(World& world, Cluster& cluster, const Objects& load);

  // When the bucket is there.
  void start();
  void stop() { stopping_ = true; }
  bool ended() const { return running_ == 0; }
  // A client that no fault touches reads all keys.
  void verify();
  bool verified() const { return verified_; }
  const ObjectHistory& history() const { return history_; }

 private:
  Task<> gateway_main(Env& env, uint32_t number);
  Task<> client_main(Env& env, uint32_t number);
  Task<> run_client(Env& env, uint32_t number);
  Task<> checker_main(Env& env);
  nodes::S3Endpoint gateway(uint64_t number) const;
  std::string key(uint64_t number) const;

  Task<> write(nodes::S3Client& client, std::string key, uint64_t size, bool if_absent);
  Task<> upload_parts(nodes::S3Client& client, std::string key);
  Task<> remove(nodes::S3Client& client, std::string key);
  Task<> ask_unknown(nodes::S3Client& client, std::string key, uint64_t choice);
  Task<bool> read(nodes::S3Client& client, std::string key);
  Task<> list(nodes::S3Client& client);
  size_t begin(ObjectAct act, std::string key, uint64_t content);
  void end_write(size_t request, const Result<nodes::S3Answer>& answer);

  World& world_;
  Cluster& cluster_;
  const Objects load_;
  std::vector<Host*> gateways_;
  std::vector<Host*> clients_;
  Host* checker_ = nullptr;
  ObjectHistory history_;
  std::vector<uint64_t> sizes_;             // of writes, by their numbers
  std::map<std::string, uint64_t> writes_;  // by the tag that their objects have
  std::vector<bool> over_;
  uint32_t running_ = 0;
  bool stopping_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
