#pragma once
// MasterKeyFiles: the files from which the metadata servers of a run read their master keys, and
// the keys that each running process has read. The files are not on the simulated disks. Owned by
// the Cluster.

#include <functional>
#include <map>
#include <set>
#include <string>

namespace dogfs::sim {

class Host;

class MasterKeyFiles {
 public:
  // The contents of the correct master key file, which every server has until replace() is called.
  std::string& right_text() { return right_text_; }
  // Replaces the server's key file until restore(). An empty `text` models a lost file.
  void replace(const Host& server, std::string text);
  void restore();
  bool is_wrong(const Host& server) const { return text_of(server) != right_text_; }

  // Returns the server's key file, and records that its running process has read those keys.
  std::string read(Host& server);
  bool has(const Host& server, uint64_t master) const;
  // Whether the server's running process has ever read this master key.
  bool has_read(Host& server, uint64_t master) const;

  // Called when a process reads a wrong key file and has never read the right one: it may give up
  // the leadership of its groups.
  void on_keyless(std::function<void()> keyless) { keyless_ = std::move(keyless); }

 private:
  const std::string& text_of(const Host& server) const;

  struct Memory {
    uint32_t process = 0;
    std::string last_text = {};
    std::set<uint64_t> masters = {};
  };

  std::string right_text_ = std::string(64, '7');
  std::map<std::string, std::string> wrong_texts_;  // replaced key files, by host
  std::map<std::string, Memory> memories_;
  std::function<void()> keyless_ = [] {};
};

}  // namespace dogfs::sim
