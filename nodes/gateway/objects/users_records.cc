#include "nodes/gateway/objects/users_records.h"

#include <algorithm>

#include "nodes/access/user_texts.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/memory_stream.h"

namespace dogfs::nodes {
namespace {

constexpr uint16_t kOnlyOwner = 0700;

std::string home_of_kind(std::string_view kind) { return fmt::format("{}/{}", kUsersHome, kind); }

std::string record_path(std::string_view kind, std::string_view name) {
  return fmt::format("{}/{}", home_of_kind(kind), name);
}

UsersRecord record_of(std::string name, const metadata::Attributes& attributes) {
  UsersRecord out{.name = std::move(name),
                  .text = {},
                  .version = attributes.version(),
                  .made = attributes.modified};
  for (const metadata::Label& label : attributes.inode.labels)
    if (label.name == kRecordLabel) out.text = label.value;
  return out;
}

}  // namespace

Task<Result<UsersRecord>> UsersRecords::read(std::string kind, std::string name) {
  CO_TRY(found, co_await client_.stat(record_path(kind, name)));
  co_return record_of(std::move(name), found.attributes);
}

Task<Result<std::vector<UsersRecord>>> UsersRecords::list(std::string kind) {
  std::vector<UsersRecord> out;
  metadata::ListQuery query{.path = home_of_kind(kind), .after = {}};
  query.labels = {std::string(kRecordLabel)};
  for (DirectoryPages pages(client_, query); !pages.at_end();) {
    auto listed = co_await pages.next();
    if (!listed && listed.error().is(Code::kNotFound)) break;  // no such record was ever made
    CO_TRY_VOID(listed);
    for (const metadata::ListEntry& entry : *listed)
      out.push_back(record_of(entry.name, entry.attributes));
  }
  co_return out;
}

// Creates the directory for a kind of record, closed to native clients whose permissions are
// checked.
Task<Result<void>> UsersRecords::make_home(std::string kind) {
  CO_TRY_VOID(co_await client_.make_directory(home_of_kind(kind), true, std::nullopt));
  metadata::SetAttributes closed;
  closed.path = kUsersHome;
  closed.owner = "root";
  closed.mode = kOnlyOwner;
  CO_TRY_VOID(co_await client_.set_attributes(std::move(closed)));
  co_return Result<void>();
}

Task<Result<void>> UsersRecords::add(std::string kind, UsersRecord record) {
  for (int attempt = 0;; ++attempt) {
    MemorySource nothing{std::string()};
    PutOptions options;
    options.overwrite = false;
    options.pack = false;
    options.attributes.labels = {
        {metadata::LabelKind::kXattr, std::string(kRecordLabel), record.text}};
    const auto put = co_await client_.put(record_path(kind, record.name), nothing, options);
    if (put) co_return Result<void>();
    if (!put.error().is(Code::kNotFound) || attempt > 0) co_return fail(put.error());
    CO_TRY_VOID(co_await make_home(kind));
  }
}

Task<Result<void>> UsersRecords::replace(std::string kind, UsersRecord record) {
  metadata::SetAttributes change;
  change.path = record_path(kind, record.name);
  change.version = record.version;
  change.labels = {{metadata::LabelKind::kXattr, std::string(kRecordLabel), record.text}};
  CO_TRY_VOID(co_await client_.set_attributes(std::move(change)));
  co_return Result<void>();
}

Task<Result<void>> UsersRecords::remove(std::string kind, std::string name) {
  CO_TRY_VOID(co_await client_.remove(record_path(kind, name), false, true));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
