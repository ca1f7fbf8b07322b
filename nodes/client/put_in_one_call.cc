// Client::put() and Client::rewrite(): PutOptions and its callbacks on top of a PendingPut.
#include "nodes/client/client.h"
#include "nodes/client/put/pending_put.h"

namespace dogfs::nodes {
namespace {

PutTarget put_target_of(const PutOptions& options, bool in_place) {
  PutTarget target{.overwrite = options.overwrite,
                   .version = options.version,
                   .keep = options.keep,
                   .in_place = in_place};
  if (options.object) target.object = options.object();
  return target;
}

Publication publication_of(const PutOptions& options, bool in_place) {
  Publication publication{.attributes = options.attributes, .modified = options.modified};
  if (options.complete) options.complete(publication.attributes);
  publication.target = put_target_of(options, in_place);
  return publication;
}

Task<Result<PutResult>> put_in_one_call(Client& client, std::string path, ByteSource& source,
                                        PutOptions options, bool in_place) {
  const auto put = client.begin_put(std::move(path), source, store_options_of(options));
  for (;;) {
    CO_TRY(outcome, co_await put->store(put_target_of(options, in_place)));
    if (outcome == metadata::ObjectOutcome::kDone) {
      CO_TRY(published, co_await put->publish(publication_of(options, in_place)));
      outcome = published.object.outcome;
      if (outcome == metadata::ObjectOutcome::kDone) co_return published;
    }
    Result<void> again = fail(Code::kPrecondition, "the object was refused");
    if (options.refused) again = co_await options.refused(outcome);
    if (again) continue;
    co_await put->abandon();
    co_return fail(std::move(again).error());
  }
}

}  // namespace

Task<Result<PutResult>> Client::put(std::string path, ByteSource& source, PutOptions options) {
  return put_in_one_call(*this, std::move(path), source, std::move(options), false);
}

Task<Result<PutResult>> Client::rewrite(std::string path, ByteSource& source, PutOptions options) {
  return put_in_one_call(*this, std::move(path), source, std::move(options), true);
}

}  // namespace dogfs::nodes
