#pragma once
// SentRequest: the numbers with which a change has left its session. With them another process can
// ask the cluster for the change's outcome (Session::settle). A plain value.

#include "core/base/ids.h"

namespace dogfs::nodes {

struct SentRequest {
  ClientId client;
  RequestId request;
  RequestId acknowledged_below;
  bool is_routed = false;  // the sender knew of several metadata groups
  GroupId group;           // only this group knows the outcome, also after a split
  LogIndex seen;           // as in metadata::Route
};

}  // namespace dogfs::nodes
