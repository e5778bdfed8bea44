"""Turns the files, folders and standard input that the user names into facts.

The result for each input is a `Subject` with its facts, or a bare `Input` with the reason why it could
not be read."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.collect.inputs.classify import Unread
from hadoctor.collect.inputs.configuration import read_configuration
from hadoctor.collect.inputs.embedded import has_markup, is_script
from hadoctor.collect.inputs.file_content import read_bytes, read_stdin, too_large_message
from hadoctor.collect.inputs.folder_search import SearchOptions, search_path
from hadoctor.collect.inputs.notations import (
    BACKUP,
    CIB,
    CONF,
    FACTS,
    NOTATIONS,
    is_template,
    limit_exceeded_by,
    notation_by_name,
    recognise,
)
from hadoctor.collect.inputs.size_limits import SIZE_MAX, too_large
from hadoctor.collect.inputs.unsupported import (
    COMPANIONS,
    NOTHING_TO_READ,
    PROGRAM_SUFFIXES,
    describe_binary,
    describe_structured,
)
from hadoctor.facts.subject import Input, Subject, allow_no_edit
from hadoctor.source import Source
from hadoctor.target import Targets

PASTED_MAX = 2 * 1024 * 1024
_PASTED = (
    rb"(?m)^[> \t*]{0,40}(?:[A-Z.\[(<\xe2]|\d|[\w.-]{1,80}(?:@|:[~/])|# (?:crm|cat) )|\d\d:\d\d:\d\d"
    rb"|\]: |^[^\s#]\S* ?(?:error: |\S+ failed)|^\}\s+(?:node [^{]|pcs )"
)
"""The signs of a paste: a line that begins like prose, a list, a gap or a prompt, a time of day, a log
message, or a second configuration. A plain configuration rarely has any of them."""


def subjects_at_paths(
    paths: list[str],
    targets: Targets,
    unread: list[Unread] | None = None,
    search: SearchOptions | None = None,
) -> Iterator[Subject | Input]:
    """Yields the facts of each file, folder by folder; just an Input if there is nothing to check. `unread`
    collects files that look like configurations but were skipped."""
    unread = [] if unread is None else unread
    search = search or SearchOptions()
    read = partial(_read_file, targets=targets)
    for path in paths:
        users = _variable_users(path)
        if os.path.isdir(path) or (search.is_pre_commit_hook and os.path.lexists(path)):
            yield from search_path(path, read, unread, search)
        else:
            search.root_by_path[path] = None
            for item in _read_file(path, None, targets):
                if isinstance(item, Subject) or item.is_failure or not users:
                    yield item
        for user in users:
            yield from map(_without_edits, search_path(user, read, unread, search))


def _without_edits(item: Subject | Input) -> Subject | Input:
    """Keeps `--fix` from changing a file that the user has not passed."""
    if isinstance(item, Input):
        return item
    parts = tuple(part._replace(allows_edit=allow_no_edit) for part in item.parts)
    return item._replace(allows_edit=allow_no_edit, parts=parts)


def _variable_users(path: str) -> list[str]:
    """Returns the files that use a file of Ansible's variables, whose values mean nothing without them."""
    if not re.search(r"\.ya?ml\Z|_vars/", os.path.abspath(path)) or not os.path.isfile(path):
        return []
    data = read_bytes(path)
    if isinstance(data, Input) or not re.search(rb"(?m)^[\w{\"']|hosts:", data):
        return []  # A list of tasks defines no variables.
    from hadoctor.collect.inputs.embedded.variable_users import users_of

    return users_of(path)


def is_companion(path: str, paths: Sequence[str]) -> bool:
    """Returns whether a file is read anyway, with a configuration next to it, as in `hadoctor check *`."""
    folder, name = os.path.split(path)
    if name not in COMPANIONS or not os.path.isfile(path):
        return False
    owners = (CONF, ".crm", ".xml") if name == "sbd" else CONF
    return any(os.path.dirname(other) == folder and other.endswith(owners) for other in paths)


def subjects_in_text(
    name: str,
    data: bytes,
    targets: Targets,
    companion_folder: str | None = None,
    search_root: str | None = None,
) -> Iterator[Subject | Input]:
    """Yields what a text contains: one configuration, those of a backup, or the saved facts of a node."""
    recognised = recognise(name, data)
    if recognised.kind == BACKUP:
        for member, content in recognised.members:
            inside = recognise(member, content)._replace(compressed=True)
            yield read_configuration(f"{name}/{member}", inside, targets, None)
        return
    if recognised.kind != FACTS:
        yield read_configuration(name, recognised, targets, companion_folder, search_root)
        return
    from hadoctor.collect.inputs.node_subjects import node_subjects
    from hadoctor.collect.inputs.saved_facts import load_facts
    from hadoctor.collect.inputs.snapshot import installed_targets
    from hadoctor.facts.serialize import LoadError

    try:
        node = load_facts(recognised.restored)
    except LoadError as error:
        yield Input(name, FACTS, str(error))
        return
    if why := too_large(CONF, getattr(node.texts.get(CONF), "data", b"")):
        yield Input(name, FACTS, why)
        return
    yield from node_subjects(node, installed_targets(node, targets), name)


