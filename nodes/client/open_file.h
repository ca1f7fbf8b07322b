#pragma once
// OpenFile: one version of a file, read at any offsets without asking the metadata each time. Made
// by Client::open(); the Client outlives it, and it outlives its reads. One thread; any number of
// reads at a time; any may be cancelled.
//
// Every read gives bytes of the file as it was when it was opened, or an error: also after the file
// was appended to, truncated, replaced or removed, and after repair or compaction has moved its
// bytes.

#include <cstdint>
#include <memory>
#include <string>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/task.h"
#include "nodes/client/client.h"

namespace dogfs {
class Event;
}

namespace dogfs::nodes {

class FilePlaces;
struct ReadPath;

class OpenFile {
 public:
  // For Client::open(). `closed`, if there is one, is set by the destructor.
  OpenFile(ReadPath& path, std::shared_ptr<FilePlaces> places, std::shared_ptr<Event> closed,
           std::string customer_key);
  ~OpenFile();
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  // A handle that identifies this file even after its path changes; see OpenOptions::file.
  metadata::FileHandle file() const;
  uint64_t length() const;
  // With file() and length(), identifies these bytes. Changes when the file is written in place.
  uint64_t contents() const;
  // The log index at which the file had these bytes.
  LogIndex position() const;

  // Returns fewer bytes only where the file ends. Errors as for Client::get(); kUnavailable also
  // says that the file was truncated, replaced or removed, and that these bytes have been deleted
  // since.
  Task<Result<Buffer>> read(uint64_t offset, size_t length);
  // Reads into a sink, without a copy, and with bounded memory however long the range is.
  Task<Result<GetResult>> read(uint64_t offset, uint64_t length, ByteSink& sink);

 private:
  ReadPath& path_;
  const std::shared_ptr<FilePlaces> places_;
  const std::shared_ptr<Event> closed_;
  const std::string customer_key_;
};

}  // namespace dogfs::nodes
