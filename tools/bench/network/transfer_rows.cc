#include "tools/bench/network/transfer_rows.h"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <future>
#include <tuple>

#include "core/base/limits.h"
#include "core/base/words.h"
#include "tools/bench/gateway/s3_stores.h"
#include "tools/bench/network/client_mount.h"
#include "tools/dogfs/local_cluster/local_gateway.h"

namespace dogfs::tool {
namespace {

// The size of a warm-up write, which makes a gateway or mount open its session and connections.
constexpr size_t kWarmingBytes = 64 * limits::kKiB;

// The files go from `source_` to `remote_` in the cluster, and from there to `copy_`. One of these
// steps crosses the link.
class TransferRow {
 public:
  TransferRow(NetworkFixture& scene, const LinkTransfer& transfer,
              const std::filesystem::path& home)
      : scene_(scene),
        transfer_(transfer),
        home_(home),
        source_(home / "source"),
        copy_(home / "copy"),
        remote_("/" + transfer.name + "/files") {}

  Result<TransferCost> run() {
    TRY_VOID(write_sources());
    TRY_VOID(scene_.dogfs({"mkdir", "/" + transfer_.name}));
    if (!transfer_.upload) TRY_VOID(by_command(true));
    TRY(crossing, measure_transfer());
    // An S3 download needs no check here: its bytes were compared as they arrived.
    if (transfer_.upload || transfer_.through != LinkTransfer::ClientInterface::kGateway)
      verify(crossing);
    TRY_VOID(scene_.check_not_interrupted());
    return crossing;
  }

 private:
  std::string path_of(const std::string& top, uint32_t file) const {
    return transfer_.files == 1 ? top : fmt::format("{}/{}.jpg", top, file);
  }

  // Passes a test file's content to `take` in pieces, until it returns false. Each file differs.
  bool each_piece(uint32_t file, const std::function<bool(std::string_view)>& take) const {
    for (uint64_t at = 0; at < transfer_.file_bytes;) {
      const Buffer piece = scene_.pattern().at(
          file + at, std::min<uint64_t>(transfer_.file_bytes - at, limits::kMiB));
      if (!take(piece.text())) return false;
      at += piece.size();
    }
    return true;
  }

  // The source files are synced, so that the disk is idle during the measurement.
  Result<void> write_sources() {
    if (transfer_.files > 1) TRY_VOID(scene_.command({"mkdir", source_}));
    std::vector<std::string> sync{"sync"};
    for (uint32_t file = 0; file < transfer_.files; ++file) {
      std::ofstream out(sync.emplace_back(path_of(source_, file)), std::ios::binary);
      each_piece(file, [&](std::string_view piece) { return (out << piece).good(); });
      if (!out.flush())
        return fail(Code::kIo, "cannot write {}; give a smaller --size or another --dir",
                    sync.back());
    }
    return scene_.command(sync);
  }

  bool arrived_intact(uint32_t file) const {
    std::ifstream in(path_of(copy_, file), std::ios::binary);
    std::string came;
    const auto follows = [&](std::string_view piece) {
      came.resize(piece.size());
      return in.read(came.data(), std::ssize(came)) && came == piece;
    };
    return each_piece(file, follows) && in.peek() == EOF;
  }

  void verify(TransferCost& crossing) {
    const Result<void> fetched = transfer_.upload ? by_command(false) : Result<void>();
    if (!fetched && !crossing.error) crossing.error = fetched.error();
    uint64_t bad = 0;
    for (uint32_t file = 0; file < transfer_.files; ++file) bad += arrived_intact(file) ? 0 : 1;
    crossing.failed = std::max(crossing.failed, bad);
    if (bad > 0 && !crossing.error)
      crossing.error = Error{Code::kCorrupt, counted(bad, "file") + " did not arrive intact"};
  }

  Result<TransferCost> measure_transfer() {
    if (transfer_.through == LinkTransfer::ClientInterface::kCommand)
      return scene_.measure([this] { return by_command(transfer_.upload); });
    if (transfer_.through == LinkTransfer::ClientInterface::kMount) return through_mount();
    auto crossing = through_gateway();
    TRY_VOID(stop_gateway(scene_.cluster()));
    return crossing;
  }

  Result<void> by_command(bool upload) {
    std::vector<std::string> words{"get", remote_, copy_};
    if (upload) words = {"put", source_, remote_};
    if (transfer_.files > 1) words.emplace_back("-r");
    return scene_.dogfs(std::move(words));
  }

  Result<TransferCost> through_mount() {
    ClientMount mount(scene_, home_);
    TRY_VOID(mount.start());
    const std::string mounted = mount.path().string() + remote_;
    TRY_VOID(scene_.command({"dd", fmt::format("bs={}", kWarmingBytes), "count=1", "if=" + source_,
                             "of=" + mounted + ".first", "conv=fsync"}));
    std::vector<std::string> words{"dd", "bs=1M", "if=" + mounted, "of=" + copy_};
    if (transfer_.upload) words = {"dd", "bs=1M", "if=" + source_, "of=" + mounted, "conv=fsync"};
    return scene_.measure([&] { return scene_.command(words); }, mount.pid());
  }

  // The connection blocks, so an interruption ends the request by killing the gateway.
  Result<void> ask(const nodes::S3Endpoint& gateway, const nodes::S3Request& request,
                   std::optional<std::string_view> expected = {}) {
    S3Connection connection(gateway, S3Connection::Compare::kAllBytes);
    auto answer = std::async(std::launch::async, [&] { return connection.ask(request, expected); });
    while (answer.wait_for(100ms) != std::future_status::ready)
      if (!scene_.check_not_interrupted())
        std::ignore = gateway_process(scene_.cluster()).signal(SIGKILL);
    TRY_VOID(require_success_status(answer.get(), request.path));
    if (connection.resets() == 0) return {};
    return fail(Code::kUnavailable, "the gateway broke off the request for {}", request.path);
  }

  Result<TransferCost> through_gateway() {
    std::string bytes;
    bytes.reserve(transfer_.file_bytes);
    each_piece(0, [&](std::string_view piece) {
      bytes += piece;
      return true;
    });
    const Buffer content = Buffer::take(std::move(bytes));
    nodes::S3Endpoint endpoint;
    TRY_VOID(scene_.on_client([&]() -> Result<void> {
      TRY(gateway, start_gateway(scene_.cluster()));
      endpoint = {gateway.address, {gateway.key.id, gateway.key.secret}};
      return ask(
          endpoint,
          {.method = "PUT", .path = remote_ + ".first", .body = content.slice(0, kWarmingBytes)});
    }));
    const auto request = [&] {
      return transfer_.upload ? ask(endpoint, {.method = "PUT", .path = remote_, .body = content})
                              : ask(endpoint, {.path = remote_}, content.text());
    };
    return scene_.measure(request, gateway_process(scene_.cluster()).running());
  }

  NetworkFixture& scene_;
  const LinkTransfer& transfer_;
  const std::filesystem::path home_;
  const std::string source_;
  const std::string copy_;
  const std::string remote_;
};

}  // namespace

Result<TransferCost> measure_link_transfer(NetworkFixture& scene, const LinkTransfer& transfer) {
  TRY(home, Workplace::make(scene.directory() / transfer.name));
  return TransferRow(scene, transfer, home.path()).run();
}

}  // namespace dogfs::tool
