"""Generates configuration.md, the configuration reference.

    python3 tools/manual/generator/reference.py PROGRAM

Options and their variables come from PROGRAM's --help. The keys of server.json and the variables
without an option have no help, so they are described here. Generation fails if those descriptions
disagree with the names that the sources read.
"""

import argparse
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

ROOT = pathlib.Path(__file__).resolve().parents[3]
PAGE = ROOT / "tools/manual/configuration.md"
KEY_READER = ROOT / "tools/dogfs/server/server_config.cc"

COMMANDS = ("meta", "chunk", "gateway", "mount", "cluster up", "admin init", "admin policy")

# Key, type, meaning.
KEYS = {
    "Both kinds of server": [
        ("name", "string, required", "As `--name`"),
        ("cluster", "string, required", "The cluster's id, in hexadecimal"),
        ("data", "string, required", "The data directory"),
        ("listen", "string, required", "host:port to serve on, and to advertise"),
        ("metadata", "array, required", "An object for each metadata server"),
        ("metadata[].id", "number", "That server's `--id`"),
        ("metadata[].name", "string", "That server's name"),
        ("metadata[].address", "string", "That server's host:port"),
        ("zone", "string", "As `--zone`"),
        ("log_level", "string", "As `--log-level`"),
        ("token", "string", "As `--token`"),
        ("token_file", "string", "As `--token-file`"),
    ],
    "Metadata servers": [
        ("id", "number, required", "As `--id`"),
        ("policy", "string", "As `--policy`"),
        ("block_bytes", "number", "Block size of a new cluster"),
        ("inline_bytes", "number", "Largest inline file of a new cluster"),
        ("lease_drift_percent", "number", "As `--lease-drift-percent`"),
        ("suspect_after_seconds", "number", "As `--suspect-after`"),
        ("dead_after_seconds", "number", "As `--dead-after`"),
        ("delete_after_seconds", "number", "As `--delete-after`"),
        ("rebuild_after_seconds", "number", "As `--rebuild-after`"),
        ("replace_after_seconds", "number", "As `--replace-after`"),
        ("memory_limit_bytes", "number", "As `--memory-limit`"),
        ("master_key_file", "string", "As `--master-key-file`"),
        ("master_key_command", "string", "As `--master-key-command`"),
        ("recovery_file", "string", "As `--recovery-file`"),
    ],
    "Chunk servers": [
        ("more_data", "array of strings", "The data directories of additional disks"),
        ("replace_lost", "boolean", "As `--replace-lost`"),
        ("scrub_bytes_per_second", "number", "As `--scrub-kib`, in bytes"),
        ("repair_bytes_per_second", "number", "As `--repair-mib`, in bytes"),
    ],
    "Bookkeeping of a local cluster": [
        ("bootstrap", "object", "Makes a metadata server an initial member of a new cluster"),
        ("bootstrap.store", "string", "This server's store id, in hexadecimal"),
        ("bootstrap.voters", "array", "The `id` and `store` of each initial member"),
        ("founded", "string", "File that the server writes once `bootstrap` has been used"),
        ("home", "object", "Identifies the server's directory, so that a copy is recognised"),
        ("moved", "object", "In a copied cluster, maps each old address to the new address"),
        ("usage", "string", "File that gets the server's resource usage at a clean exit"),
    ],
}

VARIABLES = {
    "DOGFS_CLUSTER": "The [cluster](commands.md#which-cluster) of commands, C and Python",
    "DOGFS_ACCESS_KEY": "The [access key](security.md#people-and-programs) of a native client",
    "DOGFS_SECRET_KEY": "The secret of that access key",
    "DOGFS_PROFILE": "A profile written by `dogfs login`; used if no access key is set",
    "DOGFS_FINGERPRINT": "Trust only the certificate authority with this fingerprint",
    "DOGFS_OIDC_CLIENT_SECRET": "A gateway's client secret for [single sign-on](sso.md)",
    "DOGFS_BACKUP_KEY_FILE": "The file with the key of [backups](data/backup.md)",
    "AWS_DEFAULT_REGION": "The region of an S3 store, if `AWS_REGION` is not set",
    "AWS_REGION": "The region of the [S3 store](data/stores.md) of a backup or an import",
    "AWS_PROFILE": "The profile for that store",
    "AWS_DEFAULT_PROFILE": "That profile, if `AWS_PROFILE` is not set",
    "AWS_CONFIG_FILE": "The file with profiles. Default: `~/.aws/config`",
    "AWS_SHARED_CREDENTIALS_FILE": "The file with their keys. Default: `~/.aws/credentials`",
    "AWS_ENDPOINT_URL_S3": "The server of a store that is written as `s3://BUCKET`",
    "AWS_ENDPOINT_URL": "That server, if `AWS_ENDPOINT_URL_S3` is not set",
    "AWS_CA_BUNDLE": "The certificates to trust for an S3 store, without `--ca-file`",
    "AWS_MAX_ATTEMPTS": "The attempts of each request to an S3 store, instead of time limits",
    "AWS_ACCESS_KEY_ID": "The access key for the store of `dogfs import s3` and `dogfs backup`",
    "AWS_SECRET_ACCESS_KEY": "The secret of that access key",
    "AWS_SESSION_TOKEN": "The session token, if that access key is temporary",
    "XDG_CONFIG_HOME": "Its folder `dogfs` holds profiles. Default: `~/.config`",
    "XDG_STATE_HOME": "Its folder `dogfs` holds the mount log and the path of the last local "
                      "cluster. Default: `~/.local/state`",
}

