#include "net/tls/certificate_dates.h"

#include <ctime>

#include <fmt/chrono.h>
#include <openssl/ssl.h>

namespace dogfs::net {
namespace {

int64_t seconds_of_date(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

CertificateDates dates_of(const X509* certificate) {
  return {seconds_of_date(X509_get0_notBefore(certificate)),
          seconds_of_date(X509_get0_notAfter(certificate))};
}

}  // namespace

Result<void> CertificateDates::check(int64_t now, std::string_view subject) const {
  if (now > ends)
    return fail(Code::kInvalid,
                "{} expired at {:%F %T} UTC; renew it, or check this machine's clock", subject,
                fmt::gmtime(ends));
  if (now < begins)
    return fail(Code::kInvalid,
                "{} is not valid before {:%F %T} UTC; wait, or check this machine's clock", subject,
                fmt::gmtime(begins));
  return {};
}

std::vector<CertificateDates> dates_of_chain(SSL_CTX* context) {
  std::vector<CertificateDates> dates = {dates_of(SSL_CTX_get0_certificate(context))};
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
  for (int i = 0; i < sk_X509_num(chain); ++i) dates.push_back(dates_of(sk_X509_value(chain, i)));
  return dates;
}

std::vector<CertificateDates> dates_of_authorities(SSL_CTX* context) {
  std::vector<CertificateDates> dates;
  const auto* const objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i)
    if (const X509* certificate = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i)))
      dates.push_back(dates_of(certificate));
  return dates;
}

}  // namespace dogfs::net
