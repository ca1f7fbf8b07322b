#include "core/env/env.h"

#include "core/base/check.h"
#include "core/env/secrets.h"
#include "core/env/telemetry.h"

namespace dogfs {

Task<> Env::sleep(Duration duration) { return sleep_until(now() + duration); }

Task<> Env::sleep_until(Instant when) {
  return initiate<void(error_code)>(
      parts_.operations, asio::use_awaitable,
      [this, when](OperationRef op) { parts_.clock.complete_at(when, op); });
}

void Env::secret_bytes(std::span<uint8_t> bytes) {
  CHECK(parts_.secrets != nullptr, "this env makes no secrets");
  parts_.secrets->fill(bytes);
}

crypto::Key Env::secret_key() {
  crypto::Key key{};
  secret_bytes(key);
  return key;
}

void Env::trace(uint64_t request, std::string text) {
  if (telemetry() == nullptr || request == 0) return;
  log().debug("request={:016X} {}", request, text);
  telemetry()->keep({.time = wall_now(), .request = request, .text = std::move(text)});
}

}  // namespace dogfs
