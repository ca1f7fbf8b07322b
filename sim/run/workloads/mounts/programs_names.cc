// The test programs that create, link, rename and remove names.

#include <cerrno>
#include <utility>

#include "sim/run/workloads/mounts/programs.h"

namespace dogfs::sim::posix {
namespace {

NamedInode named_inode(const mount::Stat& stat) {
  const bool is_symlink = stat.type == metadata::FileType::kSymlink;
  return {stat.inode, stat.is_directory ? 'd' : is_symlink ? 'l' : '-'};
}

// Uses only three names, so that calls conflict.
std::string generate_name(Random& random) { return {static_cast<char>('a' + random.below(3))}; }

template <class T>
int error_of(const mount::ErrnoResult<T>& outcome) {
  return outcome ? 0 : outcome.error();
}

}  // namespace

NameCall& Programs::begin_call(NameTestDirectory* room, NameCall call) {
  call.mount = traits_.mount;
  call.began = record_.now();
  return room->model.begin(std::move(call));
}

mount::ErrnoResult<> Programs::end_call(NameCall& call, int error) {
  call.ended = record_.now();
  call.error = error;
  env_.log().debug("{}", describe(call));
  if (error == EIO || error == ENOSPC) return std::unexpected(error);
  if (error == 0 && call.changes())
    count(call.verb == NameVerb::kLink ? "mount_links" : "mount_names_changed");
  return {};
}

SystemCall<Programs::Directory> Programs::enter(NameTestDirectory* room) {
  CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), room->bucket));
  auto top = co_await kernel_.look_up(bucket, room->name);
  if (error_of(top) == ENOENT)
    top = co_await kernel_.make(bucket, room->name, {.is_directory = true, .mode = 0777});
  if (error_of(top) == EEXIST) top = co_await kernel_.look_up(bucket, room->name);
  CO_TRY_VOID(top);
  co_return Directory{*top};
}

SystemCall<Node> Programs::look_up(NameTestDirectory* room, Directory directory, std::string name) {
  NameCall& call = begin_call(room, {.directory = directory.number, .name = name});
  if (kernel_.has_cached(directory.node, name)) call.began = cached_since();
  const auto found = co_await kernel_.look_up(directory.node, std::move(name));
  if (found) call.inode = named_inode((*found)->stat);
  CO_TRY_VOID(end_call(call, error_of(found)));
  const auto target = room->targets.find(call.inode.number);
  if (target == room->targets.end()) co_return found.value_or(nullptr);
  const auto read = co_await kernel_.file_system().read_link((*found)->number);
  if (read && *read != target->second)
    record_.violations.add(Oracle::kPosixModel, "a symbolic link in {} leads to {}, not to {}",
                           room->path(), *read, target->second);
  co_return *found;
}

SystemCall<Programs::Directory> Programs::walk(NameTestDirectory* room, Directory from) {
  while (random_.chance(1, 2)) {
    CO_TRY(next, co_await look_up(room, from, generate_name(random_)));
    if (!next || !next->stat.is_directory) break;
    from = {next, next->stat.inode};
  }
  co_return from;
}

SystemCall<> Programs::use_names() {
  NameTestDirectory* room = &record_.current_name_directory();
  CO_TRY(top, co_await enter(room));
  for (uint64_t calls = random_.between(3, 12); calls > 0; --calls)
    CO_TRY_VOID(co_await use_name(room, top));
  co_return mount::ErrnoResult<>();
}

// Performs a random call on a name, after a pause in which others may move or remove its directory.
SystemCall<> Programs::use_name(NameTestDirectory* room, Directory top) {
  CO_TRY(here, co_await walk(room, top));
  co_await sleep_randomly(100ms);
  const std::string name = generate_name(random_);
  const uint64_t act = random_.below(12);
  if (act < 4) co_return co_await make_name(room, here, name);
  if (act == 4) co_return co_await list(room, here, false);
  CO_TRY(node, co_await look_up(room, here, name));
  if (!node) co_return mount::ErrnoResult<>();
  const bool is_directory = node->stat.is_directory;
  NameCall asked{.directory = here.number, .name = name, .inode = named_inode(node->stat)};
  if (act < 7) {
    asked.verb = is_directory ? NameVerb::kRemoveDirectory : NameVerb::kUnlink;
    NameCall& call = begin_call(room, std::move(asked));
    co_return end_call(call, error_of(co_await kernel_.remove(here.node, name, is_directory)));
  }
  CO_TRY(there, co_await walk(room, top));
  asked.to_directory = there.number;
  asked.to_name = generate_name(random_);
  asked.verb = act < 9 && !is_directory ? NameVerb::kLink : NameVerb::kRename;
  asked.no_replace = random_.chance(1, 4);
  // Linux handles an identical source and target itself, without asking the mount.
  if (here.number == there.number && name == asked.to_name) co_return mount::ErrnoResult<>();
  NameCall& call = begin_call(room, std::move(asked));
  if (call.verb == NameVerb::kLink)
    co_return end_call(call, error_of(co_await kernel_.link(node, there.node, call.to_name)));
  co_return end_call(call, error_of(co_await kernel_.rename(here.node, name, there.node,
                                                            call.to_name, call.no_replace)));
}

SystemCall<Node> Programs::create_file(Node directory, std::string name) {
  CO_TRY(file,
         co_await kernel_.open(directory, std::move(name), {traits_.process, kCreatesNew, true}));
  CO_TRY_VOID(co_await kernel_.close(file));
  co_return file.node;
}

SystemCall<> Programs::make_name(NameTestDirectory* room, Directory directory, std::string name) {
  const char kind = "-ddl"[random_.below(4)];
  mount::NewInode inode{.is_directory = kind == 'd', .mode = 0777};
  if (kind == 'l') {
    inode.type = metadata::FileType::kSymlink;
    inode.target = fmt::format("../target-{}", record_.next_number());
  }
  NameCall& call = begin_call(
      room,
      {.verb = NameVerb::kMake, .directory = directory.number, .name = name, .inode = {0, kind}});
  const auto made = co_await (kind == '-' ? create_file(directory.node, name)
                                          : kernel_.make(directory.node, name, inode));
  if (made) call.inode.number = (*made)->stat.inode;
  if (made && kind == 'l') room->targets[call.inode.number] = inode.target;
  co_return end_call(call, error_of(made));
}

SystemCall<> Programs::list(NameTestDirectory* room, Directory directory, bool descends) {
  NameCall& call = begin_call(room, {.verb = NameVerb::kList, .directory = directory.number});
  const auto listed = co_await kernel_.list(directory.node);
  if (listed)
    for (const auto& [name, stat] : *listed) call.listed.emplace(name, named_inode(stat));
  CO_TRY_VOID(end_call(call, error_of(listed)));
  if (!descends) co_return mount::ErrnoResult<>();
  for (const auto& [name, inode] : call.listed) {
    CO_TRY(node, co_await look_up(room, directory, name));
    if (node && inode.kind == 'd') CO_TRY_VOID(co_await list(room, {node, inode.number}, true));
  }
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::audit_name_directory(NameTestDirectory* room) {
  CO_TRY(top, co_await enter(room));
  co_return co_await list(room, top, true);
}

}  // namespace dogfs::sim::posix
