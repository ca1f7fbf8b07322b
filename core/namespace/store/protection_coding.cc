#include "core/namespace/store/protection_coding.h"

#include "core/namespace/api/posix/acl.h"
#include "core/namespace/store/row_coding.h"

namespace dogfs::metadata {

void put_protection(Encoder& out, const Protection& protection) {
  for (const PosixAcl* acl : {&protection.acl, &protection.default_acl}) {
    put_number(out, acl->entries.size());
    for (const AclEntry& entry : acl->entries) {
      put_text(out.u8(static_cast<uint8_t>(entry.tag)), entry.name);
      out.u8(static_cast<uint8_t>(entry.rights));
    }
  }
  put_number(out, protection.security.size());
  for (const auto& [name, value] : protection.security) {
    put_text(out, name);
    put_text(out, value.value_or(""));
  }
}

void read_protection(RowReader& in, InodeAttributes& into) {
  Protection& protection = into.protection;
  for (PosixAcl* acl : {&protection.acl, &protection.default_acl})
    for (uint64_t left = in.number_up_to(kAclEntriesMax); left > 0 && in.good(); --left)
      acl->entries.push_back({in.choice(AclTag::kOwner, AclTag::kOthers),
                              in.text(0, limits::kUserNameBytesMax), in.plain().u8()});
  for (uint64_t left = in.number_up_to(limits::kLabelsMax); left > 0 && in.good(); --left)
    protection.security.push_back(
        {in.text(1, limits::kLabelNameBytesMax), in.text(0, limits::kLabelsBytesMax)});
  if (protection.empty() || !check_protection(into)) in.refuse();
}

}  // namespace dogfs::metadata
