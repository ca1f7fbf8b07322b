#include "nodes/metadata/leader/rewriting/tree_conversions.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>
#include <variant>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/rules/rewriting/marks.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kMarkedRowsPerEntry = 256;
// Each block of another group may cost a round of a read or a transaction.
constexpr size_t kRemoteBlocksPerBatch = 16;
constexpr Duration kRatesRefreshedEvery = 500ms;
// The only pass that changes shared blocks which are strong enough, after pass 0 has lowered all
// files' storage policies. So two trees cannot re-encode one block back and forth for ever.
constexpr uint32_t kPassOfSharedBlocks = 1;

bool is_outdated_upload(const metadata::Tables& tables, InodeId top,
                        const metadata::OpenUpload& upload) {
  const InodeId home = upload.file.home;
  return upload.kind == metadata::LeaseKind::kUpload &&
         std::ranges::count(metadata::directories_from(tables, home), top) > 0 &&
         tables.file(upload.file)->policy != metadata::layout_in(tables, home).policy;
}

metadata::MarkedRows rows_of_step(const metadata::Tables& tables,
                                  const ConversionWalk::Found& work) {
  if (const auto* file = std::get_if<metadata::FileStep>(&work))
    return metadata::rows_marked_by(tables, *file);
  return metadata::rows_marked_by(tables, std::get<metadata::ConvertBlocks>(work));
}

// Whether this group still has to recode blocks for the conversion.
bool has_marked_blocks(const metadata::Tables& tables, InodeId top) {
  const auto& marked = tables.local().rewrites().marked();
  return marked.contains(top) || marked.contains(InodeId());
}

bool writes_few_own_rows(const metadata::Tables& tables, const metadata::MarkedRows& rows) {
  return std::ranges::none_of(rows.files, [&](const auto& file) {
    return tables.local().shared(file.first) || !file.second.posix.links.empty();
  });
}

}  // namespace

Task<> TreeConversions::turn(Term) {
  if (current().tables().settings().importing) co_return;
  if (env_.now() >= next_refresh_ && !current().tables().local().rewrites().marked().empty()) {
    if (co_await rates_.refresh(current(), read_))
      continue_soon();
    else
      next_refresh_ = env_.now() + kRatesRefreshedEvery;
  }
  const std::set<InodeId> tops = current().tables().local().rewrites().conversions();
  std::erase_if(jobs_, [&](const auto& job) { return !tops.contains(job.first); });
  for (const InodeId top : tops) {
    const metadata::Tables& tables = current().tables();
    if (!in_term()) co_return;
    if (!metadata::has_local_conversion(tables, top)) continue;
    const uint64_t serial = tables.directory(top)->conversion->serial;
    if (metadata::is_removed_tree(tables, top)) {
      std::ignore = co_await current().propose(
          metadata::FinishConversion{top, serial, 0, metadata::kSlots - 1});
      continue;
    }
    Job& job = jobs_[top];
    if (job.serial != serial) job = {.serial = serial};
    co_await advance(top, job);
    co_await rest();
  }
}

Task<> TreeConversions::advance(InodeId top, Job& job) {
  auto budget = group_.budget();
  if (!job.walk && !begin_pass(top, job, budget)) co_return;
  const bool had_failed = std::exchange(job.failed, false);
  Batch batch = gather(top, job, budget);
  std::vector<Step> remote = std::move(batch.remote);
  co_await propose(job, std::move(batch));
  if (!remote.empty() && in_term())
    co_await propose(job, co_await compute_remote(job, std::move(remote)));
  if (!job.failed) continue_soon();
  job.failed = job.failed || had_failed;
  if (in_term() && job.walk->at_end() && job.resumed.empty()) co_await end_pass(top, job);
}

// A file that moved to a weaker directory and its snapshot demand different storage policies for
// one block. Passes over both would recode that block for ever. So the later passes finish the
// files first, and then only strengthen blocks for snapshots.
bool TreeConversions::begin_pass(InodeId top, Job& job, metadata::RowBudget& budget) {
  const metadata::Tables& tables = current().tables();
  for (; job.uploads_after; budget.spend()) {
    if (!budget.left()) return false;
    const auto at = tables.local().leases().uploads().upper_bound(*job.uploads_after);
    job.uploads_after =
        at != tables.local().leases().uploads().end() ? std::optional(at->first) : std::nullopt;
    if (job.uploads_after && is_outdated_upload(tables, top, at->second))
      job.uploads.push_back(at->first);
  }
  const bool recoded = job.awaits_blocks && !has_marked_blocks(tables, top);
  if (env_.now() < job.next_pass && !recoded) return false;
  while (!job.uploads.empty() && !tables.local().leases().uploads().contains(job.uploads.back()))
    job.uploads.pop_back();
  job.walk.emplace(tables, top);
  if (job.files_converted)
    job.walk->skip_names();
  else if (job.passes > kPassOfSharedBlocks)
    job.walk->skip_old_rows();
  job.visited = 0;
  job.failed = false;
  return true;
}

// Returns nothing if the walk's next row needs no step in this pass.
std::optional<TreeConversions::Step> TreeConversions::next_step(InodeId top, Job& job) const {
  if (!job.resumed.empty()) {
    Step step = std::move(job.resumed.back());
    job.resumed.pop_back();
    return step;
  }
  const metadata::Tables& tables = current().tables();
  const auto complete = [&](auto& work) {
    work.shared_too = job.passes == kPassOfSharedBlocks;
    if (current().state().settings().cluster_version >= metadata::kSpacePressureVersion)
      work.conversion = top;
  };
  Step step{job.walk->next(tables)};
  if (auto* file = std::get_if<metadata::FileStep>(&step.work)) {
    complete(*file);
    const metadata::FileHandle handle = tables.dentry(file->directory, file->name)->file();
    const auto row = tables.file(handle);
    step.ids = {handle.file.value};
    step.blocks = row && row->pieces.empty() && !row->posix.link ? row->extents.size()
                                                                 : limits::kConversionStepMax;
  } else if (auto* old = std::get_if<metadata::ConvertBlocks>(&step.work)) {
    complete(*old);
    for (const BlockId block : old->blocks) step.ids.push_back(block.value);
    step.blocks = old->blocks.size();
  }
  if (step.ids.empty() || !job.unconverted.take(step.ids)) return std::nullopt;
  return step;
}

