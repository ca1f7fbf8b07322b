"""dogfs.sim as a test of another project uses it."""

import concurrent.futures
import contextlib
import datetime
import functools
import gc
import io
import multiprocessing
import os
import signal
import socket
import time
import urllib.request

import botocore.exceptions
import dogfs
import freezegun
import pytest
from dogfs import strategies
from dogfs.sim import Cluster, Fault, ProgramFault
from hypothesis import given, settings


@pytest.fixture
def cluster():
    with Cluster(1) as made:
        yield made


def counters(seed, through_s3):
    """Two programs add to one counter by conditional writes. Gives who wrote, and when."""
    story = []
    with Cluster(seed) as cluster:
        files = cluster.client()
        files.put("/data/count", b"0", parents=True)
        cluster.inject(Fault("kill", "metadata:leader", after=0.01, lasts=2))

        def natively(own):
            version = own.stat("/data/count").version
            own.put("/data/count", b"%d" % (int(own.get("/data/count")) + 1), if_version=version)

        def by_s3(own):
            found = own.get_object(Bucket="data", Key="count")
            own.put_object(Bucket="data", Key="count", IfMatch=found["ETag"],
                           Body=b"%d" % (int(found["Body"].read()) + 1))

        def program(name, own):
            while sum(who == name for who, _ in story) < 4:
                try:
                    (by_s3 if through_s3 else natively)(own)
                    story.append((name, cluster.now()))
                except (dogfs.PreconditionFailed, botocore.exceptions.ClientError):
                    story.append(("conflict", cluster.now()))

        a, b = (cluster.s3() if through_s3 else cluster.client() for _ in range(2))
        cluster.run_together(lambda: program("a", a), lambda: program("b", b))
        cluster.heal()
        assert files.get("/data/count") == b"8"
    return story


def test_a_test_finds_the_leader_and_the_shards_and_waits_for_repair():
    with Cluster(chunk_servers=7, operation_limit=2) as cluster:
        cluster.client().put("/a", bytes(1_500_000))
        shards = cluster.shards("/a")
        assert [shard.parity for shard in shards if shard.block == 0] == [False] * 4 + [True] * 2
        first = cluster.leader()
        cluster.partition([first], "metadata:all")
        assert cluster.leader() != first
        cluster.heal(first)
        second = cluster.leader()
        cluster.inject(Fault("cut_off", "leader"), Fault("stop", shards[0].server))
        assert cluster.leader() != second
        cluster.wait_for_repair()
        assert all(shard.available and shard.server != shards[0].server
                   for shard in cluster.shards("/a"))


@pytest.mark.parametrize("through_s3", [False, True])
def test_programs_meet_in_an_order_that_the_seed_decides(through_s3):
    first = counters(7, through_s3)
    assert "conflict" in dict(first)
    assert counters(7, through_s3) == first
    assert counters(8, through_s3) != first


@pytest.mark.parametrize(("kind", "stored"), [("lost_reply", True), ("lost_request", False)])
def test_a_loss_leaves_the_outcome_of_a_change_unknown(cluster, kind, stored):
    files = cluster.client()
    cluster.inject(ProgramFault(kind, after_calls=1))
    files.put("/first", b"x")
    assert files.get("/first") == b"x"
    began = cluster.now()
    with pytest.raises(dogfs.UnknownOutcome):
        files.put("/second", b"x")
    assert cluster.now() - began == pytest.approx(10, abs=0.01)
    assert files.exists("/second") == stored


@pytest.mark.parametrize(("kind", "stored"), [("lost_reply", True), ("lost_request", False)])
def test_a_loss_closes_the_connection_of_boto3(cluster, kind, stored):
    s3 = cluster.s3(retries={"total_max_attempts": 1})
    s3.create_bucket(Bucket="data")
    cluster.inject(ProgramFault(kind))
    with pytest.raises(botocore.exceptions.ConnectionClosedError):
        s3.put_object(Bucket="data", Key="a", Body=b"x")
    assert cluster.client().exists("/data/a") == stored


@pytest.mark.filterwarnings("ignore:.* is not stored, because an exception")
def test_a_killed_program_cannot_clean_up_and_loses_its_files(cluster):
    files = cluster.client()
    opened = []

    def program():
        files.put("/lock", b"mine", if_absent=True)
        try:
            opened.append(files.open("/lock"))
            with files.open("/result", "wb") as result:
                result.write(b"x" * (3 << 20))
        except Exception:
            pytest.fail("a handler of ordinary errors has heard of the kill")
        finally:
            files.remove("/lock")

    cluster.inject(ProgramFault("kill", after_calls=4))
    assert isinstance(cluster.run(program), dogfs.Killed)
    assert files.listdir("/") == ["lock"]
    with pytest.raises(ValueError, match="not open"):
        opened[0].read()
    assert cluster.run(files.get, "/lock") == b"mine"


