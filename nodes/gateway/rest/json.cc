#include "nodes/gateway/rest/json.h"

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/namespace/api/file_type_keys.h"

namespace dogfs::nodes::rest {

std::string time_text(WallTime time) {
  std::string text = http::iso_date(time.seconds());
  return text.substr(0, text.find('.')) + 'Z';
}

nlohmann::json entry_json(std::string_view name, const metadata::Attributes& attributes) {
  const bool directory = attributes.kind == metadata::EntryKind::kDirectory;
  nlohmann::json out = {{"name", name},
                        {"type", directory ? "directory" : "file"},
                        {"bytes", attributes.length},
                        {"modified", time_text(attributes.modified)},
                        {"policy", attributes.policy.text()}};
  const auto& of_file = attributes.encryption;
  const std::string& key = of_file ? of_file->key_name : attributes.encryption_key;
  out["encryption"] = key.empty() ? "none" : "aes-256-gcm";
  if (of_file && of_file->key.by_customer()) out["encryption"] = "customer-key";
  if (!key.empty()) out["encryption_key"] = key;
  if (attributes.type != metadata::FileType::kRegular)
    out["file_type"] = metadata::file_type_key(attributes.type);
  if (!attributes.link_target.empty()) out["target"] = attributes.link_target;
  if (attributes.more_names > 0) out["links"] = attributes.more_names + 1;
  if (!attributes.removed) return out;
  out["was"] = attributes.removed->path;
  out["removed"] = time_text(attributes.removed->at);
  return out;
}

}  // namespace dogfs::nodes::rest
