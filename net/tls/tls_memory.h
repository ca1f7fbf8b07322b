#pragma once
// TlsMemory: the buffers that the connections of one TLS endpoint share. Busy connections reuse
// memory that is in the processor's cache, and idle connections hold none. It keeps at most
// kSpareBlocksMax blocks, and OpenSSL's two record buffers for kBusySessionsMax sessions.
// Ciphertext: a queue of bytes in that memory. One thread at a time.

#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

struct ssl_st;

namespace dogfs::net {

class TlsMemory {
 public:
  static constexpr size_t kBlockBytes = 544 << 10;
  static constexpr size_t kSpareBlocksMax = 3;
  static constexpr size_t kBusySessionsMax = 32;

  // Called before OpenSSL works on `session`. Another session may lose its record buffers.
  void use(ssl_st* session);
  // Called before `session` is freed.
  void forget(ssl_st* session);

 private:
  friend class Ciphertext;
  struct Free {
    void operator()(char* bytes) const;
  };
  using Bytes = std::unique_ptr<char, Free>;

  Bytes take(size_t size);
  void give_back(Bytes bytes, size_t size);

  std::vector<Bytes> spare_blocks_;
  std::array<ssl_st*, kBusySessionsMax> busy_{};  // the most recently used session first
};

class Ciphertext {
 public:
  explicit Ciphertext(TlsMemory& memory) : memory_(memory) {}

  bool empty() const { return begin_ == end_; }
  std::span<const char> bytes() const { return {bytes_.get() + begin_, end_ - begin_}; }
  // Borrows a block, and returns the free space after the queued bytes, which may be moved.
  std::span<char> space();
  void filled(size_t count) { end_ += count; }
  // Queues more bytes. Returns false if they do not fit the buffer.
  bool append(std::span<const char> more);
  // Removes `count` bytes from the front. An empty queue returns its buffer to the pool.
  void drop(size_t count);
  // Call it before a wait: returns the large buffer to the pool, unless it is well filled.
  void shrink();

 private:
  void move_to(size_t capacity);

  TlsMemory& memory_;
  TlsMemory::Bytes bytes_;
  size_t capacity_ = 0;
  size_t begin_ = 0;
  size_t end_ = 0;
};

}  // namespace dogfs::net
