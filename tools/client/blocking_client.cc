#include "tools/client/dogfs/blocking_client.h"

#include <algorithm>
#include <future>
#include <istream>
#include <map>
#include <mutex>
#include <optional>
#include <ostream>
#include <thread>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "core/env/compute.h"
#include "core/env/nursery.h"
#include "net/loop.h"
#include "net/process.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "tools/client/profile.h"

namespace dogfs {
namespace {

constexpr size_t kPieceBytes = 2 * limits::kMiB;

Result<std::vector<Address>> parse_servers(std::string_view text) {
  std::vector<Address> servers;
  while (true) {
    const size_t comma = text.find(',');
    TRY(server, Address::parse(text.substr(0, comma)));
    servers.push_back(std::move(server));
    if (comma == std::string_view::npos) return servers;
    text.remove_prefix(comma + 1);
  }
}

template <class T>
T value_or_throw(Result<T> result) {
  if (!result) throw Failure(result.error().code, result.error().message);
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

// Streams of the program. Reading and writing them may take long, so another thread does it; the
// caller waits meanwhile.
class StreamSource final : public nodes::ByteSource {
 public:
  StreamSource(Env& env, std::istream& stream) : env_(env), stream_(stream) {}

  Task<Result<Buffer>> read(size_t max) override {
    const size_t size = std::min(max, kPieceBytes);
    return offload(env_, size, [&stream = stream_, size]() -> Result<Buffer> {
      std::string piece(size, '\0');
      stream.read(piece.data(), static_cast<std::streamsize>(size));
      if (stream.bad()) return fail(Code::kIo, "the stream that was to be stored cannot be read");
      piece.resize(static_cast<size_t>(stream.gcount()));
      return Buffer::take(std::move(piece));
    });
  }

 private:
  Env& env_;
  std::istream& stream_;
};

class StreamSink final : public nodes::ByteSink {
 public:
  StreamSink(Env& env, std::ostream& stream) : env_(env), stream_(stream) {}

  Task<Result<void>> write(Buffer bytes) override {
    return offload(env_, bytes.size(), [&stream = stream_, bytes]() -> Result<void> {
      const std::string_view text = bytes.text();
      stream.write(text.data(), static_cast<std::streamsize>(text.size()));
      if (!stream) return fail(Code::kIo, "the stream for the file's bytes takes no more");
      return {};
    });
  }

 private:
  Env& env_;
  std::ostream& stream_;
};

// Memory of a caller that waits, and that has room for all bytes of the read.
class CallersMemory final : public nodes::ByteSink {
 public:
  explicit CallersMemory(char* into) : into_(into) {}

  Task<Result<void>> write(Buffer bytes) override {
    into_ = std::ranges::copy(bytes.text(), into_).out;
    co_return Result<void>();
  }

 private:
  char* into_;
};

BlockingClient::Entry entry_of(std::string name, const metadata::Attributes& attributes) {
  return {.name = std::move(name),
          .directory = attributes.kind == metadata::EntryKind::kDirectory,
          .bytes = attributes.length,
          .modified_unix = attributes.modified.nanoseconds / 1'000'000'000};
}

// Files that are appended to stay open, up to so many.
constexpr size_t kAppendersMax = 256;

}  // namespace

// A thread with the real world and a client in it, for the calls of other threads.
class BlockingClient::Worker {
 public:
  explicit Worker(std::vector<Address> servers)
      : options_{.metadata = std::move(servers)},
        loop_({.disk_threads = 1, .compute_threads = std::thread::hardware_concurrency() + 1}) {
    net::ProcessOptions process;
    process.name = "client";
    process.log.level = LogLevel::kError;
    auto trust = value_or_throw(trust_of(value_or_throw(find_profile({}, options_.metadata))));
    process_ = value_or_throw(net::Process::make(loop_, std::move(process)));
    process_->env().set_trust(std::move(trust));
    wake_.emplace(process_->env());
    process_->start(serve(), [this] { loop_.stop(); });
    thread_ = std::thread([this] { loop_.run(); });
  }

  ~Worker() {
    enter({});
    thread_.join();
    process_->kill();
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  Env& env() { return process_->env(); }
  nodes::Client& client() { return *client_; }

  // Awaits begin(worker) on the thread, and returns its result or throws its error.
  template <class Begin>
  auto call(Begin begin) {
    using Outcome = std::invoke_result_t<Begin, Worker&>::value_type;
    const auto promise = std::make_shared<std::promise<Outcome>>();  // outlives either side
    auto done = promise->get_future();
    enter([this, &begin, promise] { return answer(begin(*this), promise); });
    return value_or_throw(done.get());
  }

  Task<Result<uint64_t>> append(std::string path, Buffer record) {
    const auto open = appenders_.find(path);
    if (open != appenders_.end()) {
      const auto appender = open->second;
      auto offset = co_await appender->append(record);
      if (offset || !offset.error().is(Code::kNotFound)) co_return offset;
      appenders_.erase(path);  // the path may name another file by now
    }
    CO_TRY(made, co_await client_->open_append(path, {}));
    const std::shared_ptr<nodes::Appender> appender = std::move(made);
    if (appenders_.size() >= kAppendersMax) appenders_.clear();
    appenders_[path] = appender;
    co_return co_await appender->append(record);
  }

 private:
  using Call = std::move_only_function<Task<>()>;

  template <class Outcome>
  static Task<> answer(Task<Outcome> work, std::shared_ptr<std::promise<Outcome>> promise) {
    promise->set_value(co_await std::move(work));
  }

  // From any thread. An empty call ends this one.
  void enter(Call call) {
    {
      const std::scoped_lock lock(mutex_);
      calls_.push_back(std::move(call));
    }
    asio::post(loop_.io(), [this] { wake_->set(); });
  }

  std::vector<Call> take_calls() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(calls_, {});
  }

  Task<> serve() {
    client_.emplace(env(), options_);
    co_await nursery(env(), [this](Nursery& children) { return begin_calls(children); });
    appenders_.clear();
    client_.reset();
  }

  Task<> begin_calls(Nursery& children) {
    children.spawn(client_->run());
    while (true) {
      co_await wake_->wait();
      wake_->reset();
      for (Call& call : take_calls()) {
        if (!call) co_return;
        children.spawn(call());
      }
    }
  }

  const nodes::ClientOptions options_;
  net::Loop loop_;
  std::unique_ptr<net::Process> process_;
  std::optional<nodes::Client> client_;
  std::map<std::string, std::shared_ptr<nodes::Appender>> appenders_;
  std::optional<Event> wake_;
  std::mutex mutex_;
  std::vector<Call> calls_;  // not begun
  std::thread thread_;
};

// The file is used, and destroyed, only on the worker's thread.
class BlockingClient::File::Open {
 public:
  Open(std::shared_ptr<Worker> worker, std::unique_ptr<nodes::OpenFile> file)
      : worker_(std::move(worker)), file_(std::move(file)), size_(file_->length()) {}
  ~Open() {
    worker_->call([this](Worker&) { return close(std::move(file_)); });
  }
  Open(const Open&) = delete;
  Open& operator=(const Open&) = delete;

  uint64_t size() const { return size_; }
  size_t read(uint64_t offset, size_t length, nodes::ByteSink& sink) {
    return worker_->call([&](Worker&) { return file_->read(offset, length, sink); }).bytes;
  }

 private:
  static Task<Result<void>> close(std::unique_ptr<nodes::OpenFile> file) {
    file.reset();
    co_return Result<void>();
  }

  const std::shared_ptr<Worker> worker_;
  std::unique_ptr<nodes::OpenFile> file_;
  const uint64_t size_;
};

uint64_t BlockingClient::File::size() const { return open_->size(); }

std::string BlockingClient::File::read(uint64_t offset, size_t length) const {
  std::string bytes(std::min<uint64_t>(length, size() - std::min(offset, size())), '\0');
  bytes.resize(read(offset, bytes.data(), bytes.size()));
  return bytes;
}

size_t BlockingClient::File::read(uint64_t offset, char* into, size_t length) const {
  CallersMemory sink(into);
  return open_->read(offset, length, sink);
}

BlockingClient::File BlockingClient::open(const std::string& path, bool hold) {
  auto file =
      worker_->call([&](Worker& worker) { return worker.client().open(path, {.hold = hold}); });
  return File(std::make_shared<File::Open>(worker_, std::move(file)));
}

BlockingClient::BlockingClient(std::string_view metadata_servers)
    : worker_(std::make_shared<Worker>(value_or_throw(parse_servers(metadata_servers)))) {}

BlockingClient::~BlockingClient() = default;

void BlockingClient::put(const std::string& path, std::string_view bytes) {
  nodes::MemorySource source(Buffer::copy(bytes));
  worker_->call(
      [&](Worker& worker) { return worker.client().put(path, source, {.size = bytes.size()}); });
}

void BlockingClient::put(const std::string& path, std::istream& bytes) {
  StreamSource source(worker_->env(), bytes);
  worker_->call([&](Worker& worker) { return worker.client().put(path, source, {}); });
}

std::string BlockingClient::get(const std::string& path, uint64_t offset, uint64_t length) {
  nodes::MemorySink sink;
  worker_->call([&](Worker& worker) {
    return worker.client().get(path, sink, {.offset = offset, .length = length});
  });
  return std::move(sink.bytes);
}

void BlockingClient::get(const std::string& path, std::ostream& bytes) {
  StreamSink sink(worker_->env(), bytes);
  worker_->call([&](Worker& worker) { return worker.client().get(path, sink, {}); });
}

uint64_t BlockingClient::append(const std::string& path, std::string_view record) {
  return worker_->call([&](Worker& worker) { return worker.append(path, Buffer::copy(record)); });
}

std::vector<BlockingClient::Entry> BlockingClient::list(const std::string& path) {
  std::vector<Entry> entries;
  std::optional<nodes::DirectoryPages> pages;  // made on the thread of the client
  const auto next_page = [&](Worker& worker) {
    if (!pages) pages.emplace(worker.client(), path);
    return pages->next();
  };
  while (!pages || !pages->at_end())
    for (const auto& entry : worker_->call(next_page))
      entries.push_back(entry_of(entry.name, entry.attributes));
  return entries;
}

BlockingClient::Entry BlockingClient::stat(const std::string& path) {
  const auto found = worker_->call([&](Worker& worker) { return worker.client().stat(path); });
  const size_t end = path.find_last_not_of('/');
  const size_t begin = end == std::string::npos ? end : path.find_last_of('/', end);
  return entry_of(begin == std::string::npos ? "" : path.substr(begin + 1, end - begin),
                  found.attributes);
}

bool BlockingClient::exists(const std::string& path) {
  try {
    stat(path);
    return true;
  } catch (const Failure& failure) {
    if (failure.code() == Code::kNotFound) return false;
    throw;
  }
}

void BlockingClient::make_directory(const std::string& path) {
  worker_->call(
      [&](Worker& worker) { return worker.client().make_directory(path, true, std::nullopt); });
}

void BlockingClient::rename(const std::string& from, const std::string& to) {
  worker_->call([&](Worker& worker) { return worker.client().rename(from, to); });
}

void BlockingClient::remove(const std::string& path, bool recursive) {
  worker_->call([&](Worker& worker) { return worker.client().remove(path, recursive); });
}

}  // namespace dogfs
