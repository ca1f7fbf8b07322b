"""pytest tests/example/python/lock_example.py: the first test fails, and the second passes."""

import pytest
from botocore.exceptions import ClientError
from dogfs import sim, strategies
from hypothesis import given, settings


def take_lock(s3, owner):
    try:
        s3.put_object(Bucket="jobs", Key="lock", Body=owner, IfNoneMatch="*")
    except ClientError as error:
        if error.response["Error"]["Code"] == "PreconditionFailed":
            return False  # somebody else has the lock. Or did boto3 retry our own request?
        raise
    return True


def take_lock_mended(s3, owner):
    return take_lock(s3, owner) or s3.get_object(Bucket="jobs", Key="lock")["Body"].read() == owner


@pytest.mark.parametrize("take", [take_lock, take_lock_mended])
@settings(deadline=None)
@given(faults=strategies.faults(within=1, within_calls=2), seed=strategies.seeds())
def test_the_only_worker_gets_the_lock(take, faults, seed):
    with sim.Cluster(seed) as cluster:
        s3 = cluster.s3(retries={"total_max_attempts": 10})
        s3.create_bucket(Bucket="jobs")
        cluster.inject(*faults)
        outcome = cluster.run(take, s3, b"worker-1")
        assert outcome is not False  # it has the lock, or a fault has killed it
