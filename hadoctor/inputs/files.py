"""Facts from files and standard input.

A corosync.conf and the files next to it (authkey, service.d, hosts, ip-addr.json) form one set of
facts; crm text or a CIB forms another.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING

from hadoctor.facts.subject import Input, Subject
from hadoctor.inputs.configuration import configuration
from hadoctor.inputs.counting import Search
from hadoctor.inputs.embedded import has_markup, is_script
from hadoctor.inputs.foreign import COMPANIONS, SOURCES, binary, structured
from hadoctor.inputs.language import (
    BACKUP,
    CIB,
    CONF,
    FACTS,
    NOTATIONS,
    by_name,
    is_template,
    recognise,
    too_large,
)
from hadoctor.inputs.reading import read_bytes
from hadoctor.source import Source
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.inputs.folders import Unread

PASTED_MAX = 2 * 1024 * 1024
_PASTED = rb"(?m)^[> \t*]{0,40}(?:[A-Z.\[(<\xe2]|\d|[\w.-]{1,80}@)|\d\d:\d\d:\d\d"
"""No line of a plain configuration begins like this."""


def subjects(
    paths: list[str],
    targets: Targets,
    unread: list[Unread] | None = None,
    search: Search = Search(),  # noqa: B008 an immutable value
) -> Iterator[Subject | Input]:
    """Facts for each file, folder by folder; just an Input if there is nothing to check. `unread`
    collects files that look like configurations but were skipped."""
    unread = [] if unread is None else unread
    for path in paths:
        if os.path.isdir(path) or (search.hook and os.path.lexists(path)):
            from hadoctor.inputs.search import found_in

            yield from found_in(path, partial(_file, targets=targets), unread, search)
        else:
            yield from _file(path, targets)


def is_companion(path: str, paths: Sequence[str]) -> bool:
    """Whether a file is read anyway, with a configuration next to it, as in `hadoctor check *`."""
    folder, name = os.path.split(path)
    if name not in COMPANIONS or not os.path.isfile(path):
        return False
    owners = (CONF, ".crm", ".xml") if name == "sbd" else CONF
    return any(os.path.dirname(other) == folder and other.endswith(owners) for other in paths)


def given(
    name: str, data: bytes, targets: Targets, beside: str | None = None
) -> Iterator[Subject | Input]:
    """What a text contains: one configuration, those of a backup, or the saved facts of a node."""
    found = recognise(name, data)
    if found.kind == BACKUP:
        for member, content in found.members:
            inside = recognise(member, content)._replace(compressed=True)
            yield configuration(f"{name}/{member}", inside, targets, None)
        return
    if found.kind != FACTS:
        yield configuration(name, found, targets, beside)
        return
    from hadoctor.facts.serialize import LoadError
    from hadoctor.inputs.installed import installed
    from hadoctor.inputs.saved import load
    from hadoctor.inputs.snapshot import subjects as of_node

    try:
        node = load(found.restored)
    except LoadError as error:
        yield Input(name, FACTS, str(error))
        return
    if why := too_large(CONF, getattr(node.texts.get(CONF), "data", b"")):
        yield Input(name, FACTS, why)
        return
    yield from of_node(node, installed(node, targets), name)


def from_bytes(
    name: str, data: bytes, targets: Targets, beside: str | None = None, kind: str = ""
) -> Subject | Input:
    """One configuration from memory. `beside`: the folder with the other files that belong to it;
    `kind`: its language, if already known."""
    return configuration(name, recognise(name, data, kind), targets, beside)


def _file(path: str, targets: Targets) -> Iterator[Subject | Input]:
    data = read_bytes(path)
    yield from [data] if isinstance(data, Input) else at_path(path, data, targets)


def at_path(path: str, data: bytes, targets: Targets) -> Iterator[Subject | Input]:
    """What a file contains, or would contain if `data` were saved to it."""
    folder = os.path.dirname(path)
    if os.path.basename(folder) == "uidgid.d":
        from hadoctor.inputs.corosync import uidgid

        why = too_large(CONF, data)
        yield Input(path, "uidgid.d", why) if why else uidgid(Source(path, data), targets.corosync)
    else:
        yield from given(path, data, targets, folder)


def maybe_pasted(found: Subject | Input, stdin: bytes | None = None) -> Source | None:
    """The text of an input that may have output, prose or gaps in it. A quick look spares other
    inputs the search; a file with the name of a configuration is one, however damaged."""
    path, kind, _ = found if isinstance(found, Input) else found.input
    if by_name(os.path.basename(path)) or is_template(path) or path.endswith(SOURCES):
        return None
    if isinstance(found, Input):
        again = kind == "unknown" and stdin is None and os.path.isfile(path)
        data = read_bytes(path) if again else stdin
    elif found.source is None or found.saved or kind not in NOTATIONS or kind == CIB:
        return None
    else:
        data = stdin or found.read or found.source.file.data
    if not isinstance(data, bytes) or len(data) > PASTED_MAX or binary(data):
        return None
    text = Source(path, data)
    if is_script(text) or has_markup(text) or structured(text.text):
        return None
    return text if isinstance(found, Input) or re.search(_PASTED, data) else None
