#pragma once
// ReadWindow: bounds the bytes that all long reads of one client have asked for, by what its
// network has delivered lately. So files arrive one after another on a narrow link, and a short
// read does not wait behind minutes of data. Owned by a ShardReads; one thread.

#include <cstdint>
#include <list>

#include "core/env/event.h"
#include "core/rpc/own_link.h"

namespace dogfs::nodes {

class ReadWindow {
 public:
  ReadWindow(Env& env, const rpc::OwnLink& link) : env_(env), link_(link) {}

  // One read's share of the window, granted in the order of arrival. The window outlives it.
  class Slot {
   public:
    Slot(ReadWindow& window, uint64_t bytes);
    ~Slot() { release(); }
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;

    bool waits() const { return queued_; }
    // Waits for this read's turn, or until the link idles because the reads ahead wait for servers.
    Task<> wait();
    void release();

   private:
    friend class ReadWindow;
    ReadWindow& window_;
    uint64_t bytes_;
    bool queued_ = false;
    std::list<Slot*>::iterator place_;
    Event granted_;
  };

  // Records that a server with this round-trip time has delivered `bytes`.
  void delivered(uint64_t bytes, Duration round_trip);
  // The bytes that a stream must have in flight to keep its rate, and to let that rate grow.
  uint64_t stream_bytes() const;
  // The round-trip time of the servers that were read from lately.
  Duration round_trip() const { return round_trip_; }

 private:
  Duration period() const;
  uint64_t recent_bytes() const;
  bool has_capacity(uint64_t bytes) const;
  void grant(Slot& slot);

  Env& env_;
  const rpc::OwnLink& link_;
  std::list<Slot*> queue_;
  uint64_t asked_bytes_ = 0;
  uint64_t delivered_bytes_ = 0;  // bytes received in about one period() before delivered_at_
  Instant delivered_at_ = env_.now();
  Duration round_trip_{};
};

}  // namespace dogfs::nodes
