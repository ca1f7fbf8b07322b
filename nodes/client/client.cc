#include "nodes/client/client.h"

#include <algorithm>
#include <map>

#include "core/base/backoff.h"
#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/namespace/api/path.h"
#include "core/proto/admin_messages.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/client/admin/import_steps.h"
#include "nodes/client/appender.h"
#include "nodes/client/byte_copy.h"
#include "nodes/client/copy_steps.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/client/lease/file_pin.h"
#include "nodes/client/open_file.h"
#include "nodes/client/put/pending_put.h"
#include "nodes/client/put/put_keys.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/client/read/file_reader.h"
#include "nodes/client/read/paced_reader.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/client/tree_steps.h"
#include "nodes/transport/clock/clock_calls.h"
#include "nodes/transport/members/lost_log.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/packer.h"
#include "nodes/transport/relay/former_leaders.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kStatusLimit = waits::kAnswer;
constexpr Duration kClosePause = 50ms;  // doubled each time
constexpr int kOpenAttemptsMax = 8;
constexpr size_t kAppendedPathsMax = 4096;

metadata::LocateQuery where_is(std::string path, std::optional<metadata::FileHandle> file,
                               ec::ByteRange range) {
  metadata::LocateQuery query{
      .path = {}, .file = {}, .offset = range.offset, .length = range.length};
  if (file) query.file = *file;
  (file ? query.opening.path : query.path) = std::move(path);
  return query;
}

bool votes(const proto::MetadataStatusReply& reply) {
  return std::ranges::any_of(reply.members, [&](const proto::MemberStatus& member) {
    return member.node == reply.node && member.store == reply.store && member.voter;
  });
}

Result<MetadataServerStatus> read_status(const Buffer& message) {
  proto::MetadataStatusReply reply;
  TRY_VOID(rpc::parse(message, reply));
  MetadataServerStatus status{.node = reply.node,
                              .role = reply.role,
                              .term = reply.term,
                              .leader = reply.leader ? reply.leader->node : NodeId(),
                              .commit = reply.commit,
                              .applied = reply.applied,
                              .last = reply.last,
                              .snapshot = reply.snapshot,
                              .cluster = reply.cluster,
                              .voter = votes(reply),
                              .lost_log = damage_of_lost_log(reply)};
  proto::FreeingReport freeing;
  for (const auto& server : reply.disks) {
    freeing.add(server.freeing);
    status.compacted_blocks += server.compacted.blocks;
    status.compacted_bytes += server.compacted.bytes;
    for (const auto& disk : server.disks)
      if (!disk.failure.empty())
        status.failed_disks.push_back({server.node, disk.name, disk.failure});
  }
  status.waiting_bytes = freeing.waiting_bytes;
  status.ordered_bytes = freeing.ordered_bytes;
  status.next_ordered_seconds = freeing.next_seconds;
  status.last_ordered_seconds = freeing.last_seconds;
  if (!reply.repair) return status;
  if (reply.repair->surveyed) status.blocks_to_repair = reply.repair->blocks;
  status.blocks_under_repair = reply.repair->under_way;
  status.blocks_repaired = reply.repair->repaired;
  return status;
}

Task<Result<Changed>> change(Session& session, metadata::Operation operation) {
  CO_TRY(done, co_await session.execute(std::move(operation)));
  co_return Changed{done.position};
}

Task<Result<std::shared_ptr<FilePlaces>>> places_of_get(ReadPath& reads, Session& session,
                                                        std::string path, GetOptions& options) {
  options.hold = options.hold && session.snapshot() == 0;
  if (options.location)
    co_return std::make_shared<FilePlaces>(reads, session, *std::move(options.location),
                                           UINT64_MAX);
  const PlacesName name =
      options.file ? location_cache_key(*options.file) : location_cache_key(path);
  reads.prefetch_likely_range(name, {options.offset, options.length}, options.trace);
  co_return co_await FilePlaces::open(
      reads, session, where_is(std::move(path), options.file, {options.offset, options.length}),
      name);
}

}  // namespace

