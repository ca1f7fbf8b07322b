#pragma once
// TlsServer and TlsClient put TLS 1.2 or later on streams. The server reads its certificate again
// when the files change, and keeps the old one until the new one is whole. Each outlives its
// streams, and the Env outlives it. One thread.

#include <memory>
#include <string>

#include "core/env/env.h"
#include "core/env/network.h"

struct ssl_ctx_st;

namespace dogfs::net {

class TlsServer {
 public:
  // Files in PEM: the certificate with its chain, and its key without a passphrase.
  TlsServer(Env& env, std::string certificate, std::string key)
      : env_(env), certificate_(std::move(certificate)), key_(std::move(key)) {}

  // Before the first stream. kInvalid names the file and what is wrong with it.
  Result<void> load();
  Stream secure(Stream stream);

 private:
  std::string stamp() const;

  Env& env_;
  const std::string certificate_;
  const std::string key_;
  std::string loaded_;  // the stamp of the files at the last attempt
  std::shared_ptr<ssl_ctx_st> context_;
};

class TlsClient {
 public:
  TlsClient(Env& env, std::string host) : env_(env), host_(std::move(host)) {}

  // Before the first stream. `authorities`: a file in PEM; empty: those of the system. kInvalid.
  Result<void> load(const std::string& authorities);
  // The server has to prove that it is the host.
  Stream secure(Stream stream);
  // Why TLS ended a stream last; empty: it never did.
  const std::string& failure() const { return failure_; }

 private:
  Env& env_;
  const std::string host_;
  std::string failure_;
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace dogfs::net