def test_only_the_victim_is_killed_among_programs_of_boto3(cluster):
    victim = cluster.endpoint()
    one, other = cluster.s3(victim), cluster.s3()
    other.create_bucket(Bucket="data")
    cluster.inject(ProgramFault("kill", after_calls=2, victim=victim.name))

    def write(s3, name):
        return len([s3.put_object(Bucket="data", Key=f"{name}{i}", Body=b"") for i in range(3)])

    killed, ended = cluster.run_together(lambda: write(one, "a"), lambda: write(other, "b"))
    assert isinstance(killed, dogfs.Killed) and ended == 3
    keys = [found["Key"] for found in one.list_objects_v2(Bucket="data")["Contents"]]
    assert keys == ["a0", "a1", "b0", "b1", "b2"]


def test_a_kill_is_reported_whatever_a_library_makes_of_it(cluster):
    files, s3 = cluster.client(), cluster.s3()
    s3.create_bucket(Bucket="data")

    def wraps():
        try:
            files.put("/a", b"x")
        except BaseException as error:
            raise RuntimeError("the query has failed") from error

    def swallows():
        with contextlib.suppress(BaseException):
            files.put("/a", b"x")

    for program in (wraps, swallows, lambda: s3.upload_fileobj(io.BytesIO(b"x"), "data", "a")):
        for run in (cluster.run, lambda alone: cluster.run_together(alone)[0]):
            cluster.inject(ProgramFault("kill"))
            assert isinstance(run(program), dogfs.Killed)
    assert cluster.run(wraps) is None


def test_a_killed_program_s_buffer_is_never_appended(cluster):
    files = cluster.client()

    def program():
        log = files.open("/log", "ab")
        log.write(b"unflushed")
        cluster.inject(ProgramFault("kill"))
        files.exists("/a")

    assert isinstance(cluster.run(program), dogfs.Killed)
    gc.collect()
    assert files.get("/log") == b""


def test_a_kill_ends_all_programs_of_its_client(cluster):
    files = cluster.client()
    cluster.inject(ProgramFault("kill", after_calls=1))
    outcomes = cluster.run_together(*[lambda: files.put("/a", b"x")] * 2)
    assert all(isinstance(outcome, dogfs.Killed) for outcome in outcomes)


def test_no_refusal_hides_a_change(cluster):
    files = cluster.client()
    cluster.inject(ProgramFault("lost_reply", after_calls=1))
    with pytest.raises(dogfs.UnknownOutcome):
        files.put_many({"/missing/a": b"x", "/b": b"x"})
    with files.open("/log", "ab") as log:
        cluster.inject(Fault("kill", "metadata:all", after=0.1, lasts=60))
        with pytest.raises(dogfs.UnknownOutcome):
            log.write(bytes(30 << 20))


def test_managed_transfers_take_turns():
    def order(seed):
        ended = []
        with Cluster(seed) as cluster:
            cluster.client().mkdir("/data")

            def upload(name, s3):
                for _ in range(3):
                    s3.upload_fileobj(io.BytesIO(b"x"), "data", name)
                    ended.append(name)

            cluster.run_together(*(functools.partial(upload, name, cluster.s3()) for name in "ab"))
        return "".join(ended)

    assert len({order(seed) for seed in range(1, 5)}) > 1


def test_a_cluster_lives_for_as_long_as_its_clients_and_endpoints():
    files, endpoint = Cluster().client(), Cluster().endpoint()
    gc.collect()
    files.put("/a", b"x")
    socket.create_connection(("127.0.0.1", int(endpoint.url.rpartition(":")[2]))).close()


def test_a_paused_program_writes_after_its_lease_has_run_out(cluster):
    slow, quick = cluster.client(), cluster.client()
    cluster.inject(ProgramFault("pause", after_calls=1, lasts=30, victim=slow.name))

    def holder():
        slow.put("/lease", b"slow")
        slow.put("/data", b"stale")

    def successor():
        cluster.sleep(10)
        quick.put("/data", b"fresh")

    cluster.run_together(holder, successor)
    assert quick.get("/data") == b"stale"
    assert cluster.now() > 30


def test_a_kill_that_leaves_its_cluster_is_a_failure_that_runners_report(tmp_path):
    with pytest.raises(dogfs.Killed) as raised, Cluster(7, page=tmp_path / "run.html") as cluster:
        files = cluster.client()
        cluster.inject(ProgramFault("kill"))
        files.put("/a", b"x")
    assert isinstance(raised.value, Exception) and "run.html" in raised.value.__notes__[0]


