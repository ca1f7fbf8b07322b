#pragma once
// How the reason of an error is sent and stored: as a 32-bit number beside the code and the
// message. Older builds ignore that number, and send 0. Pure.
//
//   bits 0-7: 1    bits 8-15: the Reason    bits 16-31: the metadata group, which is a slot

#include <cstdint>
#include <string>

#include "core/base/error.h"

namespace dogfs {

// Never returns 0, even for an error without a reason.
uint32_t encode_reason(const Error& error);
// If `reason` is 0, the reason is read from the message, as older releases worded it.
Error decode_error(Code code, std::string message, uint32_t reason);

}  // namespace dogfs
