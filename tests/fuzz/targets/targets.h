#pragma once
// Fuzz targets for the parsers of untrusted bytes that reach a gateway. Each takes any bytes, and
// stops the program if a property of its parser does not hold. The result says whether the bytes
// were understood.

#include <array>
#include <string_view>

namespace dogfs::fuzz {

bool fuzz_http(std::string_view bytes);
bool fuzz_xml(std::string_view bytes);
bool fuzz_signature(std::string_view bytes);
bool fuzz_policy(std::string_view bytes);
bool fuzz_form(std::string_view bytes);
bool fuzz_frames(std::string_view bytes);
bool fuzz_capability(std::string_view bytes);
bool fuzz_trust(std::string_view bytes);
bool fuzz_provider_token(std::string_view bytes);
bool fuzz_session_token(std::string_view bytes);

struct Target {
  std::string_view name;  // also names the target's corpus folder
  bool (*run)(std::string_view bytes);
};
inline constexpr std::array kTargets = {
    Target{"http", fuzz_http},
    Target{"xml", fuzz_xml},
    Target{"signature", fuzz_signature},
    Target{"policy", fuzz_policy},
    Target{"form", fuzz_form},
    Target{"frames", fuzz_frames},
    Target{"trust", fuzz_trust},
    Target{"capability", fuzz_capability},
    Target{"provider-token", fuzz_provider_token},
    Target{"session-token", fuzz_session_token},
};

}  // namespace dogfs::fuzz
