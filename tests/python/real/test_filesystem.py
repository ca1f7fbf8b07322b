"""The promises of DogFileSystem that fsspec's own tests leave out."""

import concurrent.futures
import contextlib
import gzip
import io
import itertools
import os
import pickle
import random
import zipfile

import fsspec
import pytest

import dogfs

CONTENT = random.Random(3).randbytes(500_000)
NAMES = ["a[1].txt", "what?", "st*r", "two words", "no#1", "100%25", "ü"]


def tree(fs, top):
    return {path.removeprefix(f"{top}/"): content
            for path, content in fs.cat(top, recursive=True).items()}


def make_tree(fs, top, *names):
    fs.pipe({f"{top}/{name}": name.encode() for name in names})


def test_a_snapshot_is_a_read_only_file_system(fs, files, top):
    make_tree(fs, top, "a/b", "c")
    files.create_snapshot(top, "monday")
    fs.rm(f"{top}/a", recursive=True)
    then = dogfs.DogFileSystem(client=files, snapshot="monday")
    assert tree(then, top) == {"a/b": b"a/b", "c": b"c"} and then.read_text(f"{top}/a/b") == "a/b"
    for change in (lambda: then.write_text(f"{top}/c", "new"), lambda: then.rm(f"{top}/c")):
        with pytest.raises(OSError, match="read-only"):
            change()
    files.delete_snapshot(top, "monday")


def test_changes_of_others_show_at_once(fs, files, top):
    path = f"{top}/file"
    assert not fs.exists(path) and fs.ls(top) == []
    files.put(path, b"one")
    assert fs.find(top) == [path] and fs.cat(path) == b"one"
    before = fs.ukey(path)
    files.put(path, b"two")
    assert fs.ukey(path) != before
    files.put(path, b"longer")
    assert fs.read_text(path) == "longer" and fs.du(top) == 6
    files.remove(path)
    assert fs.glob(f"{top}/*") == []


def test_results_spell_paths_as_they_were_given(fs, top):
    make_tree(fs, top, "d/file")
    for given, spelt in ((top, top), (f"{top}//", top), (top[1:], top[1:]),
                         (f"dogfs:/{top}", top[1:]), (f"dogfs://{top}", top)):
        assert fs.find(given) == fs.glob(f"{given}/*/file") == [f"{spelt}/d/file"]
        assert fs.ls(f"{given}/d/file") == [fs.info(f"{spelt}/d/file")]
    assert top in fs.glob("/*") and top[1:] in fs.ls("dogfs://", detail=False)
    assert not fs.exists(f"{top}/d/file/below")


def test_no_listing_or_pattern_reaches_the_records_of_the_cluster(cluster, fs, files, top):
    cluster.add_user("somebody", (["s3:GetObject"], "none/*"))
    make_tree(fs, top, "%s3-uploads/part", "%s3-own", "file")
    assert ".users" in files.listdir("/") and fs.glob("/.*") == []
    assert fs.find(top) == [f"{top}/%s3-own", f"{top}/file"]


def test_an_unavailable_cluster_is_not_an_empty_one(dead_address):
    fs = dogfs.DogFileSystem(dead_address, timeout=0.02)
    for question in (fs.exists, fs.isdir, fs.isfile, fs.find, fs.du, lambda _: fs.glob("/a/*"),
                     lambda path: list(fs.walk(path)), lambda path: "k" in fs.get_mapper(path)):
        with pytest.raises(dogfs.Unavailable):
            question("/a")


def test_a_directory_that_cannot_be_listed_is_not_left_out(cluster, fs, top):
    make_tree(fs, top, "open/file", "shut/file")
    cluster.run("chmod", "0700", f"{top}/shut")
    user = dogfs.DogFileSystem(cluster.address,
                               **cluster.add_user("lister", (["s3:ListBucket"], top[1:])))
    with pytest.raises(PermissionError):
        user.glob(f"{top}/*/file")
    assert [path for path, _, _ in user.walk(top, on_error="omit")] == [top, f"{top}/open"]