struct Client::Parts {
  Parts(Env& e, ClientOptions o)
      : env(e),
        options(std::move(o)),
        rpc(env, {.cluster = options.cluster, .node = {}, .store = {}, .credentials = {}}),
        calls(env, rpc,
              {.servers = options.metadata,
               .refused_limit = options.refused_limit,
               .stale = options.stale,
               .members = std::make_shared<KnownMembers>(options.metadata, options.saved),
               .idle_max = options.idle_max}),
        reads({env, rpc, calls}, health, options),
        keys(env) {}

  Task<> run(Nursery& background);
  Task<Result<Changed>> change_whole(Session& session, metadata::Operation operation,
                                     std::vector<std::string> files);
  Task<> ask_status(MetadataServer& server);
  Task<> ask_all(Nursery& children, std::vector<MetadataServer>& servers);

  Env& env;
  const ClientOptions options;
  rpc::Client rpc;
  MetadataCalls calls;
  ServerHealth health;
  ReadPath reads;
  PutKeys keys;
  uint64_t copied_bytes = 0;
  std::map<metadata::FileHandle, std::string> appended_paths;  // for close_appends()
};

Client::Client(Env& env, ClientOptions options)
    : parts_(std::make_shared<Parts>(env, std::move(options))),
      session_(std::make_unique<Session>(parts_->env, parts_->calls,
                                         parts_->options.operation_limit, parts_->options.asker)),
      packer_(std::make_shared<Packer>(
          Packer::Parts{parts_->env, parts_->rpc, parts_->calls, parts_->health}, *session_)) {
  session_->set_snapshot(parts_->options.snapshot);
}

Client::Client(const Client& other, RequestSent sent)
    : parts_(other.parts_),
      session_(std::make_unique<Session>(*other.session_, std::move(sent))),
      packer_(other.packer_) {}

Client::~Client() = default;

std::unique_ptr<Client> Client::at_snapshot(metadata::SnapshotNumber snapshot) const {
  auto other = std::make_unique<Client>(*this, RequestSent());
  other->session_->set_snapshot(snapshot);
  return other;
}

metadata::SnapshotNumber Client::snapshot() const { return session_->snapshot(); }

Task<> Client::run() {
  return nursery(parts_->env, [this](Nursery& background) { return parts_->run(background); });
}

Task<> Client::Parts::run(Nursery& background) {
  struct Leave {
    ReadPath& reads;
    ~Leave() { reads.background = nullptr; }
  } const leave{reads};
  reads.background = &background;
  co_await calls.run();
}

ReadCounts Client::read_counts() const {
  ReadCounts counts = parts_->reads.counts;
  counts.shared_reads = parts_->reads.shards.shared();
  return counts;
}

size_t Client::groups() const { return parts_->calls.routes().groups().size(); }

GroupId Client::group_of(std::string path) const {
  return parts_->calls.routes().group_of(RouteKey{.path = std::move(path)});
}

const std::shared_ptr<KnownMembers>& Client::members() const { return parts_->calls.members(); }

LogIndex Client::last_position() const { return session_->last_position(); }

uint64_t Client::answers() const { return session_->answers(); }

uint64_t Client::copied_bytes() const {
  return parts_->copied_bytes + parts_->rpc.stats().copied_bytes;
}

std::unique_ptr<PendingPut> Client::begin_put(std::string path, ByteSource& source,
                                              StoreOptions options) {
  return std::make_unique<PendingPut>(put_parts(), std::move(path), source, std::move(options));
}

PutParts Client::put_parts() {
  Parts& p = *parts_;
  return {p.env,     p.rpc,          *session_, *packer_,          p.health,
          p.options, p.copied_bytes, p.keys,    p.reads.background};
}

ReadPath& Client::read_path() { return parts_->reads; }

