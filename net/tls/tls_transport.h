#pragma once
// TlsTransport: a socket that can carry TLS. Its reader can wait without lending a buffer, so an
// idle connection needs no memory for its input. Every plain socket of the real network implements
// it.

#include "core/env/network.h"

namespace dogfs::net {

class TlsTransport : public Socket {
 public:
  // Reads the bytes that have arrived, into a buffer that is not empty. 0 without an error: there
  // are none yet. No read may be in flight.
  virtual size_t read_at_once(asio::mutable_buffer into, error_code& error) = 0;
  // False if read_at_once() is known to find nothing.
  virtual bool may_have_bytes() const = 0;
  // Completes when bytes may have arrived. No read may be in flight at the same time.
  virtual void wait_for_bytes(OperationRef op) = 0;
};

}  // namespace dogfs::net
