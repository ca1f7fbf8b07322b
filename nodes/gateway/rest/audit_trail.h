#pragma once
// AuditTrail: the latest records of a gateway's audit log, in memory, for the REST API and the
// console. The file of --audit-log stays the complete record. Owned by GatewayRecords.

#include <deque>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

// An answered request belongs in the audit log: a change, or a read that was denied.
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
    uint64_t before = UINT64_MAX;  // a record's number
    std::string text;              // within the user, action, path or detail
    size_t limit = 0;
  };

  // Keeps an answered request if it is audited. The oldest records make room.
  void add(const HttpRequest& request, WallTime now);
  // The newest first.
  std::vector<Record> find(const Query& query) const;

 private:
  std::deque<Record> records_;
  size_t bytes_ = 0;
  uint64_t last_number_ = 0;
};

}  // namespace dogfs::nodes