Task<Result<Changed>> Client::make_symlink(metadata::CreateEntry link) {
  link.type = metadata::FileType::kSymlink;
  auto made = co_await session_->execute_for<metadata::InodeChanged>(link);
  if (made && made->value.obstacle == metadata::Obstacle::kNotEnabled) {
    auto enabled = co_await session_->execute(metadata::EnableMounts{});
    if (!enabled)
      co_return fail(Code::kUnavailable, enabled.error(), "no link was made: {}",
                     enabled.error().message);
    made = co_await session_->execute_for<metadata::InodeChanged>(std::move(link));
  }
  if (!made) co_return fail(std::move(made).error());
  if (made->value.obstacle == metadata::Obstacle::kNone) co_return Changed{made->position};
  const bool is_full = made->value.obstacle == metadata::Obstacle::kQuota;
  co_return fail(is_full ? Code::kNoSpace : Code::kPrecondition, "no link was made: {}",
                 made->value.detail);
}

Task<Result<GetResult>> Client::get(std::string path, ByteSink& sink, GetOptions options) {
  CO_TRY_VOID(metadata::parse_path(path));
  ReadPath& reads = parts_->reads;
  const bool located = options.location.has_value();
  for (int attempt = 1;; ++attempt) {
    CO_TRY(places, co_await places_of_get(reads, *session_, path, options));
    uint64_t delivered = 0;
    auto got = co_await read_plain_bytes(reads, places, sink, options, delivered);
    if (got || delivered > 0) co_return got;
    // As the question that was spared would have been answered by now.
    if (located && places->gone()) got.error().code = Code::kNotFound;
    // The sink has no byte of the old version yet, so it can get the version that the path has now.
    const bool starts_again = !located && !options.file && is_changed_meanwhile(got.error());
    if (!starts_again || attempt == kOpenAttemptsMax) co_return got;
  }
}

Task<Result<GetResult>> Client::get(std::string path, PacedSink& sink, GetOptions options) {
  CO_TRY_VOID(metadata::parse_path(path));
  const bool located = options.location.has_value();
  CO_TRY(places, co_await places_of_get(parts_->reads, *session_, std::move(path), options));
  if (places->unknown_end()) co_return fail(*places->unknown_end());
  PacedReader reader(parts_->reads, places, sink, options);
  auto got = co_await reader.read();
  if (!got && located && places->gone() && reader.delivered() == 0)
    got.error().code = Code::kNotFound;
  co_return got;
}

Task<Result<std::unique_ptr<OpenFile>>> Client::open(std::string path, OpenOptions options) {
  CO_TRY_VOID(metadata::parse_path(path));
  ReadPath& reads = parts_->reads;
  const auto query = where_is(std::move(path), options.file, {0, UINT64_MAX});
  for (int attempt = 1;; ++attempt) {
    CO_TRY(places, co_await FilePlaces::open(reads, *session_, query));
    if (places->unknown_end() && !options.accepts_unknown_end)
      co_return fail(*places->unknown_end());
    CO_TRY_VOID(encryption::check_customer_key(places->encryption(), options.customer_key));
    if (!options.hold || snapshot() != 0 || places->length() == places->head().size())
      co_return std::make_unique<OpenFile>(reads, std::move(places), nullptr, options.customer_key);
    auto hold = std::make_shared<FilePin>(reads.leases(*session_), places->hold_request());
    auto held = co_await hold->take(reads.options.operation_limit);
    // A hold keeps only sealed blocks.
    if (held && !places->unknown_end() && places->last_block_is_open())
      held = co_await close_tail(reads.calls, *session_,
                                 {.path = {}, .file = places->file(), .opening = places->opening()},
                                 reads.options.operation_limit);
    if (held) {
      auto closed = std::make_shared<Event>(reads.env);
      reads.in_background(FilePin::keep_until(std::move(hold), closed));
      co_return std::make_unique<OpenFile>(reads, std::move(places), std::move(closed),
                                           options.customer_key);
    }
    co_await hold->release();
    if (!held.error().is(Code::kNotFound)) co_return fail(std::move(held).error());
    if (attempt == kOpenAttemptsMax)
      co_return fail(Code::kUnavailable, "the file is replaced faster than it opens; try again");
  }
}

