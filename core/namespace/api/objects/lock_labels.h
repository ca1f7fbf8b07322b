#pragma once
// The labels of object lock: a legal hold, and a retention that expires. A writer requests a
// retention with kRetainLabel. The log entry turns that into kRetentionLabel, which no client may
// write (rules/objects/locks.h). Plain values and functions.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

// The extended attributes that store a file's S3 object lock.
inline constexpr std::string_view kLegalHoldLabel = "s3.legal-hold";  // "ON", "OFF"
inline constexpr std::string_view kRetainLabel = "s3.retain";         // a RetentionRequest
inline constexpr std::string_view kRetentionLabel = "s3.retention";   // a RetentionLabel

// A governance retention can be bypassed, a compliance retention cannot.
enum class RetentionMode : uint8_t { kNone, kGovernance, kCompliance };
std::string_view retention_mode_name(RetentionMode mode);  // such as "GOVERNANCE"
// Returns kNone for an unknown name.
RetentionMode parse_retention_mode(std::string_view name);

// A requested retention, encoded like "COMPLIANCE 1893456000 1798000000 0". Times are Unix seconds.
struct RetentionRequest {
  RetentionMode mode = RetentionMode::kNone;  // kNone: remove the retention
  int64_t until = 0;
  int64_t asked_at = 0;  // time of the request, by the writer's clock
  bool bypass = false;   // a governance retention may be weakened
  Label label() const;
};
// Returns nothing if the labels have no request, or a malformed request.
std::optional<RetentionRequest> retention_request_of(const std::vector<Label>& labels);

// A file's retention in force, stored like "COMPLIANCE 1893456000 000095456000 0".
struct RetentionLabel {
  RetentionMode mode = RetentionMode::kNone;
  int64_t until = 0;
  uint64_t clock = 0;     // expiry by the cluster's monotonic clock, which must also pass
  bool released = false;  // `until` and `clock` have both passed
  Label label() const;
};
std::optional<RetentionLabel> retention_of(const std::vector<Label>& labels);

bool has_legal_hold(const std::vector<Label>& labels);
// Whether the labels have a legal hold, or a retention that was not released.
bool counts_as_locked(const std::vector<Label>& labels);
bool is_lock_label(const Label& label);

}  // namespace dogfs::metadata
