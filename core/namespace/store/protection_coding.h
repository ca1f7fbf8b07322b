#pragma once
// The stored form of ACLs and security attributes, in rows and in the results of sessions:
//
//   access ACL | default ACL | count | (name | value) ...
//   ACL: count | (tag | name | rights) ...

#include "core/base/coding.h"
#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

class RowReader;

void put_protection(Encoder& out, const Protection& protection);
// Decodes ACLs and security attributes. They must be present, valid, and fit the mode of `into`.
void read_protection(RowReader& in, InodeAttributes& into);

}  // namespace dogfs::metadata
