#pragma once
// Upload: a put whose bytes come in several calls. The file appears at commit(), or never. Shared
// by the Worker and by its own task; used in the loop only. It holds at most two pieces of 2 MiB
// beside the memory of the put.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/env/event.h"
#include "nodes/client/client.h"

namespace dogfs {

class Upload final : private nodes::ByteSource {
 public:
  Upload(Env& env, std::string path, nodes::PutOptions options)
      : path_(std::move(path)), options_(std::move(options)), changed_(env) {}

  // Runs the put, which ends after commit() or abandon(), or with an error.
  static Task<> run(std::shared_ptr<Upload> upload, nodes::Client& client);

  // Copies the bytes, which must stay valid during the call. Returns any error of the put so far. A
  // cancelled or concurrent write abandons the upload, since its content would be uncertain.
  Task<Result<void>> write(const char* bytes, size_t size);
  // Errors of Client::put(). A second commit gives the outcome of the first.
  Task<Result<void>> commit();
  // Has no effect after commit().
  void abandon() { fail_with({Code::kClosed, "the upload was abandoned; write the file again"}); }

 private:
  Task<Result<Buffer>> read(size_t max) override;
  Result<void> begin_step();
  void fail_with(Error error);

  const std::string path_;
  const nodes::PutOptions options_;
  Event changed_;
  std::string filling_;
  Buffer draining_;
  bool writing_ = false;  // a write is in flight, or was cancelled
  bool committed_ = false;
  std::optional<Error> failure_;
  bool stored_ = false;
};

}  // namespace dogfs
