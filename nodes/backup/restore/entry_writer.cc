#include "nodes/backup/restore/entry_writer.h"

#include <fmt/format.h>

#include "nodes/client/procedures/paths.h"
#include "nodes/client/put/pending_put.h"
#include "nodes/transport/session.h"

namespace dogfs::backup {
namespace {

BlobId donor_key(std::string_view fingerprint) {
  return blob_id_at(crypto::from_hex(fingerprint).value_or(""));
}

}  // namespace

std::string EntryWriter::fingerprint_of(const Record& record) {
  const metadata::EntryImage& image = record.image;
  const Record bytes{.image = {.layout = {.encryption_key = image.layout.encryption_key},
                               .type = image.type,
                               .device = image.device,
                               .target = image.target,
                               .length = image.length,
                               .customer_segments = image.customer_segments,
                               .holes = image.holes},
                     .link_group = record.link_group,
                     .blobs = record.blobs};
  return crypto::to_hex(view_of(repository_.sealer().id_of(encode_record(bytes))));
}

void EntryWriter::offer(const metadata::ImageFound& file) {
  if (!file.fingerprint.empty()) donors_.emplace(donor_key(file.fingerprint), file.file);
}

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
  co_return co_await crew_.patiently([&] { return send(step); });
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

// An earlier attempt may have succeeded unheard.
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
      !(stored.error().is(Reason::kIsDirectory) || stored.error().is(Code::kDenied)))
    co_return stored;
  // No upload can begin at a directory or a locked file. This name is never made.
  co_return co_await put(
      procedures::path_below(procedures::parent_path(file.put_path), "%s3-restore"), file.record,
      step);
}

Task<Result<void>> EntryWriter::write_alone(FileToWrite file) {
  if (file.present.file) {
    ++counts.unchanged;
    co_return Result<void>();
  }
  metadata::RestoreEntry step{.path = file.path,
                              .sequence = file.record.sequence,
                              .mode = file.mode,
                              .image = file.record.image,
                              .fingerprint = fingerprint_of(file.record)};
  if (const auto donor = donors_.find(donor_key(step.fingerprint)); donor != donors_.end())
    step.donor = donor->second;
  bool repeated = false;
  auto written =
      co_await crew_.patiently([&] { return attempt(file, step, std::exchange(repeated, true)); });
  // The key has this version in another place.
  if (!written && (step.sequence == 0 || !written.error().is(Code::kExists))) co_return written;
  ++(written ? counts.files : counts.unchanged);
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
    first.present = file.present;
    co_return Result<void>();
  }
  co_await first.written.wait();
  if (first.path.empty() || (file.present.file && file.present == first.present))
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
