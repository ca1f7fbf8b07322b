#include "nodes/chunk/member_file.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/coding.h"
#include "core/env/disk.h"

namespace dogfs::nodes {
namespace {

// u32 CRC32C of the body | text: the body, which is "DOGMETAS" | u64 cluster | text: each address
constexpr std::string_view kMemberFileName = "metadata-servers";
constexpr std::string_view kMemberFileMagic = "DOGMETAS";
constexpr size_t kMemberFileBytesMax = 128 << 10;
constexpr Duration kMemberFileRetryAfter = 1min;

}  // namespace

MemberFile::MemberFile(Env& env, chunk::Disks& disks, std::vector<Address> given)
    : env_(env), disks_(disks), given_(std::move(given)), changed_(env) {}

Task<SavedMembers> MemberFile::read(ClusterId cluster) {
  for (size_t disk = 0; cluster && disk < disks_.count(); ++disk) {
    if (disks_.failed(disk)) continue;
    const auto copy = co_await read_copy(disk, cluster);
    if (!copy) continue;
    for (const Address& server : *copy)
      if (std::ranges::count(members_, server) == 0) members_.push_back(server);
  }
  co_return SavedMembers{.cluster = cluster,
                         .servers = members_,
                         .save = [this](const std::vector<Address>& members) { note(members); }};
}

void MemberFile::note(const std::vector<Address>& members) {
  const auto is_given = [this](const Address& server) {
    return std::ranges::count(given_, server) > 0;
  };
  if (members_.empty() && std::ranges::all_of(members, is_given)) return;
  members_ = members;
  changed_.set();
}

Task<> MemberFile::run() {
  for (bool complete = true;;) {
    if (complete)
      co_await changed_.wait();
    else
      co_await changed_.wait_for(kMemberFileRetryAfter);
    changed_.reset();
    complete = true;
    for (size_t disk = 0; disk < disks_.count(); ++disk) {
      Result<void> written = fail(Code::kIo, "the disk has failed");
      if (!disks_.failed(disk)) written = co_await write_copy(disk);
      if (written) continue;
      env_.log().debug("{} of {}: {}", kMemberFileName, disks_.name(disk), written.error());
      complete = false;
    }
  }
}

Task<Result<std::vector<Address>>> MemberFile::read_copy(size_t disk, ClusterId cluster) {
  Disk& on = disks_.env(disk).disk();
  CO_TRY(file, co_await on.open(disks_.path(disk, kMemberFileName), OpenMode::kRead));
  CO_TRY(bytes, co_await file->read(0, kMemberFileBytesMax));
  Decoder whole(bytes.view());
  const uint32_t checksum = whole.u32();
  const std::string body(whole.text());
  Decoder in(body);
  if (checksum != crc32c(as_bytes(body)) || in.raw(kMemberFileMagic.size()) != kMemberFileMagic ||
      in.u64() != cluster.value)
    co_return fail(Code::kCorrupt, "{} is damaged, or of another cluster", kMemberFileName);
  std::vector<Address> servers;
  while (!in.at_end()) {
    CO_TRY(server, Address::parse(in.text()));
    servers.push_back(std::move(server));
  }
  co_return servers;
}

Task<Result<void>> MemberFile::write_copy(size_t disk) {
  const ClusterId cluster = disks_.identity().cluster;
  if (const auto stored = co_await read_copy(disk, cluster); stored && *stored == members_)
    co_return Result<void>();
  Encoder body;
  body.raw(kMemberFileMagic).u64(cluster.value);
  for (const Address& member : members_) body.text(member.to_string());
  Encoder out;
  out.u32(crc32c(as_bytes(body.bytes()))).text(body.bytes());
  Disk& on = disks_.env(disk).disk();
  const std::string path = disks_.path(disk, kMemberFileName);
  CO_TRY(file, co_await on.open(path + ".new", OpenMode::kAlways));
  CO_TRY_VOID(co_await file->write_durably(0, Buffer::take(std::move(out).take())));
  CO_TRY_VOID(co_await on.rename(path + ".new", path));
  co_return co_await on.sync_directory(disks_.path(disk));
}

}  // namespace dogfs::nodes
