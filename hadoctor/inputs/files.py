"""Facts from files and standard input.

A corosync.conf and the files next to it (authkey, service.d, hosts, ip-addr.json) form one set of
facts; crm text or a CIB forms another.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.facts import Facts
from hadoctor.facts.subject import Input, Subject, never
from hadoctor.inputs.foreign import COMPANIONS
from hadoctor.inputs.language import (
    BACKUP,
    CONF,
    FACTS,
    NOTATIONS,
    TEMPLATES,
    Recognised,
    may_be_typeset,
    recognise,
    template_tag,
    too_large,
)
from hadoctor.inputs.reading import read_bytes
from hadoctor.source import Source
from hadoctor.target import Targets
from hadoctor.util.secret import mentioned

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
            yield _configuration(f"{name}/{member}", inside, targets, None)
        return
    if found.kind != FACTS:
        yield _configuration(name, found, targets, beside)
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
    return _configuration(name, recognise(name, data, kind), targets, beside)


def _configuration(
    name: str, found: Recognised, targets: Targets, beside: str | None
) -> Subject | Input:
    if found.kind not in NOTATIONS:
        return Input(name, found.kind or "unknown", found.why or "not a single configuration")
    tag = template_tag(name, found.restored, found.kind)
    if tag and tag[1]:
        from hadoctor.inputs.altered import template

        return template(Source(name, found.restored).span(tag[0], tag[0] + 2), found.kind, targets)
    if found.alterations or may_be_typeset(found):
        subject = _restored(name, found, targets, beside)
    else:
        subject = _subject(Source(name, found.data), found.kind, targets, beside)
    if isinstance(subject, Input) or subject.source is None:
        return subject
    # The reader of crm text drops colour codes wherever they are.
    shifted = subject.read is None and subject.source.data != found.data
    return subject._replace(allows=never) if tag or shifted or found.compressed else subject


def _restored(
    name: str, found: Recognised, targets: Targets, beside: str | None
) -> Subject | Input:
    from hadoctor.inputs import altered

    file, data, characters = Source(name, found.data), found.restored, ""
    if found.kind == CONF:
        if why := too_large(CONF, found.data):
            return Input(name, CONF, why)
        if not altered.rejected(file, targets.corosync):
            return _subject(file, CONF, targets, beside)
    if not data.isascii():
        data, characters = altered.without_look_alikes(data, found.kind, targets)
    subject = _subject(Source(name, data), found.kind, targets, beside)
    if isinstance(subject, Input) or data == found.data:
        return subject
    return altered.with_cause(subject, file, found.alterations, characters)


def _subject(source: Source, kind: str, targets: Targets, beside: str | None) -> Subject | Input:
    if kind == CONF:
        from hadoctor.inputs import corosync

        # An authkey or hosts file next to a file with another name may belong to something else.
        near = beside if os.path.basename(source.name).startswith(CONF) else None
        return corosync.subject(source, targets.corosync, near)
    from hadoctor.inputs import cib

    subject = cib.subject(source, kind, targets)
    return subject if beside is None else _with_place(subject, beside)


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


def _with_place(found: Subject | Input, folder: str) -> Subject | Input:
    """A Pacemaker configuration with the SBD settings next to it and its own location."""
    from hadoctor.inputs import sbd

    if isinstance(found, Input):
        return found
    known = sbd.beside(folder)
    if found.source is not None and mentioned(found.source.data):
        from hadoctor.facts.kinds import SecretsFile
        from hadoctor.inputs.repository import exposed

        path = os.path.join(folder, os.path.basename(found.source.name))
        known[SecretsFile] = SecretsFile(not os.path.islink(path) and exposed(path))
    apart = any(os.path.lexists(os.path.join(folder, CONF + end)) for end in ("", *TEMPLATES))
    return found._replace(facts=found.facts.merged(Facts(known)), beside=folder, apart=apart)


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
