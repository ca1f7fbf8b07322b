"""DogFileSystem: DogFS for fsspec, and so for pandas, pyarrow, DuckDB and Dask."""

import collections
import contextlib
import datetime
import errno
import functools
import glob
import io
import itertools
import os
import posixpath
import re
import weakref
from collections.abc import Iterable, Iterator
from typing import Any, TypeAlias, cast

from fsspec import AbstractFileSystem
from fsspec.callbacks import DEFAULT_CALLBACK
from fsspec.compression import compr
from fsspec.core import get_compression
from fsspec.implementations.local import LocalFileSystem, make_path_posix
from fsspec.utils import other_paths, stringify_path

from dogfs._fsspec_files import CompressingWriter, DeferredWriter, DogFile
from dogfs._native import Bytes
from dogfs.client import Client, Entry, Path, Range, WriteOptions
from dogfs.files import Appender, RawReader, Writer

Details: TypeAlias = dict[str, Any]

# A hold costs log entries, which would be most of the work for a small file. Without a hold, reads
# are still of one version, but fail once the blocks of a replaced file are deleted.
_HELD_FROM_BYTES = 64 << 20
# fsspec and pandas give these to any file system.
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

    def __get__(self, *_: object) -> tuple[str | None, ...]:
        return tuple(os.environ.get(name) for name in _VARIABLES)


def _absolute(path: str) -> str:
    return "/" + path.lstrip("/")


def _details(path: str, entry: Entry) -> Details:
    return {"name": path, "type": "directory" if entry.is_dir else "file", "size": entry.size,
            "mtime": entry.modified_ns / 1e9, "version": entry.version}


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
        return bool(fs.exists(path))
    except PermissionError:
        return False


