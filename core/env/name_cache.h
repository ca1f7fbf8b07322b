#pragma once
// NameCache: the last answer of the name server for each host name. The node's Network owns it, and
// uses it for knows(), resolve() and connect(). One thread; it uses only its node's clock.
//
// Only the first use of a name waits for the name server. Later uses ask again in the background,
// so a name that has moved is noticed by the next attempt to connect. A look-up belongs to no
// caller: its answer is kept however late it comes. While the name server fails, the last answer
// stays. It is dropped when the name server has said for ten minutes that there is no such name.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/env.h"

namespace dogfs {

class NameCache {
 public:
  // At least one numeric address, in the order to try them. kNotFound: there is no such name. Any
  // other error: the look-up failed for now.
  using Answer = Result<std::vector<std::string>>;
  // Begins a look-up. The real or simulated network completes `op` when it has ended, and the cache
  // then calls the returned function once, for the answer. Nothing is called after the node was
  // killed.
  using Collect = std::move_only_function<Answer()>;
  using LookUp = std::move_only_function<Collect(const std::string& host, OperationRef op)>;

  static constexpr size_t kLookUpsMax = 64;  // concurrent look-ups

  explicit NameCache(LookUp look_up);
  ~NameCache();
  NameCache(const NameCache&) = delete;
  NameCache& operator=(const NameCache&) = delete;

  // Whether an earlier answer for the host is cached.
  bool knows(const std::string& host) const;
  // Resolves a host name. Fails with kUnavailable, naming host and cause. May be cancelled.
  Task<Answer> find(Env& env, std::string host);

 private:
  struct Name;
  void ask(Env& env, const std::string& host, const std::shared_ptr<Name>& name);
  void make_room();

  LookUp look_up_;
  std::map<std::string, std::shared_ptr<Name>> names_;
};

}  // namespace dogfs