def from_bytes(
    name: str,
    data: bytes,
    targets: Targets,
    companion_folder: str | None = None,
    kind: str = "",
    search_root: str | None = None,
) -> Subject | Input:
    """Reads one configuration from memory. `companion_folder` has the other files that belong to it, and
    `kind` is its notation, if already known."""
    return read_configuration(
        name, recognise(name, data, kind), targets, companion_folder, search_root
    )


def _read_file(path: str, search_root: str | None, targets: Targets) -> Iterator[Subject | Input]:
    data = read_bytes(path)
    if isinstance(data, Input):
        yield data
        return
    name = os.path.basename(path)
    # Only a file that is given by name gets here without having been classified.
    if search_root is None and not notation_by_name(name):
        from hadoctor.collect.inputs.other_languages import describe_contained, has_language_name

        if has_language_name(name) and (why := describe_contained(Source(path, data))):
            yield Input(path, "unknown", why)
            return
    for item in subjects_at_path(path, data, targets, search_root):
        if isinstance(item, Input) and item.error in NOTHING_TO_READ:
            from hadoctor.collect.inputs.unread_commands import describe_commands, describe_modules

            source = Source(path, data)
            why = describe_commands(source) or describe_modules(source)
            yield Input(path, "unknown", why) if why else item
        else:
            yield item


def subjects_at_path(
    path: str, data: bytes, targets: Targets, search_root: str | None = None
) -> Iterator[Subject | Input]:
    """Yields what a file contains, or would contain if `data` were saved to it."""
    folder = os.path.dirname(path)
    if os.path.basename(folder) == "uidgid.d":
        from hadoctor.collect.inputs.corosync import uidgid_subject

        why = too_large(CONF, data)
        yield (
            Input(path, "uidgid.d", why)
            if why
            else uidgid_subject(Source(path, data), targets.corosync)
        )
    else:
        yield from subjects_in_text(path, data, targets, folder, search_root)


def maybe_pasted(subject: Subject | Input, stdin: bytes | None = None) -> Source | None:
    """Returns the text of an input if it may be a paste with command output, prose or gaps in it.

    This quick test saves searching all other inputs for such parts. A file with the name of a configuration
    is never taken for a paste, however damaged it is."""
    path, kind, *_ = subject if isinstance(subject, Input) else subject.input
    if (
        notation_by_name(os.path.basename(path))
        or is_template(path)
        or path.endswith(PROGRAM_SUFFIXES)
    ):
        return None
    if isinstance(subject, Input):
        reread = kind == "unknown" and stdin is None and os.path.isfile(path)
        data = read_bytes(path) if reread else stdin
    elif subject.source is None or subject.saved_facts_path or kind not in NOTATIONS:
        return None
    else:
        data = stdin or subject.original_bytes or subject.source.file.data
    if not isinstance(data, bytes) or len(data) > PASTED_MAX or describe_binary(data):
        return None
    if isinstance(subject, Input) and limit_exceeded_by(path, data):
        return None
    if kind == CIB and not re.search(rb"(?m)^\s{0,80}totem\b", data):
        return None
    text = Source(path, data)
    if is_script(text) or has_markup(text) or describe_structured(text.text):
        return None
    has_two = b"totem" in data and b"primitive " in data
    return text if isinstance(subject, Input) or has_two or re.search(_PASTED, data) else None


def read_for_conversion(
    path: str, stdin_name: str = "<stdin>"
) -> tuple[Source, str, list[str]] | str:
    """Returns the source to convert, its notation and the alterations that were undone; or the reason why
    it cannot be read."""
    name = stdin_name if path == "-" else path
    data = read_stdin() if path == "-" else read_bytes(path)
    if isinstance(data, Input):
        return data.error
    if len(data) > SIZE_MAX:
        return too_large_message(data)
    recognised = recognise(name, data)
    if recognised.kind == FACTS:
        return "saved facts; only one configuration can be converted"
    if recognised.kind == BACKUP:
        return "a backup; unpack it, as only one configuration can be converted"
    undone = [
        alteration.value
        for alteration in recognised.alterations
        if alteration.breaks(recognised.kind)
    ]
    return (
        (Source(name, recognised.restored), recognised.kind, undone)
        if recognised.kind
        else recognised.why
    )