def test_ranges_are_slices(fs, top):
    path, content = f"{top}/file", CONTENT[:5000]
    fs.pipe(path, content)
    starts, ends = map(list, zip(*itertools.product([None, 0, 10, 20, -30, 9999, -9999], repeat=2),
                                 strict=True))
    expected = [content[start:end] for start, end in zip(starts, ends, strict=True)]
    assert list(map(fs.cat_file, itertools.repeat(path), starts, ends)) == expected
    assert fs.cat_ranges([path] * len(starts), starts, ends) == expected
    paths = [f"{top}/none", path]
    for end, wanted in ((2, content[:2]), (-2, content[:-2])):
        missing, found = fs.cat_ranges(paths, 0, end)
        assert isinstance(missing, FileNotFoundError) and found == wanted
    assert fs.cat(paths, on_error="omit") == {path: content}
    assert isinstance(fs.cat(paths, on_error="return")[paths[0]], FileNotFoundError)
    for call in (lambda: fs.cat(paths), lambda: fs.cat_ranges(paths, 0, 1, on_error="raise")):
        with pytest.raises(FileNotFoundError):
            call()


@pytest.mark.parametrize("options", [{}, {"block_size": 100}, {"cache_type": "blockcache"}])
def test_an_open_file_reads_one_version_as_a_local_file_does(fs, top, options):
    content = CONTENT + b"x" * 5000 + b"\nend"
    fs.pipe(f"{top}/file", content)
    model, draw = io.BytesIO(content), random.Random(1)
    with fs.open(f"{top}/file", **options) as file:
        fs.pipe(f"{top}/file", CONTENT[::-1] * 2)
        for _ in range(150):
            method = draw.choice(["read", "readline", "seek"])
            number = (draw.randrange(len(content) + 9) if method == "seek"
                      else draw.choice([-1, 0, 1, 99, 3000, 200_000]))
            assert getattr(file, method)(number) == getattr(model, method)(number)
        file.seek(499_000)
        assert list(file) == io.BytesIO(content[499_000:]).readlines()


@pytest.mark.parametrize("size, options, held", [
    (100_000, {}, True), (100_000, {"hold": False}, False),
    (99_999, {}, False), (99_999, {"hold": True}, True)])
def test_only_large_files_are_held_unless_the_caller_decides(fs, top, monkeypatch, size, options,
                                                             held):
    def spy(**given):
        holds.append(given.get("hold"))
        return native_options(**given)

    holds, native_options = [], dogfs._native.options
    fs.pipe(f"{top}/file", CONTENT[:size])
    monkeypatch.setattr("dogfs.filesystem._HELD_FROM_BYTES", 100_000)
    monkeypatch.setattr("dogfs._native.options", spy)
    with fs.open(f"{top}/file", **options) as file:
        assert (file.read(), any(holds)) == (CONTENT[:size], held)


def test_ranges_of_a_file_are_of_one_version(fs, files, top):
    def replace():
        for number in range(30):
            files.put(f"{top}/file", bytes([number]) * 1000)

    files.put(f"{top}/file", bytes(1000))
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        replacing = pool.submit(replace)
        while not replacing.done():
            assert len(set(fs.cat_ranges([f"{top}/file"] * 99, 0, 1))) == 1
    replacing.result()


def test_a_pickled_file_reads_its_version_or_raises(fs, top):
    fs.pipe(f"{top}/file", b"first")
    with fs.open(f"{top}/file") as file:
        file.seek(2)
        pickled = pickle.dumps(file)
    assert pickle.loads(pickled).read() == b"rst"
    fs.pipe(f"{top}/file", b"other")
    with pytest.raises(dogfs.PreconditionFailed):
        pickle.loads(pickled)


@pytest.mark.parametrize("compression", [None, "gzip", "bz2", "zip"])
@pytest.mark.parametrize("mode", ["wb", "wt"])
@pytest.mark.parametrize("by_url", [False, True])
@pytest.mark.filterwarnings("ignore:.* is not stored, because an exception")
def test_a_file_appears_at_close_and_not_after_an_exception(fs, top, by_url, mode, compression):
    path, data = f"{top}/d/file", b"text" if mode == "wb" else "text"

    def opened(mode):
        opener, name = (fsspec.open, f"dogfs://{path}") if by_url else (fs.open, path)
        return opener(name, mode, compression=compression)

    with pytest.raises(KeyError), opened(mode) as file:
        file.write(data)
        raise KeyError
    assert not fs.exists(path)
    with opened(mode) as file:
        file.write(data)
        assert not fs.exists(path)
    with opened(mode.replace("w", "r")) as reader:
        assert reader.read() == data


