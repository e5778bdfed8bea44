"""Which files in a folder are read, and which only look like configurations."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.inputs.foreign import is_packed, printed
from hadoctor.inputs.language import CONF, CRM, CRM_NAMES, TEMPLATES, clearly, recognise

_HEAD = 65536
_LOOKED_INTO = (".conf", ".xml", ".json", ".txt", ".sh", ".cib")
_LIKELY = re.compile(
    # corosync.conf.node2, old-corosync.conf, cib-5.raw, cib.txt.gz, pe-input-12.bz2, web.crm.bak
    r"corosync[\w.-]*\.conf|(?:\b|_)cib\b[\w.-]*\.(?:xml|raw|txt|bz2|gz|xz)\b|\bpe-(?:input|warn|error)-\d"
    r"|\.crm\b",
    re.IGNORECASE,
)
_COPY = re.compile(
    r"(?:~|\.(?:bak|old|orig|save|saved|example|sample|dist|rpm\w+|dpkg-\w+|ucf-\w+|sw[a-p]|tmp)"
    r"|[.-]\d{6}[\w.:-]*)$",
    re.IGNORECASE,
)
_HISTORY = re.compile(r"(?:cib-\d+\.raw|pe-(?:input|warn|error)-\d+)\b", re.IGNORECASE)
_OF_BUNDLES = {
    "ha.txt": "basic-environment.txt",
    "sysstats.txt": "sysinfo.txt",
    "version.txt": "sos_commands",
}
"""A file of a support bundle, and what is next to it there."""


class Unread(NamedTuple):
    """A file that looks like a configuration but was not read, with the reason."""

    path: str
    why: str


def walk(path: str, unread: list[Unread]) -> Iterator[str]:
    """The files in a folder and its subfolders, in order, without hidden folders."""

    def failed(error: OSError) -> None:
        unread.append(Unread(str(error.filename), str(error.strerror or error).lower()))

    for folder, folders, files in os.walk(path, onerror=failed):
        folders[:] = sorted(f for f in folders if not f.startswith("."))
        for name in sorted(files):
            yield os.path.join(folder, name)


def left_out(file: str) -> str | None:
    """Why a file in a folder is not read: empty if it is read, None if it has nothing to do with a
    cluster."""
    name = os.path.basename(file)
    if name == CONF or name.endswith(CRM_NAMES):
        return ""
    if name in _OF_BUNDLES and os.path.lexists(file.removesuffix(name) + _OF_BUNDLES[name]):
        return "part of a support bundle; run: hadoctor diagnose FOLDER"
    likely = _LIKELY.search(name) is not None
    if likely and _HISTORY.match(name):
        return "an earlier state of the cluster"
    if likely and _COPY.search(name):
        return "a copy or an example"
    if not likely and not name.lower().endswith(_LOOKED_INTO):
        return None
    head = _head(file, 1024 if name.endswith(".json") else _HEAD)
    if isinstance(head, str):
        return head if likely else None
    if likely and is_packed(head):
        return "compressed; give it by name to check it"
    if name.endswith(TEMPLATES):
        return "a template"
    kind = clearly(name, head)
    # Scripts and notes only count if they contain crm shell commands.
    if kind and (kind == CRM or not name.lower().endswith(".sh")):
        return ""
    if name.endswith(".txt") and (output := printed(head.decode("latin-1"))):
        return output
    return recognise("", head).why or "not clearly a configuration" if likely else None


def _head(file: str, size: int) -> bytes | str:
    """The beginning of a file, or why it cannot be read."""
    if not os.path.isfile(file):
        return "not a regular file"
    try:
        with open(file, "rb") as stream:
            return stream.read(size)
    except OSError as error:
        return str(error.strerror or error).lower()
