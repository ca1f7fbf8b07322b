#pragma once
// BlockingClient: files of a DogFS cluster for a program without coroutines. Each call returns when
// it is done, and throws dogfs::Failure when it is not. Any number of threads may call it at once.
// Needs C++17.
//
//   dogfs::BlockingClient files("127.0.0.1:7001");
//   files.put("/notes/today", "it rains");
//   std::string text = files.get("/notes/today");
//
// A file appears whole or not at all. Failure::code() says what happened: Code::kUnknown, a change
// may or may not have been made; any other code, nothing was changed.

#include <cstdint>
#include <iosfwd>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/code.h"
#include "core/base/reason.h"

namespace dogfs {

class Failure : public std::runtime_error {
 public:
  Failure(Code code, const std::string& message, ErrorReason reason = ErrorReason::kNone)
      : std::runtime_error(message), code_(code), reason_(reason) {}
  Code code() const { return code_; }
  ErrorReason reason() const { return reason_; }

 private:
  Code code_;
  ErrorReason reason_;
};

// Only in a simulated cluster (dogfs/sim.h): a fault has killed the program before this call. Its
// further calls fail alike and change nothing, so its destructors and handlers cannot clean up.
class Killed : public Failure {
 public:
  explicit Killed(const std::string& message) : Failure(Code::kClosed, message) {}
};
// Thrown instead of Killed after a thousand failed calls, to end a loop that retries forever.
struct KilledForGood {};

class BlockingClient {
  class Handle;

 public:
  class Worker;  // internal: the event loop that executes the calls

  // The result of stat() and list().
  struct Entry {
    std::string name;  // without its directory
    bool directory = false;
    uint64_t bytes = 0;         // the size of a file
    int64_t modified_unix = 0;  // seconds
  };

  struct WriteOptions {
    bool if_absent = false;         // Code::kExists if a file is there
    std::string if_version = {};    // Code::kPrecondition unless the file has this version()
    bool parents = false;           // makes the directories above the file
    std::string policy = {};        // such as "rep-3", in place of the directory's storage policy
    std::string key_name = {};      // encrypts the file with this key of the cluster's key ring
    std::string customer_key = {};  // a 32-byte key in place of key_name; readers must give it
  };

  // One version of a file, as open() found it. Reads at any offsets do not ask the metadata servers
  // again, and give bytes of that version or throw. Any number of threads may read at once. Copies
  // share the open file; it is closed with the last of them, which may outlive the client.
  class File {
   public:
    uint64_t size() const;
    // Returns fewer bytes if the file ends first.
    std::string read(uint64_t offset, size_t length) const;
    // Reads up to `length` bytes into the caller's memory. Returns how many were read.
    size_t read(uint64_t offset, char* into, size_t length) const;

   private:
    friend class BlockingClient;
    File(std::shared_ptr<Handle> handle, uint64_t size) : handle_(std::move(handle)), size_(size) {}
    std::shared_ptr<Handle> handle_;
    uint64_t size_;
  };

  // A file that is written piece by piece, by one thread at a time. It appears at commit(). If the
  // last copy of the Writer is destroyed before that, nothing is stored.
  class Writer {
   public:
    void write(std::string_view bytes);
    void commit();

   private:
    friend class BlockingClient;
    explicit Writer(std::shared_ptr<Handle> handle) : handle_(std::move(handle)) {}
    std::shared_ptr<Handle> handle_;
  };

  // Addresses HOST:PORT of some of the cluster's metadata servers, between commas. Connects when it
  // is first used. For a secure cluster it takes the access key from DOGFS_ACCESS_KEY and
  // DOGFS_SECRET_KEY, or from the profile that `dogfs login` wrote.
  explicit BlockingClient(std::string_view metadata_servers);
  // For SimulatedCluster (dogfs/sim.h).
  explicit BlockingClient(std::shared_ptr<Worker> worker) : worker_(std::move(worker)) {}
  ~BlockingClient();  // no call may be in flight
  BlockingClient(const BlockingClient&) = delete;
  BlockingClient& operator=(const BlockingClient&) = delete;

  // Stores a file, replacing any existing file. The directory must exist.
  void put(const std::string& path, std::string_view bytes);
  void put(const std::string& path, std::istream& bytes);
  void put(const std::string& path, std::string_view bytes, const WriteOptions& options);
  Writer create(const std::string& path);
  Writer create(const std::string& path, const WriteOptions& options);
  // Copies a file. The copy shares the encryption key, and also the blocks unless the directory of
  // `to` has a stronger storage policy.
  void copy(const std::string& from, const std::string& to);
  void copy(const std::string& from, const std::string& to, const WriteOptions& options);

  // Reads a whole file, or a range. Returns fewer bytes if the file ends first.
  std::string get(const std::string& path, uint64_t offset = 0, uint64_t length = UINT64_MAX);
  void get(const std::string& path, std::ostream& bytes);

  // With `hold`, a lease keeps the bytes while the file is open, even if it is replaced or removed.
  File open(const std::string& path, bool hold = false);

  // Appends a record to a file, which is created if it is missing. Any number of programs may
  // append at once: each record is stored whole, and exactly once. Returns the record's offset.
  uint64_t append(const std::string& path, std::string_view record);

  // The entries of a directory, sorted by name.
  std::vector<Entry> list(const std::string& path);
  // A page: the `count` entries that follow the name `after`, or fewer at the end.
  std::vector<Entry> list_page(const std::string& path, const std::string& after, size_t count);
  Entry stat(const std::string& path);
  bool exists(const std::string& path);
  // The file's version, for conditional writes. Get it before you read the bytes to be replaced.
  std::string version(const std::string& path);

  // Creates a directory and its missing parents. An existing directory is not an error.
  void make_directory(const std::string& path);
  void rename(const std::string& from, const std::string& to);
  // Like rename(), but returns a warning if unencrypted files have entered an encrypted directory.
  std::string rename_with_warning(const std::string& from, const std::string& to);
  // Removes a file or an empty directory, or with `recursive` a whole tree.
  void remove(const std::string& path, bool recursive = false);
  // Code::kPrecondition unless the file has this version().
  void remove_version(const std::string& path, const std::string& version);

  // A directory and all below it, as they were at one moment.
  struct Snapshot {
    std::string path;
    std::string name;
    int64_t created_unix = 0;  // seconds
  };
  // Needs administrator rights. Returns a warning if the snapshot lacks recently appended records.
  std::string create_snapshot(const std::string& path, const std::string& name);
  void delete_snapshot(const std::string& path, const std::string& name);
  // The snapshots at, above and below the path, the oldest first.
  std::vector<Snapshot> snapshots(const std::string& path = "/");
  // A client that reads each path in the nearest snapshot of this name. Changes get Code::kDenied.
  BlockingClient at_snapshot(const std::string& name) const;

 private:
  BlockingClient(std::shared_ptr<Worker> worker, std::string snapshot)
      : worker_(std::move(worker)), snapshot_(std::move(snapshot)) {}
  // Throws if this client reads a snapshot.
  Worker& writer() const;

  const std::shared_ptr<Worker> worker_;
  const std::string snapshot_;  // empty: reads the live tree
};

}  // namespace dogfs
