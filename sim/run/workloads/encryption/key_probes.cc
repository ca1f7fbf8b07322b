#include "sim/run/workloads/encryption/key_probes.h"

#include <array>

#include "core/encryption/data_keys.h"
#include "core/env/nursery.h"
#include "core/rpc/client.h"
#include "nodes/client/appender.h"
#include "nodes/client/memory_stream.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"
#include "sim/check/encryption/secrecy.h"
#include "sim/check/s3/object_paths.h"

namespace dogfs::sim {
namespace {

// A byte source that enables encryption on its target directory once the upload has begun.
class OvertakenSource final : public nodes::ByteSource {
 public:
  OvertakenSource(nodes::Client& client, std::string directory)
      : client_(client), directory_(std::move(directory)) {}

  Task<Result<Buffer>> read(size_t) override {
    if (std::exchange(ended_, true)) co_return Buffer();
    CO_TRY_VOID(co_await client_.set_layout(
        directory_, {.encryption_key = std::string(metadata::kDefaultKeyName)}, false));
    co_return Buffer::copy("x");
  }

 private:
  nodes::Client& client_;
  const std::string directory_;
  bool ended_ = false;
};

// Each probe returns an error if its forbidden request was refused, or was never sent.
class KeyProbes {
 public:
  KeyProbes(Env& env, const nodes::ClientOptions& options, ReadRecord& record)
      : env_(env),
        record_(record),
        client_(env, options),
        rpc_(env, {.cluster = options.cluster}),
        calls_(env, rpc_, {.servers = options.metadata}),
        session_(env, calls_, options.operation_limit, std::nullopt) {}

  Task<> run(Nursery& children) {
    children.spawn(client_.run());
    children.spawn(rpc_.run());
    if (env_.random().chance(1, 4)) co_return co_await put_unwarned();
    using Probe = std::pair<const char*, Task<Result<void>> (KeyProbes::*)()>;
    constexpr std::array<Probe, 10> kProbes{{
        {"an old client began an upload", &KeyProbes::start_plain_upload},
        {"an old client was told where cipher text lies", &KeyProbes::locate_unaware},
        {"a plain upload was published after the policy", &KeyProbes::publish_late},
        {"a plain file was copied or moved in", &KeyProbes::bring_plain_file},
        {"a file was opened for records", &KeyProbes::open_for_records},
        {"the ring took a change that lacks a key", &KeyProbes::drop_key},
        {"a user put a file with another's key", &KeyProbes::borrow_key},
        {"a plain file came from another encrypted directory", &KeyProbes::bring_earlier_file},
        {"a put was taken with a forged field in its grant", &KeyProbes::forge_grant},
        {"a user rewrote a file", &KeyProbes::rewrite_as_user},
    }};
    // Runs the probes in rotation, so that one run covers them all.
    const Probe probe = kProbes[record_.tally["encryption_probes"]++ % kProbes.size()];
    if (co_await (this->*probe.second)())
      record_.violations.add(Oracle::kSecrecy, "in an encrypted directory, {}", probe.first);
  }

 private:
  std::string new_path(std::string_view directory = model::kEncryptedDirectory) {
    return fmt::format("{}/{}", directory, ++record_.last_number);
  }

