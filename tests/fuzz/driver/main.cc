// The entry of libFuzzer. DOGFS_FUZZ_TARGET names the target; tools/fuzz sets it.
#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "core/base/check.h"

#include "tests/fuzz/targets/targets.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer looks for this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using dogfs::fuzz::kTargets;
  static const char* name = std::getenv("DOGFS_FUZZ_TARGET");
  const auto* target =
      std::ranges::find(kTargets, name == nullptr ? "" : name, &dogfs::fuzz::Target::name);
  CHECK(target != kTargets.end(),
        "set DOGFS_FUZZ_TARGET to the name of a folder in tests/fuzz/corpus");
  target->run({reinterpret_cast<const char*>(data), size});
  return 0;
}
