#include "nodes/gateway/rest/files/places.h"

#include <ranges>

#include "core/namespace/api/path.h"

namespace dogfs::nodes::rest {
namespace {

Result<void> note_path(RestCall& call, std::string_view path, bool in_bucket) {
  if (std::string& noted = call.exchange.request().note->path; noted.empty()) noted = path;
  TRY_VOID(metadata::parse_path(path));
  return in_bucket ? Result<void>() : call.require_root(path);
}

}  // namespace

std::optional<Folder> folder_of(std::string_view path) {
  const auto names = metadata::parse_path(path);
  if (!names || names->empty() || !metadata::may_be_bucket(names->front())) return std::nullopt;
  Folder out{.bucket = std::string(names->front()), .prefix = {}};
  for (const std::string_view name : std::views::drop(*names, 1)) {
    const metadata::NamePart part = metadata::part_of_key(name);
    if (part.reserved || name.starts_with(metadata::kLastPiece)) return std::nullopt;
    out.prefix += part.continued ? part.text : part.text + '/';
  }
  return out;
}

Result<std::optional<BucketKey>> object_at(RestCall& call, std::string_view path) {
  auto object = metadata::key_of_path(path);
  TRY_VOID(note_path(call, path, object.has_value()));
  return object;
}

Result<std::optional<Folder>> folder_at(RestCall& call, std::string_view path) {
  auto folder = folder_of(path);
  TRY_VOID(note_path(call, path, folder.has_value()));
  return folder;
}

Result<BucketKey> required_object(RestCall& call, std::string_view path) {
  TRY(object, object_at(call, path));
  if (object) return *std::move(object);
  return fail(Code::kPrecondition, "{} is not in a bucket; choose a path below a directory of /",
              metadata::shown(path));
}

std::string parent_of(std::string_view path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string_view::npos ? "/" : std::string(path.substr(0, slash));
}

std::string name_of(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

std::string path_in(std::string_view directory, std::string_view name) {
  return fmt::format("{}/{}", directory == "/" ? "" : directory, name);
}

std::string shown_key(std::string_view bucket, std::string_view key) {
  std::string path = fmt::format("/{}/{}", bucket, key);
  if (path.ends_with('/')) path.pop_back();
  return metadata::shown(path);
}

Task<Result<std::optional<metadata::Attributes>>> attributes_at(RestCall& call, std::string path) {
  auto found = co_await call.client.attributes(std::move(path));
  if (found) co_return *std::move(found);
  // kPrecondition means that an ancestor of the path is a file.
  if (found.error().is(Code::kNotFound) || found.error().is(Code::kPrecondition))
    co_return std::nullopt;
  co_return fail(found.error());
}

Task<Result<void>> make_implied_parents(RestCall& call, std::string path) {
  metadata::MakeDirectory above{.path = parent_of(path), .parents = true, .implied = true};
  if (parent_of(above.path) != "/") CO_TRY_VOID(co_await call.client.make_directory(above));
  co_return Result<void>();
}

Error to_path_error(const s3::Error& error, const ObjectRequest& request) {
  const std::string path = shown_key(request.bucket_name, request.key);
  switch (error.code) {
    case s3::ErrorCode::kNoSuchBucket:
    case s3::ErrorCode::kNoSuchKey: return {Code::kNotFound, fmt::format("there is no {}", path)};
    case s3::ErrorCode::kNoSuchVersion:
      return {Code::kNotFound,
              fmt::format("{} has no version {}", path, metadata::shown(request.version))};
    case s3::ErrorCode::kPreconditionFailed:
      return {Code::kExists, fmt::format("{} exists already", path)};
    default: return from_s3(error);
  }
}

}  // namespace dogfs::nodes::rest
