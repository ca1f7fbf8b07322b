#include "tools/sim/campaign/campaign_part.h"

#include <charconv>

namespace dogfs::tool {

Result<CampaignPart> CampaignPart::parse(std::string_view text, bool from_zero) {
  CampaignPart part;
  if (text.empty()) return part;
  const auto first = std::from_chars(text.begin(), text.end(), part.number);
  if (from_zero) ++part.number;
  if (first.ec == std::errc() && first.ptr != text.end() && *first.ptr == '/') {
    const auto second = std::from_chars(first.ptr + 1, text.end(), part.of);
    if (second.ec == std::errc() && second.ptr == text.end() && part.number >= 1 &&
        part.number <= part.of)
      return part;
  }
  return fail(Code::kInvalid,
              "--part is {:?}; write {}/8 for the second of eight parts, counted from {}", text,
              from_zero ? 1 : 2, from_zero ? 0 : 1);
}

}  // namespace dogfs::tool