def test_heal_withdraws_the_faults_of_programs(cluster):
    files = cluster.client()
    cluster.inject(ProgramFault("kill"), ProgramFault("lost_reply", after_calls=1))
    with pytest.raises(dogfs.Killed):
        files.put("/a", b"x")
    cluster.heal()
    for name in "abc":
        files.put(name, b"x", if_absent=True)


def test_clients_file_systems_and_endpoints_share_one_cluster(cluster, tmp_path):
    s3, fs = cluster.s3(), cluster.filesystem()
    large = os.urandom(20 << 20)
    (tmp_path / "large").write_bytes(large)
    s3.create_bucket(Bucket="data")
    s3.upload_file(str(tmp_path / "large"), "data", "large")  # in parts
    cluster.inject(Fault("kill", "chunk-1"), Fault("kill", "chunk-2"))
    assert fs.cat_file("/data/large") == large
    assert cluster.client().get("/data/large", -5) == large[-5:]


def test_an_outage_gives_503(cluster):
    s3 = cluster.s3(retries={"total_max_attempts": 1})
    s3.create_bucket(Bucket="data")
    cluster.inject(Fault("power_loss", "metadata:all", lasts=30))
    with pytest.raises(botocore.exceptions.ClientError) as refused:
        s3.list_objects_v2(Bucket="data")
    assert refused.value.response["ResponseMetadata"]["HTTPStatusCode"] == 503


def test_retries_outlast_a_dead_gateway_without_real_sleep(cluster, monkeypatch):
    s3 = cluster.s3()
    s3.create_bucket(Bucket="data")
    slept = []
    monkeypatch.setattr(time, "sleep", slept.append)
    cluster.inject(Fault("kill", "gateway-1", lasts=5))
    reply = s3.put_object(Bucket="data", Key="a", Body=b"x")
    assert reply["ResponseMetadata"]["RetryAttempts"] == len(slept) >= 2
    assert not any(slept)


def test_the_date_is_fixed_unless_it_is_given():
    for date, year in ((None, 2023), (datetime.datetime(2031, 5, 17, tzinfo=datetime.UTC), 2031)):
        with Cluster(date=date) as cluster:
            files = cluster.client()
            files.put("/a", b"")
            assert files.stat("/a").modified.year == year


@settings(deadline=None, max_examples=30, derandomize=True, database=None)
@given(strategies.faults(max_size=5, within=1, within_calls=6), strategies.seeds())
def test_drawn_faults_pass_and_every_outcome_is_true(faults, seed):
    with Cluster(seed, timeout=2) as cluster:
        files, done, refused = cluster.client(), set(), set()

        def program():
            for name in "abcdef":
                try:
                    files.put(name, name.encode() * 100_000)
                    done.add(name)
                except dogfs.UnknownOutcome:
                    pass
                except dogfs.Unavailable:
                    refused.add(name)
                cluster.sleep(0.2)

        cluster.inject(*faults)
        cluster.run(program)
        cluster.heal()
        stored = set(files.listdir("/")) - {".packs"}
        assert done <= stored and not refused & stored
        assert all(files.get(name) == name.encode() * 100_000 for name in stored)


@pytest.mark.parametrize(("fault", "error", "words"), [
    (Fault("kil", "chunk-1"), ValueError, "the kinds are"),
    (Fault("kill", "chunk-7"), ValueError, "no node or role"),
    (Fault("kill", "client:any"), ValueError, "ProgramFault"),
    (Fault("kill", "chunk-1", after=-1), ValueError, "after"),
    (Fault("kill", "chunk-1", after=float("nan")), ValueError, "after"),
    (Fault("kill", "chunk-1", lasts=0), ValueError, "for good"),
    (ProgramFault("pause"), ValueError, "pause"),
    (ProgramFault("kill", victim="chunk-1"), ValueError, "no client or endpoint"),
    (ProgramFault("kill", after_calls=-1), ValueError, "after_calls"),
    ([Fault("kill", "chunk-1")], TypeError, "spread"),
])
def test_a_wrong_fault_is_refused(cluster, fault, error, words):
    with pytest.raises(error, match=words):
        cluster.inject(fault)


@pytest.mark.parametrize("options", [{"chunk_servers": 2}, {"policy": "rs"}, {"seed": -1},
                                     {"metadata_servers": -1}, {"timeout": 0},
                                     {"date": datetime.datetime(1990, 1, 1)}])
