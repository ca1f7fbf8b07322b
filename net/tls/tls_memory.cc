#include "net/tls/tls_memory.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <openssl/crypto.h>
#include <openssl/ssl.h>

#include "core/base/check.h"
#include "core/base/thread_work.h"

namespace dogfs::net {
namespace {

// Padding at the start of each buffer, which shifts data in its page: see "Offsets" in the README.
constexpr size_t kBlockLeadBytes = 1536;

// Before 3.0.14, SSL_free_buffers() also frees a buffer with part of a record (CVE-2024-4741).
bool is_between_records(const SSL* session) {
  return SSL_has_pending(session) == 0 && std::string_view(SSL_rstate_string(session)) == "RH";
}

}  // namespace

// Frees the least recently used session's buffers, unless it is mid-record and so will run again.
void TlsMemory::use(SSL* session) {
  SSL* older = session;
  for (SSL*& place : busy_) {
    std::swap(place, older);
    if (older == session) return;
  }
  if (older != nullptr && is_between_records(older)) SSL_free_buffers(older);
}

void TlsMemory::forget(SSL* session) {
  std::fill(std::remove(busy_.begin(), busy_.end(), session), busy_.end(), nullptr);
}

void TlsMemory::Free::operator()(char* bytes) const { OPENSSL_free(bytes); }

// With OpenSSL's allocator, all memory of TLS can be counted in one place.
TlsMemory::Bytes TlsMemory::take(size_t size) {
  if (size == 0) return nullptr;
  if (size == kBlockBytes && !spare_blocks_.empty()) {
    Bytes block = std::move(spare_blocks_.back());
    spare_blocks_.pop_back();
    return block;
  }
  Bytes bytes(static_cast<char*>(OPENSSL_malloc(size)));
  CHECK(bytes != nullptr, "no memory for {} bytes of TLS", size);
  return bytes;
}

void TlsMemory::give_back(Bytes bytes, size_t size) {
  if (size == kBlockBytes && spare_blocks_.size() < kSpareBlocksMax)
    spare_blocks_.push_back(std::move(bytes));
}

void Ciphertext::move_to(size_t capacity) {
  TlsMemory::Bytes moved = memory_.take(capacity);
  const std::span<const char> kept = bytes();
  begin_ = capacity == TlsMemory::kBlockBytes ? kBlockLeadBytes : 0;
  end_ = begin_ + kept.size();
  std::copy_n(kept.data(), kept.size(), moved.get() + begin_);
  thread_work.copied_bytes += kept.size();
  memory_.give_back(std::exchange(bytes_, std::move(moved)), std::exchange(capacity_, capacity));
}

std::span<char> Ciphertext::space() {
  if (capacity_ != TlsMemory::kBlockBytes) move_to(TlsMemory::kBlockBytes);
  return {bytes_.get() + end_, capacity_ - end_};
}

bool Ciphertext::append(std::span<const char> more) {
  if (more.empty()) return true;
  const std::span<char> behind = space();
  if (more.size() > behind.size()) return false;
  std::copy_n(more.data(), more.size(), behind.data());
  thread_work.copied_bytes += more.size();
  filled(more.size());
  return true;
}

void Ciphertext::drop(size_t count) {
  begin_ += count;
  if (empty() && capacity_ > 0) move_to(0);
}

void Ciphertext::shrink() {
  if (capacity_ == TlsMemory::kBlockBytes && bytes().size() < capacity_ / 2)
    move_to(bytes().size());
}

}  // namespace dogfs::net
