#pragma once
// The names that DogFS gives to snapshots. They sort by time, and are valid in the name of a
// bucket. Pure.

#include <chrono>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/base/time.h"

namespace dogfs::metadata {

// Appends the time in UTC to the prefix, as in "auto-20261231-140000".
inline std::string dated_name(std::string_view prefix, WallTime time) {
  const int64_t second = time.seconds() % 86'400;
  const std::chrono::year_month_day date{
      std::chrono::sys_days(std::chrono::days(time.seconds() / 86'400))};
  return fmt::format("{}-{:04}{:02}{:02}-{:02}{:02}{:02}", prefix, static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     second / 3600, second / 60 % 60, second % 60);
}

}  // namespace dogfs::metadata
