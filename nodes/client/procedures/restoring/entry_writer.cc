#include "nodes/client/procedures/restoring/entry_writer.h"

#include <fmt/format.h>

#include "nodes/client/procedures/paths.h"
#include "nodes/client/put/pending_put.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {

Task<Result<void>> EntryWriter::prepare_cluster(metadata::RestoreEntry& step) {
  step.from_snapshot = wanted_.sends_from_snapshot();
  if (wanted_.is_snapshot) co_return Result<void>();  // its cluster has had all that it needs
  if (!serves_mounts_ && (step.image.needs_mounts() || step.step == metadata::RestoreStep::kLink)) {
    CO_TRY_VOID(co_await client_.put_parts().session.execute(metadata::EnableMounts{}));
    serves_mounts_ = true;
  }
  const std::string key = step.image.layout.encryption_key.value_or("");
  if (key.empty() || keys_.contains(key)) co_return Result<void>();
  auto usable = co_await client_.check_key(key);
  if (!usable && usable.error().is(Code::kNotFound)) {
    const auto made = co_await client_.create_key(key);
    usable = made || made.error().is(Code::kExists) ? Result<void>() : fail(made.error());
  }
  if (!usable) co_return fail(usable.error().in(fmt::format("the backup needs the key {:?}", key)));
  keys_.insert(key);
  co_return Result<void>();
}

Task<Result<void>> EntryWriter::send(metadata::RestoreEntry step) {
  CO_TRY_VOID(co_await prepare_cluster(step));
  CO_TRY_VOID(co_await client_.put_parts().session.execute(step));
  co_return Result<void>();
}

Task<Result<void>> EntryWriter::take_step(metadata::RestoreEntry step) {
  co_return co_await deep_.reach({step.path, step.linked_path}, [&](const auto& paths) {
    step.path = paths[0];
    step.linked_path = paths[1];
    return pool_.with_retries([&] { return send(step); });
  });
}

Task<Result<void>> EntryWriter::put(FileToWrite& file, nodes::ByteSource& data) {
  const metadata::EntryImage& image = file.step.image;
  uint64_t shown = 0;
  nodes::StoreOptions options{.policy = image.layout.policy,
                              .size = image.data_bytes(),
                              .progress =
                                  [&](uint64_t bytes) {
                                    options_.observer.advances(bytes - std::min(bytes, shown));
                                    shown = bytes;
                                  },
                              .encryption = {image.layout.encryption_key.value_or("")}};
  if (!image.customer_segments.empty()) options.sealed_by = image.customer_segments.front().key;
  const auto pending = client_.begin_put(file.put_path, data, std::move(options));
  CO_TRY_VOID(co_await pending->publish({.restored = {file.step}}));
  co_return Result<void>();
}

Task<Result<void>> EntryWriter::attempt(FileToWrite file, bool is_repeated) {
  const uint64_t bytes = file.step.image.data_bytes();
  CO_TRY_VOID(co_await prepare_cluster(file.step));
  CO_TRY(is_shared, co_await source_.share(file, is_repeated));
  const auto store = [&](nodes::ByteSource& data) { return put(file, data); };
  Result<void> done;
  if (is_shared)
    options_.observer.advances(bytes);
  else
    done = co_await source_.read(file, store, pool_);
  // An upload cannot start at a directory or a locked file. The dummy name is never created.
  if (!done && file.step.sequence != 0 &&
      (done.error().is(ErrorReason::kIsDirectory) || done.error().is(Code::kDenied))) {
    file.put_path = path_below(parent_path(file.put_path), "%s3-restore");
    done = co_await source_.read(file, store, pool_);
  }
  if (done && (!is_shared || wanted_.is_snapshot)) counts.bytes += bytes;
  co_return done;
}

Task<Result<void>> EntryWriter::write_alone(FileToWrite file) {
  if (file.is_same && !file.adopts) co_return Result<void>();
  co_return co_await deep_.reach({file.step.path, file.put_path}, [&](const auto& paths) {
    file.step.path = paths[0];
    file.put_path = paths[1];
    return write_at_valid_path(file);
  });
}

Task<Result<void>> EntryWriter::write_at_valid_path(FileToWrite& file) {
  CO_TRY_VOID(co_await pool_.with_retries([&] { return source_.prepare(file); }));
  bool is_repeated = false;
  auto written =
      co_await pool_.with_retries([&] { return attempt(file, std::exchange(is_repeated, true)); });
  // For a noncurrent version, kExists is no failure: the key has that version at another position.
  if (!written && (file.step.sequence == 0 || !written.error().is(Code::kExists)))
    co_return written;
  if (written && !file.is_same) note_written(file);
  co_return Result<void>();
}

void EntryWriter::note_written(const FileToWrite& file) {
  ++counts.files;
  options_.report.step(file.pair.path, false);
}

Task<Result<void>> EntryWriter::write_file(FileToWrite file) {
  const uint64_t group = file.pair.saved->link_group;
  if (group == 0 || file.step.sequence != 0) co_return co_await write_alone(file);
  const auto unchanged = file.is_same ? file.pair.present->file : metadata::FileHandle();
  const auto [known, is_first] = first_names_.try_emplace(group, client_.put_parts().env);
  FirstName& first = known->second;
  if (is_first) {
    const SetAtEnd written(first.written);
    CO_TRY_VOID(co_await write_alone(file));
    first.path = file.step.path;
    first.unchanged = unchanged;
    co_return Result<void>();
  }
  co_await first.written.wait();
  if (first.path.empty() || (file.is_same && unchanged == first.unchanged))
    co_return co_await write_alone(file);
  auto linked = co_await take_step({.path = file.step.path,
                                    .step = metadata::RestoreStep::kLink,
                                    .mode = file.step.mode,
                                    .linked_path = first.path});
  if (linked) note_written(file);
  if (linked || !linked.error().is(Code::kPrecondition)) co_return linked;
  ++counts.separated_links;
  if (!wanted_.is_snapshot) wanted_.note(linked.error().message + "; it becomes a copy");
  co_return co_await write_alone(file);
}

}  // namespace dogfs::procedures
