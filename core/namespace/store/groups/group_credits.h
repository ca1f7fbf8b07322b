#pragma once
// Reads and writes quota credits. A credit is the part of a directory's quota that one of the
// metadata groups below it may use without a cross-group transaction.

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

QuotaCredit group_credit(const Tables& tables, GroupId group, InodeId directory);
void put_credit(Tables& tables, GroupId group, InodeId directory, const QuotaCredit& credit);
// Whether this group's share of the quota covers `growth`. If not, the whole quota still may.
bool has_credit(const Tables& tables, InodeId directory, const QuotaCredit& growth);
// Charges `growth` to this group's quota share. Returns false, unchanged, if that is too small.
bool spend_credit(Tables& tables, InodeId directory, const QuotaCredit& growth);

}  // namespace dogfs::metadata