def test_of_two_exclusive_writers_one_wins(fs, top, tmp_path):
    path = f"{top}/lock"
    late = fs.open(path, "xb")
    with fs.open(path, "x") as first:
        first.write("first")
    (tmp_path / "file").write_text("local")
    for refused in (late.close, lambda: fs.put_file(tmp_path / "file", path, mode="create")):
        with pytest.raises(FileExistsError):
            refused()
    with pytest.raises(NotImplementedError):
        fs.touch(path, truncate=False)
    with pytest.raises(dogfs.PreconditionFailed):
        fs.pipe(path, b"stale", if_version="1-0")
    assert fs.cat(path) == b"first"
    fs.pipe(path, b"next", if_version=fs.info(path)["version"])
    assert fs.cat(path) == b"next"


def test_appenders_lose_no_line_of_each_other(fs, top):
    with fs.open(f"{top}/log", "ab") as one, fs.open(f"{top}/log", "ab") as other:
        one.write(b"one\n")
        other.write(b"other\n")
    assert fs.cat(f"{top}/log") == b"other\none\n"
    for _ in range(2):
        with fs.open(f"{top}/log.gz", "ab", compression="gzip") as file:
            file.write(b"ab")
    assert gzip.decompress(fs.cat(f"{top}/log.gz")) == b"abab"


@pytest.mark.parametrize("fails", [False, True])
@pytest.mark.filterwarnings("ignore:.* is not stored, because an exception")
def test_a_transaction_stores_its_files_at_its_end_or_never(fs, top, fails):
    fs.pipe(f"{top}/log", b"old")
    with contextlib.suppress(KeyError), fs.transaction:
        fs.write_text(f"{top}/text", "text")
        fs.pipe(f"{top}/large", CONTENT * 12)
        with fs.open(f"{top}/log", "ab") as file:
            file.write(b" new")
        with contextlib.suppress(OSError), fs.open(f"{top}/broken", "w") as file:
            file.write("half")
            raise OSError
        assert tree(fs, top) == {"log": b"old"}
        if fails:
            raise KeyError
    assert tree(fs, top) == ({"log": b"old"} if fails else
                             {"log": b"old new", "text": b"text", "large": CONTENT * 12})


def test_a_failed_commit_ends_the_transaction(fs, files, top):
    with pytest.raises(FileExistsError), fs.transaction:
        fs.pipe(f"{top}/lock", b"mine", mode="create")
        fs.pipe(f"{top}/guarded", b"")
        files.put(f"{top}/lock", b"theirs")
    fs.pipe(f"{top}/later", b"stored")
    assert tree(fs, top) == {"lock": b"theirs", "later": b"stored"}


def test_threads_share_a_client_and_no_transaction(fs, top):
    def write():
        own = fsspec.filesystem("dogfs")
        own.pipe(f"{top}/other", b"stored")
        return own.client

    with contextlib.suppress(KeyError), fs.transaction:
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            assert pool.submit(write).result() is fs.client
        raise KeyError
    assert tree(fs, top) == {"other": b"stored"}


def test_another_cluster_in_the_variable_gives_another_instance(fs, top, open_cluster, monkeypatch):
    fs.pipe(f"{top}/here", b"")
    monkeypatch.setenv("DOGFS_CLUSTER", open_cluster.address)
    assert not fsspec.filesystem("dogfs").exists(f"{top}/here")
    with pytest.raises(TypeError, match="clutser"):
        fsspec.filesystem("dogfs", clutser=open_cluster.address)


def test_a_given_client_gets_no_threads(files, top):
    threads = set(os.listdir("/proc/self/task"))
    fs = dogfs.DogFileSystem(client=files, skip_instance_cache=True)
    make_tree(fs, top, *"abc")
    assert tree(fs, top) == {"a": b"a", "b": b"b", "c": b"c"}
    assert set(os.listdir("/proc/self/task")) <= threads


