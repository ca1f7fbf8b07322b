#pragma once
// AuditTrail: the latest records of a gateway's audit log, in memory, for the REST API and the
// console. The file of --audit-log stays the complete record. Owned by GatewayRecords.

#include <deque>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

// Whether an answered request belongs in the audit log: a change, or a read that was denied.
bool is_audited(const HttpRequest& request);

class AuditTrail {
 public:
  struct Record {
    uint64_t number = 0;  // from 1, since the gateway started
    WallTime time;
    Address from;
    uint64_t request = 0;
    RequestNote note;
  };
  struct Query {
    uint64_t before = UINT64_MAX;  // return only records with a lower number
    std::string text;              // searched for in the user, action, path and detail
    size_t limit = 0;
  };

  // Stores an answered request if it is audited. Drops the oldest records when the trail is full.
  void add(const HttpRequest& request, WallTime now);
  // Returns the matching records, newest first.
  std::vector<Record> find(const Query& query) const;

 private:
  std::deque<Record> records_;
  size_t bytes_ = 0;
  uint64_t last_number_ = 0;
};

}  // namespace dogfs::nodes