Task<Result<std::unique_ptr<Appender>>> Client::open_append(std::string path,
                                                            AppendOptions options) {
  CO_TRY_VOID(metadata::parse_path(path));
  Parts& p = *parts_;
  auto appender =
      std::make_unique<Appender>(Appender::Parts{.env = p.env,
                                                 .rpc = p.rpc,
                                                 .calls = p.calls,
                                                 .session = *session_,
                                                 .open_limit = p.options.operation_limit,
                                                 .record_limit = p.options.append_limit,
                                                 .health = p.health},
                                 path, std::move(options));
  CO_TRY_VOID(co_await appender->open());
  if (p.appended_paths.size() >= kAppendedPathsMax)
    p.appended_paths.erase(p.appended_paths.begin());
  p.appended_paths[appender->file()] = std::move(path);
  co_return std::move(appender);
}

Task<Result<metadata::Attributes>> Client::attributes(std::string path) {
  CO_TRY(found,
         co_await session_->query_for<metadata::Attributes>(metadata::StatQuery{std::move(path)}));
  co_return std::move(found.value);
}

Task<Result<StatResult>> Client::stat(std::string path) {
  CO_TRY(found, co_await session_->query_for<metadata::Attributes>(metadata::StatQuery{path}));
  if (!found.value.appending) co_return StatResult{std::move(found.value), found.position};
  // Its end is for the last block's primary to say.
  Parts& p = *parts_;
  CO_TRY(located, co_await locate_with_tail(
                      {p.env, p.rpc, p.calls}, *session_,
                      {.path = std::move(path), .file = {}, .offset = UINT64_MAX, .length = 0},
                      p.options.operation_limit));
  found.value.length = located.second.length;
  co_return StatResult{std::move(found.value), located.first};
}

Task<Result<ListResult>> Client::list(std::string path, std::string after, size_t count) {
  const auto limit = static_cast<uint32_t>(std::min(count, limits::kListPageMax));
  co_return co_await list(metadata::ListQuery{std::move(path), std::move(after), limit});
}

Task<Result<ListResult>> Client::list(metadata::ListQuery query) {
  CO_TRY(found, co_await session_->query_for<metadata::Listing>(std::move(query)));
  co_return ListResult{std::move(found.value), found.position};
}

Task<Result<Changed>> Client::make_directory(std::string path, bool parents,
                                             std::optional<placement::Policy> policy) {
  return make_directory(metadata::MakeDirectory{std::move(path), parents, policy});
}

Task<Result<Changed>> Client::make_directory(metadata::MakeDirectory operation) {
  return change(*session_, std::move(operation));
}

Task<Result<Changed>> Client::rename(std::string from, std::string to, bool no_replace) {
  CO_TRY(moved, co_await rename(metadata::Rename{from, to, no_replace}));
  Client questions(*this, {});  // last_position() stays that of the change
  moved.warning = co_await warning_of_move(questions, std::move(from), std::move(to));
  co_return std::move(moved);
}

Task<Result<Changed>> Client::rename(metadata::Rename operation) {
  auto moved = co_await parts_->change_whole(*session_, operation, {operation.from});
  const bool fit = metadata::parse_path(operation.from) && metadata::parse_path(operation.to);
  if (moved || !moved.error().is(Code::kTooLarge) || !fit) co_return moved;
  co_return co_await move_file_by_file(parts_->env, *this, std::move(operation), moved.error());
}

Task<Result<Changed>> Client::remove(std::string path, bool recursive, bool forever) {
  return remove(metadata::Remove{std::move(path), recursive, forever});
}

Task<Result<Changed>> Client::remove(metadata::Remove operation) {
  auto removed = co_await change(*session_, operation);
  const bool tree = operation.recursive && metadata::parse_path(operation.path);
  if (removed || !removed.error().is(Code::kTooLarge) || !tree) co_return removed;
  co_return co_await remove_file_by_file(parts_->env, *this, std::move(operation.path));
}

Task<Result<Changed>> Client::set_strategy(placement::StrategyKind strategy) {
  return change(*session_, metadata::SetStrategy{strategy});
}

Task<Result<Changed>> Client::set_stand_ins(bool allowed) {
  return change(*session_, metadata::SetStandIns{allowed});
}

