// The functions of dogfs/c.h that begin an operation on files.
#include "core/crypto/key.h"
#include "tools/c/client/handles.h"
#include "tools/c/client/options.h"
#include "tools/client/file_requests.h"

namespace dogfs::c {
namespace {

std::string_view lent_bytes(const void* bytes, size_t size) {
  if (size == 0) return {};
  return {static_cast<const char*>(required(bytes, "bytes")), size};
}

std::string customer_key_in(const Options& options) {
  constexpr size_t kCustomerKeyBytes = 32;
  const std::string digits = options.text("customer_key");
  if (digits.empty()) return {};
  const auto key = crypto::from_hex(digits);
  if (key && key->size() == kCustomerKeyBytes) return *key;
  throw Failure(Code::kInvalid, "a customer key has 32 bytes, or 64 hexadecimal digits");
}

requests::WriteOptions write_options_in(const Options& options) {
  return {.if_absent = options.flag("if_absent"),
          .if_version = options.text("if_version"),
          .parents = options.flag("parents"),
          .policy = options.text("policy"),
          .key_name = options.text("key"),
          .customer_key = customer_key_in(options)};
}

requests::WriteOptions put_options_in(dogfs_options options) {
  return write_options_in(
      {options, {"if_absent", "if_version", "parents", "policy", "key", "customer_key"}});
}

}  // namespace
}  // namespace dogfs::c

using dogfs::c::make_started_call;
using dogfs::c::required;
namespace requests = dogfs::requests;

dogfs_call* dogfs_put(dogfs_client* client, const char* path, const void* bytes, size_t size,
                      dogfs_options options) {
  return make_started_call(client, [&] {
    return requests::put(required(path, "path"), dogfs::c::lent_bytes(bytes, size),
                         dogfs::c::put_options_in(options));
  });
}

dogfs_call* dogfs_create(dogfs_client* client, const char* path, dogfs_options options) {
  return make_started_call(client, [&] {
    return requests::create(required(path, "path"), dogfs::c::put_options_in(options));
  });
}

dogfs_call* dogfs_write(dogfs_client* client, uint64_t handle, const void* bytes, size_t size) {
  return make_started_call(
      client, [&] { return requests::write(handle, dogfs::c::lent_bytes(bytes, size)); });
}

dogfs_call* dogfs_commit(dogfs_client* client, uint64_t handle) {
  return make_started_call(client, [&] { return requests::commit(handle); });
}

dogfs_call* dogfs_append(dogfs_client* client, const char* path, const void* bytes, size_t size) {
  return make_started_call(client, [&] {
    return requests::append(required(path, "path"), dogfs::c::lent_bytes(bytes, size));
  });
}

dogfs_call* dogfs_get(dogfs_client* client, const char* path, int64_t offset, uint64_t length,
                      dogfs_options options) {
  return make_started_call(client, [&] {
    const auto bits = static_cast<uint64_t>(offset);
    const requests::Range range{
        .offset = offset < 0 ? 0 - bits : bits, .length = length, .from_end = offset < 0};
    const dogfs::c::Options given(options, {"customer_key", "snapshot"});
    return requests::get(required(path, "path"), range, dogfs::c::customer_key_in(given), nullptr,
                         given.text("snapshot"));
  });
}

dogfs_call* dogfs_open(dogfs_client* client, const char* path, dogfs_options options) {
  return make_started_call(client, [&] {
    const dogfs::c::Options given(options, {"hold", "customer_key", "snapshot"});
    return requests::open(required(path, "path"), given.flag("hold"),
                          dogfs::c::customer_key_in(given), given.text("snapshot"));
  });
}

dogfs_call* dogfs_read(dogfs_client* client, uint64_t handle, uint64_t offset, void* into,
                       size_t size) {
  return make_started_call(client, [&] {
    if (size > 0) required(into, "into");
    return requests::read(handle, offset, static_cast<char*>(into), size);
  });
}

void dogfs_close(dogfs_client* client, uint64_t handle) {
  if (client != nullptr) client->worker->release(handle);
}

dogfs_call* dogfs_stat(dogfs_client* client, const char* path) {
  return dogfs_stat_at(client, path, "");
}

dogfs_call* dogfs_stat_at(dogfs_client* client, const char* path, const char* snapshot) {
  return make_started_call(client, [&] {
    return requests::stat(required(path, "path"), required(snapshot, "snapshot"));
  });
}

dogfs_call* dogfs_list(dogfs_client* client, const char* path, const char* after, size_t count) {
  return dogfs_list_at(client, path, "", after, count);
}

dogfs_call* dogfs_list_at(dogfs_client* client, const char* path, const char* snapshot,
                          const char* after, size_t count) {
  return make_started_call(client, [&] {
    if (count == 0) throw dogfs::Failure(dogfs::Code::kInvalid, "a page has at least one entry");
    return requests::list(required(path, "path"), after == nullptr ? "" : after, count,
                          required(snapshot, "snapshot"));
  });
}

dogfs_call* dogfs_make_directory(dogfs_client* client, const char* path, dogfs_options options) {
  return make_started_call(client, [&] {
    return requests::make_directory(required(path, "path"),
                                    dogfs::c::Options(options, {"parents"}).flag("parents"));
  });
}

dogfs_call* dogfs_rename(dogfs_client* client, const char* from, const char* to,
                         dogfs_options options) {
  return make_started_call(client, [&] {
    return requests::rename(required(from, "from"), required(to, "to"),
                            dogfs::c::write_options_in({options, {"if_absent", "parents"}}));
  });
}

dogfs_call* dogfs_copy(dogfs_client* client, const char* from, const char* to,
                       dogfs_options options) {
  return make_started_call(client, [&] {
    return requests::copy(
        required(from, "from"), required(to, "to"),
        dogfs::c::write_options_in({options, {"if_absent", "if_version", "parents"}}));
  });
}

dogfs_call* dogfs_remove(dogfs_client* client, const char* path, dogfs_options options) {
  return make_started_call(client, [&] {
    const dogfs::c::Options given(options, {"recursive", "if_version"});
    return requests::remove(required(path, "path"), given.flag("recursive"),
                            given.text("if_version"));
  });
}

dogfs_call* dogfs_list_snapshots(dogfs_client* client, const char* path) {
  return make_started_call(client,
                           [&] { return requests::list_snapshots(required(path, "path")); });
}

dogfs_call* dogfs_create_snapshot(dogfs_client* client, const char* path, const char* name) {
  return make_started_call(client, [&] {
    return requests::create_snapshot(required(path, "path"), required(name, "name"));
  });
}

dogfs_call* dogfs_delete_snapshot(dogfs_client* client, const char* path, const char* name) {
  return make_started_call(client, [&] {
    return requests::delete_snapshot(required(path, "path"), required(name, "name"));
  });
}
