// The catalog of a backup store, which reveals the backups that a listing omits.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "nodes/backup/store/repository.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::backup {
namespace {

// Its listings omit every manifest in backups/.
class OmittingStore final : public Store {
 public:
  Task<Result<void>> put(std::string name, Buffer bytes) override {
    objects_[name] = std::move(bytes);
    co_return Result<void>();
  }
  Task<Result<Buffer>> get(std::string name, ObjectRange) override {
    if (!objects_.contains(name)) co_return fail(Code::kNotFound, "there is no {}", name);
    co_return objects_.at(name);
  }
  Task<Result<std::vector<StoredObject>>> list(std::string folder) override {
    std::vector<StoredObject> listed;
    for (const auto& [name, bytes] : objects_)
      if (folder != "backups" && name.starts_with(folder + "/"))
        listed.push_back({name, bytes.size()});
    co_return listed;
  }
  Task<Result<void>> remove(std::string name) override {
    objects_.erase(name);
    co_return Result<void>();
  }

 private:
  std::map<std::string, Buffer> objects_;
};

Task<> overtake_a_backup(Env& env, size_t& found) {
  OmittingStore store;
  Repository held_up(env, store, {});
  const std::string name = "0000000001-" + held_up.new_name();
  Manifest saved{.number = 1, .path = "/"};
  saved.root.image.is_directory = true;
  const std::string manifest = encode_manifest(saved);
  CHECK(co_await held_up.put_document("pending/" + name, manifest));

  Repository pruning(env, store, {});
  CHECK(co_await pruning.manifests("pending"));
  CHECK(co_await pruning.manifests());
  CHECK(co_await pruning.put_catalog());

  CHECK(co_await held_up.put_document("backups/" + name, manifest));
  CHECK(co_await store.remove("pending/" + name));
  Repository later(env, store, {});
  if (const auto stored = co_await later.manifests()) found = stored->intact.size();
}

TEST_CASE("a run that breaks the lock of a backup leaves that backup in the catalog") {
  size_t found = 0;
  sim::World world(1);
  sim::Host& host = world.add_host("operator", {});
  host.set_main([&](Env& env) { return overtake_a_backup(env, found); });
  host.boot();
  world.run_for(10s);
  CHECK_EQ(found, 1);
}

}  // namespace
}  // namespace dogfs::backup
