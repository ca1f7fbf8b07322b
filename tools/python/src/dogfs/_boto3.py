"""A boto3 client that keeps step with a simulated cluster."""

import copy
import functools
import inspect
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import boto3
import botocore.session
from boto3.s3.transfer import TransferConfig
from botocore.config import Config

if TYPE_CHECKING:
    from dogfs.sim import Endpoint


@functools.cache
def _session() -> Any:
    """A session loads the description of S3, which takes longer than a simulated run."""
    without_profile = botocore.session.Session(session_vars={"profile": (None, None, None, None)})
    return boto3.session.Session(botocore_session=without_profile)


def _without_threads(transfer: Callable[..., Any]) -> Callable[..., Any]:
    """Requests of other threads would neither take turns nor repeat with the seed."""
    signature = inspect.signature(transfer)

    @functools.wraps(transfer)
    def on_this_thread(*arguments: Any, **named: Any) -> Any:
        given = signature.bind(*arguments, **named).arguments
        config = given["Config"] = copy.copy(given.get("Config") or TransferConfig())
        config.use_threads, config.preferred_transfer_client = False, "classic"
        return transfer(**given)

    return on_this_thread


def s3_client(endpoint: "Endpoint", before_request: Callable[[], None],
              config: dict[str, Any]) -> Any:
    client = _session().client(
        "s3", endpoint_url=endpoint.url, region_name="us-east-1",
        aws_access_key_id=endpoint.access_key, aws_secret_access_key=endpoint.secret_key,
        config=Config(**{"proxies": {}, "signature_version": "s3v4", **config}))
    for name in ("upload_file", "upload_fileobj", "download_file", "download_fileobj", "copy"):
        setattr(client, name, _without_threads(getattr(client, name)))
    events = client.meta.events
    events.register("before-send.s3", lambda **_: before_request())
    asking = threading.local()

    def retry_at_once(event_name: str, **facts: Any) -> int | None:
        """botocore sleeps for the first answer to this event. Its own handlers still decide."""
        if getattr(asking, "now", False):
            return None
        asking.now = True
        try:
            answers = events.emit(event_name, **facts)
        finally:
            asking.now = False
        return 0 if any(pause is not None and pause is not False for _, pause in answers) else None

    events.register_first("needs-retry.s3", retry_at_once)
    return client
