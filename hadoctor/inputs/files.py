"""Facts from files and standard input.

A corosync.conf and the files next to it (authkey, service.d, hosts, ip-addr.json) form one set of
facts; crm text or a CIB forms another.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.facts.subject import Input, Subject
from hadoctor.inputs.configuration import configuration
from hadoctor.inputs.foreign import COMPANIONS
from hadoctor.inputs.language import (
    BACKUP,
    CONF,
    FACTS,
    TEMPLATES,
    recognise,
    template_tag,
    too_large,
)
from hadoctor.inputs.reading import read_bytes
from hadoctor.source import Source
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.inputs.folders import Unread


def subjects(
    paths: list[str], targets: Targets, unread: list[Unread] | None = None, *, hook: bool = False
) -> Iterator[Subject | Input]:
    """Facts for each file, folder by folder; just an Input if there is nothing to check. `unread`
    collects files that look like configurations but were skipped. `hook`: the paths come from a
    pre-commit hook, and nobody has chosen them one by one."""
    unread = [] if unread is None else unread
    for path in paths:
        if os.path.isdir(path):
            yield from _folder(path, targets, unread, hook)
        elif (hook and os.path.lexists(path)) or _is_template(path):
            for one in _sifted([path], targets, unread):
                yield one._replace(apart=True) if isinstance(one, Subject) else one
        else:
            yield from _file(path, targets)


def _is_template(path: str) -> bool:
    """Whether both the path and the content show that a file is a template."""
    if not path.endswith(TEMPLATES) and "templates" not in path.split(os.sep)[:-1]:
        return False
    from hadoctor.inputs.folders import TEMPLATE, left_out

    data = read_bytes(path) if os.path.isfile(path) else None
    tagged = isinstance(data, bytes) and template_tag(path, data, CONF) is not None
    return tagged and left_out(path) == TEMPLATE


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


def _folder(
    path: str, targets: Targets, unread: list[Unread], hook: bool
) -> Iterator[Subject | Input]:
    from hadoctor.inputs.folders import tracked, walk

    found, before = False, len(unread)
    for one in _sifted(tracked(path) if hook else walk(path), targets, unread):
        found = found or (one.input if isinstance(one, Subject) else one).kind != "uidgid.d"
        yield one
    if not found and not hook:
        which = " that can be checked" if unread[before:] else ""
        yield Input(path, "folder", f"no corosync.conf, crm or CIB file in this folder{which}")


def _sifted(
    files: Iterable[str | Unread | Input], targets: Targets, unread: list[Unread]
) -> Iterator[Subject | Input]:
    """Reads the configurations among files of all kinds."""
    from hadoctor.inputs.folders import Unread, left_out

    for file in files:
        if isinstance(file, Input):
            yield file
        elif isinstance(file, Unread):
            unread.append(file)
        elif why := left_out(file):
            unread.append(Unread(file, why))
        elif why is not None:
            yield from _file(file, targets)
