#pragma once
// Reads JSON from the network: request bodies and policies. Time is linear in the text, and depth
// and memory are bounded. Use it instead of nlohmann's parser with a callback, which takes
// quadratic time for a list of objects. Pure.

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace dogfs::s3 {

// Limits nesting, because nlohmann copies and prints values by recursion. No document needs more.
inline constexpr size_t kJsonDepthMax = 9;
// Bounds memory (up to 100 bytes per value), at twice the parts of the largest multipart upload.
inline constexpr size_t kJsonValuesMax = 20'000;

// The text must be one JSON object. The error completes a sentence about the text: "is nested too
// deeply". A name that occurs twice in an object is refused, as it would hide the first value.
std::expected<nlohmann::json, std::string> read_json_object(std::string_view text);

}  // namespace dogfs::s3
