"""DogFileSystem: DogFS for fsspec, and so for pandas, pyarrow, DuckDB and Dask."""

import collections
import contextlib
import datetime
import errno
import functools
import glob
import itertools
import os
import posixpath
import re
import warnings
import weakref
from collections.abc import Container, Iterable, Iterator
from typing import Any, TypeAlias, cast

from fsspec import AbstractFileSystem
from fsspec.callbacks import DEFAULT_CALLBACK
from fsspec.core import get_compression
from fsspec.implementations.local import LocalFileSystem, make_path_posix
from fsspec.utils import other_paths

from dogfs import _fsspec_options, _fsspec_urls, _isolation, _links
from dogfs._fsspec_files import DogFile
from dogfs._fsspec_transactions import DogTransaction, current_block, open_blocks
from dogfs._fsspec_writers import CompressingWriter, DeferredAppender, DogTextWriter, DogWriter
from dogfs._native import Bytes
from dogfs._unwinding import failure_of_wrapper, warn
from dogfs.client import Client, Entry, Path, Range, WriteOptions
from dogfs.files import RawReader

Details: TypeAlias = dict[str, Any]

# A hold costs log entries, which would be most of the work for a small file. Without a hold, reads
# are still of one version, but fail once the blocks of a replaced file are deleted.
_HELD_FROM_BYTES = 64 << 20
# fsspec and pandas give these options to any file system.
_IGNORED_OPTIONS = {"use_listings_cache", "listings_expiry_time", "max_paths", "asynchronous",
                    "auto_mkdir", "anon"}
# The cluster's own records, as in tools/dogfs/transfer/reserved_names.h.
_BOOKKEEPING = re.compile(
    r"/\.(trash|users|users-disabled|packs)|.*/%s3-(?!own\Z|key[:+])[^/]*", re.DOTALL)
_VARIABLES = ("DOGFS_CLUSTER", "DOGFS_ACCESS_KEY", "DOGFS_SECRET_KEY", "DOGFS_PROFILE",
              "DOGFS_FINGERPRINT")

# fsspec keeps an instance for each thread, and each client has threads and connections of its own.
_CLIENTS: weakref.WeakValueDictionary[object, Client] = weakref.WeakValueDictionary()


class _Variables:
    """An attribute with the present values of the variables that choose cluster and key."""

    def __get__(self, *_: object) -> tuple[object, ...]:
        return _isolation.is_active(), *map(os.environ.get, _VARIABLES)


def _absolute(path: str) -> str:
    return "/" + path.lstrip("/")


def _details(path: str, entry: Entry, target: Entry | None) -> Details:
    """`target` is the entry itself, its link's target, or None for an unfollowed link."""
    kind = "other" if not target or target.is_special else "directory" if target.is_dir else "file"
    shown = target or entry
    details = {"name": path, "type": kind, "size": target.size if target else 0,
               "mtime": shown.modified_ns / 1e9, "version": shown.version,
               "islink": entry.link_target is not None}
    return details | {"destination": entry.link_target} if details["islink"] else details


def _raise_unless_missing(error: OSError) -> None:
    if not isinstance(error, FileNotFoundError):
        raise error


def _as_range(path: str, wanted: slice) -> Range | None:
    """None if the length of the slice depends on the size of the file."""
    start, end = wanted.start or 0, wanted.stop
    if end is None:
        return Range(path, start)
    return Range(path, start, max(0, end - start)) if min(start, end) >= 0 else None


def _is_literal(fs: Any, path: object) -> bool:
    """A path that exists counts as itself, even if it looks like a pattern."""
    if not isinstance(path, str) or not glob.has_magic(path):
        return False
    try:
        return bool(fs.lexists(path))
    except PermissionError:
        return False


def _listed_sources(origin: Any, names: list[Any], recursive: bool,
                    maxdepth: int | None) -> list[str]:
    """Expands a list. A missing path stays in the result, so that its transfer reports it."""
    found: set[str] = set()
    for name in map(origin._strip_protocol, names):
        if glob.has_magic(name) and not _is_literal(origin, name):
            with contextlib.suppress(FileNotFoundError):
                found.update(origin.expand_path(name, recursive, maxdepth))
        else:
            found.add(name)
            if recursive:
                found.update(origin.find(name, maxdepth=maxdepth, withdirs=True))
    if not found:
        raise FileNotFoundError(errno.ENOENT, "no file matches", names)
    return sorted(found)


