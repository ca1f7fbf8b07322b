#include "nodes/client/procedures/snapshots/name_pairs.h"

#include "core/namespace/api/reserved_names.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::procedures {

Task<Result<metadata::ImageFound>> image_at_path(nodes::Client& client, std::string path) {
  return client.ask_objects<metadata::ImageFound>(metadata::ImageQuery{std::move(path)});
}

Task<Result<std::optional<metadata::ImageFound>>> image_if_any(nodes::Client& client,
                                                               std::string path) {
  auto found = co_await image_at_path(client, std::move(path));
  if (found) co_return *std::move(found);
  if (found.error().is(Code::kNotFound)) co_return std::nullopt;
  co_return fail(found.error());
}

NamePairs::NamePairs(nodes::Client& then, nodes::Client& now, const NamePair& directory)
    : paths_(directory.paths),
      then_{{then, metadata::ListQuery{.path = paths_.from, .verbatim = true}}},
      now_{{now, metadata::ListQuery{.path = paths_.to, .verbatim = true}},
           directory.now.has_value()} {}

std::optional<metadata::ImageFound> NamePairs::Side::take(const std::string& name) {
  if (ahead.empty() || ahead.front().name != name) return std::nullopt;
  metadata::ImageFound first = std::move(ahead.front());
  ahead.pop_front();
  return first;
}

Task<Result<void>> NamePairs::fill(Side& side) {
  while (side.needs_page()) {
    CO_TRY(page, co_await side.pages.next());
    for (metadata::ListEntry& entry : page) {
      if (entry.image.empty())
        co_return fail(Code::kCorrupt, "the metadata server answered another question");
      metadata::ImageFound& found = entry.image.front();
      if (found.sequence == 0 && !found.dormant &&
          !metadata::is_bookkeeping(path_below(paths_.from, found.name)) &&
          !metadata::is_bookkeeping(path_below(paths_.to, found.name)))
        side.ahead.push_back(std::move(found));
    }
  }
  co_return Result<void>();
}

Task<Result<std::vector<NamePair>>> NamePairs::next() {
  CO_TRY_VOID(co_await fill(then_));
  CO_TRY_VOID(co_await fill(now_));
  std::vector<NamePair> pairs;
  while (!then_.needs_page() && !now_.needs_page() && then_.ahead.size() + now_.ahead.size() > 0) {
    const bool is_new = then_.ahead.empty() ||
                        (!now_.ahead.empty() && now_.ahead.front().name < then_.ahead.front().name);
    const std::string name = (is_new ? now_ : then_).ahead.front().name;
    pairs.push_back({{path_below(paths_.from, name), path_below(paths_.to, name)},
                     then_.take(name),
                     now_.take(name)});
  }
  co_return pairs;
}

}  // namespace dogfs::procedures