@pytest.mark.parametrize("name", NAMES)
def test_a_name_that_exists_is_no_pattern(fs, top, tmp_path, name):
    path, bystanders = f"{top}/{name}", ["a1.txt", "whats", "star", "no", "100%"]
    make_tree(fs, top, *bystanders)
    with fsspec.open(f"dogfs://{path}", "wb") as file:
        file.write(b"mine")
    assert fs.cat(path) == b"mine" and fs.glob(path) == [path]
    fs.get(path, tmp_path / name)
    fs.put(str(tmp_path / name), f"{top}/put")
    fs.copy(path, f"{top}/copy")
    fs.copy(path, f"{top}/into/")
    fs.mv(path, f"{top}/moved")
    fs.mv(f"{top}/moved", path)
    fs.rm(path)
    assert tree(fs, top) == {each: each.encode() for each in bystanders} | {
        "put": b"mine", "copy": b"mine", f"into/{name}": b"mine"}


def test_trees_with_odd_names_are_copied_and_removed(fs, top, tmp_path):
    make_tree(fs, f"{top}/d[1]", *NAMES)
    fs.copy(f"{top}/d[1]", f"{top}/copy", recursive=True)
    fs.get(f"{top}/d[1]", str(tmp_path), recursive=True)
    fs.put(str(tmp_path / "d[1]"), f"{top}/put", recursive=True)
    assert tree(fs, f"{top}/copy") == tree(fs, f"{top}/put") == {n: n.encode() for n in NAMES}
    fs.rm(f"{top}/**/*", recursive=True)
    assert fs.ls(top) == []


@pytest.mark.parametrize("source, target, after", [
    ("d", "new/e", {"new/e/a", "new/e/s/b", "t/s/c"}),
    ("d", "t", {"t/d/a", "t/d/s/b", "t/s/c"}),
    ("d/", "t", {"t/a", "t/s/b", "t/s/c"}),
    ("d/*", "t", {"t/a", "t/s/b", "t/s/c"}),
    ("d/**", "n", {"n/a", "n/s/b", "t/s/c"}),
    ("d/a*", "n", {"n/a", "d/s/b", "t/s/c"}),
    ("d/a", "n/", {"n/a", "d/s/b", "t/s/c"}),
    ("d", "d/", {"d/a", "d/s/b", "t/s/c"}),
    ("d/a", "d", {"d/a", "d/s/b", "t/s/c"}),
    (["d/a", "d/s/b"], "n", {"n/a", "n/b", "t/s/c"}),
])
def test_moves_find_their_targets_and_keep_their_files(fs, top, source, target, after):
    def versions():
        return {details["version"] for details in fs.find(top, detail=True).values()}

    make_tree(fs, top, "d/a", "d/s/b", "t/s/c")
    before = versions()
    fs.mv([f"{top}/{each}" for each in source] if isinstance(source, list) else f"{top}/{source}",
          f"dogfs:/{top}/{target}", recursive=True)
    assert (set(tree(fs, top)), versions()) == (after, before)


def test_a_move_that_would_lose_files_is_refused(fs, top):
    make_tree(fs, top, "d/a", "e/a")
    for words, move in (("into itself", lambda: fs.mv(f"{top}/d", f"{top}/d/x/y", recursive=True)),
                        ("same name", lambda: fs.mv([f"{top}/d/a", f"{top}/e/a"], f"{top}/n")),
                        ("above it", lambda: fs.mv(f"{top}/d/", top)),
                        ("maxdepth", lambda: fs.mv(f"{top}/d", f"{top}/n", maxdepth=1))):
        with pytest.raises(ValueError, match=words):
            move()
    with pytest.raises(FileNotFoundError):
        fs.mv(f"{top}/none", f"{top}/n/x")
    assert fs.find(top, withdirs=True) == [top + end for end in ("", "/d", "/d/a", "/e", "/e/a")]