Task<Result<Changed>> Client::set_inline_bytes(uint32_t bytes) {
  return change(*session_, metadata::SetInlineBytes{bytes});
}

Task<Result<Changed>> Client::set_trash(uint64_t seconds) {
  return change(*session_, metadata::SetTrash{seconds});
}

Task<Result<Changed>> Client::set_attributes(metadata::SetAttributes changes) {
  return change(*session_, std::move(changes));
}

Task<Result<Changed>> Client::copy(std::string from, std::string to, bool overwrite) {
  using metadata::PublishCondition;
  const auto condition = overwrite ? PublishCondition::kOverwrite : PublishCondition::kIfAbsent;
  return copy(metadata::Copy{
      .from = std::move(from), .to = std::move(to), .condition = condition, .version = {}});
}

Task<Result<Changed>> Client::copy(metadata::Copy operation) {
  auto shared = co_await parts_->change_whole(*session_, operation, {operation.from});
  if (shared || !shared.error().is(ErrorReason::kWeakerBlocks)) co_return shared;
  co_return co_await copy_bytes(*this, std::move(operation));
}

Task<Result<Changed>> Client::truncate(std::string path, uint64_t length) {
  return parts_->change_whole(*session_, metadata::Truncate{path, length}, {path});
}

Task<Result<Changed>> Client::concatenate(std::string path, std::vector<std::string> sources,
                                          std::optional<uint64_t> at) {
  std::vector<std::string> files = sources;
  files.push_back(path);
  return parts_->change_whole(
      *session_, metadata::Concatenate{std::move(path), std::move(sources), at}, std::move(files));
}

Task<Result<Changed>> Client::set_layout(std::string path, metadata::Layout layout, bool inherit) {
  return set_layout(metadata::SetLayout{std::move(path), std::move(layout), inherit});
}

Task<Result<Changed>> Client::set_layout(metadata::SetLayout operation) {
  return change(*session_, std::move(operation));
}

Task<Result<metadata::KeyRingFound>> Client::key_ring() {
  CO_TRY(found, co_await session_->query_for<metadata::KeyRingFound>(metadata::KeyRingQuery{}));
  co_return std::move(found.value);
}

Task<Result<void>> Client::check_key(std::string name) {
  CO_TRY_VOID(co_await parts_->keys.make(*session_, {.key_name = std::move(name)}));
  co_return Result<void>();
}

Task<Result<Changed>> Client::create_key(std::string name) {
  return change_key_ring(*session_, RingChange::kCreate, std::move(name));
}

Task<Result<Changed>> Client::rotate_key(std::string name) {
  return change_key_ring(*session_, RingChange::kRotate, std::move(name));
}

Task<Result<Changed>> Client::rewrap_keys() {
  return change_key_ring(*session_, RingChange::kRewrap, {});
}

Task<Result<Changed>> Client::replace_key_ring(metadata::ChangeKeyRing ring) {
  return change(*session_, std::move(ring));
}

Task<Result<Changed>> Client::set_quota(std::string path, metadata::Quota quota) {
  return change(*session_, metadata::SetQuota{std::move(path), quota});
}

Task<Result<UseResult>> Client::use(std::string path) {
  if (snapshot() != 0) co_return co_await usage_by_tree_walk(*this, std::move(path));
  CO_TRY(found,
         co_await session_->query_for<metadata::DirectoryUse>(metadata::UseQuery{std::move(path)}));
  co_return UseResult{std::move(found.value), found.position};
}

Task<Result<metadata::FileLocation>> Client::locate(metadata::FileHandle file, uint64_t offset) {
  const metadata::LocateQuery query{
      .file = file, .offset = offset, .reading = metadata::Reading::kPlain, .knows_pieces = true};
  CO_TRY(found, co_await session_->query_for<metadata::FileLocation>(query));
  co_return std::move(found.value);
}

Task<Result<FileShards>> Client::shards(std::string path, KnownShards& known) {
  return find_shards(parts_->env, parts_->rpc, *session_, std::move(path), {}, known);
}

