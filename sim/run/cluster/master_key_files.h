#pragma once
// MasterKeyFiles: the files from which the metadata servers of a run read their master keys, and
// the keys that each running process has read. The files lie on no disk. Owned by the Cluster.

#include <functional>
#include <map>
#include <set>
#include <string>

namespace dogfs::sim {

class Host;

class MasterKeyFiles {
 public:
  // The operator's own copy, which always opens the ring. Servers have it, but for mishaps.
  std::string& right_text() { return right_text_; }
  // This server's file has another text until restore(). An empty text stands for a lost file.
  void replace(const Host& server, std::string text);
  void restore();

  // For the server's running process.
  std::string read(Host& server);
  bool has(const Host& server, uint64_t master) const;
  // The running process has read this key, at any time.
  bool has_read(Host& server, uint64_t master) const;

  // Called when a process reads a wrong file and has never read the right one: it may hand its
  // groups over.
  void on_keyless(std::function<void()> keyless) { keyless_ = std::move(keyless); }

 private:
  const std::string& text_of(const Host& server) const;

  struct Memory {
    uint32_t process = 0;
    std::string last_text = {};
    std::set<uint64_t> masters = {};
  };

  std::string right_text_ = std::string(64, '7');
  std::map<std::string, std::string> wrong_texts_;  // by host
  std::map<std::string, Memory> memories_;
  std::function<void()> keyless_ = [] {};
};

}  // namespace dogfs::sim