def test_removals_take_no_more_than_was_asked(fs, top):
    make_tree(fs, top, "d/a", "d/s/t/b", "d2", "file")
    for kind, refused in ((OSError, lambda: fs.rm(f"{top}/d")),
                          (NotADirectoryError, lambda: fs.rmdir(f"{top}/file")),
                          (FileExistsError, lambda: fs.makedirs(f"{top}/d")),
                          (FileNotFoundError, lambda: fs.mkdir(f"{top}/x/y", create_parents=False)),
                          (FileNotFoundError, lambda: fs.rm(f"{top}/none", recursive=True)),
                          (ValueError, lambda: fs.rm("dogfs://", recursive=True))):
        with pytest.raises(kind):
            refused()
    fs.rm(f"{top}/d", recursive=True, maxdepth=1)
    assert set(tree(fs, top)) == {"d/s/t/b", "d2", "file"}
    fs.rm([f"{top}/d", f"{top}/file"], recursive=True)
    assert fs.ls(top, detail=False) == [f"{top}/d2"]


def test_the_wrappers_of_fsspec_work(fs, top, tmp_path):
    with fs.open(f"{top}/a.zip", "wb") as file, zipfile.ZipFile(file, "w") as archive:
        archive.writestr("inner", CONTENT)
    with fsspec.open(f"zip://inner::dogfs:/{top}/a.zip") as file:
        assert file.read() == CONTENT
    with fsspec.open(f"simplecache::dogfs:/{top}/cached", "wb") as file:
        file.write(CONTENT)
    with fsspec.open(f"blockcache::dogfs:/{top}/cached",
                     blockcache={"cache_storage": str(tmp_path / "cache")}) as file:
        assert file.read() == CONTENT
    mapper = fsspec.get_mapper(f"dogfs:/{top}/map")
    mapper.setitems({"a": b"1", "b/c": b"2"})
    assert dict(mapper) == mapper.getitems(["a", "b/c", "none"], "omit") == {"a": b"1", "b/c": b"2"}


def test_an_option_that_protects_data_is_obeyed_or_refused(fs, top, tmp_path):
    make_tree(fs, top, "a", "b")
    a, b, local = f"{top}/a", f"{top}/b", tmp_path / "local"
    local.write_text("local")
    changes = [(fs.copy, a, b), (fs.cp_file, a, b), (fs.pipe, b, b""), (fs.put, str(local), b),
               (fs.touch, b), (fs.write_text, b, ""), (fs.mv, a, b)]
    for change, *arguments in changes:
        with pytest.raises(FileExistsError):
            change(*arguments, if_absent=True)
        with pytest.raises(TypeError if change == fs.mv else dogfs.PreconditionFailed):
            change(*arguments, if_version="1-0")
    for call, *arguments in [*changes, (fs.cat, a), (fs.open, a), (fs.get, a, str(local)),
                             (fs.mkdir, f"{top}/d"), (fs.rm, a)]:
        for name, value in (("customerkey", bytes(32)), ("overwrite", False), ("version_id", "1")):
            with pytest.raises(TypeError, match=name):
                call(*arguments, **{name: value})
    with pytest.raises(TypeError, match="customer_key"):
        fs.copy(a, b, customer_key=bytes(32))
    with pytest.raises(FileExistsError):
        fs.pipe(b, b"", mode="create", if_absent=False)
    assert tree(fs, top) == {"a": b"a", "b": b"b"} and local.read_text() == "local"


def test_a_url_with_a_server_names_that_cluster(fs, top, open_cluster, dead_address):
    url = f"dogfs://{open_cluster.address}{top}/file"
    with fsspec.open(url, "w") as file:
        file.write("there")
    assert open_cluster.run("cat", f"{top}/file") == "there"
    other, path = fsspec.url_to_fs(url)
    assert other.unstrip_protocol(path) == url and other.cat(url) == b"there"
    make_tree(fs, top, "here")
    for wrong in (lambda: fs.pipe(url, b""), lambda: fs.rm(url), lambda: fs.mv(f"{top}/here", url),
                  lambda: fs.copy(f"{top}/here", url),
                  lambda: fsspec.open_files([url, f"dogfs://{dead_address}{top}/file"])[1].open()):
        with pytest.raises(ValueError, match="names the cluster"):
            wrong()
    assert fs.unstrip_protocol("12:30/a") == "dogfs:///12:30/a" and not fs.exists("dogfs:///12:30")
    assert tree(fs, top) == {"here": b"here"}


