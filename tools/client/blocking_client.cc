#include "tools/client/dogfs/blocking_client.h"

#include <algorithm>
#include <istream>
#include <ostream>
#include <utility>

#include "core/env/compute.h"
#include "nodes/client/memory_stream.h"
#include "tools/client/client_worker.h"
#include "tools/client/file_requests.h"
#include "tools/client/thread_worker.h"

namespace dogfs {
namespace {

constexpr size_t kPieceBytes = 2 * limits::kMiB;

// Adapters for the caller's iostreams. Their I/O may block, so it runs off the event loop while the
// caller waits.
class StreamSource final : public nodes::ByteSource {
 public:
  StreamSource(BlockingClient::Worker& worker, std::istream& stream)
      : worker_(worker), stream_(stream) {}

  Task<Result<Buffer>> read(size_t max) override {
    const size_t size = std::min(max, kPieceBytes);
    return offload(worker_.env(), size, [&stream = stream_, size]() -> Result<Buffer> {
      std::string piece(size, '\0');
      stream.read(piece.data(), static_cast<std::streamsize>(size));
      if (stream.bad()) return fail(Code::kIo, "the stream that was to be stored cannot be read");
      piece.resize(static_cast<size_t>(stream.gcount()));
      return Buffer::take(std::move(piece));
    });
  }

 private:
  BlockingClient::Worker& worker_;
  std::istream& stream_;
};

class StreamSink final : public nodes::ByteSink {
 public:
  StreamSink(BlockingClient::Worker& worker, std::ostream& stream)
      : worker_(worker), stream_(stream) {}

  Task<Result<void>> write(Buffer bytes) override {
    return offload(worker_.env(), bytes.size(), [&stream = stream_, bytes]() -> Result<void> {
      const std::string_view text = bytes.text();
      stream.write(text.data(), static_cast<std::streamsize>(text.size()));
      if (!stream) return fail(Code::kIo, "the stream for the file's bytes takes no more");
      return {};
    });
  }

 private:
  BlockingClient::Worker& worker_;
  std::ostream& stream_;
};

BlockingClient::Entry entry_of(FileDetails facts) {
  return {.name = std::move(facts.name),
          .directory = facts.directory,
          .bytes = facts.bytes,
          .modified_unix = facts.modified.seconds()};
}

std::shared_ptr<BlockingClient::Worker> worker_for(std::string_view metadata_servers) {
  ClientSetup setup{.options = {.metadata = value_or_throw(parse_servers(metadata_servers))}};
  setup.profile = value_or_throw(find_profile({}, setup.options.metadata));
  return value_or_throw(start_worker(std::move(setup)));
}

}  // namespace

// Owns the handle of an open file or an upload, and releases it on destruction.
class BlockingClient::Handle {
 public:
  Handle(std::shared_ptr<Worker> of, uint64_t kept) : worker(std::move(of)), number(kept) {}
  ~Handle() { worker->release(number); }
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