def _pairs(origin: Any, source: Any, destination: Any, target: Any, recursive: bool,
           maxdepth: int | None) -> tuple[Any, Any]:
    """The arguments of a copy. For a literal source they are lists, which fsspec never expands."""
    source, target = (os.fspath(each) if isinstance(each, os.PathLike) else each
                      for each in (source, target))
    if isinstance(source, list) and isinstance(target, list) and len(source) != len(target):
        raise ValueError(f"the lists of sources and targets have the lengths {len(source)} and "
                         f"{len(target)}; give one target for each source")
    if isinstance(source, list) and isinstance(target, str):
        sources = _listed_sources(origin, source, recursive, maxdepth)
        return sources, other_paths(sources, destination._strip_protocol(target), flatten=True)
    if not isinstance(target, str) or not _is_literal(origin, source):
        return source, target
    top = origin._strip_protocol(source)
    sources = origin.find(top, maxdepth=maxdepth, withdirs=True) if recursive else [top]
    into = not source.endswith("/") and (target.endswith("/") or destination.isdir(target))
    targets = other_paths(sources, destination._strip_protocol(target), exists=into)
    if recursive and maxdepth is None:
        return sources, targets
    files = [pair for pair in zip(sources, targets, strict=True) if not origin.isdir(pair[0])]
    return [each for each, _ in files], [each for _, each in files]


