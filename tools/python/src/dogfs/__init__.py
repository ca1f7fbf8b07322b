"""DogFS for Python: a client, an fsspec file system (`dogfs://`), and a simulator for tests.

    import dogfs

    with dogfs.Client() as files:
        files.put("/notes/today", b"it rains", parents=True)
"""

from dogfs.client import Client, Entry, Range
from dogfs.errors import Killed, PreconditionFailed, Unavailable, UnknownOutcome
from dogfs.files import RawReader, Reader, Writer

__all__ = [
    "Client",
    "Entry",
    "Killed",
    "PreconditionFailed",
    "Range",
    "RawReader",
    "Reader",
    "Unavailable",
    "UnknownOutcome",
    "Writer",
]
