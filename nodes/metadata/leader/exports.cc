#include "nodes/metadata/leader/exports.h"

#include "core/base/limits.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookEvery = 10s;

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

Result<void> Exports::open(uint64_t id) {
  drop_idle();
  if (views_.size() >= limits::kExportsMax)
    std::erase_if(views_, [](const auto& view) { return view.second.is_read; });
  if (views_.size() >= limits::kExportsMax && !views_.contains(id))
    return fail(Code::kUnavailable,
                "{} exports are in progress, which is the limit; try again later", views_.size());
  views_.insert_or_assign(id, View{group_.freeze(), settings(), env_.now()});
  return {};
}

Result<void> Exports::keep(uint64_t id) {
  const auto view = views_.find(id);
  if (view == views_.end()) return fail(dropped_error());
  view->second.used = env_.now();
  return {};
}

Result<metadata::BeginImport> Exports::settings_of_export(uint64_t id) {
  TRY_VOID(keep(id));
  return views_.at(id).settings;
}

Result<proto::ExportPart> Exports::part(const proto::ExportQuestion& question) {
  uint64_t id = question.id;
  if (id == 0) {
    while (id == 0 || views_.contains(id)) id = env_.random().next();
    TRY_VOID(open(id));
  }
  TRY_VOID(keep(id));
  const auto view = views_.find(id);
  proto::ExportPart part{.id = view->first,
                         .position = question.position,
                         .rows = {},
                         .more = false,
                         .settings = view->second.settings};
  auto exported = view->second.snapshot.next_rows(part.position, limits::kExportPieceBytes);
  part.rows = std::move(exported.rows);
  part.more = exported.more;
  view->second.is_read = !part.more;
  return part;
}

}  // namespace dogfs::nodes