TreeConversions::Batch TreeConversions::gather(InodeId top, Job& job,
                                               metadata::RowBudget& budget) const {
  const metadata::Tables& tables = current().tables();
  Batch batch;
  const auto has_room = [&batch] {
    return batch.written_rows < kMarkedRowsPerEntry && batch.single.empty() &&
           batch.files.steps.size() < limits::kConversionStepMax &&
           batch.remote_blocks < kRemoteBlocksPerBatch;
  };
  for (; budget.left() && has_room(); ++job.visited, budget.spend()) {
    if (job.resumed.empty() && job.walk->at_end()) break;
    auto step = next_step(top, job);
    if (!step) continue;
    metadata::MarkedRows rows;
    if (metadata::read_in_single_group(tables, [&] { rows = rows_of_step(tables, step->work); })) {
      batch.remote_blocks += std::max<size_t>(1, step->blocks);
      batch.remote.push_back(*std::move(step));
    } else {
      follow(job, *std::move(step), rows, batch);
    }
  }
  return batch;
}

Task<TreeConversions::Batch> TreeConversions::compute_remote(Job& job, std::vector<Step> steps) {
  std::vector<metadata::MarkedRows> rows(steps.size());
  const auto read = co_await read_([&](const metadata::StateMachine& view) {
    for (size_t i = 0; i < steps.size(); ++i) rows[i] = rows_of_step(view.tables(), steps[i].work);
  });
  Batch batch;
  if (!read) {
    env_.log().info("a conversion cannot read the rows of other groups: {}", read.error());
    job.failed = true;
    co_return batch;
  }
  for (size_t i = 0; i < steps.size(); ++i) follow(job, std::move(steps[i]), rows[i], batch);
  co_return batch;
}

// Adds a step to the batch if it changes rows, and notes the work that it leaves.
void TreeConversions::follow(Job& job, Step step, const metadata::MarkedRows& rows,
                             Batch& batch) const {
  auto* file = std::get_if<metadata::FileStep>(&step.work);
  const bool writes = rows.size() > 0;
  batch.written_rows += rows.size();
  if (writes && file == nullptr)
    batch.single.emplace_back(std::get<metadata::ConvertBlocks>(step.work));
  else if (writes && writes_few_own_rows(current().tables(), rows))
    batch.files.steps.push_back(*file);
  else if (writes)
    batch.single.emplace_back(metadata::ConvertFiles{{*file}});
  // A row without blocks, such as a delete marker, is converted by its one write. A step that only
  // takes a mark back leaves no work either. Otherwise a file and a snapshot in two groups, which
  // want different storage policies for one block, would keep each other's passes going.
  if (rows.progress.waiting || (!rows.files.empty() && step.blocks > 0))
    job.unconverted.add(step.ids);
  if (file == nullptr || rows.progress.offset == 0) return;
  file->progress = rows.progress;
  // Count the changed blocks as unconverted, since the proposal that changes them may fail.
  file->progress.waiting = rows.progress.waiting || !rows.blocks.empty();
  job.resumed.push_back(std::move(step));
}

Task<> TreeConversions::propose(Job& job, Batch batch) {
  if (!batch.files.steps.empty())
    batch.single.emplace(batch.single.begin(), std::move(batch.files));
  for (metadata::Operation& operation : batch.single) {
    if (!in_term()) co_return;
    const auto reply = co_await current().propose(std::move(operation));
    if (!reply) env_.log().info("a step of a conversion has failed: {}", reply.error());
    job.failed = job.failed || !reply || !std::holds_alternative<metadata::FileProgress>(*reply);
  }
}

// The pause before the next pass grows with the tree, and ends early once its blocks are
// re-encoded.
Task<> TreeConversions::end_pass(InodeId top, Job& job) {
  using enum UnconvertedSet::Next;
  const metadata::Tables& tables = current().tables();
  job.walk.reset();
  if (!job.failed) ++job.passes;
  UnconvertedSet::Next next = !job.failed && job.passes <= kPassOfSharedBlocks ? kPassNow : kWait;
  // The set is complete only after a pass that missed no file, and left no shared block for later.
  if (job.failed || !job.uploads.empty() || job.passes <= kPassOfSharedBlocks)
    job.unconverted = {};
  else
    next = job.unconverted.end_pass();
  if (next == kEnd) {
    job.unconverted = {};
    if (!std::exchange(job.files_converted, true)) next = kPassNow;
  }
  job.awaits_blocks = has_marked_blocks(tables, top);
  const Duration each = job.awaits_blocks ? 2000us : 100us;
  const Duration pause =
      std::min(job.passes + 1, 50u) * 100ms + static_cast<int64_t>(job.visited) * each;
  job.next_pass = next == kPassNow ? Instant() : env_.now() + pause;
  if (next != kEnd || tables.local().rewrites().marked().contains(top)) co_return;
  const metadata::SlotRange slots = tables.local().slots();
  if (co_await current().propose(
          metadata::FinishConversion{top, job.serial, slots.first, slots.last}))
    env_.log().info("this group's files below directory {} are converted", top);
}

}  // namespace dogfs::nodes
