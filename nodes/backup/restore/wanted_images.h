#pragma once
// The image that an entry of the target should have, given its record and its present image. Pure.
// The manual's page on backups has these rules as users see them.

#include "nodes/backup/store/format.h"

namespace dogfs::backup {

// The directory keeps the layout and the quota that the backup does not set.
metadata::EntryImage with_settings_of(const metadata::EntryImage& present,
                                      metadata::EntryImage saved);
// The directory keeps its settings and labels, and gets those that it lacks.
metadata::EntryImage added_to(const metadata::EntryImage& present, metadata::EntryImage saved);
// For a version that leaves its bucket: like a copy, it has no id and no lock.
void drop_version(metadata::EntryImage& image);
// Leaves out the members that a file's fingerprint covers, or that a cluster chooses.
bool look_alike(metadata::EntryImage one, metadata::EntryImage other);

}  // namespace dogfs::backup
