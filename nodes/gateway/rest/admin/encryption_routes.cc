// Encryption over REST: the key ring, as `dogfs admin key`, and how a directory stores new files,
// as `dogfs admin policy`. No answer has a key that is not wrapped.

#include <map>

#include <nlohmann/json.hpp>

#include "core/encryption/ring_text.h"
#include "core/namespace/api/encryption/key_names.h"
#include "nodes/client/admin/master_keys.h"
#include "nodes/gateway/rest/files/places.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"
#include "nodes/transport/directory_layouts.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

std::string master_key_text(uint64_t fingerprint) { return fmt::format("{:016x}", fingerprint); }

Task<Result<std::string>> read_ring_key_name(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(name, text_of(body, "name"));
  CO_TRY_VOID(metadata::check_key_name(name));
  co_return name;
}

Task<Result<std::vector<metadata::RingKey>>> filled_ring(RestCall& call) {
  CO_TRY(ring, co_await call.client.key_ring());
  if (ring.keys.empty())
    co_return fail(Code::kPrecondition, "the key ring is empty; encrypt a directory first");
  co_return std::move(ring.keys);
}

Result<metadata::Layout> layout_in(const json& body) {
  metadata::Layout layout;
  if (const auto text = text_of(body, "policy")) {
    TRY(policy, placement::Policy::parse(*text));
    layout.policy = policy;
  }
  if (const auto name = text_of(body, "encryption_key")) {
    if (!name->empty()) TRY_VOID(metadata::check_key_name(*name));
    layout.encryption_key = *name;
  }
  if (layout != metadata::Layout() || flag_of(body, "inherit")) return layout;
  return fail(Code::kInvalid,
              R"(nothing would change; give "policy", "encryption_key" or "inherit")");
}

}  // namespace

Task<Result<void>> list_ring_keys(RestCall& call) {
  CO_TRY(ring, co_await call.client.key_ring());
  std::map<std::string, uint32_t> current;
  for (const metadata::RingKey& key : ring.keys) current[key.name] = key.id;
  json keys = json::array();
  for (const metadata::RingKey& key : ring.keys)
    keys.push_back({{"key", key.name},
                    {"id", key.id},
                    {"created", time_text(key.created)},
                    {"master_key", master_key_text(key.master)},
                    {"current", current[key.name] == key.id}});
  co_return co_await call.answer({{"keys", keys}});
}

Task<Result<void>> create_ring_key(RestCall& call) {
  CO_TRY(name, co_await read_ring_key_name(call));
  CO_TRY_VOID(co_await call.client.create_key(name));
  co_return co_await call.answer({{"name", name}});
}

Task<Result<void>> rotate_ring_key(RestCall& call) {
  CO_TRY(name, co_await read_ring_key_name(call));
  CO_TRY_VOID(co_await call.client.rotate_key(name));
  co_return co_await call.answer({{"name", name}});
}

Task<Result<void>> rewrap_key_ring(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(rotation,
         co_await rotate_master_key(call.env, call.client, call.admin, flag_of(body, "force")));
  co_return co_await call.answer({{"master_key", master_key_text(rotation.to)},
                                  {"former_master_key", master_key_text(rotation.from)}});
}

// A POST, so that the audit log has each export.
Task<Result<void>> export_key_ring(RestCall& call) {
  CO_TRY(keys, co_await filled_ring(call));
  co_return co_await call.answer({{"key_ring", encryption::ring_text(keys)}});
}

Task<Result<void>> set_storage_policy(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  if (path != "/") CO_TRY_VOID(folder_at(call, path));
  CO_TRY(layout, layout_in(body));
  CO_TRY(before, co_await call.client.attributes(path));
  if (const std::string key = layout.encryption_key.value_or(""); !key.empty())
    CO_TRY_VOID(co_await call.client.check_key(key));
  CO_TRY_VOID(co_await call.client.set_layout(path, layout, flag_of(body, "inherit")));
  CO_TRY(after, co_await call.client.attributes(path));
  // Wait out the clients' cached settings, so that none stores plain bytes after this response.
  if (after.encryption_key != before.encryption_key) co_await call.env.sleep(kLayoutLifetime);
  co_return co_await call.answer(entry_json(name_of(path), after));
}

}  // namespace dogfs::nodes::rest
