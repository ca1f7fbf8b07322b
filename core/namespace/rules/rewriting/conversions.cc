#include "core/namespace/rules/rewriting/conversions.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "core/namespace/api/path.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/rewriting/recoding.h"
#include "core/namespace/rules/stale_work.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {
namespace {

Result<> check_converter(const Asker* asker) {
  if (asker == nullptr) return {};
  return fail(Code::kDenied, "user {} is not allowed to manage conversions; ask an administrator",
              shown(asker->user));
}

uint32_t unconverted_slots(const TreeConversion& conversion, SlotRange slots) {
  uint32_t left = slots.size();
  for (const SlotRange done : conversion.done)
    if (done.meets(slots))
      left -= SlotRange{std::max(done.first, slots.first), std::min(done.last, slots.last)}.size();
  return left;
}

void add_converted(std::vector<SlotRange>& done, SlotRange added) {
  const auto touches = [added](SlotRange other) {
    return other.first <= added.last + 1 && added.first <= other.last + 1;
  };
  for (const SlotRange other : done)
    if (touches(other))
      added = {std::min(added.first, other.first), std::max(added.last, other.last)};
  std::erase_if(done, touches);
  done.insert(std::ranges::lower_bound(done, added.first, {}, &SlotRange::first), added);
}

std::string converted_path(const Tables& tables, InodeId directory) {
  std::string path;
  for (const InodeId above : directories_from(tables, directory))
    if (above != kRootDirectory)
      path.insert(0, "/" + std::string(tables.unguarded().name_of_directory(above).value_or("?")));
  return path.empty() ? "/" : path.substr(0, limits::kPathBytesMax);
}

}  // namespace

std::optional<std::string_view> top_name_above(const Tables& tables, InodeId directory) {
  const std::vector<InodeId> above = directories_from(tables, directory);
  if (above.size() < 2 || above.back() != kRootDirectory) return std::nullopt;
  return tables.unguarded().name_of_directory(above[above.size() - 2]);
}

// Also true if all groups are done, so that a record left by a rename or import gets removed.
bool has_local_conversion(const Tables& tables, InodeId directory) {
  const auto row = tables.directory(directory);
  if (!row || !row->conversion) return false;
  return unconverted_slots(*row->conversion, tables.local().slots()) > 0 ||
         unconverted_slots(*row->conversion,
                           tables.unguarded().groups().slots_of_tree(directory)) == 0;
}

bool is_removed_tree(const Tables& tables, InodeId directory) {
  return directories_from(tables, directory).back() != kRootDirectory ||
         top_name_above(tables, directory) == kTrashName;
}

// The groups with unconverted files divide the rate. Any other group may hold packs of those files.
std::optional<uint64_t> share_of_rate(const Tables& tables, InodeId directory,
                                      const TreeConversion& conversion) {
  if (!conversion.bytes_per_second) return std::nullopt;
  const uint64_t own = tables.local().slots().size();
  uint64_t all = kSlots;
  if (tables.local().rewrites().conversions().contains(directory) &&
      has_local_conversion(tables, directory))
    all = std::max<uint64_t>(
        own, unconverted_slots(conversion, tables.unguarded().groups().slots_of_tree(directory)));
  return (*conversion.bytes_per_second * own + all - 1) / all;
}

std::optional<uint64_t> conversion_rate(const Tables& tables) {
  std::optional<uint64_t> lowest;
  for (const InodeId directory : tables.local().rewrites().conversions())
    if (const auto share =
            share_of_rate(tables, directory, *tables.directory(directory)->conversion))
      lowest = std::min(*share, lowest.value_or(*share));
  return lowest;
}

Result<> enter_conversion_slot(const Tables& tables, const Asker* asker, uint32_t number) {
  TRY_VOID(check_converter(asker));
  if (number >= kSlots) return fail(Code::kInvalid, "there is no slot {}", number);
  const Slot slot(static_cast<uint16_t>(number));
  std::ignore = tables.slot(slot);  // this read redirects the request to the slot's metadata group
  if (tables.local().owns_slot(slot)) return {};
  return fail(Code::kUnavailable, "the metadata groups are being split; try again");
}