def test_a_path_may_have_dots_and_a_closed_client_is_replaced(fs, top):
    fs.pipe(f"{top}/./a", b"")
    fs.client.close()
    assert fsspec.filesystem("dogfs").exists(f".{top}/a")


def test_only_the_outermost_transaction_commits(fs, top):
    with fs.transaction:
        fs.pipe(f"{top}/before", b"")
        with fs.transaction:
            fs.pipe(f"{top}/inner", b"")
        with pytest.warns(RuntimeWarning, match="failed is not stored"):
            with pytest.raises(KeyError), fs.transaction:
                fs.pipe(f"{top}/failed", b"")
                raise KeyError
        fs.pipe(f"{top}/after", b"")
        assert not tree(fs, top)
    assert tree(fs, top).keys() == {"before", "inner", "after"}


def test_a_transaction_that_exits_names_its_discarded_files(fs, top):
    with pytest.warns(RuntimeWarning, match="/a is not stored"):
        with pytest.raises(SystemExit), fs.transaction:
            fs.pipe(f"{top}/a", b"")
            raise SystemExit(0)
    assert not tree(fs, top)


def test_a_move_of_a_list_loses_no_source(fs, top):
    a, b, c = (f"{top}/{name}" for name in "abc")
    fs.pipe({a: b"a", b: b"b"})
    for sources, targets in ([a, b], [b, c]), ([a, b], [b, a]), ([a, a], [b, c]):
        with pytest.raises(ValueError, match=r"before that has moved|twice"):
            fs.mv(sources, targets)
    fs.mv([a, b, c], [c, a, b])
    assert tree(fs, top) == {"a": b"b", "b": b"a"}


@pytest.mark.parametrize("method", ["put", "get", "copy"])
@pytest.mark.parametrize("recursive", [False, True])
def test_a_transfer_of_a_list_skips_no_source(fs, top, tmp_path, method, recursive):
    local = fsspec.filesystem("file"), str(tmp_path)
    origin, source = local if method == "put" else (fs, top)
    destination, target = local if method == "get" else (fs, top)
    transfer = getattr(fs, method)
    options = {"recursive": recursive} | ({"on_error": "raise"} if method == "copy" else {})
    names = [f"{source}/a[1]", f"{source}/b"]
    origin.pipe(dict.fromkeys([*names, f"{source}/a1"], b""))
    transfer(names, f"{target}/new/", **options)
    assert destination.find(f"{target}/new") == [f"{target}/new/a[1]", f"{target}/new/b"]
    with pytest.raises(ValueError, match="one target for each source"):
        transfer(names, [f"{target}/only"], **options)
    with pytest.raises(FileNotFoundError):
        transfer([*names, f"{source}/missing"], f"{target}/new/", **options)


def test_an_upload_warns_of_a_link_that_it_does_not_enter(fs, top, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data/a").touch()
    (tmp_path / "link").symlink_to("data")
    with pytest.warns(RuntimeWarning, match="link to a directory"):
        fs.put(f"{tmp_path}/", top, recursive=True)
    assert tree(fs, top).keys() == {"data/a"}
    fs.put(f"{tmp_path}/link", f"{top}/named", recursive=True)
    assert fs.isfile(f"{top}/named/a")


def test_cat_does_not_ignore_compression(fs, top):
    fs.pipe(f"{top}/a", b"text", compression="gzip")
    with pytest.raises(TypeError, match="use open"):
        fs.cat(f"{top}/a", compression="gzip")


def test_a_harmless_option_of_another_store_warns_and_the_file_is_written(fs, top):
    with pytest.warns(RuntimeWarning, match="ignores the option 'CacheControl'"):
        fs.pipe(f"{top}/f", b"new", CacheControl="no-cache")
    for name in ("ACL", "ServerSideEncryption", "ObjectLockMode", "polcy", "Key"):
        with pytest.raises(TypeError, match=name):
            fs.pipe(f"{top}/f", b"other", **{name: "x"})
    assert fs.cat(f"{top}/f") == b"new"
