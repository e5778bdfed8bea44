"""Which files in a folder are read, and which only look like configurations."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.subject import Input
from hadoctor.inputs import foreign, language
from hadoctor.inputs.language import CONF, TEMPLATES
from hadoctor.inputs.reading import reason

_HEAD = 65536
_LOOKED_INTO = (".conf", ".xml", ".json", ".txt", ".sh", ".cib")
_SIGNS = (
    *(b"totem", b"nodelist", b"<cib", b"<crm_config", b"crm ", b"crm(", b"primitive ", b"stonith"),
    *(b"pcs ", b"Cluster Name:", b"(class=", b"hadoctor-facts"),
)
"""Every configuration has one of these. Most other files need no closer look."""
_PRIVATE = ("lost+found", "nssdb", "qdevice", "qnetd")
"""Folders that only root can read, and that never hold a configuration."""
TEMPLATE = "a template; check the file that is rendered from it"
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
_CONFIGURES = re.compile(r"\bcrm (?:-\S+ ){0,5}configure \w|\btotem \{")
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


def walk(path: str) -> Iterator[str | Unread | Input]:
    """The files in a folder and its subfolders, in order, without hidden folders. An Input is a
    folder that cannot be read."""
    errors: list[OSError] = []
    inside = os.path.join(os.path.realpath(path), "")
    for folder, folders, files in os.walk(path, onerror=errors.append):
        folders[:] = sorted(f for f in folders if not f.startswith("."))
        yield from (os.path.join(folder, name) for name in sorted(files))
        for link in filter(os.path.islink, (os.path.join(folder, name) for name in folders)):
            if not os.path.join(os.path.realpath(link), "").startswith(inside):
                yield Unread(link, "a link to another folder; give it by name to check it")
    for error in errors:
        name = str(error.filename)
        private = name != path and os.path.basename(name) in _PRIVATE
        yield Unread(name, reason(error)) if private else Input(name, "folder", reason(error))


def tracked(path: str) -> Iterator[str | Input]:
    """The files of `walk` that Git tracks, or would after the next commit."""
    import subprocess

    # The file system monitor is a program that the repository's settings name.
    command = ("git", "-c", "core.fsmonitor=", "--literal-pathspecs", "ls-files", "-z", "--", path)
    try:
        done = subprocess.run(command, capture_output=True, check=False)
    except OSError as error:
        yield Input(path, "folder", f"git: {reason(error)}")
        return
    if done.returncode:
        yield Input(path, "folder", f"git: {os.fsdecode(done.stderr).strip()}")
    files = {os.path.split(name) for name in os.fsdecode(done.stdout).split("\0") if name}
    for folder, name in sorted(files, key=lambda file: (file[0].split("/"), file[1])):
        file = os.path.join(folder, name)
        hidden = re.search(r"(?:^|/)\.[^./]", os.path.relpath(folder or ".", path))
        if not hidden and os.path.lexists(file) and not os.path.isdir(file):
            yield file


def left_out(file: str) -> str | None:
    """Why a file in a folder is not read: empty if it is read, None if it has nothing to do with a
    cluster."""
    folder, name = os.path.split(file)
    if name in _OF_BUNDLES and os.path.lexists(file.removesuffix(name) + _OF_BUNDLES[name]):
        return "part of a support bundle; run: hadoctor diagnose FOLDER"
    if os.path.basename(folder) == "uidgid.d":
        return TEMPLATE if name.endswith(TEMPLATES) else ""
    named = "" if name.startswith(CONF) and name != CONF else language.by_name(name)
    likely = not named and _LIKELY.search(name) is not None
    if likely and _HISTORY.match(name):
        return "an earlier state of the cluster"
    if likely and _COPY.search(name):
        return "a copy or an example"
    if likely and name.endswith(TEMPLATES):
        return TEMPLATE
    usual = likely or name.lower().endswith(_LOOKED_INTO)
    if not named and not usual and name.lower().endswith((*foreign.SOURCES, ".log")):
        return None
    try:
        head = _head(file, 1024 if name.endswith(".json") else _HEAD)
    except OSError as error:
        # Reading it will fail the run, as it does for a file that is given by name.
        if named or (likely and isinstance(error, PermissionError)):
            return ""
        return reason(error) if likely or (usual and isinstance(error, PermissionError)) else None
    if named:
        return _not_as_named(file, named, head)
    if likely and foreign.is_packed(head):
        return "compressed; give it by name to check it"
    kind = language.clearly(name, head) if usual else ""
    if kind:
        return TEMPLATE if _has_tags(file, kind, head) else ""
    if name.endswith(".txt") and (output := foreign.printed(head.decode("latin-1"))):
        return output
    found = _resembled(name, head)
    return found or (
        language.recognise("", head).why or "not clearly a configuration" if likely else None
    )


def _not_as_named(file: str, kind: str, head: bytes) -> str:
    """Why a file is not what its name says. The daemon reads its own file whatever it contains."""
    if os.path.realpath(file) in (f"/etc/corosync/{CONF}", f"/etc/pve/{CONF}"):
        return ""
    if language.misnamed(kind, head):
        return "only named like a configuration; give it by name to check it"
    return TEMPLATE if _has_tags(file, kind, head) else ""


def _has_tags(file: str, kind: str, head: bytes) -> bool:
    """In crm text and XML, braces can also be part of a value."""
    tag = language.template_tag(file, head, kind)
    return tag is not None and (tag[1] or kind == CONF)


def _resembled(name: str, head: bytes) -> str:
    """Why a file that has something of a configuration is not read; empty for all others."""
    if not any(sign in head for sign in _SIGNS) or b"\0" in head or foreign.is_packed(head):
        return ""
    kind = language.recognise("", head).kind
    if kind and (name.endswith(TEMPLATES) or _has_tags(name, kind, head)):
        return TEMPLATE
    if kind:
        why = language.recognise(name, head).why
        return why or "may be a configuration; give it by name to check it"
    text = head.decode("latin-1")
    return foreign.pcs(text) or (foreign.playbook(text) if _CONFIGURES.search(text) else "")


def _head(file: str, size: int) -> bytes:
    """The beginning of a file. Pipes and the files in /proc could block."""
    status = os.stat(file)
    if not stat.S_ISREG(status.st_mode):
        raise OSError("not a regular file")
    if not status.st_size:
        return b""
    with open(file, "rb") as stream:
        return stream.read(size)
