#include "nodes/metadata/leader/exports.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/namespace/store/tables.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookEvery = 10s;
// A new state keeps its place for this long, while its first part is on the way to the reader.
constexpr Duration kReaderReturnsWithin = waits::kDiskAnswer;

metadata::BeginImport settings_of(const metadata::SettingsRow& row) {
  return {.cluster = row.settings.cluster,
          .incarnation = row.settings.incarnation,
          .policy = row.settings.policy,
          .block_bytes = row.settings.block_bytes,
          .cell_bytes = row.settings.cell_bytes,
          .inline_bytes = row.settings.inline_bytes,
          .trash_seconds = row.settings.trash_seconds,
          .trash_clock = row.trash_clock,
          .next_node = row.next_node,
          .strategy = row.settings.strategy,
          .former_inline_bytes = row.former_inline_bytes,
          .serves_mounts = row.serves_mounts,
          .refuses_stand_ins = row.settings.refuses_stand_ins};
}

}  // namespace

Task<> Exports::run() {
  for (;;) {
    co_await env_.sleep(kLookEvery);
    drop_idle();
  }
}

void Exports::drop_idle() {
  std::erase_if(views_, [&](const auto& view) {
    return env_.now() - view.second.used > (view.second.is_read ? kLookEvery : kIdleMax);
  });
}

Error Exports::dropped_error() {
  return {Code::kNotFound,
          "the export was dropped, because a metadata server is lost or has restarted, or because "
          "its reader paused for a minute; begin again"};
}

metadata::BeginImport Exports::settings() const {
  return settings_of(group_.state().tables().settings());
}

void Exports::make_room() {
  drop_idle();
  if (views_.size() >= limits::kExportsMax)
    std::erase_if(views_, [](const auto& view) { return view.second.is_read; });
  if (views_.size() < limits::kExportsMax) return;
  const auto oldest = std::ranges::min_element(views_, {}, [](const auto& view) {
    return std::pair(view.second.has_reader, view.second.used);
  });
  if (!oldest->second.has_reader && env_.now() - oldest->second.used > kReaderReturnsWithin)
    views_.erase(oldest);
}

Result<void> Exports::open(uint64_t id) {
  make_room();
  if (views_.size() >= limits::kExportsMax && !views_.contains(id))
    return fail(Code::kUnavailable,
                "{} exports are in progress, which is the limit; try again later", views_.size());
  views_.insert_or_assign(id, View{group_.freeze(), settings(), env_.now()});
  return {};
}

Result<Exports::View*> Exports::use(uint64_t id) {
  const auto view = views_.find(id);
  if (view == views_.end()) return fail(dropped_error());
  view->second.used = env_.now();
  return &view->second;
}

Result<void> Exports::keep(uint64_t id) {
  TRY(view, use(id));
  view->has_reader = true;
  return {};
}

Result<metadata::BeginImport> Exports::settings_of_export(uint64_t id) {
  TRY(view, use(id));
  return view->settings;
}

Result<proto::ExportPart> Exports::part(const proto::ExportQuestion& question) {
  uint64_t id = question.id;
  if (id == 0) {
    while (id == 0 || views_.contains(id)) id = env_.random().next();
    TRY_VOID(open(id));
  }
  TRY(view, use(id));
  if (!question.position.empty()) view->has_reader = true;
  proto::ExportPart part{.id = id,
                         .position = question.position,
                         .rows = {},
                         .more = false,
                         .settings = view->settings};
  auto exported = view->snapshot.next_rows(part.position, limits::kExportPieceBytes);
  part.rows = std::move(exported.rows);
  part.more = exported.more;
  view->is_read = !part.more;
  return part;
}

}  // namespace dogfs::nodes
