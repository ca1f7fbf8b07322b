#pragma once
// Guarded access to credits. A credit is the part of a shared directory's quota that a group may
// use without a transaction.

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

QuotaCredit group_credit(const Tables& tables, GroupId group, InodeId directory);
void put_credit(Tables& tables, GroupId group, InodeId directory, const QuotaCredit& credit);
// Whether this group's credit covers `growth`. If it does not, the quota may still allow it.
bool has_credit(const Tables& tables, InodeId directory, const QuotaCredit& growth);
// Takes `growth` from this group's credit. False, with nothing written, if the credit is too small.
bool spend_credit(Tables& tables, InodeId directory, const QuotaCredit& growth);

}  // namespace dogfs::metadata
