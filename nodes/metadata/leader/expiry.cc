#include "nodes/metadata/leader/expiry.h"

#include "core/base/mutation.h"
#include "core/namespace/rules/objects/unfinished_versions.h"

namespace dogfs::nodes {
namespace {

// How many sessions or uploads one page of a look covers.
constexpr size_t kPage = 256;

// The upload that an operation shows to be alive, if it is about one.
std::optional<metadata::FileHandle> upload_of(const metadata::Operation& operation) {
  return std::visit(
      [](const auto& op) -> std::optional<metadata::FileHandle> {
        if constexpr (requires { op.file.home; })
          return op.file;
        else
          return std::nullopt;
      },
      operation);
}

}  // namespace

// Planted bug M46: by the wall clock, which jumps.
Instant Expiry::now() const {
  if (MUTANT("M46")) return Instant(Duration(env_.wall_now().nanoseconds));
  return env_.now();
}

void Expiry::heard(const metadata::Command& command) {
  if (command.client) clients_[command.client] = now();
  if (const auto file = upload_of(command.operation)) uploads_[*file] = now();
  const auto* renewal = std::get_if<metadata::RenewClaims>(&command.operation);
  if (renewal == nullptr) return;
  const auto& known = group_.state().tables().uploads();
  for (const metadata::FileHandle claim : renewal->claims)
    if (const auto found = known.find(claim);
        found != known.end() && found->second.client == command.client)
      uploads_[claim] = now();
}

template <class Id>
MetadataGroup::Premise Expiry::still_silent(Term term, const std::map<Id, Instant>& signs, Id id) {
  return [this, term, &signs, id, heard = signs.at(id)] {
    const auto sign = signs.find(id);
    return group_.leads(term) && sign != signs.end() && sign->second == heard;
  };
}

// Mutant M524: a leader ends a lease whose signs of life go to another group since a split.
bool Expiry::judges(metadata::FileHandle upload) const {
  return group_.state().tables().owns(upload.file) || MUTANT("M524");
}

Task<> Expiry::turn(Term term) {
  co_await expire_sessions(term);
  if (in_term()) co_await expire_leases(term);
  if (in_term()) co_await end_lingering(term);
}

Task<> Expiry::expire_sessions(Term term) {
  std::map<ClientId, Instant> seen;
  for (ClientId after;;) {
    const auto page = group_.state().sessions(after, kPage);
    if (page.empty()) break;
    after = page.back().client;
    for (const auto& session : page) {
      // First seen after the election: its silence counts from now.
      const Instant heard = clients_.try_emplace(session.client, now()).first->second;
      if (now() - heard < options_.session_silence) {
        seen.emplace(session.client, heard);
        continue;
      }
      auto done = co_await group_.propose(metadata::ExpireSession{session.client, session.epoch},
                                          still_silent(term, clients_, session.client));
      if (!done) env_.log().debug("expire session {}: {}", session.client, done.error());
      if (!group_.leads(term)) co_return;  // another leader may have heard those that follow
    }
  }
  for (const auto& [client, heard] : clients_)  // heard while this looked
    if (auto found = seen.find(client); found != seen.end()) found->second = heard;
  clients_ = std::move(seen);
}

Task<> Expiry::expire_leases(Term term) {
  std::map<metadata::FileHandle, Instant> seen;
  for (metadata::FileHandle after;;) {
    const auto page = group_.state().uploads(after, kPage);
    if (page.empty()) break;
    after = page.back().file;
    for (const auto& upload : page) {
      if (!judges(upload.file)) continue;
      const Instant heard = uploads_.try_emplace(upload.file, now()).first->second;
      const bool is_claim = upload.kind == metadata::LeaseKind::kClaim;
      if (now() - heard < (is_claim ? options_.claim_silence : options_.lease_silence)) {
        seen.emplace(upload.file, heard);
        continue;
      }
      env_.log().info("the {} of file {} is silent, its {} ends", is_claim ? "mount" : "client",
                      upload.file.file, lease_kind_name(upload.kind));
      const auto is_due = [this, file = upload.file,
                           silent = still_silent(term, uploads_, upload.file)] {
        return silent() && judges(file);
      };
      auto done = co_await group_.propose(metadata::ExpireLease{upload.file, upload.epoch}, is_due);
      if (!done) env_.log().debug("expire lease: {}", done.error());
      if (!group_.leads(term)) co_return;
    }
  }
  for (const auto& [file, heard] : uploads_)
    if (auto found = seen.find(file); found != seen.end()) found->second = heard;
  uploads_ = std::move(seen);
}

// A file lingers for as long as a claim lasts, counted from when this leader first saw it.
Task<> Expiry::end_lingering(Term term) {
  std::map<metadata::FileHandle, Instant> seen;
  std::vector<metadata::FileHandle> due;
  for (const metadata::FileHandle file : metadata::files_awaiting_claims(group_.state().tables())) {
    const auto known = lingering_.find(file);
    const Instant since = known == lingering_.end() ? now() : known->second;
    const metadata::Tables& tables = group_.state().tables();
    const bool is_appended = tables.unfinished().contains(file) &&
                             tables.file(file)->posix.writer == metadata::kAppendWriter;
    const bool is_due =
        now() - since >= options_.claim_silence +
                             std::chrono::seconds(is_appended ? metadata::kAppendPauseSeconds : 0);
    // The entry skips a file that was appended to meanwhile, whose pause then begins again.
    seen.emplace_hint(seen.end(), file, is_due && is_appended ? now() : since);
    if (is_due) due.push_back(file);
  }
  lingering_ = std::move(seen);
  for (auto next = due.begin(); next != due.end() && group_.leads(term);) {
    const auto end = next + std::min<ptrdiff_t>(due.end() - next, limits::kLingeringPerEntry);
    auto done = co_await group_.propose(metadata::EndLingering{{next, end}},
                                        [this, term] { return group_.leads(term); });
    if (!done) env_.log().debug("end of lingering files: {}", done.error());
    next = end;
  }
}

}  // namespace dogfs::nodes