INTRODUCTION = """\
# Configuration reference

<!-- Generated by: python3 tools/manual/generator/reference.py build/release/dogfs -->

This page lists the settings of servers, mounts and clusters, the keys of
[`server.json`](#serverjson), and the other [environment variables](#environment-variables).
For any other command, see `dogfs COMMAND --help`.

An option overrides its variable. The [Debian package](../package/README.md) reads variables from
`/etc/dogfs/*.conf`. [Settings](commands.md#settings) describes how mistakes are reported."""

SERVER_JSON = """\
## server.json

With `--config FILE`, a metadata or chunk server reads this JSON object in place of its options.
Only `--log-level` and `--audit-log` still apply. An absent key has the default of its option.
A local cluster rewrites these files at every start."""


class Mismatch(Exception):
    """The program or its sources do not fit this generator."""


@dataclass
class Option:
    label: str
    meaning: str
    default: str
    variable: str


def parse_option(entry: str) -> Option:
    label, *lines = re.split(r"\s{2,}", entry.strip())
    text = " ".join(lines)
    column = re.compile(r" ?\[(default|env): (.*?)\](?= \[|$)")
    notes = dict(column.findall(text))
    return Option(label, column.sub("", text), notes.get("default", ""), notes.get("env", ""))


def parse_help(text: str) -> tuple[str, list[Option]]:
    """A command's description and options."""
    section = re.search(r"(?m)^Options:\n((?:  .*\n)+)", text)
    if not section:
        raise Mismatch(f"this help lists no options; use a complete build:\n{text}")
    options = map(parse_option, re.findall(r"(?m)^  \S.*\n(?:   .*\n)*", section[1]))
    description = " ".join(text.partition("Usage:")[0].split())
    return description, [option for option in options if not option.label.endswith("--help")]


def check_names(table_name: str, described: set[str], read: set[str]) -> None:
    changes = [f"add {name}" for name in sorted(read - described)]
    changes += [f"remove {name}" for name in sorted(described - read)]
    if changes:
        raise Mismatch(f"{table_name} in reference.py differs from the sources: "
                       + ", ".join(changes))


def check_keys(source: str) -> None:
    described = {key.rpartition(".")[2] for rows in KEYS.values() for key, _, _ in rows}
    check_names("KEYS", described, set(re.findall(r'\w\(\s*"([a-z0-9_]+)"', source)))


def check_variables(source: str, of_options: set[str]) -> None:
    # The simulator sets AWS variables for other programs; only reads count here.
    read = re.findall(r'"((?:DOGFS|XDG)_\w+)"', source) + re.findall(r'getenv\("(AWS_\w+)"', source)
    check_names("VARIABLES", set(VARIABLES) - of_options, set(read) - of_options)


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [heads, ["---"] * len(heads), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |"
                     for line in lines)


def generate(program: pathlib.Path) -> str:
    parts = [INTRODUCTION]
    of_options: set[str] = set()
    for command in COMMANDS:
        description, options = parse_help(
            subprocess.check_output([str(program), *command.split(), "--help"], text=True))
        of_options.update(option.variable for option in options)
        parts += [f"## dogfs {command}", f"{description}.", table(
            ("option", "variable", "default", "meaning"),
            ((code(o.label), code(o.variable), o.default, o.meaning) for o in options))]

    check_keys(KEY_READER.read_text())
    parts.append(SERVER_JSON)
    for title, rows in KEYS.items():
        parts += [f"### {title}", table(
            ("key", "type", "meaning"), ((code(key), kind, text) for key, kind, text in rows))]

    check_variables("".join(file.read_text() for file in ROOT.glob("tools/**/*.cc")), of_options)
    parts += ["## Environment variables", table(
        ("variable", "meaning"), ((code(name), text) for name, text in VARIABLES.items()))]
    return "\n\n".join(parts) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=f"Writes {PAGE.relative_to(ROOT)}.")
    parser.add_argument("program", type=pathlib.Path, help="such as build/release/dogfs")
    try:
        PAGE.write_text(generate(parser.parse_args().program.resolve()))
    except (Mismatch, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"{PAGE.name} was not written: {error}")


if __name__ == "__main__":
    main()