class DogFileSystem(AbstractFileSystem):  # type: ignore[misc]
    """The files of a cluster: dogfs://photos/dog.jpg is /photos/dog.jpg.

    dogfs://host:7000/photos/dog.jpg is the same path on the cluster of that metadata server.

    The first options are those of dogfs.Client, or `client` is a client to use. `policy`, `key` and
    `customer_key` apply to every file, unless a call names others. Nothing is cached. Results spell
    a path as it was given, with or without its first slash, since pyarrow compares the two.
    With `snapshot`, the file system is read-only, and shows the snapshots of that name.
    """

    protocol = "dogfs"
    transaction_type = DogTransaction
    _variables = _Variables()
    _extra_tokenize_attributes = ("_variables",)

    def __init__(self, cluster: Path | None = None, *, access_key: str | None = None,
                 secret_key: str | None = None, profile: Path | None = None, timeout: float = 10,
                 client: Client | None = None, policy: str | None = None, key: str | None = None,
                 customer_key: bytes | str | None = None, snapshot: str | None = None,
                 **others: Any) -> None:
        if unknown := others.keys() - _IGNORED_OPTIONS:
            raise TypeError(f"DogFS has no storage option {min(unknown)!r}; the options are: "
                            "cluster, access_key, secret_key, profile, timeout, client, policy, "
                            "key, customer_key, snapshot")
        if client is not None and (cluster or access_key or secret_key or profile):
            raise TypeError("give either a client, or a cluster and a key, not both")
        super().__init__()
        self._client_options: dict[str, Any] = {
            "cluster": cluster, "access_key": access_key, "secret_key": secret_key,
            "profile": profile, "timeout": timeout}
        self._variables_of_client = None if client else self._variables
        self._client = client or self._shared_client()
        self._snapshot = snapshot
        self._cluster = os.fspath(cluster or "")
        if client is None:
            address = self._cluster or os.environ.get("DOGFS_CLUSTER", "")
        else:
            address = str((client._options or {}).get("cluster"))
        # fsspec calls this method on the class and on instances. Only an instance has a cluster.
        self.__dict__["_strip_protocol"] = functools.partial(_fsspec_urls.path_on, address)
        if isinstance(customer_key, str):
            if not re.fullmatch("[0-9a-fA-F]{64}", customer_key):
                raise ValueError("a customer key is 32 bytes, or 64 hexadecimal digits")
            customer_key = bytes.fromhex(customer_key)
        self._defaults: dict[str, Any] = {"parents": True, "policy": policy, "key": key,
                                          "customer_key": customer_key}

    def _shared_client(self) -> Client:
        name = (*self._client_options.values(), self._variables)
        client = _CLIENTS.get(name)
        if client is None or client.closed:
            client = _CLIENTS[name] = Client(**self._client_options)
        return client

    @property
    def client(self) -> Client:
        """fsspec caches file systems, so a closed client is replaced, unless the caller gave it."""
        if self._client.closed and self._variables_of_client == self._variables:
            self._client = self._shared_client()
        return self._client if self._snapshot is None else self._client.at_snapshot(self._snapshot)

    @client.setter
    def client(self, client: Client) -> None:
        self._client, self._variables_of_client = client, None

    @property
    def transaction(self) -> DogTransaction:
        return self.transaction_type(self)

    def start_transaction(self) -> DogTransaction:
        (transaction := self.transaction).start()
        return transaction

    @property
    def _intrans(self) -> bool:
        return bool(open_blocks(self))

    @_intrans.setter
    def _intrans(self, _: bool) -> None:
        """fsspec sets this flag for all threads, so its value is ignored."""

    def __reduce__(self) -> Any:
        if _isolation.is_active():
            raise TypeError("the file system of a simulated test cannot leave its process")
        return super().__reduce__()

    @classmethod
    def _strip_protocol(cls, path: Any) -> Any:
        if isinstance(path, list):
            return [cls._strip_protocol(each) for each in path]
        return _fsspec_urls.path_of(path)

    @staticmethod
    def _get_kwargs_from_urls(path: str) -> dict[str, str]:
        servers, _ = _fsspec_urls.split(path)
        return {} if servers is None else {"cluster": servers}

    def unstrip_protocol(self, name: str) -> str:
        return _fsspec_urls.url_of(self._cluster, name)

    def _path(self, path: Path) -> str:
        return _absolute(self._strip_protocol(path))

    def _write_options(self, given: dict[str, Any]) -> WriteOptions:
        own = _fsspec_options.checked("a write", given, _fsspec_options.WRITE)
        return cast(WriteOptions, self._defaults | own)

    def _customer_key(self, given: dict[str, Any]) -> bytes | None:
        own = _fsspec_options.checked_read(given)
        return cast(bytes | None, (self._defaults | own)["customer_key"])

    def to_dict(self, *, include_password: bool = True) -> dict[str, Any]:
        options = super().to_dict()
        if key := self._defaults["customer_key"]:
            options["customer_key"] = key.hex()
        secrets = () if include_password else ("secret_key", "customer_key")
        return {name: value for name, value in options.items() if name not in secrets}

    def _entry(self, path: Path) -> Entry | None:
        path = self._path(path)
        return _links.followed(self.client, path, _links.lstat(self.client, path))

    def info(self, path: Path, **_: Any) -> Details:
        if (entry := _links.lstat(self.client, self._path(path))) is None:
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), self._path(path))
        return _details(self._strip_protocol(path), entry,
                        _links.followed(self.client, self._path(path), entry))

    def _listed(self, path: str, entry: Entry) -> Details:
        """A link to a directory has the type "other", so that no walk runs in a circle."""
        if entry.link_target is None:
            return _details(path, entry, entry)
        target = None
        with contextlib.suppress(PermissionError):
            target = _links.followed(self.client, _absolute(path), entry)
        return _details(path, entry, None if target and target.is_dir else target)

    def _skips(self, path: Path, named: Container[str] | None) -> bool:
        """Whether an entry that a pattern or a walk has found has no bytes to copy. Warns if so."""
        path = self._path(path)
        entry = None if named is None or path in named else _links.lstat(self.client, path)
        if entry is None or self._listed(path, entry)["type"] != "other":
            return False
        warnings.warn(f"{path} is skipped: it is a special file, or a symbolic link that leads to "
                      "no regular file", RuntimeWarning, stacklevel=2)
        return True

    def _named(self, paths: Any) -> set[str]:
        return set(map(self._path, [paths] if isinstance(paths, str | os.PathLike) else paths))

    def lexists(self, path: Path, **_: Any) -> bool:
        return _links.lstat(self.client, self._path(path)) is not None

    def islink(self, path: Path) -> bool:
        entry = _links.lstat(self.client, self._path(path))
        return entry is not None and entry.link_target is not None

    def exists(self, path: Path, **_: Any) -> bool:
        return self._entry(path) is not None

    def isdir(self, path: Path) -> bool:
        return (entry := self._entry(path)) is not None and entry.is_dir

    def isfile(self, path: Path) -> bool:
        return (entry := self._entry(path)) is not None and not (entry.is_dir or entry.is_special)

    def modified(self, path: Path) -> datetime.datetime:
        return datetime.datetime.fromtimestamp(self.info(path)["mtime"], datetime.UTC)

    def ls(self, path: Path, detail: bool = True, **_: Any) -> list[Details] | list[str]:
        """The cluster's own records, such as /.users, are left out."""
        top = self._strip_protocol(path)
        try:
            entries = _links.following(self.client, self.client.scandir, _absolute(top))
            found = [self._listed(posixpath.join(top, entry.name), entry) for entry in entries]
        except NotADirectoryError:
            found = [self.info(top)]
        found = [each for each in found if not _BOOKKEEPING.fullmatch(_absolute(each["name"]))]
        return found if detail else [each["name"] for each in found]

    def walk(self, path: Path, maxdepth: int | None = None, topdown: bool = True,
             on_error: Any = _raise_unless_missing, **kwargs: Any) -> Any:
        """A directory that cannot be listed raises, so that no query misses a part of its files."""
        on_error = kwargs.setdefault("on_error_below", on_error)  # fsspec passes only kwargs down
        return super().walk(path, maxdepth, topdown, on_error, **kwargs)

    def glob(self, path: str, maxdepth: int | None = None, **kwargs: Any) -> Any:
        if not _is_literal(self, path):
            return super().glob(path, maxdepth, **kwargs)
        name = self._strip_protocol(path)
        return {name: self.info(name)} if kwargs.get("detail") else [name]

    def expand_path(self, path: Any, recursive: bool = False, maxdepth: int | None = None,
                    **_: Any) -> list[str]:
        if maxdepth is not None and maxdepth < 1:
            raise ValueError(f"maxdepth is {maxdepth}; give 1 or more")
        given = [path] if isinstance(path, str | os.PathLike) else list(path)
        found: set[str] = set()
        for name in self._strip_protocol(given):
            tops, depth = [name], maxdepth
            if glob.has_magic(name) and not _is_literal(self, name):
                tops, depth = super().glob(name, maxdepth), maxdepth and maxdepth - 1
            for top in tops:
                if not recursive or depth == 0:
                    found.add(top)
                elif top not in found or depth is not None:
                    found.update(self.find(top, depth, withdirs=True))
        if not found:
            raise FileNotFoundError(errno.ENOENT, "no file matches", path)
        return sorted(found)

    def du(self, path: Path, total: bool = True, maxdepth: int | None = None,
           withdirs: bool = False, **_: Any) -> int | dict[str, int]:
        sizes: dict[str, int] = {name: details["size"] for name, details
                                 in self.find(path, maxdepth, withdirs, detail=True).items()}
        return sum(sizes.values()) if total else sizes

    def mkdir(self, path: Path, create_parents: bool = True, *, mode: int = 0o777,
              **kwargs: Any) -> None:
        _fsspec_options.checked("mkdir()", kwargs, ())
        if mode & 0o755 != 0o755:
            raise ValueError(f"mkdir() on DogFS cannot set the mode {mode:o}; use `dogfs chmod`")
        try:
            self.client.mkdir(self._path(path))
        except FileNotFoundError:
            if not create_parents:
                raise
            self.client.mkdir(self._path(path), parents=True)

    def makedirs(self, path: Path, exist_ok: bool = False) -> None:
        if not exist_ok:
            return self.mkdir(path)
        with contextlib.suppress(PermissionError):
            if self.isdir(path):  # libraries ask before each write; a query costs no log entry
                return
        self.client.mkdir(self._path(path), parents=True)

    def rmdir(self, path: Path) -> None:
        if (entry := _links.lstat(self.client, self._path(path))) and not entry.is_dir:
            raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), self._path(path))
        self.client.remove(self._path(path))

    def rm_file(self, path: Path) -> None:
        self.client.remove(self._path(path))

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Without `maxdepth`, a tree goes in one step. A missing path does not stop the rest."""
        by_levels = recursive and maxdepth is not None
        missing = None
        for name in reversed(self.expand_path(path, by_levels, maxdepth) if path != [] else []):
            try:
                self.client.remove(_absolute(name), recursive=recursive and not by_levels)
            except FileNotFoundError as error:
                missing = error
            except OSError as error:
                if not by_levels or error.errno != errno.ENOTEMPTY:
                    raise
        if missing is not None:
            raise missing

    def mv(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None,
           **kwargs: Any) -> None:
        """Targets are as for copy(). A file or a whole tree moves in one step, unless it merges."""
        if maxdepth is not None:
            raise ValueError("mv() moves whole trees; give a pattern in place of maxdepth")
        options = {"parents": True} | _fsspec_options.checked("mv()", kwargs, _fsspec_options.MOVE)
        moves = self._moves(path1, path2)
        if len(set(moves.values())) < len(moves):
            raise ValueError(f"several of {path1!r} have the same name, and would replace each "
                             "other; give a list of targets")
        waiting = set(moves)
        for source, target in moves.items():
            waiting.remove(source)
            if target in waiting and self.lexists(target):
                raise ValueError(f"{source} would replace {target} before that has moved; move "
                                 f"{target} first")
        for source, target in moves.items():
            self._move(source, target, options)

    def _moves(self, path1: Any, path2: Any) -> dict[str, str]:
        if isinstance(path2, list):
            if not isinstance(path1, list):
                raise TypeError("a list of targets needs a list of sources")
            if len(self._named(path1)) < len(path1):
                raise ValueError(f"{path1!r} names a source twice; use copy() for a second target")
            return {self._path(a): self._path(b) for a, b in zip(path1, path2, strict=True)}
        sources, target = [_absolute(each) for each in self.expand_path(path1)], self._path(path2)
        if isinstance(path1, list):
            targets = other_paths(sources, target, flatten=True)
        elif sources != [self._path(path1)]:
            targets = other_paths(sources, target, exists=len(sources) == 1)
        elif sources == [target] or (os.fspath(path1).endswith("/") and self.isdir(path1)):
            targets = [target]
        elif os.fspath(path2).endswith("/") or self.isdir(target):
            targets = [posixpath.join(target, posixpath.basename(sources[0]))]
        else:
            targets = [target]
        moves = dict(zip(sources, targets, strict=True))
        return {source: self._path(target) for source, target in moves.items()
                if not any(above in moves for above in _directories_above(source))}

    def _move(self, source: str, target: str, options: dict[str, Any]) -> None:
        try:
            self.client.rename(source, target, **options)
        except OSError as error:
            if error.errno != errno.ENOTEMPTY:
                raise
            if target in _directories_above(source):  # entries could replace others that move later
                raise ValueError(f"{source} cannot merge into {target}, which is above it; move it "
                                 "to a new name first") from None
            for name in map(str, self.ls(source, detail=False)):
                self._move(name, posixpath.join(target, posixpath.basename(name)), options)
            self.client.remove(source)

    def cp_file(self, path1: Path, path2: Path, *, _named: Container[str] | None = None,
                **kwargs: Any) -> None:
        """The copy shares its source's blocks, and so has the same key and storage policy."""
        options = _fsspec_options.checked("copy()", kwargs, _fsspec_options.COPY)
        copy = functools.partial(self.client.copy, target=self._path(path2),
                                 **{"parents": True, **options})
        entry = _links.lstat(self.client, source := self._path(path1))
        if entry and (entry.link_target or entry.is_special):
            if self._skips(source, _named):
                return
            source = _links.resolve(self.client, source)  # a copy of a relative link would break
        try:
            _links.following(self.client, copy, source)
        except IsADirectoryError:
            if not self.isdir(path1):
                raise
            self.makedirs(path2, exist_ok=True)

    def copy(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None,
             on_error: str | None = None, **kwargs: Any) -> None:
        super().copy(*_pairs(self, path1, self, path2, recursive, maxdepth), recursive, maxdepth,
                     on_error, _named=self._named(path1), **kwargs)

    def get_file(self, rpath: Path, *arguments: Any, _named: Container[str] | None = None,
                 **kwargs: Any) -> None:
        if not self._skips(rpath, _named):
            super().get_file(rpath, *arguments, **kwargs)

    def get(self, rpath: Any, lpath: Any, recursive: bool = False, callback: Any = DEFAULT_CALLBACK,
            maxdepth: int | None = None, **kwargs: Any) -> None:
        super().get(*_pairs(self, rpath, LocalFileSystem(), lpath, recursive, maxdepth), recursive,
                    callback, maxdepth, _named=self._named(rpath), **kwargs)

    def put(self, lpath: Any, rpath: Any, recursive: bool = False, callback: Any = DEFAULT_CALLBACK,
            maxdepth: int | None = None, **kwargs: Any) -> None:
        local = LocalFileSystem()
        given = [lpath] if isinstance(lpath, str | os.PathLike) else lpath
        super().put(*_pairs(local, lpath, self, rpath, recursive, maxdepth), recursive,
                    callback, maxdepth, _named=set(map(local._strip_protocol, given)), **kwargs)

    def put_file(self, lpath: Path, rpath: Path, callback: Any = DEFAULT_CALLBACK,
                 mode: str = "overwrite", *, _named: Container[str] | None = None,
                 **kwargs: Any) -> None:
        if failure := failure_of_wrapper():  # fsspec's caches upload their file when it is closed
            return warn(f"{self._path(rpath)} is not stored, because {failure}; the local cache "
                        f"still has the partial file {lpath}")
        lpath = make_path_posix(lpath)
        if os.path.isdir(lpath):
            if _named is not None and lpath not in _named and os.path.islink(lpath):
                warn(f"{lpath} is a symbolic link to a directory, so its files may be skipped; "
                     "give put() that path to upload them")
            return self.makedirs(rpath, exist_ok=True)
        with open(lpath, "rb") as source, self.open(rpath, _mode_of(mode), **kwargs) as target:
            callback.set_size(os.fstat(source.fileno()).st_size)
            while piece := source.read(self.blocksize):
                callback.relative_update(target.write(piece))

    def touch(self, path: Path, truncate: bool = True, **kwargs: Any) -> None:
        try:
            self.pipe_file(path, b"", "overwrite" if truncate else "create", **kwargs)
        except FileExistsError:
            if truncate:
                raise
            raise NotImplementedError(f"{path} exists, and its time cannot be set") from None

    def pipe_file(self, path: Path, value: Bytes, mode: str = "overwrite", **kwargs: Any) -> None:
        self.pipe({path: value}, mode=mode, **kwargs)

    def pipe(self, path: Any, value: Any = None, mode: str = "overwrite", **kwargs: Any) -> None:
        files = path if isinstance(path, dict) else {path: value}
        if self._intrans or kwargs.keys() & {"autocommit", "compression"}:
            for name, content in files.items():
                with self.open(name, _mode_of(mode), **kwargs) as file:
                    file.write(content)
        else:
            options = self._write_options(kwargs)
            if _mode_of(mode) == "xb":
                options["if_absent"] = True
            self.client.put_many({self._path(name): content for name, content in files.items()},
                                 **options)

    def cat_file(self, path: Path, start: int | None = None, end: int | None = None,
                 **kwargs: Any) -> bytes:
        (result,) = self._slices([(os.fspath(path), start, end)], kwargs)
        if isinstance(result, OSError):
            raise result
        return result

    def _slices(self, slices: list[tuple[str, int | None, int | None]],
                options: dict[str, Any]) -> Iterator[bytes | OSError]:
        """A file with several slices is opened, so that they are all of one version."""
        if options.get("compression"):
            raise TypeError("cat() on DogFS takes no option 'compression'; use open()")
        key = self._customer_key(options)
        paths = [self._path(path) for path, _, _ in slices]
        of_files = collections.defaultdict(list)
        for path, (_, start, end) in zip(paths, slices, strict=True):
            of_files[path].append(slice(start, end))
        alone = {path: wanted for path, own in of_files.items()
                 if len(own) == 1 and (wanted := _as_range(path, own[0]))}
        fetched = self.client.get_many(alone.values(), customer_key=key)
        read = {}
        for path in paths:
            if path not in alone and path not in read:
                read[path] = self._slices_of_file(path, of_files[path], key)
            result = next(fetched if path in alone else read[path])
            if path in alone and isinstance(result, _links.REFUSALS):
                result = next(self._slices_of_file(path, of_files[path], key))
            yield result

    def _slices_of_file(self, path: str, slices: list[slice],
                        key: bytes | None) -> Iterator[bytes | OSError]:
        try:
            with self._open_raw(path, {"customer_key": key, "hold": False}) as file:
                spans = [range(file.size)[each] for each in slices]
                return iter(file.read_many((span.start, len(span)) for span in spans))
        except OSError as error:
            return itertools.repeat(error)

    def cat_ranges(self, paths: list[str], starts: Any, ends: Any, max_gap: int | None = None,
                   on_error: str = "return", **kwargs: Any) -> list[bytes | OSError]:
        """Exactly these ranges are fetched, whatever `max_gap` allows."""
        if isinstance(paths, str):
            raise TypeError("cat_ranges() takes a list of paths; cat_file() takes one path")
        starts, ends = (each if isinstance(each, Iterable) else [each] * len(paths)
                        for each in (starts, ends))
        results = []
        for result in self._slices(list(zip(paths, starts, ends, strict=True)), kwargs):
            if isinstance(result, OSError) and on_error != "return":
                raise result
            results.append(result)
        return results

    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise",
            start: int | None = None, end: int | None = None, **kwargs: Any) -> Any:
        """Directories that a pattern or `recursive` has found are left out."""
        names = self.expand_path(path, recursive) if path != [] else []
        given = self._strip_protocol([path] if isinstance(path, str | os.PathLike) else list(path))
        is_single = isinstance(path, str | os.PathLike) and names == given
        if is_single and not (recursive and self.isdir(path)):
            return self.cat_file(path, start, end, **kwargs)
        named = set() if recursive else set(given)
        results = {}
        slices = self._slices([(name, start, end) for name in names], kwargs)
        for name, result in zip(names, slices, strict=True):
            is_directory = isinstance(result, IsADirectoryError)
            is_no_file = is_directory or isinstance(result, (FileNotFoundError, *_links.REFUSALS))
            if is_no_file and name not in named and (self._skips(name, ()) or is_directory):
                continue
            if isinstance(result, OSError) and on_error == "raise":
                raise result
            if not isinstance(result, OSError) or on_error == "return":
                results[name] = result
        return results

    def open(self, path: Path, mode: str = "rb", block_size: int | None = None,
             cache_options: Any = None, compression: str | None = None, **kwargs: Any) -> Any:
        """Beside fsspec's options: those of Client.put() for a write, and `hold` for a read."""
        if "r" in mode:
            return super().open(path, mode, block_size, cache_options, compression, **kwargs)
        current_block(self)  # raises before a file is opened, if its transaction is in doubt
        compression = get_compression(self._path(path), compression)
        binary_mode = mode if "b" in mode else mode.replace("t", "") + "b"
        file = super().open(path, binary_mode, block_size, cache_options, **kwargs)
        try:
            if compression:
                file = CompressingWriter(file, compression)
            text_options = {name: kwargs.get(name) for name in _fsspec_options.TEXT}
            return file if "b" in mode else DogTextWriter(file, **text_options)
        except BaseException:
            file.discard()
            raise

    def _open(self, path: str, mode: str = "rb", block_size: int | None = None,
              autocommit: bool = True, **kwargs: Any) -> DogFile | DogWriter:
        if mode == "rb":
            return DogFile(self, self._open_raw(self._path(path), kwargs), path, block_size, kwargs)
        if mode not in ("wb", "xb", "ab"):
            raise ValueError(f"the mode is {mode!r}; a file of DogFS is read (r), replaced (w), "
                             "created (x) or appended to (a)")
        options = {name: value for name, value in self._write_options(kwargs).items()
                   if value is not None}
        opener = functools.partial(cast(Any, self.client._effective().open), self._path(path), mode,
                                   **options)
        sink = DeferredAppender(opener) if mode == "ab" and not autocommit else opener()
        return DogWriter(self, path, mode, block_size, autocommit, sink)

    def _open_raw(self, path: str, given: dict[str, Any]) -> RawReader:
        opener = functools.partial(self.client.open_raw, hold=bool(given.get("hold")),
                                   customer_key=self._customer_key(given))
        raw = _links.following(self.client, opener, path)
        if given.get("hold") is None and raw.size >= _HELD_FROM_BYTES:
            raw.hold_soon()
        return raw


def _mode_of(mode: str) -> str:
    if mode not in ("overwrite", "create"):
        raise ValueError(f"the mode is {mode!r}; give 'overwrite' or 'create'")
    return "xb" if mode == "create" else "wb"


def _directories_above(path: str) -> Iterator[str]:
    while path != "/":
        yield (path := posixpath.dirname(path))
