#include "core/s3/json_reader.h"

#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace dogfs::s3 {
namespace {

// A SAX pass that checks syntax, depth, size and duplicate names without building the document.
class JsonBounds final : public nlohmann::json::json_sax_t {
 public:
  const std::string& flaw() const { return flaw_; }

  bool null() override { return count(); }
  bool boolean(bool /*value*/) override { return count(); }
  bool number_integer(number_integer_t /*value*/) override { return count(); }
  bool number_unsigned(number_unsigned_t /*value*/) override { return count(); }
  bool number_float(number_float_t /*value*/, const string_t& /*text*/) override { return count(); }
  bool string(string_t& /*value*/) override { return count(); }
  bool binary(binary_t& /*value*/) override { return count(); }
  bool start_object(size_t /*size*/) override { return open(); }
  bool end_object() override { return close(); }
  bool start_array(size_t /*size*/) override { return open(); }
  bool end_array() override { return close(); }
  bool key(string_t& name) override {
    return names_.back().insert(name).second || stop("has a name twice in one object");
  }
  bool parse_error(size_t position, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return stop(fmt::format("is not valid JSON at byte {}", position));
  }

 private:
  bool count() {
    return ++values_ <= kJsonValuesMax ||
           stop(fmt::format("has more than {} values", kJsonValuesMax));
  }
  bool open() {
    names_.emplace_back();
    return names_.size() <= kJsonDepthMax ? count() : stop("is nested too deeply");
  }
  bool close() {
    names_.pop_back();
    return true;
  }
  bool stop(std::string flaw) {
    flaw_ = std::move(flaw);
    return false;
  }

  std::vector<std::set<std::string>> names_;  // the member names seen in each open container
  size_t values_ = 0;
  std::string flaw_;
};

}  // namespace

std::expected<nlohmann::json, std::string> read_json_object(std::string_view text) {
  JsonBounds bounds;
  if (!nlohmann::json::sax_parse(text, &bounds)) return std::unexpected(bounds.flaw());
  nlohmann::json json = nlohmann::json::parse(text, nullptr, false);
  if (!json.is_object()) return std::unexpected(std::string("is not a JSON object"));
  return std::expected<nlohmann::json, std::string>(std::in_place, std::move(json));
}

}  // namespace dogfs::s3
