#pragma once
// How the reason of an error is sent and stored: as a 32-bit number beside the code and the
// message. Older builds ignore that number, and send 0. Pure.
//
//   bits 0-7: 1    bits 8-15: the ErrorReason    bits 16-31: the id of the metadata group

#include <cstdint>
#include <string>

#include "core/base/error.h"

namespace dogfs {

// Packs the error's reason and metadata group into a number, which is never 0.
uint32_t encode_reason(const Error& error);
// Rebuilds an error. Older releases send `reason` 0; the reason is then inferred from the message.
Error decode_error(Code code, std::string message, uint32_t reason);

}  // namespace dogfs
