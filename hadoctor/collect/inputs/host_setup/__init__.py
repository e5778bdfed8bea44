"""Reads the steps that open corosync's ports or set the mode of its key.

This module finds the files that may have such steps. Only if there are any, `subjects` turns them into
facts. It gets their `steps`, which `ports` and `key_modes` interpret."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence

from hadoctor.collect.inputs.classify import searched_part, skip_reason
from hadoctor.collect.inputs.embedded import DOCUMENTS, YAML, is_script
from hadoctor.facts.subject import COROSYNC, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.source import Source

MAX_SIZE = 1024 * 1024
_TOO_LARGE = f"steps for ports or the key in a file larger than {MAX_SIZE >> 20} MiB"
_STEP_SIZE = 300
_SUFFIXES = {*DOCUMENTS, *".sh .bash .yml .yaml .txt .j2 .v4 .v6 .rules .nft .conf".split()}
_FIREWALL_SIGNS = (b"ufw", b"firewall", b"iptables", b"dport", b"saddr")
_MODE_SIGNS = (b"chmod", b"mode", b"dest", b"install -", b"cp ")
_CHMOD_OF_FOLDER = rb"chmod .{1,200}/etc/corosync/?(?![\w/])"


def setup_subjects(
    root_by_path: Mapping[str, str | None],
    items: Sequence[Subject | Input],
    counted_kinds: Collection[str],
    texts: Sequence[Source] = (),
) -> tuple[tuple[Subject, ...], tuple[Input, ...]]:
    """Returns a subject for each file with such steps, and the files that are too large. `root_by_path` has
    each file's `Subject.search_root`, `items` are the configurations of the run, and `texts` its inputs
    without a file."""
    sources = [text for text in texts if may_have_steps(text.data)]
    sources += _candidates(root_by_path)
    if not sources:
        return (), ()
    signs = {b"authkey", b"5404", b"5405", b"5406", b"high-availability", *_configured_ports(items)}
    unread = tuple(
        Input(source.name, "unknown", _TOO_LARGE, is_script(source) or source.name.endswith(YAML))
        for source in sources
        if len(source.data) > MAX_SIZE and _shows_step(source.data, signs)
    )
    sources = [source for source in sources if len(source.data) <= MAX_SIZE]
    has_sign = any(sign in source.data for source in sources for sign in signs)
    if not (has_sign or any(re.search(_CHMOD_OF_FOLDER, source.data) for source in sources)):
        return (), unread
    from hadoctor.collect.inputs.host_setup.subjects import subjects_of

    return tuple(subjects_of(sources, root_by_path, items, counted_kinds)), unread


def _shows_step(data: bytes, signs: Collection[bytes]) -> bool:
    """Returns whether a sign is close to a word of a step. A long file may have both by chance."""
    for sign in re.finditer(rb"(?:%s)\b|%s" % (b"|".join(signs), _CHMOD_OF_FOLDER), data):
        around = data[max(0, sign.start() - _STEP_SIZE) : sign.end() + _STEP_SIZE]
        if not data[sign.start() - 1 : sign.start()].isalnum() and may_have_steps(around):
            return True
    return False


def _candidates(root_by_path: Mapping[str, str | None]) -> Iterator[Source]:
    seen = set()
    for path, root in root_by_path.items():
        data = setup_content(path, root)
        if not data or not may_have_steps(data) or (root and skip_reason(path, root)):
            continue
        if (real := os.path.realpath(path)) not in seen:
            seen.add(real)
            yield Source(path, data)


def setup_content(path: str, root: str | None) -> bytes | None:
    """Returns the file, or None if it is unreadable. Beyond `MAX_SIZE`, its end may be missing. A file that
    was found below `root` also needs a usual suffix."""
    # This runs for every file of a search, and `os.path.splitext` takes three times as long.
    _, dot, ending = path.rpartition(os.sep)[2].lstrip(".").rpartition(".")
    if root is not None and dot and dot + ending not in _SUFFIXES:
        return None
    try:
        return searched_part(path, MAX_SIZE + 1)
    except (OSError, ValueError):  # ValueError: a NUL in the name
        return None


def may_have_steps(data: bytes) -> bool:
    if b"\0" in data or data.startswith((b'{"', b"{\n", b"<cib")):
        return False
    names_key = b"authkey" in data or b"/etc/corosync" in data
    signs = _FIREWALL_SIGNS + _MODE_SIGNS if names_key else _FIREWALL_SIGNS
    return any(sign in data for sign in signs)


def _configured_ports(items: Sequence[Subject | Input]) -> Iterator[bytes]:
    for part in with_parts(items):
        if isinstance(part, Subject) and part.scope == COROSYNC and part.source:
            yield from re.findall(rb"mcastport:[ \t]*(\d+)", part.source.data)