def test_a_wrong_cluster_is_refused(options):
    with pytest.raises(ValueError):
        Cluster(**options)


def test_a_second_thread_is_an_error_unless_it_is_allowed(cluster):
    files = cluster.client()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for misuse in (lambda: files.put("/a", b""), cluster.now, cluster.client):
            with pytest.raises(RuntimeError, match="second thread"):
                pool.submit(misuse).result()
        with Cluster(threads=True) as shared:
            files = shared.client()
            list(pool.map(lambda _: files.append("/log", b"x"), range(40)))
            assert files.get("/log") == b"x" * 40


def test_other_misuse_is_an_error(cluster):
    files = cluster.client()
    with pytest.raises(RuntimeError, match="one of its programs"):
        cluster.run_together(cluster.run_together)
    with pytest.raises(ZeroDivisionError):
        cluster.run_together(lambda: 1 / 0, lambda: files.put("/a", b"x"))

    def in_a_fork():
        with pytest.raises(RuntimeError, match="only in the process"):
            files.get("/a")

    child = multiprocessing.get_context("fork").Process(target=in_a_fork)
    child.start()
    child.join()
    assert child.exitcode == 0
    reader = files.open("/a")
    cluster.close()
    for late in (reader.read, cluster.heal, cluster.endpoint, lambda: files.get("/a")):
        with pytest.raises(ValueError, match="closed"):
            late()


@pytest.fixture
def ctrl_c():
    """A shell starts its background jobs with SIGINT ignored, and Python keeps that."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


def test_ctrl_c_ends_programs_that_run_for_ever(cluster, ctrl_c):
    files = cluster.client()

    def for_ever():
        files.put("/a", b"x")
        os.kill(os.getpid(), signal.SIGINT)
        while True:
            files.get("/a")

    with pytest.raises(KeyboardInterrupt):
        cluster.run_together(for_ever, lambda: cluster.sleep(86400))


def test_ctrl_c_ends_the_wait_for_a_long_fault(cluster, monkeypatch, ctrl_c):
    def interrupted(*arguments):
        sleep(*arguments)
        signal.raise_signal(signal.SIGINT)

    sleep = cluster._library.dogfs_sim_sleep
    monkeypatch.setattr(cluster._library, "dogfs_sim_sleep", interrupted)
    cluster.inject(Fault("slow_disk", "chunk-1", lasts=80_000))
    with pytest.raises(KeyboardInterrupt):
        cluster.heal()
    assert cluster.now() < 60


def test_a_program_is_run_or_refused(cluster):
    files = cluster.client()

    async def append():
        return files.append("/log", b"x")

    def generator():
        yield files.append("/log", b"x")

    async def async_generator():
        yield files.append("/log", b"x")

    assert cluster.run(append) == 0
    assert sorted(cluster.run_together(append, lambda: append())) == [1, 2]
    cluster.inject(ProgramFault("kill"))
    assert isinstance(cluster.run(append), dogfs.Killed)
    for run in (cluster.run, cluster.run_together):
        for program in (generator, async_generator, lambda: generator()):
            with pytest.raises(TypeError, match="has not run"):
                run(program)
    with pytest.raises(ValueError, match="no program"):
        cluster.run_together()


@pytest.mark.parametrize("mode", ["w", "a"])
@pytest.mark.filterwarnings("ignore:.* was not closed")
def test_a_killed_program_s_file_is_not_stored_when_it_is_collected(cluster, mode):
    fs = cluster.filesystem()
    fs.pipe("/file", b"old")

    def program():
        file = fs.open("/file", mode)
        file.write("unflushed")
        cluster.inject(ProgramFault("kill"))
        fs.exists("/a")

    assert isinstance(cluster.run(program), dogfs.Killed)
    gc.collect()
    assert fs.cat("/file") == b"old"


@pytest.mark.parametrize("date", ["2001-02-03", "2023-11-14T22:14", "2090-01-01"])
def test_requests_are_served_under_a_frozen_clock(cluster, date):
    s3, fetch = cluster.s3(), urllib.request.build_opener(urllib.request.ProxyHandler({})).open
    with freezegun.freeze_time(date) as clock:
        s3.create_bucket(Bucket="data")
        s3.put_object(Bucket="data", Key="a", Body=b"text")
        link = s3.generate_presigned_url("get_object", {"Bucket": "data", "Key": "a"}, 60)
        assert fetch(link).read() == b"text"
        clock.tick(3600)
        s3.head_bucket(Bucket="data")
        with pytest.raises(OSError, match="403"):
            fetch(link)
    s3.head_bucket(Bucket="data")
