#pragma once
// CampaignPart: one share of the seeds of a campaign, or of the trials of an exploration. Part 2 of
// 8 has the numbers with number % 8 == 1, so all parts take equally long. A plain value.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/error.h"

namespace dogfs::tool {

struct CampaignPart {
  uint64_t number = 1;
  uint64_t of = 1;

  // Reads the value of --part; an empty text is the whole. kInvalid.
  static Result<CampaignPart> parse(std::string_view text, bool from_zero);
  bool has(uint64_t seed) const { return seed % of == number - 1; }
  std::string name() const { return fmt::format("{}-of-{}", number, of); }
};

}  // namespace dogfs::tool