  // The later search of the disks detects whether this put stored plaintext.
  Task<> put_unwarned() {
    nodes::MemorySource source(make_marked_bytes(env_.random().chance(1, 2) ? 100 : 70'000, 2));
    if (co_await client_.put(new_path(), source, {})) ++record_.tally["unwarned_puts"];
  }

  Task<Result<void>> start_plain_upload() {
    CO_TRY_VOID(co_await session_.execute(metadata::StartUpload{.path = new_path()}));
    co_return Result<void>();
  }

  Task<Result<void>> locate_unaware() {
    CO_TRY_VOID(co_await session_.query(metadata::LocateQuery{.path = first_encrypted_file()}));
    co_return Result<void>();
  }

  Task<Result<void>> publish_late() {
    const std::string directory = new_path(model::kOpenedDirectory);
    CO_TRY_VOID(co_await client_.make_directory(directory, false, {}));
    OvertakenSource source(client_, directory);
    CO_TRY_VOID(co_await client_.put(directory + "/late", source, {.in_blocks = true}));
    co_return Result<void>();
  }

  Task<Result<void>> bring_plain_file() {
    const std::string plain = new_path(model::kOpenedDirectory);
    nodes::MemorySource source(std::string("x"));
    CO_TRY_VOID(co_await client_.put(plain, source, {}));
    if (co_await client_.copy(plain, new_path(), true)) co_return Result<void>();
    CO_TRY_VOID(co_await client_.rename(plain, new_path()));
    co_return Result<void>();
  }

  Task<Result<void>> open_for_records() {
    CO_TRY_VOID(co_await client_.open_append(new_path(), {}));
    co_return Result<void>();
  }

  // Applies two key ring changes made from one state. The second must fail, or it would drop a key.
  Task<Result<void>> drop_key() {
    const metadata::KeyRingQuery query{.add = "other"};
    CO_TRY(first, co_await session_.query_for<metadata::KeyRingFound>(query));
    CO_TRY(second, co_await session_.query_for<metadata::KeyRingFound>(query));
    if (first.value.keys != second.value.keys) co_return fail(Code::kUnavailable, "overtaken");
    CO_TRY_VOID(co_await session_.execute(std::move(first.value.change)));
    CO_TRY_VOID(co_await session_.execute(std::move(second.value.change)));
    co_return Result<void>();
  }

  Task<Result<void>> borrow_key() {
    CO_TRY(found, co_await client_.attributes(first_encrypted_file()));
    if (!found.encryption) co_return Result<void>();
    nodes::Session other(env_, calls_, 5s, metadata::Asker{.user = "other"});
    CO_TRY_VOID(co_await other.execute(
        metadata::PutInline{.path = new_path(), .key = found.encryption->key}));
    co_return Result<void>();
  }

  Task<Result<void>> bring_earlier_file() {
    const std::string directory = new_path(model::kOpenedDirectory);
    CO_TRY_VOID(co_await client_.make_directory(directory, false, {}));
    nodes::MemorySource source(std::string("x"));
    CO_TRY_VOID(co_await client_.put(directory + "/plain", source, {}));
    CO_TRY_VOID(co_await client_.set_layout(
        directory, {.encryption_key = std::string(metadata::kDefaultKeyName)}, false));
    CO_TRY_VOID(co_await client_.rename(directory + "/plain", new_path()));
    co_return Result<void>();
  }

  static Task<Result<metadata::KeyReference>> granted_key(nodes::Session& session) {
    CO_TRY(grant, co_await session.query_for<metadata::KeyGrant>(
                      metadata::KeyGrantQuery{std::string(metadata::kDefaultKeyName)}));
    co_return encryption::new_data_key(grant.value, std::string(encryption::kSaltBytes, 's'))
        .reference;
  }

  // Forges a grant's ring key, nonce and proof in turn; borrow_key() forges the user.
  Task<Result<void>> forge_grant() {
    CO_TRY(genuine, co_await granted_key(session_));
    std::vector<metadata::KeyReference> forged(3, genuine);
    forged[0].ring_key = genuine.ring_key == 1 ? 2 : 1;
    forged[1].seed.front() ^= 1;
    forged[2].seed[metadata::kKeySeedBytes - encryption::kSaltBytes - 1] ^= 1;
    for (const metadata::KeyReference& key : forged)
      if (co_await session_.execute(metadata::PutInline{.path = new_path(), .key = key}))
        co_return Result<void>();
    co_return fail(Code::kDenied, "no forged grant was taken");
  }

  Task<Result<void>> rewrite_as_user() {
    const std::string path = new_path();
    CO_TRY_VOID(co_await session_.execute(metadata::PutInline{.path = path}));
    CO_TRY(file, co_await client_.attributes(path));
    nodes::Session other(env_, calls_, 5s, metadata::Asker{.user = "other"});
    CO_TRY(key, co_await granted_key(other));
    CO_TRY_VOID(co_await other.execute(
        metadata::PutInline{.path = path,
                            .condition = metadata::PublishCondition::kRewrite,
                            .version = file.version(),
                            .key = key}));
    co_return Result<void>();
  }

  Env& env_;
  ReadRecord& record_;
  nodes::Client client_;
  rpc::Client rpc_;
  nodes::MetadataCalls calls_;
  nodes::Session session_;  // for requests that the client would not send
};

}  // namespace

std::string first_encrypted_file() { return fmt::format("{}/first", model::kEncryptedDirectory); }

Task<> probe_encryption(Env& env, nodes::ClientOptions options, ReadRecord& record) {
  options.pack = true;
  KeyProbes probes(env, options, record);
  co_await nursery(env, [&](Nursery& children) { return probes.run(children); });
}

}  // namespace dogfs::sim
