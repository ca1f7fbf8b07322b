// Names of hosts in the real world: those with several addresses, those that nobody answers for,
// and the machine's own. The system's look-up is replaced for names below ".test".
#include <atomic>
#include <map>

#include <boost/asio/io_context.hpp>
#include <dlfcn.h>
#include <netdb.h>

#include "core/env/deadline.h"
#include "net/runtime.h"
#include "net/tcp/tcp_connect.h"

#include "tests/conformance/world.h"

#include "tests/doctest.h"

namespace {

std::atomic<bool> is_silent = false;  // whether the name server of "silent.test" hangs
std::atomic<int> unanswered_look_ups = 0;

const std::map<std::string_view, const char*> kKnown = {{"machine.test", "127.0.1.1"},
                                                        {"local.test", "127.0.0.1"}};

}  // namespace

extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints,
                           addrinfo** found) {
  static const auto real =
      reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view name = host == nullptr ? "" : host;
  if (name == "silent.test") {
    ++unanswered_look_ups;
    is_silent.wait(true);
    return EAI_AGAIN;
  }
  const auto known = kKnown.find(name);
  return real(known == kKnown.end() ? host : known->second, service, hints, found);
}

namespace dogfs::conformance {
namespace {

using asio::ip::tcp;

void answer() {
  is_silent = false;
  is_silent.notify_all();
}

Task<> connect_by_name(Env& env, Address address, Duration limit, std::vector<std::string>& ended) {
  const std::string host = address.host;
  const auto stream = co_await within(env, limit, env.network().connect(std::move(address)));
  ended.push_back(host + (stream ? ": connected" : ": " + stream.error().message));
}

TEST_CASE("a name whose server is silent holds up no other, nor the end of the program") {
  is_silent = true;
  unanswered_look_ups = 0;
  std::vector<std::string> ended;
  {
    const auto world = make_real_world();
    Node& node = world->add_node();
    auto listener = node.env().network().listen({"127.0.0.1", 0});
    REQUIRE(listener);
    const uint16_t port = (*listener)->address().port;
    for (int i = 0; i < 3; ++i)
      start_root(node.env(), connect_by_name(node.env(), {"silent.test", port}, 1h, ended), {});
    world->run_until([] { return unanswered_look_ups > 0; });
    world->run(node, connect_by_name(node.env(), {"local.test", port}, 1h, ended));
    world->run(node, connect_by_name(node.env(), {"silent.test", port}, 1ms, ended));
    CHECK((ended ==
           std::vector<std::string>{"local.test: connected", "silent.test: not done within 1 ms"}));
    CHECK_EQ(unanswered_look_ups, 1);  // concurrent callers share one look-up
    node.kill();
  }
  answer();
}

TEST_CASE("everybody who asked for a name hears that there is none") {
  is_silent = true;
  const auto world = make_real_world();
  Node& node = world->add_node();
  std::vector<std::string> ended;
  for (int i = 0; i < 3; ++i)
    start_root(node.env(), connect_by_name(node.env(), {"silent.test", 1}, 1h, ended), {});
  world->run_for(1ms);
  answer();
  world->run_until([&] { return ended.size() == 3; });
  for (const auto& each : ended) CHECK(each.contains("cannot connect to silent.test:1: "));
}

TEST_CASE("listening on the machine's own name, others get in although it is a loopback address") {
  const auto world = make_real_world();
  Node& node = world->add_node();
  std::vector<std::string> ended;
  for (const std::string& name : {"machine.test", "local.test"}) {
    auto listener = node.env().network().listen({name, 0});
    REQUIRE(listener);
    CHECK_EQ((*listener)->address().host, name);
    for (const std::string& host : {name, std::string("127.0.0.77")})
      world->run(node, connect_by_name(node.env(), {host, (*listener)->address().port}, 1h, ended));
  }
  CHECK_EQ(ended[0], "machine.test: connected");
  CHECK_EQ(ended[1], "127.0.0.77: connected");
  CHECK_EQ(ended[2], "local.test: connected");
  CHECK(ended[3].contains("refused"));
}

TEST_CASE("the addresses of a name are tried family by turn") {
  const auto address = [](const char* text) { return asio::ip::make_address(text); };
  const auto endpoints = net::endpoints_in_turn(
      {address("::1"), address("::2"), address("::3"), address("10.0.0.1"), address("10.0.0.2")},
      7);
  std::string order;
  for (const auto& endpoint : endpoints) order += endpoint.address().to_string() + " ";
  CHECK_EQ(order, "::1 10.0.0.1 ::2 10.0.0.2 ::3 ");
  CHECK_EQ(net::endpoints_in_turn(std::vector(100, address("::1")), 7).size(), 16u);
}

// Connects to whichever endpoint answers. Returns its port, or 0.
uint16_t connect_to_any(net::Process& process, net::Loop& loop,
                        const std::vector<tcp::endpoint>& endpoints) {
  const auto attempt =
      std::make_shared<net::TcpConnect>(loop.io(), process.env().operations(), endpoints);
  bool ended = false;
  attempt->start(process.env().operations().park([&](error_code, size_t) { ended = true; }));
  while (!ended) loop.run_one();
  if (!attempt->refusal().empty()) return 0;
  return attempt->take_socket().remote_endpoint().port();
}

TEST_CASE("an address that refuses or says nothing is followed by the next") {
  net::Loop loop({.disk_threads = 1, .compute_threads = 1});
  auto process = net::Process::make(loop, {.name = "node"});
  REQUIRE(process);
  const auto local = [](uint16_t port) {
    return tcp::endpoint(asio::ip::address_v4::loopback(), port);
  };
  tcp::acceptor good(loop.io(), local(0));
  tcp::acceptor silent(loop.io(), tcp::v4());
  silent.bind(local(0));
  silent.listen(0);
  std::vector<tcp::socket> callers;  // fill the accept queue, so that later connects are dropped
  for (int i = 0; i < 2; ++i) {
    callers.emplace_back(loop.io(), tcp::v4()).native_non_blocking(true);
    const auto endpoint = silent.local_endpoint();
    const int begun = ::connect(callers.back().native_handle(), endpoint.data(), endpoint.size());
    REQUIRE((begun == 0 || errno == EINPROGRESS));
  }
  tcp::acceptor closed(loop.io(), local(0));
  const auto refuses = closed.local_endpoint();
  closed.close();
  const auto answers = good.local_endpoint();
  CHECK_EQ(connect_to_any(**process, loop, {silent.local_endpoint(), answers}), answers.port());
  CHECK_EQ(connect_to_any(**process, loop, {refuses, refuses, answers}), answers.port());
  CHECK_EQ(connect_to_any(**process, loop, {refuses, refuses}), 0);
}

}  // namespace
}  // namespace dogfs::conformance
