#include "sim/run/cluster/master_key_files.h"

#include <algorithm>

#include "core/encryption/master_keys.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

std::vector<uint64_t> masters_in(const std::string& text) {
  return encryption::MasterKeys::parse(text).value_or(encryption::MasterKeys()).fingerprints();
}

}  // namespace

void MasterKeyFiles::replace(const Host& server, std::string text) {
  wrong_texts_[server.name()] = std::move(text);
}

void MasterKeyFiles::restore() { wrong_texts_.clear(); }

const std::string& MasterKeyFiles::text_of(const Host& server) const {
  const auto wrong = wrong_texts_.find(server.name());
  return wrong == wrong_texts_.end() ? right_text_ : wrong->second;
}

std::string MasterKeyFiles::read(Host& server) {
  const std::string& text = text_of(server);
  if (!server.up()) return text;
  Memory& memory = memories_[server.name()];
  if (const uint32_t process = server.process()->owner_id(); memory.process != process)
    memory = {.process = process};
  if (memory.last_text != text)
    for (const uint64_t master : masters_in(text)) memory.masters.insert(master);
  memory.last_text = text;
  const auto is_known = [&](uint64_t master) { return memory.masters.contains(master); };
  if (text != right_text_ && !std::ranges::all_of(masters_in(right_text_), is_known)) keyless_();
  return text;
}

bool MasterKeyFiles::has(const Host& server, uint64_t master) const {
  return std::ranges::count(masters_in(text_of(server)), master) > 0;
}

bool MasterKeyFiles::has_read(Host& server, uint64_t master) const {
  const auto memory = memories_.find(server.name());
  return server.up() && memory != memories_.end() &&
         memory->second.process == server.process()->owner_id() &&
         memory->second.masters.contains(master);
}

}  // namespace dogfs::sim
