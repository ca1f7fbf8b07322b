#include "core/base/strong.h"

namespace dogfs {

fmt::format_context::iterator StrongFormatter::format_value(uint64_t value,
                                                            fmt::format_context& context) const {
  return format(value, context);
}

}  // namespace dogfs
