#pragma once
// BucketTimeline: the oracle of large listings. It knows when each name of one bucket may have
// existed, and demands that each page and each sum shows one moment between its request and its
// reply. Its work is linear in the names that a page covers, so a bucket may have thousands.
//
// The writers must follow these rules. A file has one writer, who awaits each answer, and leaves
// the file alone after an unknown outcome. No name is used twice, and no name is also a folder. A
// folder exists exactly while a name exists below it. Pure; owned by the workload.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dogfs::sim {

// In a name, separates the object key from the rank, which orders its versions newest first.
inline constexpr char kRankSeparator = '\x01';

class BucketTimeline {
 public:
  // A logical time. Each request and each reply gets its own value, in real-time order.
  using Moment = uint64_t;
  using File = size_t;

  struct Page {
    std::string prefix = {};
    bool delimited = false;  // the listing uses a slash as its delimiter
    bool versions = false;
    std::string after = {};                 // the last entry of the page before
    std::vector<std::string> entries = {};  // keys, common prefixes, or keys with version ranks
    bool more = false;
  };

  // Record that a change of a file begins. Call before sending its request.
  File create(std::string name);
  void rename(File file, std::string name);
  void remove(File file) { rename(file, ""); }
  // Record that the file's pending change succeeded or was refused. Skip both if that is unknown.
  void done(File file);
  void refused(File file);

  // Returns the logical start time of a read. Call before sending its request.
  Moment ask() { return ++now_; }
  // Call when a listing page arrives. Returns an error text if it matches no state since `asked`.
  std::optional<std::string> page_contradiction(Moment asked, const Page& page) const;
  // Checks a reported total. `entries` counts files, versions and folders.
  std::optional<std::string> contradiction_of_sum(Moment asked, uint64_t entries) const;
  // The most entries that the bucket may have had since `asked`.
  uint64_t entries_max(Moment asked) const;

 private:
  static constexpr Moment kUnanswered = UINT64_MAX;

  struct Change {
    std::string name;  // the file's name after the change; empty if it was removed
    Moment asked = 0;
    Moment answered = kUnanswered;
  };
  struct Naming {
    File file = 0;
    size_t change = 0;
  };
  // The half-open interval [first, end).
  struct Span {
    Moment first = 0;
    Moment end = kUnanswered;
    bool contains(Moment moment) const { return first <= moment && moment < end; }
  };
  using Spans = std::vector<Span>;
  struct Bounds {
    uint64_t least = 0;
    uint64_t most = 0;
  };

  Span span_possibly_present(Naming naming) const;
  Span span_surely_present(Naming naming) const;
  Spans when_page_fits(File file, const Page& page) const;
  // Returns the bounds on the bucket's entry count for each moment from `asked` on.
  std::vector<Bounds> entry_bounds(Moment asked) const;

  Moment now_ = 0;
  std::vector<std::vector<Change>> files_;
  std::map<std::string, Naming> names_;
};

}  // namespace dogfs::sim