Task<Result<FileShards>> Client::shards(metadata::FileHandle file, KnownShards& known) {
  return find_shards(parts_->env, parts_->rpc, *session_, {}, file, known);
}

Task<Result<metadata::ObjectChanged>> Client::change_objects(metadata::Operation operation) {
  CO_TRY(done, co_await execute_in_steps(parts_->reads.leases(*session_), *session_,
                                         std::move(operation), parts_->options.copy_step_blocks));
  if (auto* changed = std::get_if<metadata::ObjectChanged>(&done.value))
    co_return std::move(*changed);
  co_return fail(Code::kUnknown, "the metadata server answered another question");
}

Task<Result<metadata::Answer>> Client::answer_with_tails(metadata::Query query) {
  Parts& p = *parts_;
  return query_with_tails({p.env, p.rpc, p.calls}, *session_, std::move(query),
                          p.options.operation_limit);
}

Task<Result<void>> Client::close_appends(metadata::FileHandle file) {
  Parts& p = *parts_;
  const auto known = p.appended_paths.find(file);
  return close_tail({p.env, p.rpc, p.calls}, *session_,
                    where_is(known == p.appended_paths.end() ? "" : known->second, file, {0, 0}),
                    p.options.operation_limit);
}

Task<Result<ExportResult>> Client::export_namespace(RowSink& sink) {
  return export_namespace(sink, "");
}

Task<Result<ExportResult>> Client::export_namespace(RowSink& sink, std::string snapshot) {
  Parts& p = *parts_;
  ExportResult result;
  proto::ExportQuestion question{.position = {}, .snapshot = std::move(snapshot)};
  std::optional<Address> holder;
  for (bool more = true; more;) {
    HeldStateRequest request{.method = rpc::Method::kMetadataExport,
                             .message = Buffer::take(proto::encode_export(question)),
                             .limit = p.options.operation_limit,
                             .servers = p.calls.members()->all()};
    auto answer = co_await ask_leader_or_former(p.calls, std::move(request), holder);
    if (!answer && answer.error().is(Code::kNotFound))
      co_return fail(answer.error().as(Code::kUnavailable));
    if (!answer) co_return fail(without_doubt(std::move(answer).error()));
    CO_TRY(part, proto::decode_export_part(answer->text()));
    more = part.more;
    question = {.id = part.id, .position = std::move(part.position)};
    result.rows += part.rows.size();
    CO_TRY_VOID(co_await sink.take(part.settings, std::move(part.rows)));
  }
  co_return result;
}

Task<Result<Changed>> Client::begin_import(metadata::BeginImport settings) {
  return change(*session_, std::move(settings));
}

Task<Result<Changed>> Client::import_rows(std::vector<metadata::ImportedRow> rows) {
  return change(*session_, metadata::ImportRows{std::move(rows)});
}

Task<Result<Changed>> Client::finish_import(uint64_t rows) {
  for (;;) {  // each entry checks a part: all of it at once would hold up the servers
    CO_TRY(done, co_await session_->execute(metadata::FinishImport{rows}));
    const auto* step = std::get_if<metadata::StepTaken>(&done.value);
    if (step == nullptr || !step->more) co_return Changed{done.position};
  }
}

Task<Result<void>> Client::import_into_groups(std::vector<metadata::Operation> steps) {
  return send_import_steps(parts_->env, *session_, std::move(steps));
}

Task<Result<ClusterTime>> Client::cluster_time() {
  const auto answer = co_await parts_->calls.ask(rpc::Method::kClusterTime, Buffer(),
                                                 parts_->options.operation_limit);
  if (answer) co_return decode_cluster_time(answer->body.text());
  co_return fail(without_doubt(answer.error()));
}

Task<Result<ClusterTime>> Client::accept_time() {
  CO_TRY(status, co_await cluster_status());
  std::optional<Error> failure;
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != placement::NodeKind::kMetadata || node.state == placement::NodeState::kGone)
      continue;
    CO_TRY(address, Address::parse(node.address));
    const auto done = co_await parts_->rpc.call(address, rpc::Method::kAcceptTime, Buffer(), 5s);
    if (!done) failure = done.error().in(node.name);
  }
  if (failure) co_return fail(*std::move(failure));
  co_return co_await cluster_time();
}

