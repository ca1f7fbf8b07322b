#pragma once
// The address sanitizer slows the simulator twentyfold. Tests that only count the work of large
// runs, or check the simulator's own tables, skip themselves there. The release build runs them.

namespace dogfs {

#if defined(__has_feature)
inline constexpr bool kSanitized = __has_feature(address_sanitizer);
#else
inline constexpr bool kSanitized = false;
#endif

}  // namespace dogfs
