#include "tools/gateway/backup/store_session.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <sys/random.h>

#include "core/base/saved_text.h"
#include "core/base/words.h"
#include "net/limits/cores.h"
#include "net/runtime.h"
#include "nodes/backup/store/s3_store.h"
#include "tools/dogfs/cli/exit_code.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/gateway/backup/directory_store.h"
#include "tools/gateway/backup/local_io.h"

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
  const auto lines = parse_text_lines(bytes);
  if (!lines) return fail(lines.error().in(file));
  std::string text;  // join the lines, since a key typed from paper may span several
  for (const NumberedLine& line : *lines) text += trim_secret_value(without_comment(line.text));
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t'; });
  if (const auto key = crypto::key_from(crypto::from_hex(text).value_or(""))) return *key;
  return fail(Code::kInvalid, "{} holds no backup key, which has 64 hexadecimal digits", file);
}

Task<> report_store_work(Output& output, Task<Result<void>> work) {
  if (const auto done = co_await std::move(work); !done) output.error(done.error());
}

}  // namespace

void StoreRequest::add_options(Command& command) {
  command.option("--key-file", key_file,
                 "File with the backup key (default: DOGFS_BACKUP_KEY_FILE)");
  remote.add_options(command);
}

StoreSession::StoreSession(Env& env, Output& output)
    : env_(env), output_(output), remote_(env), reported_(env.now()) {}
StoreSession::~StoreSession() = default;

Result<void> StoreSession::open_bucket(const StoreRequest& request) {
  TRY(options, remote_.options_for(request.address, request.remote));
  if (!options.prefix.empty() && !options.prefix.ends_with('/')) options.prefix += '/';
  if (const std::string path = '/' + options.prefix;
      path.contains("//") || path.contains("/./") || path.contains("/../"))
    note(
        fmt::format("the prefix {:?} has an empty part, \".\" or \"..\", which many stores do not "
                    "list; if the command fails, remove that part",
                    options.prefix));
  options.notice = [this](const std::string& text) { note(text); };
  address_ =
      fmt::format("{}/{}/{}", options.endpoint.address.to_string(), options.bucket, options.prefix);
  auto store = std::make_unique<backup::S3Store>(env_, std::move(options));
  bucket_ = store.get();
  store_ = std::move(store);
  return {};
}

void StoreSession::open_directory(const std::string& path) {
  std::error_code ignored;
  address_ = std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored);
  if (address_.ends_with('/')) address_.pop_back();
  store_ = std::make_unique<DirectoryStore>(env_, path);
}

void StoreSession::note(const std::string& text) {
  output_.object({{"note", text}});
  output_.note(text);
}

Result<std::unique_ptr<StoreSession>> StoreSession::open(Env& env, Output& output,
                                                         const StoreRequest& request) {
  auto session = std::make_unique<StoreSession>(env, output);
  const std::string& address = request.address;
  if (address.starts_with("http://") || address.starts_with("https://") ||
      address.starts_with("s3://"))
    TRY_VOID(session->open_bucket(request));
  else if (address.empty() || address.find(':') < address.find('/'))
    return fail(Code::kInvalid, "{:?} is no store; write {}",
                address.substr(address.rfind('@') + 1), kStoreHelp);
  else
    session->open_directory(address);
  TRY(key, read_backup_key(request));
  const auto notice = [self = session.get()](const std::string& text) { self->note(text); };
  session->repository_.emplace(env, *session->store_, backup::RepositoryOptions{key, notice});
  return session;
}

// Reports progress: as a bar on a terminal, and otherwise as a periodic line.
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

backup::ProgressObserver StoreSession::observer() {
  return {.expects = [this](uint64_t bytes) { total_ = bytes; },
          .advances = [this](uint64_t bytes) { advance(bytes); },
          .fails = [this](const Error& error) { output_.error(error); }};
}

Task<Result<void>> with_store(Env& env, Output& output, StoreRequest request, StoreWork work) {
  CO_TRY(session, StoreSession::open(env, output, request));
  // Refuse to create a store whose address has a control character, such as a script's stray CR.
  if (std::ranges::any_of(request.address, [](unsigned char c) { return c < ' '; }) &&
      !co_await session->repository().open())
    co_return fail(Code::kInvalid, "the address {:?} has a control character; remove it",
                   request.address);
  co_return co_await work(*session);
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