  const std::shared_ptr<Worker> worker;
  const uint64_t number;
};

uint64_t BlockingClient::File::size() const { return size_; }

std::string BlockingClient::File::read(uint64_t offset, size_t length) const {
  std::string bytes(std::min<uint64_t>(length, size() - std::min(offset, size())), '\0');
  bytes.resize(read(offset, bytes.data(), bytes.size()));
  return bytes;
}

size_t BlockingClient::File::read(uint64_t offset, char* into, size_t length) const {
  return handle_->worker->call(requests::read(handle_->number, offset, into, length)).number;
}

void BlockingClient::Writer::write(std::string_view bytes) {
  handle_->worker->call(requests::write(handle_->number, bytes));
}

void BlockingClient::Writer::commit() { handle_->worker->call(requests::commit(handle_->number)); }

BlockingClient::BlockingClient(std::string_view metadata_servers)
    : worker_(worker_for(metadata_servers)) {}

BlockingClient::~BlockingClient() = default;

BlockingClient::File BlockingClient::open(const std::string& path, bool hold) {
  const Reply opened = worker_->call(requests::open(path, hold, "", snapshot_));
  return {std::make_shared<Handle>(worker_, opened.number), opened.entries.front().bytes};
}

BlockingClient::Writer BlockingClient::create(const std::string& path) {
  return create(path, WriteOptions());
}

BlockingClient::Writer BlockingClient::create(const std::string& path,
                                              const WriteOptions& options) {
  const Reply created = writer().call(requests::create(path, options));
  return Writer(std::make_shared<Handle>(worker_, created.number));
}

void BlockingClient::put(const std::string& path, std::string_view bytes) {
  put(path, bytes, WriteOptions());
}

void BlockingClient::put(const std::string& path, std::string_view bytes,
                         const WriteOptions& options) {
  writer().call(requests::put(path, bytes, options));
}

void BlockingClient::put(const std::string& path, std::istream& bytes) {
  StreamSource source(*worker_, bytes);
  writer().call(requests::put(path, source, {}));
}

std::string BlockingClient::get(const std::string& path, uint64_t offset, uint64_t length) {
  nodes::MemorySink sink;
  worker_->call(requests::get(path, {.offset = offset, .length = length}, "", &sink, snapshot_));
  return std::move(sink.bytes);
}

void BlockingClient::get(const std::string& path, std::ostream& bytes) {
  StreamSink sink(*worker_, bytes);
  worker_->call(requests::get(path, {}, "", &sink, snapshot_));
}

uint64_t BlockingClient::append(const std::string& path, std::string_view record) {
  return writer().call(requests::append(path, record)).number;
}

std::vector<BlockingClient::Entry> BlockingClient::list(const std::string& path) {
  return list_page(path, "", SIZE_MAX);
}

std::vector<BlockingClient::Entry> BlockingClient::list_page(const std::string& path,
                                                             const std::string& after,
                                                             size_t count) {
  std::vector<Entry> entries;
  for (bool more = true; more && entries.size() < count;) {
    Reply page = worker_->call(requests::list(path, entries.empty() ? after : entries.back().name,
                                              count - entries.size(), snapshot_));
    more = page.number != 0 && !page.entries.empty();
    for (FileDetails& facts : page.entries) entries.push_back(entry_of(std::move(facts)));
  }
  return entries;
}

BlockingClient::Entry BlockingClient::stat(const std::string& path) {
  return entry_of(std::move(worker_->call(requests::stat(path, snapshot_)).entries.front()));
}

std::string BlockingClient::version(const std::string& path) {
  FileDetails facts = std::move(worker_->call(requests::stat(path, snapshot_)).entries.front());
  if (facts.directory)
    throw Failure(Code::kPrecondition, fmt::format("{:?} is a directory, not a file", path),
                  ErrorReason::kIsDirectory);
  return std::move(facts.version);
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
  writer().call(requests::make_directory(path, true));
}

void BlockingClient::rename(const std::string& from, const std::string& to) {
  rename_with_warning(from, to);
}

std::string BlockingClient::rename_with_warning(const std::string& from, const std::string& to) {
  return writer().call(requests::rename(from, to, {})).text;
}

void BlockingClient::copy(const std::string& from, const std::string& to) {
  copy(from, to, WriteOptions());
}

void BlockingClient::copy(const std::string& from, const std::string& to,
                          const WriteOptions& options) {
  writer().call(requests::copy(from, to, options));
}

void BlockingClient::remove(const std::string& path, bool recursive) {
  writer().call(requests::remove(path, recursive, ""));
}

void BlockingClient::remove_version(const std::string& path, const std::string& version) {
  if (version.empty())
    throw Failure(Code::kInvalid, "the version is empty; take it from BlockingClient::version()");
  writer().call(requests::remove(path, false, version));
}

BlockingClient::Worker& BlockingClient::writer() const {
  if (snapshot_.empty()) return *worker_;
  throw Failure(Code::kDenied, fmt::format("the snapshot {:?} is read-only", snapshot_));
}

std::string BlockingClient::create_snapshot(const std::string& path, const std::string& name) {
  return writer().call(requests::create_snapshot(path, name)).text;
}

void BlockingClient::delete_snapshot(const std::string& path, const std::string& name) {
  writer().call(requests::delete_snapshot(path, name));
}

std::vector<BlockingClient::Snapshot> BlockingClient::snapshots(const std::string& path) {
  const Reply listed = worker_->call(requests::list_snapshots(path));
  std::vector<Snapshot> out;
  out.reserve(listed.entries.size());
  for (const FileDetails& facts : listed.entries)
    out.push_back({facts.link_target, facts.name, facts.modified.seconds()});
  return out;
}

BlockingClient BlockingClient::at_snapshot(const std::string& name) const {
  value_or_throw(metadata::check_snapshot_name(name));
  return {worker_, name};
}

}  // namespace dogfs