Task<Result<ClusterStatus>> Client::cluster_status() {
  CO_TRY(status, co_await session_->query_for<metadata::ClusterStatus>(metadata::StatusQuery{}));
  CO_TRY(changes,
         co_await session_->query_for<placement::MapChanges>(metadata::MapQuery{MapVersion()}));
  ClusterStatus out{.settings = status.value.settings,
                    .counters = status.value.counters,
                    .file_bytes = status.value.file_bytes,
                    .map = {},
                    .position = status.position,
                    .groups = parts_->calls.routes().groups()};
  out.space = status.value.space;
  out.initial_policy = status.value.initial_policy;
  out.map.merge(std::move(changes.value));
  co_return out;
}

// A change of files whose lengths must be fixed. The open blocks of those that were appended to are
// ended for it. Whoever goes on appending may open the next one sooner, and then it is tried again.
Task<Result<Changed>> Client::Parts::change_whole(Session& session, metadata::Operation operation,
                                                  std::vector<std::string> files) {
  const Instant deadline = env.now() + options.operation_limit;
  Session questions(session, {});  // last_position() stays that of the change
  Backoff backoff(kClosePause, options.operation_limit);
  for (Duration pause{};; pause = backoff.next()) {
    const uint64_t answers = session.answers();
    const auto done = co_await execute_in_steps(reads.leases(session), session, operation,
                                                options.copy_step_blocks);
    if (done) co_return Changed{done->position};
    Result<Changed> changed = fail(done.error());
    const bool refused = is_transient_refusal(changed.error()) && session.answers() != answers;
    if (!refused || env.now() + pause >= deadline) co_return changed;
    co_await env.sleep(pause);
    for (const std::string& file : files) {
      auto closed =
          co_await close_tail({env, rpc, calls}, questions, {.path = file}, deadline - env.now());
      // The next attempt says that a file is missing.
      if (closed || closed.error().is(Code::kNotFound) || closed.error().is(Code::kPrecondition))
        continue;
      if (closed.error().is(Code::kUnavailable) || closed.error().is(Code::kCorrupt))
        co_return fail(closed.error().in(file));
      co_return changed;
    }
  }
}

Task<> Client::Parts::ask_status(MetadataServer& server) {
  auto reply = co_await calls.ways().read({.to = server.address,
                                           .method = rpc::Method::kMetadataStatus,
                                           .message = {},
                                           .limit = kStatusLimit});
  if (reply)
    server.status = read_status(reply->message);
  else if (reply.error().is(Code::kUnsupported) || reply.error().is(Code::kDenied))
    server.status = fail(reply.error());  // a server of another kind does not know the question
  else
    server.status = fail(reply.error().as(Code::kUnavailable));
}

Task<> Client::Parts::ask_all(Nursery& children, std::vector<MetadataServer>& servers) {
  for (MetadataServer& server : servers) children.spawn(ask_status(server));
  co_await children.join();
}

Task<std::vector<MetadataServer>> Client::metadata_status() {
  std::vector<MetadataServer> servers;
  (void)co_await parts_->calls.choose_cluster(kStatusLimit);  // those of another one refuse
  for (const Address& address : parts_->options.metadata)
    servers.push_back({address, fail(Code::kUnavailable, "it was not asked")});
  co_await nursery(parts_->env,
                   [&](Nursery& children) { return parts_->ask_all(children, servers); });
  if (std::ranges::any_of(servers, [](const auto& server) { return server.status.has_value(); }))
    co_return servers;
  std::vector<MetadataServer> learned;
  for (const Address& address : members()->all())
    if (std::ranges::count(parts_->options.metadata, address) == 0)
      learned.push_back({address, fail(Code::kUnavailable, "it was not asked")});
  co_await nursery(parts_->env,
                   [&](Nursery& children) { return parts_->ask_all(children, learned); });
  std::ranges::move(learned, std::back_inserter(servers));
  co_return servers;
}

}  // namespace dogfs::nodes
