#pragma once
// TlsServer and TlsClient put TLS 1.2 or later on streams. The server reads its certificate again
// when the files change, and keeps the old one until the new one is whole and valid. Each outlives
// its streams, and the Env outlives it. One thread.

#include <memory>
#include <optional>
#include <string>

#include "core/env/env.h"
#include "core/env/network.h"
#include "net/tls/tls_memory.h"

struct evp_pkey_st;
struct ssl_ctx_st;

namespace dogfs::net {

class TlsServer {
 public:
  // Files in PEM: the certificate with its chain, and its key without a passphrase.
  // Both are empty for a server that is given its certificates by use().
  TlsServer(Env& env, std::string certificate, std::string key)
      : env_(env), certificate_(std::move(certificate)), key_(std::move(key)) {}

  // Call it before the first stream. A kInvalid error names the file and its fault.
  Result<void> load();
  // Serves this PEM chain, or gives kInvalid. Servers with equal `series` share session tickets.
  Result<void> use(const std::string& chain, evp_pkey_st* key, const std::string& series);
  // Reloads changed files, and logs when the certificate has expired. secure() does that, too.
  void refresh();
  Stream secure(Stream stream);
  // The earliest expiry in the chain that is served, in seconds since 1970.
  int64_t expires() const { return expires_; }
  // The start of the served certificate's validity, likewise.
  int64_t begins() const { return begins_; }

 private:
  std::string stamp() const;
  Result<void> adopt(std::shared_ptr<ssl_ctx_st> context, const std::string& name,
                     const std::string& series);

  Env& env_;
  const std::string certificate_;
  const std::string key_;
  std::string loaded_;  // identifies the state of the PEM files at the last attempt to load them
  std::optional<int64_t> retry_at_;  // when a certificate that is not yet valid becomes valid
  int64_t begins_ = 0;
  int64_t expires_ = 0;
  bool expiry_logged_ = false;
  std::shared_ptr<ssl_ctx_st> context_;
  std::shared_ptr<TlsMemory> memory_ = std::make_shared<TlsMemory>();
};

class TlsClient {
 public:
  TlsClient(Env& env, std::string host) : env_(env), host_(std::move(host)) {}

  // Call it before the first stream. `authorities` is a PEM file, or "" for the system's. kInvalid.
  Result<void> load(const std::string& authorities);
  // Wraps the stream in TLS. The server's certificate must match the host name.
  Stream secure(Stream stream);
  // The last TLS error that ended a stream; empty if there was none.
  const std::string& failure() const { return failure_; }
  // The earliest expiry among the authorities of the file that were valid at load().
  std::optional<int64_t> expires() const { return expires_; }

 private:
  Result<void> check_dates(const std::string& authorities);

  Env& env_;
  const std::string host_;
  std::optional<int64_t> expires_;
  std::string failure_;
  std::shared_ptr<ssl_ctx_st> context_;
  std::shared_ptr<TlsMemory> memory_ = std::make_shared<TlsMemory>();
};

}  // namespace dogfs::net
