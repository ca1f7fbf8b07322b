#pragma once
// DurableDisk: what an oracle may know of one chunk server's disk: the durable view, which is what
// is left when every machine loses power now and nothing unsynced survives. The run shows it a
// simulated disk; tests forge one. Views stay valid until the disk changes.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::sim {

class DurableDisk {
 public:
  struct File {
    std::string_view bytes;
    // Bytes of it were spoiled behind the server's back (bit rot, unreadable sectors, misdirected
    // writes) and not written over since.
    bool spoiled = false;
    bool unreadable = false;  // a sector of it
  };

  virtual ~DurableDisk() = default;
  // The machine's, which is its node's in the cluster map.
  virtual const std::string& name() const = 0;
  // The disk was replaced by a blank one at some time.
  virtual bool was_lost() const = 0;
  // Some durable bytes of the machine were destroyed or changed, at some time.
  virtual bool was_damaged() const { return was_lost(); }
  // One of several disks of the machine was not used for a while, or at all: what was deleted
  // meanwhile lies there still, and is an orphan when it comes back.
  virtual bool was_away() const { return false; }
  // Whether the server had reason to take this very file for lost: it read the file while that was
  // spoiled, or failed to change it, or failed to read it again and again, or the file lay in a
  // data directory that failed as a whole.
  virtual bool gave_trouble(const std::string& /*path*/) const { return true; }
  virtual std::optional<File> find(const std::string& path) const = 0;
  // The paths of all files, in one order on every call.
  virtual std::vector<std::string> files() const = 0;
};

}  // namespace dogfs::sim
