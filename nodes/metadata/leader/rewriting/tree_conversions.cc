#include "nodes/metadata/leader/rewriting/tree_conversions.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/namespace/partition/alone.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/rules/rewriting/marks.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kMarkedRowsPerEntry = 256;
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

// Returns the rows that a conversion step would mark; nothing if it needs other metadata groups.
template <class Step>
std::optional<metadata::MarkedRows> marked_alone(const metadata::Tables& tables, const Step& step) {
  metadata::MarkedRows rows;
  if (metadata::read_in_single_group(tables,
                                     [&] { rows = metadata::rows_marked_by(tables, step); }))
    return std::nullopt;
  return rows;
}

bool writes_few_own_rows(const metadata::Tables& tables, const metadata::MarkedRows& rows) {
  return std::ranges::none_of(rows.files, [&](const auto& file) {
    return tables.local().shared(file.first) || !file.second.posix.links.empty();
  });
}

}  // namespace

Task<> TreeConversions::turn(Term) {
  if (group_.state().tables().settings().importing) co_return;
  const std::set<InodeId> tops = group_.state().tables().local().rewrites().conversions();
  std::erase_if(jobs_, [&](const auto& job) { return !tops.contains(job.first); });
  for (const InodeId top : tops) {
    const metadata::Tables& tables = group_.state().tables();
    if (!in_term()) co_return;
    if (!metadata::has_local_conversion(tables, top)) continue;
    const uint64_t serial = tables.directory(top)->conversion->serial;
    Job& job = jobs_[top];
    if (job.serial != serial) job = {.serial = serial};
    co_await advance(top, job);
    co_await rest();
  }
}

Task<> TreeConversions::advance(InodeId top, Job& job) {
  auto budget = group_.budget();
  if (!job.walk && !begin_pass(top, job, budget)) co_return;
  auto proposal = gather(job, budget);
  if (proposal) {
    const auto reply = co_await group_.propose(std::move(proposal->operation));
    const auto* progress = reply ? std::get_if<metadata::FileProgress>(&*reply) : nullptr;
    if (!reply) env_.log().info("conversion of directory {}: {}", top, reply.error());
    if (proposal->is_of_step) follow(job, progress ? *progress : metadata::FileProgress());
    job.failed = job.failed || progress == nullptr;
    if (progress == nullptr) co_return;
  }
  continue_soon();
  if (in_term() && job.walk->at_end() && job.step.index() == 0) co_await end_pass(top, job);
}

bool TreeConversions::begin_pass(InodeId top, Job& job, metadata::RowBudget& budget) {
  const metadata::Tables& tables = group_.state().tables();
  for (; job.uploads_after; budget.spend()) {
    if (!budget.left()) return false;
    const auto at = tables.local().leases().uploads().upper_bound(*job.uploads_after);
    job.uploads_after =
        at != tables.local().leases().uploads().end() ? std::optional(at->first) : std::nullopt;
    if (job.uploads_after && is_outdated_upload(tables, top, at->second))
      job.uploads.push_back(at->first);
  }
  const bool recoded = job.awaits_blocks && tables.local().counters().converting_blocks == 0;
  if (env_.now() < job.next_pass && !recoded) return false;
  while (!job.uploads.empty() && !tables.local().leases().uploads().contains(job.uploads.back()))
    job.uploads.pop_back();
  job.walk.emplace(tables, top);
  if (job.files_converted) job.walk->skip_names();
  job.visited = 0;
  job.failed = false;
  job.unfinished = !job.uploads.empty();
  return true;
}

std::optional<TreeConversions::Proposal> TreeConversions::gather(Job& job,
                                                                 metadata::RowBudget& budget) {
  const metadata::Tables& tables = group_.state().tables();
  metadata::ConvertFiles batch;
  for (size_t written = 0; budget.left() && written < kMarkedRowsPerEntry &&
                           batch.steps.size() < limits::kConversionStepMax;
       ++job.visited, budget.spend()) {
    if (job.step.index() == 0) order_snapshots_last(job);
    if (job.step.index() == 0 && job.walk->at_end()) break;
    if (job.step.index() == 0) job.step = job.walk->next(tables);
    auto* file = std::get_if<metadata::FileStep>(&job.step);
    auto* blocks = std::get_if<metadata::ConvertBlocks>(&job.step);
    if (file == nullptr && blocks == nullptr) continue;
    (file ? file->shared_too : blocks->shared_too) = job.passes == kPassOfSharedBlocks;
    auto rows = file ? marked_alone(tables, *file) : marked_alone(tables, *blocks);
    const bool writes = rows && rows->size() > 0;
    job.unfinished = job.unfinished || writes;
    if (!rows || (writes && (blocks || !writes_few_own_rows(tables, *rows)))) {
      if (!batch.steps.empty()) break;
      return Proposal{file ? metadata::Operation(metadata::ConvertFiles{{*file}}) : *blocks, true};
    }
    if (writes) batch.steps.push_back(*file);
    written += rows->size();
    // Count the marked blocks as unfinished, since the proposal that marks them may fail.
    rows->progress.waiting = rows->progress.waiting || !rows->blocks.empty();
    follow(job, rows->progress);
  }
  if (batch.steps.empty()) return std::nullopt;
  return Proposal{std::move(batch), false};
}

// A file that moved to a weaker directory and its snapshot demand different storage policies for
// one block. Passes over both would recode that block for ever. So the later passes finish the
// files first, and then only strengthen blocks for snapshots.
void TreeConversions::order_snapshots_last(Job& job) {
  if (job.passes <= kPassOfSharedBlocks || job.files_converted || !job.walk->past_names()) return;
  job.files_converted = !job.unfinished && !job.failed;
  if (!job.files_converted) job.walk->skip_old_rows();
}

void TreeConversions::follow(Job& job, const metadata::FileProgress& progress) {
  job.unfinished = job.unfinished || progress.waiting;
  auto* file = std::get_if<metadata::FileStep>(&job.step);
  if (file != nullptr && progress.offset > 0)
    file->progress = progress;
  else
    job.step = {};
}

// The pause before the next pass grows with the tree, and ends early once its blocks are
// re-encoded.
Task<> TreeConversions::end_pass(InodeId top, Job& job) {
  const metadata::Tables& tables = group_.state().tables();
  job.walk.reset();
  if (!job.failed) ++job.passes;
  if (!job.failed && job.passes <= kPassOfSharedBlocks) {
    job.next_pass = {};
    co_return;
  }
  job.awaits_blocks = tables.local().counters().converting_blocks > 0;
  const Duration each = job.awaits_blocks ? 2000us : 100us;
  job.next_pass =
      env_.now() + std::min(job.passes + 1, 50u) * 100ms + static_cast<int64_t>(job.visited) * each;
  if (job.failed || job.unfinished) co_return;
  const metadata::SlotRange slots = tables.local().slots();
  if (co_await group_.propose(metadata::FinishConversion{top, job.serial, slots.first, slots.last}))
    env_.log().info("this group's files below directory {} are converted", top);
}

}  // namespace dogfs::nodes