Result<ConversionListing> list_conversions(const Tables& tables, const Asker* asker,
                                           const ConversionsQuery& query) {
  TRY_VOID(enter_conversion_slot(tables, asker, query.slot));
  ConversionListing out{.blocks = tables.local().counters().converting_blocks,
                        .bytes = tables.local().counters().converting_bytes,
                        .last_slot = uint32_t{tables.local().slots().last}};
  for (const InodeId directory : tables.local().rewrites().conversions())
    if (out.conversions.size() < limits::kConversionsMax)
      out.conversions.push_back({converted_path(tables, directory),
                                 layout_in(tables, directory).policy,
                                 tables.directory(directory)->conversion->bytes_per_second});
  for (const auto& [owner, marked] : tables.local().rewrites().marked()) {
    const auto places = place_recoded(tables, *tables.block(BlockId(marked.begin()->first.id)), 0);
    if (!places) out.obstacle = places.error().message;
  }
  for (const auto& [conversion, marks] : tables.local().snapshots().postponed)
    if (out.postponed.size() < limits::kListPageMax)
      out.postponed.push_back({conversion, marks.blocks.size(), marks.bytes});
  if (query.path_of && tables.directory(query.path_of) && !is_removed_tree(tables, query.path_of))
    out.path = converted_path(tables, query.path_of);
  return out;
}

Response apply(Tables& tables, const EntryContext& entry, const ConvertTree& operation) {
  TRY_VOID(check_converter(entry.asker));
  TRY_VOID(check_not_in_packs(tables, operation.path));
  TRY(target, resolve(tables, operation.path));
  if (!target.entry)
    return fail(Code::kNotFound, "there is no directory {}", shown(operation.path));
  const InodeId id = target.entry->id;
  if (target.entry->kind != EntryKind::kDirectory || top_name_above(tables, id) == kTrashName)
    return fail(Code::kPrecondition,
                "{} is a file, or in the trash; convert the directory that it belongs to",
                shown(operation.path));
  TRY_VOID(placement::check_fits(tables.map(), layout_in(tables, id).policy));
  DirectoryRow row = *tables.directory(id);
  if (!row.conversion && tables.local().rewrites().conversions().size() >= limits::kConversionsMax)
    return fail(Code::kTooLarge,
                "{} conversions are running, which is the most; wait for them: dogfs admin "
                "conversions --wait",
                limits::kConversionsMax);
  auto rate = operation.bytes_per_second;
  if (rate) rate = std::min(*rate, limits::kConversionRateMax);
  row.conversion = {.serial = std::max(entry.order, entry.index.value), .bytes_per_second = rate};
  tables.put(id, row);
  return Done{};
}

// The leaders of the blocks' groups then withdraw the marks.
Response apply(Tables& tables, const EntryContext& entry, const CancelConversion& operation) {
  TRY_VOID(check_converter(entry.asker));
  TRY(target, resolve(tables, operation.path));
  auto row = target.entry && target.entry->kind == EntryKind::kDirectory
                 ? tables.directory(target.entry->id)
                 : std::nullopt;
  if (!row || !row->conversion)
    return fail(Code::kNotFound, "no conversion of {} is running; see: dogfs admin conversions",
                shown(operation.path));
  row->conversion.reset();
  tables.put(target.entry->id, *row);
  return Done{};
}

Response apply(Tables& tables, const EntryContext&, const FinishConversion& operation) {
  if (operation.first_slot > operation.last_slot || operation.last_slot >= kSlots)
    return fail(Code::kInvalid, "there are no slots from {} to {}", operation.first_slot,
                operation.last_slot);
  auto row = tables.directory(operation.directory);
  if (is_stale(StaleWork::kConversionEnded, !row || !row->conversion) ||
      is_stale(StaleWork::kConversionReplaced, row->conversion->serial != operation.serial))
    return Done{};
  add_converted(row->conversion->done, {static_cast<uint16_t>(operation.first_slot),
                                        static_cast<uint16_t>(operation.last_slot)});
  if (unconverted_slots(*row->conversion,
                        tables.unguarded().groups().slots_of_tree(operation.directory)) == 0)
    row->conversion.reset();
  tables.put(operation.directory, *row);
  return Done{};
}

}  // namespace dogfs::metadata
