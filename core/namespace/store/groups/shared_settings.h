#pragma once
// Each metadata group has its own row of settings. The part that users set is the same in all
// groups, and changes by a transaction. The clock and the counters are each group's own.

#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

inline SettingsRow with_shared_of(SettingsRow own, const SettingsRow& other) {
  const Incarnation incarnation = own.settings.incarnation;
  own.settings = other.settings;
  own.settings.incarnation = incarnation;
  own.former_inline_bytes = other.former_inline_bytes;
  own.serves_mounts = other.serves_mounts;
  return own;
}

inline bool shared_settings_differ(const SettingsRow& one, const SettingsRow& other) {
  return with_shared_of(one, other) != one;
}

// Whether the change alters the meaning of operations, so groups must await it before they write.
inline bool rule_settings_differ(const SettingsRow& one, const SettingsRow& other) {
  return one.settings.cluster_version != other.settings.cluster_version ||
         one.serves_mounts != other.serves_mounts;
}

}  // namespace dogfs::metadata
