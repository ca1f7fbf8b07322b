#include "tools/gateway/backup/store_session.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <sys/random.h>

#include "core/base/saved_text.h"
#include "core/base/words.h"
#include "net/limits/cores.h"
#include "net/runtime.h"
#include "net/tls/tls_context.h"
#include "nodes/backup/store/s3_store.h"
#include "tools/dogfs/cli/exit_code.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/gateway/backup/directory_store.h"
#include "tools/gateway/backup/local_io.h"
#include "tools/gateway/remote_store.h"

namespace dogfs::tool {
namespace {

constexpr Duration kProgressLineEvery = 30s;

std::string option_or_variable(const std::string& option, const char* variable) {
  return option.empty() && variable != nullptr ? variable : option;
}

Result<crypto::Key> read_backup_key(const StoreRequest& request) {
  const std::string file =
      option_or_variable(request.key_file, std::getenv("DOGFS_BACKUP_KEY_FILE"));
  if (file.empty())
    return fail(Code::kInvalid,
                "give --key-file or DOGFS_BACKUP_KEY_FILE; to make a key: dogfs backup key FILE");
  TRY(bytes, read_small_file(file));
  const auto lines = saved_lines(bytes);
  if (!lines) return fail(lines.error().in(file));
  std::string text;  // a key from paper comes in groups and lines
  for (const SavedLine& line : *lines) text += saved_value(without_comment(line.text));
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t'; });
  if (const auto key = crypto::key_from(crypto::from_hex(text).value_or(""))) return *key;
  return fail(Code::kInvalid, "{} holds no backup key, which has 64 hexadecimal digits", file);
}

Task<> report_store_work(Output& output, Task<Result<void>> work) {
  if (const auto done = co_await std::move(work); !done) output.error(done.error());
}

}  // namespace

void StoreRequest::add_options(Command& command) {
  command
      .option("--key-file", key_file, "File with the backup key (default: DOGFS_BACKUP_KEY_FILE)")
      .option("--region", region, "Region of the S3 store (default: AWS_REGION, or us-east-1)")
      .option("--ca-file", authorities,
              "Certificates to trust (PEM), instead of those of the system");
}

StoreSession::StoreSession(Env& env, Output& output)
    : env_(env), output_(output), reported_(env.now()) {}
StoreSession::~StoreSession() = default;

Result<void> StoreSession::open_bucket(const StoreRequest& request) {
  TRY(remote, remote_store(request.address));
  const std::string region =
      option_or_variable(option_or_variable(request.region, std::getenv("AWS_REGION")),
                         std::getenv("AWS_DEFAULT_REGION"));
  if (!region.empty()) remote.endpoint.region = without_padding(region);
  if (request.address.starts_with("https://")) {
    tls_ = std::make_unique<net::TlsClient>(env_, remote.endpoint.address.host);
    TRY_VOID(tls_->load(request.authorities));
    remote.endpoint.secure = [this](Stream stream) { return tls_->secure(std::move(stream)); };
  }
  if (!remote.prefix.empty() && !remote.prefix.ends_with('/')) remote.prefix += '/';
  store_ = std::make_unique<backup::S3Store>(
      env_, backup::S3StoreOptions{remote.endpoint, remote.bucket, remote.prefix});
  return {};
}

Result<std::unique_ptr<StoreSession>> StoreSession::open(Env& env, Output& output,
                                                         const StoreRequest& request) {
  auto session = std::make_unique<StoreSession>(env, output);
  const std::string& address = request.address;
  if (address.starts_with("http://") || address.starts_with("https://"))
    TRY_VOID(session->open_bucket(request));
  else if (address.empty() || address.find(':') < address.find('/'))
    return fail(Code::kInvalid, "{:?} is no store; write {}", address, kStoreHelp);
  else
    session->store_ = std::make_unique<DirectoryStore>(env, address);
  TRY(key, read_backup_key(request));
  const auto notice = [&output](const std::string& text) {
    output.object({{"note", text}});
    output.note(text);
  };
  session->repository_.emplace(env, *session->store_, backup::RepositoryOptions{key, notice});
  return session;
}

// A terminal gets a bar, and a journal a line now and then.
void StoreSession::advance(uint64_t bytes) {
  if (!bar_) move_bar_ = bar_.emplace(env_, output_, total_).callback();
  done_ = std::min(done_ + bytes, total_.value_or(UINT64_MAX));
  if (move_bar_) return move_bar_(done_);
  if (env_.now() - reported_ < kProgressLineEvery) return;
  reported_ = env_.now();
  output_.object({{"progress", {{"bytes", done_}, {"total_bytes", total_.value_or(0)}}}});
  output_.note(fmt::format("{}{} done", size_in_words(done_),
                           total_ ? " of " + size_in_words(*total_) : ""));
}

backup::Observer StoreSession::observer() {
  return {.expects = [this](uint64_t bytes) { total_ = bytes; },
          .advances = [this](uint64_t bytes) { advance(bytes); },
          .fails = [this](const Error& error) { output_.error(error); }};
}

Result<void> StoreSession::explained(Result<void> outcome) const {
  if (outcome || !outcome.error().is(Code::kUnavailable) || !tls_ || tls_->failure().empty())
    return outcome;
  return fail(Code::kUnavailable,
              "{} (TLS: {}; for a private certificate authority, give --ca-file)",
              outcome.error().message, tls_->failure());
}

Task<Result<void>> with_store(Env& env, Output& output, StoreRequest request, StoreWork work) {
  CO_TRY(session, StoreSession::open(env, output, request));
  co_return session->explained(co_await work(*session));
}

void run_with_store(Output& output, const StoreRequest& request, const StoreWork& work) {
  net::Runtime::Options options;
  options.process.name = "backup";
  options.process.log.level = LogLevel::kError;
  options.loop.compute_threads = net::usable_cores() + 1;
  const auto runtime = net::Runtime::make(std::move(options));
  if (!runtime) return output.error(runtime.error());
  const int signal = (*runtime)->run(
      report_store_work(output, with_store((*runtime)->env(), output, request, work)));
  if (signal != 0) output.set_exit_code(kSignalled + signal);
}

Result<void> create_backup_key(const std::string& file) {
  crypto::Key key{};
  TRY_VOID(checked_call(::getentropy(key.data(), key.size()), "random bytes"));
  return write_secret_file(file, crypto::to_hex(crypto::view(key)) + '\n', Existing::kRefuse);
}

}  // namespace dogfs::tool
