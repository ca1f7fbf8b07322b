#include "net/tls/pem_file.h"

#include <filesystem>
#include <fstream>
#include <utility>

#include <sys/mman.h>
#include <unistd.h>

#include "core/base/saved_text.h"

namespace dogfs::net {
namespace {

constexpr size_t kPemBytesMax = size_t{16} << 20;

// Returns the PEM text without indentation and comments.
Result<std::string> plain_pem(std::string_view bytes) {
  // Detect binary DER, which starts with an ASN.1 SEQUENCE with a one- or two-byte length.
  if (bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82"))
    return fail(Code::kInvalid, "it is in DER or PKCS #12; convert it with openssl");
  // Strip trailing NUL bytes, which some programs write. An ASCII end marker rules out UTF-16.
  if (bytes.contains("-----END")) bytes = bytes.substr(0, bytes.find_last_not_of('\0') + 1);
  TRY(lines, parse_text_lines(bytes));
  std::string text;
  for (const NumberedLine& line : lines) {
    text.append(without_comment(line.text)) += '\n';
    // Restore the empty line that must follow the headers of a passphrase-protected key.
    if (line.text.starts_with("DEK-Info:")) text += '\n';
  }
  return text;
}

}  // namespace

PemFile::PemFile(std::string path, int copy) : path_(std::move(path)), copy_(copy) {}

PemFile::PemFile(PemFile&& other) noexcept
    : path_(std::move(other.path_)), copy_(std::exchange(other.copy_, -1)) {}

PemFile::~PemFile() {
  if (copy_ >= 0) ::close(copy_);
}

Result<PemFile> PemFile::open(const std::string& path) {
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  if (error || size > kPemBytesMax) return PemFile(path, -1);
  std::string bytes(size, '\0');
  if (!std::ifstream(path, std::ios::binary).read(bytes.data(), std::ssize(bytes)))
    return PemFile(path, -1);
  const auto text = plain_pem(bytes);
  if (!text) return fail(text.error().in(path + " is not a file in PEM"));
  if (*text == bytes || !std::filesystem::exists("/proc/self/fd", error)) return PemFile(path, -1);
  const int descriptor = ::memfd_create("pem", MFD_CLOEXEC);
  PemFile copy(fmt::format("/proc/self/fd/{}", descriptor), descriptor);
  if (descriptor < 0 || ::write(descriptor, text->data(), text->size()) != std::ssize(*text))
    return fail(Code::kIo, "cannot decode {}: the process is out of memory or descriptors", path);
  return copy;
}

}  // namespace dogfs::net