def _pairs(origin: Any, source: Any, destination: Any, target: Any, recursive: bool,
           maxdepth: int | None) -> tuple[Any, Any]:
    """The arguments of a copy. For a literal source they are lists, which fsspec never expands."""
    source, target = (os.fspath(each) if isinstance(each, os.PathLike) else each
                      for each in (source, target))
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

    The first options are those of dogfs.Client, or `client` is a client to use. `policy`, `key` and
    `customer_key` apply to every file, unless a call names others. Nothing is cached. Results spell
    a path as it was given, with or without its first slash, since pyarrow compares the two.
    """

    protocol = "dogfs"
    _variables = _Variables()
    _extra_tokenize_attributes = ("_variables",)

    def __init__(self, cluster: Path | None = None, *, access_key: str | None = None,
                 secret_key: str | None = None, profile: Path | None = None, timeout: float = 10,
                 client: Client | None = None, policy: str | None = None, key: str | None = None,
                 customer_key: bytes | None = None, **others: Any) -> None:
        if unknown := others.keys() - _IGNORED_OPTIONS:
            raise TypeError(f"DogFS has no storage option {min(unknown)!r}; the options are: "
                            "cluster, access_key, secret_key, profile, timeout, client, policy, "
                            "key, customer_key")
        if client is not None and (cluster or access_key or secret_key or profile):
            raise TypeError("give either a client, or a cluster and a key, not both")
        super().__init__()
        if client is None:
            name = (cluster, access_key, secret_key, profile, timeout, self._variables)
            client = _CLIENTS.get(name)
            if client is None or client.closed:
                client = _CLIENTS[name] = Client(cluster, access_key=access_key, timeout=timeout,
                                                 secret_key=secret_key, profile=profile)
        self.client = client
        self._defaults = {"parents": True, "policy": policy, "key": key,
                          "customer_key": customer_key}

    @classmethod
    def _strip_protocol(cls, path: Any) -> Any:
        if isinstance(path, list):
            return [cls._strip_protocol(each) for each in path]
        text = re.sub("//+", "/", stringify_path(path).removeprefix("dogfs://"))
        return text if text == "/" else text.rstrip("/")

    def _path(self, path: Path) -> str:
        return _absolute(self._strip_protocol(path))

    def _write_options(self, given: dict[str, Any]) -> WriteOptions:
        own = {name: given[name] for name in given.keys() & WriteOptions.__annotations__.keys()}
        return cast(WriteOptions, self._defaults | own)

    def _customer_key(self, given: dict[str, Any]) -> bytes | None:
        return self._write_options(given)["customer_key"]

    def to_dict(self, *, include_password: bool = True) -> dict[str, Any]:
        secrets = () if include_password else ("secret_key", "customer_key")
        return {name: value for name, value in super().to_dict().items() if name not in secrets}

    def _entry(self, path: Path) -> Entry | None:
        """Only the cluster's word counts as "not there"; every other error is raised."""
        try:
            return self.client.stat(self._path(path))
        except (FileNotFoundError, NotADirectoryError):
            return None

    def info(self, path: Path, **_: Any) -> Details:
        if (entry := self._entry(path)) is None:
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), self._path(path))
        return _details(self._strip_protocol(path), entry)

    def exists(self, path: Path, **_: Any) -> bool:
        return self._entry(path) is not None

    def isdir(self, path: Path) -> bool:
        return (entry := self._entry(path)) is not None and entry.is_dir

    def isfile(self, path: Path) -> bool:
        return (entry := self._entry(path)) is not None and not entry.is_dir

    def modified(self, path: Path) -> datetime.datetime:
        return datetime.datetime.fromtimestamp(self.info(path)["mtime"], datetime.UTC)

    def ls(self, path: Path, detail: bool = True, **_: Any) -> list[Details] | list[str]:
        """The cluster's own records, such as /.users, are left out."""
        top = self._strip_protocol(path)
        try:
            found = [_details(posixpath.join(top, entry.name), entry)
                     for entry in self.client.scandir(_absolute(top))]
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

    def mkdir(self, path: Path, create_parents: bool = True, **_: Any) -> None:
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
            if self.isdir(path):  # libraries ask before each write; a question costs no log entry
                return
        self.client.mkdir(self._path(path), parents=True)

    def rmdir(self, path: Path) -> None:
        if self.isfile(path):
            raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), self._path(path))
        self.client.remove(self._path(path))

    def rm_file(self, path: Path) -> None:
        self.client.remove(self._path(path))

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Without `maxdepth`, a tree goes in one step. A missing path does not keep the others."""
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
           **_: Any) -> None:
        """Targets are as for copy(). A file or a whole tree moves in one step, unless it merges."""
        if maxdepth is not None:
            raise ValueError("mv() moves whole trees; give a pattern in place of maxdepth")
        moves = self._moves(path1, path2)
        if len(set(moves.values())) < len(moves):
            raise ValueError(f"several of {path1!r} have the same name, and would replace each "
                             "other; give a list of targets")
        for source, target in moves.items():
            self._move(source, target)

    def _moves(self, path1: Any, path2: Any) -> dict[str, str]:
        if isinstance(path2, list):
            if not isinstance(path1, list):
                raise TypeError("a list of targets needs a list of sources")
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

    def _move(self, source: str, target: str) -> None:
        try:
            self.client.rename(source, target, parents=True)
        except OSError as error:
            if error.errno != errno.ENOTEMPTY:
                raise
            if target in _directories_above(source):  # entries could replace others that move later
                raise ValueError(f"{source} cannot merge into {target}, which is above it; move it "
                                 "to a new name first") from None
            for name in self.ls(source, detail=False):
                self._move(str(name), posixpath.join(target, posixpath.basename(str(name))))
            self.client.remove(source)

    def cp_file(self, path1: Path, path2: Path, **_: Any) -> None:
        """No bytes move, so the copy has the key and the storage policy of its source."""
        try:
            self.client.copy(self._path(path1), self._path(path2), parents=True)
        except IsADirectoryError:
            if not self.isdir(path1):
                raise
            self.makedirs(path2, exist_ok=True)

    def copy(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None,
             on_error: str | None = None, **kwargs: Any) -> None:
        super().copy(*_pairs(self, path1, self, path2, recursive, maxdepth), recursive, maxdepth,
                     on_error, **kwargs)

    def get(self, rpath: Any, lpath: Any, recursive: bool = False, callback: Any = DEFAULT_CALLBACK,
            maxdepth: int | None = None, **kwargs: Any) -> None:
        super().get(*_pairs(self, rpath, LocalFileSystem(), lpath, recursive, maxdepth), recursive,
                    callback, maxdepth, **kwargs)

    def put(self, lpath: Any, rpath: Any, recursive: bool = False, callback: Any = DEFAULT_CALLBACK,
            maxdepth: int | None = None, **kwargs: Any) -> None:
        super().put(*_pairs(LocalFileSystem(), lpath, self, rpath, recursive, maxdepth), recursive,
                    callback, maxdepth, **kwargs)

    def put_file(self, lpath: Path, rpath: Path, callback: Any = DEFAULT_CALLBACK,
                 mode: str = "overwrite", **kwargs: Any) -> None:
        lpath = make_path_posix(lpath)
        if os.path.isdir(lpath):
            return self.makedirs(rpath, exist_ok=True)
        with open(lpath, "rb") as source, self.open(rpath, _mode_of(mode), **kwargs) as target:
            callback.set_size(os.fstat(source.fileno()).st_size)
            while piece := source.read(self.blocksize):
                callback.relative_update(target.write(piece))

    def touch(self, path: Path, truncate: bool = True, **kwargs: Any) -> None:
        try:
            self.pipe_file(path, b"", "overwrite" if truncate else "create", **kwargs)
        except FileExistsError:
            raise NotImplementedError(f"{path} exists, and its time cannot be set") from None

    def pipe_file(self, path: Path, value: Bytes, mode: str = "overwrite", **kwargs: Any) -> None:
        self.pipe({path: value}, mode=mode, **kwargs)

    def pipe(self, path: Any, value: Any = None, mode: str = "overwrite", **kwargs: Any) -> None:
        files = path if isinstance(path, dict) else {path: value}
        if self._intrans:
            for name, content in files.items():
                with self.open(name, _mode_of(mode), **kwargs) as file:
                    file.write(content)
        else:
            options = self._write_options({"if_absent": _mode_of(mode) == "xb", **kwargs})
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
            yield next(fetched if path in alone else read[path])

    def _slices_of_file(self, path: str, slices: list[slice],
                        key: bytes | None) -> Iterator[bytes | OSError]:
        try:
            with self.client.open_raw(path, customer_key=key) as file:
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
        if isinstance(path, str | os.PathLike) and names == given:
            return self.cat_file(path, start, end, **kwargs)
        named = set() if recursive else set(given)
        results = {}
        slices = self._slices([(name, start, end) for name in names], kwargs)
        for name, result in zip(names, slices, strict=True):
            if isinstance(result, IsADirectoryError) and name not in named:
                continue
            if isinstance(result, OSError) and on_error == "raise":
                raise result
            if not isinstance(result, OSError) or on_error == "return":
                results[name] = result
        return results

    def open(self, path: Path, mode: str = "rb", block_size: int | None = None,
             cache_options: Any = None, compression: str | None = None, **kwargs: Any) -> Any:
        """Beside fsspec's options: those of Client.put() for a write, and `hold` for a read."""
        if "b" not in mode or "r" in mode or not get_compression(path, compression):
            return super().open(path, mode, block_size, cache_options, compression, **kwargs)
        compress = compr[get_compression(path, compression)]
        file = super().open(path, mode, block_size, cache_options, **kwargs)
        return CompressingWriter(compress(file, mode="w"), file)

    def _open(self, path: str, mode: str = "rb", block_size: int | None = None,
              autocommit: bool = True, **kwargs: Any) -> io.IOBase:
        if mode == "rb":
            return DogFile(self, self._open_raw(self._path(path), kwargs), path, block_size, kwargs)
        if mode not in ("wb", "xb", "ab"):
            raise ValueError(f"the mode is {mode!r}; a file of DogFS is read (r), replaced (w), "
                             "created (x) or appended to (a)")
        opener = functools.partial(self._open_writer, self._path(path), mode, kwargs)
        return opener() if autocommit else DeferredWriter(self._path(path), mode, opener)

    def _open_raw(self, path: str, given: dict[str, Any]) -> RawReader:
        raw = self.client.open_raw(path, hold=bool(given.get("hold")),
                                   customer_key=self._customer_key(given))
        if given.get("hold") is None and raw.size >= _HELD_FROM_BYTES:
            raw.hold_soon()
        return raw

    def _open_writer(self, path: str, mode: str, given: dict[str, Any]) -> Writer | Appender:
        options = {name: value for name, value in self._write_options(given).items() if value
                   is not None}
        file: Writer | Appender = self.client.open(path, cast(Any, mode), **cast(Any, options))
        return file


def _mode_of(mode: str) -> str:
    if mode not in ("overwrite", "create"):
        raise ValueError(f"the mode is {mode!r}; give 'overwrite' or 'create'")
    return "xb" if mode == "create" else "wb"


def _directories_above(path: str) -> Iterator[str]:
    while path != "/":
        yield (path := posixpath.dirname(path))
