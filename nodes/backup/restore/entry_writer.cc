#include "nodes/backup/restore/entry_writer.h"

#include <fmt/format.h>

#include "nodes/client/procedures/paths.h"
#include "nodes/client/put/pending_put.h"
#include "nodes/transport/session.h"

namespace dogfs::backup {

Task<Result<void>> EntryWriter::prepare_cluster(metadata::RestoreEntry step) {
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
    return crew_.with_retries([&] { return send(step); });
  });
}

Task<Result<void>> EntryWriter::put(std::string path, Record record, metadata::RestoreEntry step) {
  const metadata::EntryImage& image = record.image;
  uint64_t shown = 0;
  nodes::StoreOptions options{.policy = image.layout.policy,
                              .size = image.data_bytes(),
                              .progress =
                                  [&](uint64_t bytes) {
                                    observer_.advances(bytes - std::min(bytes, shown));
                                    shown = bytes;
                                  },
                              .encryption = {image.layout.encryption_key.value_or("")}};
  if (!image.customer_segments.empty()) options.sealed_by = image.customer_segments.front().key;
  SavedBytes data(repository_, record);
  const auto pending = client_.begin_put(std::move(path), data, std::move(options));
  const auto published = co_await pending->publish({.restored = {step}});
  if (!data.state() && !is_damage(data.state().error())) crew_.stop(data.state().error());
  CO_TRY_VOID(data.state());
  CO_TRY_VOID(published);
  counts.bytes += image.data_bytes();
  co_return Result<void>();
}

// An earlier attempt may have succeeded although its answer was lost.
Task<Result<void>> EntryWriter::attempt(FileToWrite file, metadata::RestoreEntry step,
                                        bool repeated) {
  if ((repeated || step.donor.file) && !file.separates) {
    auto shared = co_await send(step);
    if (shared) observer_.advances(step.image.data_bytes());
    if (shared || !(shared.error().is(Code::kNotFound) || shared.error().is(Code::kTooLarge)))
      co_return shared;
  }
  CO_TRY_VOID(co_await prepare_cluster(step));
  auto stored = co_await put(file.put_path, file.record, step);
  if (stored || step.sequence == 0 ||
      !(stored.error().is(ErrorReason::kIsDirectory) || stored.error().is(Code::kDenied)))
    co_return stored;
  // An upload cannot start at a directory or a locked file, so use a dummy name. It is never
  // created.
  co_return co_await put(
      procedures::path_below(procedures::parent_path(file.put_path), "%s3-restore"), file.record,
      step);
}

// Finds an existing file whose bytes the restored file can share. Returns an empty handle if none.
Task<Result<metadata::FileHandle>> EntryWriter::find_donor(FileToWrite& file) {
  const PresentFile* donor =
      file.to_adopt ? &*file.to_adopt : present_.find_offered(file.path, file.record);
  if (donor == nullptr || file.separates) co_return metadata::FileHandle();
  if (donor->fingerprint == present_.fingerprint_of(file.record)) co_return donor->file;
  if (file.mode != metadata::RestoreMode::kMirror) co_return metadata::FileHandle();
  if (!co_await present_.compare(*donor, file.record)) co_return metadata::FileHandle();
  // Label the file as matching the backup. If that is refused, the bytes are uploaded instead.
  const auto adopted =
      co_await crew_.with_retries([&] { return present_.adopt(*donor, file.record); });
  if (!adopted && is_transient(adopted.error())) co_return fail(adopted.error());
  co_return donor->file;
}

Task<Result<void>> EntryWriter::write_alone(FileToWrite file) {
  if (file.unchanged.file && !file.to_adopt) {
    ++counts.unchanged;
    co_return Result<void>();
  }
  co_return co_await deep_.reach({file.path, file.put_path}, [&](const auto& paths) {
    file.path = paths[0];
    file.put_path = paths[1];
    if (file.to_adopt) file.to_adopt->path = file.path;
    return write_at_valid_path(std::move(file));
  });
}

Task<Result<void>> EntryWriter::write_at_valid_path(FileToWrite file) {
  CO_TRY(donor, co_await find_donor(file));
  metadata::RestoreEntry step{.path = file.path,
                              .sequence = file.record.sequence,
                              .mode = file.mode,
                              .image = file.record.image,
                              .fingerprint = present_.fingerprint_of(file.record),
                              .donor = donor};
  bool repeated = false;
  auto written = co_await crew_.with_retries(
      [&] { return attempt(file, step, std::exchange(repeated, true)); });
  // For a noncurrent version, kExists is no failure: the key has that version at another position.
  if (!written && (step.sequence == 0 || !written.error().is(Code::kExists))) co_return written;
  ++(written && !file.unchanged.file ? counts.files : counts.unchanged);
  co_return Result<void>();
}

Task<Result<void>> EntryWriter::write_file(FileToWrite file) {
  if (file.record.link_group == 0 || file.record.sequence != 0)
    co_return co_await write_alone(file);
  const auto [known, is_first] =
      first_names_.try_emplace(file.record.link_group, repository_.env());
  FirstName& first = known->second;
  if (is_first) {
    const SetAtEnd written(first.written);
    CO_TRY_VOID(co_await write_alone(file));
    first.path = file.path;
    first.unchanged = file.unchanged;
    co_return Result<void>();
  }
  co_await first.written.wait();
  if (first.path.empty() || (file.unchanged.file && file.unchanged == first.unchanged))
    co_return co_await write_alone(file);
  auto linked = co_await take_step({.path = file.path,
                                    .step = metadata::RestoreStep::kLink,
                                    .mode = file.mode,
                                    .linked_path = first.path});
  if (linked) ++counts.files;
  if (linked || !linked.error().is(Code::kPrecondition)) co_return linked;
  repository_.options().notice(linked.error().message + "; it becomes a copy");
  co_return co_await write_alone(file);
}

}  // namespace dogfs::backup
