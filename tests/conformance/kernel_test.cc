// Tests the handling of system call results that are easily misread. The system calls are replaced
// by fakes while a test asks for it.
#include <algorithm>

#include <dlfcn.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <sys/uio.h>

#include "core/env/disk.h"
#include "core/env/network.h"
#include "net/descriptors.h"

#include "tests/conformance/world.h"

#include "tests/doctest.h"

namespace {

// Imitates Linux 5.9 and 5.10, where a non-blocking read returns one page and then 0 bytes.
bool gives_one_page = false;
int answers_of_nothing = 0;

const struct statvfs* file_system = nullptr;  // the faked statvfs result for every file system

template <class Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" ssize_t preadv2(int file, const iovec* pieces, int count, off_t offset, int flags) {
  static const auto real = next<decltype(preadv2)>("preadv2");
  if (!gives_one_page || (flags & RWF_NOWAIT) == 0) return real(file, pieces, count, offset, flags);
  if (offset > 0) return ++answers_of_nothing, 0;
  const iovec page{pieces->iov_base, std::min<size_t>(pieces->iov_len, 4096)};
  return real(file, &page, 1, offset, flags);
}

extern "C" int fstatvfs(int file, struct statvfs* status) noexcept {
  static const auto real = next<decltype(fstatvfs)>("fstatvfs");
  if (file_system == nullptr) return real(file, status);
  *status = *file_system;
  return 0;
}

namespace dogfs::conformance {
namespace {

Task<> read_back(Disk& disk, size_t bytes, bool& same) {
  const std::string text(bytes, 'x');
  const auto written = co_await disk.open("file", OpenMode::kAlways);
  REQUIRE(written);
  CHECK(co_await (*written)->write(0, Buffer::copy(text)));
  const auto opened = co_await disk.open("file", OpenMode::kRead);
  REQUIRE(opened);
  const auto read = co_await (*opened)->read(0, bytes + 1);
  REQUIRE(read);
  same = read->text() == text;
}

TEST_CASE("a file does not end where the kernel would have to wait") {
  const auto world = make_real_world();
  Node& node = world->add_node();
  gives_one_page = true;
  answers_of_nothing = 0;
  bool same = false;
  world->run(node, read_back(node.env().disk(), 20'000, same));
  gives_one_page = false;
  CHECK(same);
  CHECK_GT(answers_of_nothing, 0);
}

Task<> look_at_space(Disk& disk, Space& space) {
  const auto looked = co_await disk.space();
  REQUIRE(looked);
  space = *looked;
}

TEST_CASE("a disk has the used and the free space that df shows") {
  const auto world = make_real_world();
  Node& node = world->add_node();
  struct statvfs status{};
  status.f_frsize = 512;
  status.f_bsize = 4096;
  status.f_blocks = 1000;
  status.f_bfree = 300;  // 50 free blocks are reserved for root
  status.f_bavail = 250;
  file_system = &status;
  Space space;
  world->run(node, look_at_space(node.env().disk(), space));
  file_system = nullptr;
  CHECK_EQ(space.free_bytes, 250 * 512);
  CHECK_EQ(space.total_bytes - space.free_bytes, 700 * 512);
}

TEST_CASE("a program takes all descriptors that it may have; connections get half of them") {
  rlimit before{};
  getrlimit(RLIMIT_NOFILE, &before);
  rlimit few = before;
  few.rlim_cur = before.rlim_max / 4;
  setrlimit(RLIMIT_NOFILE, &few);
  const auto world = make_real_world();
  const Network& network = world->add_node().env().network();
  CHECK_EQ(network.connections_max(), few.rlim_cur / 2);
  net::raise_descriptor_limit();
  CHECK_EQ(network.connections_max(), before.rlim_max / 2);
  setrlimit(RLIMIT_NOFILE, &before);
}

}  // namespace
}  // namespace dogfs::conformance
