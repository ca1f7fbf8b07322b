#pragma once
// UnmountedClient: a client without a mount, which reads and replaces the files of the mounts,
// natively and through a gateway. Its downloads are slow, so that the mounts write meanwhile.
// Performs one operation at a time.

#include <string>

#include "nodes/client/client.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"
#include "sim/run/workloads/objects/gateway_connection.h"

namespace dogfs::sim::posix {

// The access key that the unmounted client's gateway accepts.
nodes::AccessKey visitor_key();

class UnmountedClient {
 public:
  UnmountedClient(Env& env, nodes::Client& client, Address gateway, MountRecord& record,
                  const ClusterShape& shape, Random random)
      : env_(env),
        client_(client),
        gateway_(std::move(gateway)),
        record_(record),
        shape_(shape),
        random_(random) {}

  // Performs a randomly chosen operation and checks its outcome.
  Task<> visit();
  // Appends to a new NativeLog, removes or replaces it, and goes on appending. Checks the outcome.
  Task<> run_native_log();

 private:
  // Downloads a file by S3 or natively. Fails with ENOENT, or with EIO for any other error.
  SystemCall<std::string> download(TestPath place);
  // Downloads a file that is pinned before its first byte is read.
  SystemCall<std::string> download_pinned(TestPath place);
  SystemCall<> upload(TestPath place, Buffer bytes);
  SystemCall<std::string> ask_gateway(nodes::S3Request request, Duration pause);
  std::unexpected<int> failure(const Error& error) const;

  Duration generate_pause();

  SystemCall<> read_table();
  SystemCall<> truncate_in_place_file();
  SystemCall<> copy_table();
  SystemCall<> read_journal();
  SystemCall<> read_document();
  SystemCall<> replace_document();
  SystemCall<> write_native_log();
  SystemCall<> append_records(NativeLog* log, nodes::Appender* appender, uint64_t records);
  SystemCall<> remove_log(TestPath log, TestPath directory);

  Env& env_;
  nodes::Client& client_;
  const Address gateway_;
  MountRecord& record_;
  const ClusterShape& shape_;
  Random random_;
  bool uses_s3_ = false;   // the current operation goes through S3
  bool may_fail_ = false;  // the current operation may fail even in a healthy cluster
};

}  // namespace dogfs::sim::posix
