#pragma once
// FileMover: puts or gets a whole file natively, through an S3 gateway, or through a mount. Gateway
// and mount run in the program's own process, with the product's defaults.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/base/buffer.h"
#include "core/env/env.h"
#include "nodes/client/api/options.h"

namespace dogfs::sim {

enum class TransferInterface : uint8_t { kClient, kGateway, kMount };

inline constexpr std::string_view kMovedDirectory = "/moved";  // holds all files; also a bucket

class FileMover {
 public:
  virtual ~FileMover() = default;
  virtual Task<Result<void>> put(std::string name, Buffer bytes) = 0;
  // Fetches the file, and returns whether its bytes equal `expected`.
  virtual Task<Result<bool>> get(std::string name, Buffer expected) = 0;
};

using MoverWork = std::function<Task<Result<void>>(FileMover&)>;
// Starts the interface, awaits the work, and stops the interface. A gateway listens on `gateway`.
Task<Result<void>> with_mover(Env& env, TransferInterface by, nodes::ClientOptions options,
                              Address gateway, MoverWork work);

}  // namespace dogfs::sim
