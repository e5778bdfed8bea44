"""Finds the changes to the CIB by comparing the earlier versions that Pacemaker keeps: the backups next to
the CIB and, for the time before the oldest backup, the inputs of the scheduler."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor import thing
from hadoctor.collect.probe.tasks.cib_backups import (
    SCHEDULER_INPUT_NAME,
    SCHEDULER_INPUTS,
    VERSIONS_MAX,
    heads_since_split,
    stored_cibs,
)
from hadoctor.collect.probe.world import FileStat, World
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.changes import Change, ChangeTopic, NodeChangeKind
from hadoctor.facts.node.discarded_cibs import CIB_FOLDER
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.descriptions import describe_edit
from hadoctor.model.versions.edits import Parts, changed_parts, split_into_edits
from hadoctor.model.versions.parts import (
    Objects,
    config_objects,
    referenced_ids,
)
from hadoctor.syntax.element import Element

INPUTS_MAX = 200
"""The maximum number of the scheduler's inputs to read."""
EDITS_SHOWN = 4
_AUTOMATIC_SETTING = re.compile(
    r"dc-version|cluster-infrastructure|cluster-name|have-watchdog|last-lrm-refresh"
    r"|hana_|lpa_|master-|.*(?:-data-status|_REPL_INFO)$"
)
"""Settings that Pacemaker and its agents write."""
DAEMONS = ("crmd", "attrd", "pacemaker-controld", "pacemaker-attrd")
_CLUSTER_USER = "hacluster"
"""Since 2.1.7, the controller writes under this name. So may a web interface."""


class CibVersion(NamedTuple):
    """A stored version of the CIB. `number` is its admin_epoch and epoch; `is_scheduler_input` is true
    for an input of the scheduler."""

    time: float
    number: tuple[int, int]
    cib: Element
    is_scheduler_input: bool


def cib_changes(versions: Sequence[CibVersion], pacemaker: Pacemaker | None) -> Iterator[Change]:
    """Yields a change for each version that differs from the previous one by more than automatic edits."""
    for before, (time, number, after, _) in pairwise(versions):
        old_section, new_section = before.cib.first("configuration"), after.first("configuration")
        if old_section is None or new_section is None:
            continue
        old, new = config_objects(old_section), config_objects(new_section)
        by_daemon = is_written_by_pacemaker(after, before.cib)
        edits = [edit for edit in split_into_edits(old, new) if not is_automatic(edit, by_daemon)]
        if not edits:
            continue
        details = [
            shorten_and_mask(describe_edit(edit, old, new), 110) for edit in edits[:EDITS_SHOWN]
        ]
        if len(edits) > EDITS_SHOWN:
            details.append(f"and {len(edits) - EDITS_SHOWN} more")
        about = dict.fromkeys(
            subject for edit in edits for subject in _affected_things(edit, old, new, pacemaker)
        )
        author = "" if by_daemon else _describe_author(after)
        # A node has inputs only from the periods in which it was the designated controller, so versions may
        # be missing between two of them. The author is then only that of the last change.
        gap = before.is_scheduler_input and number != (before.number[0], before.number[1] + 1)
        text = f"the CIB was changed{', last' if gap and author else ''}{author}"
        version = f"{number[0]}.{number[1]}"
        yield Change(
            kind=NodeChangeKind.CIB,
            time=time,
            text=text,
            name=version,
            topic=ChangeTopic.PACEMAKER,
            about=tuple(about),
            details=tuple(details),
        )


def read_versions(
    world: World, since: float, zone: int | None = None
) -> list[CibVersion] | Unknown:
    """Returns the stored versions of the CIB, the oldest first. `zone` is the time zone of a bundle, in
    seconds east of UTC, and None for a live node.

    A backup is a hard link to the file that was replaced, so its modification time is when that version was
    written. That is not true of the scheduler's inputs and of the copies in a bundle, which are dated by
    their attribute cib-last-written instead."""
    backups = _files_newest_first(world, CIB_FOLDER, r"cib\.xml|cib-(\d{1,9})\.raw")
    if isinstance(backups, Unknown):
        return backups
    times: dict[str, float] = {}
    for path, backup_stat in backups[:VERSIONS_MAX]:
        times[path] = backup_stat.modified
        if backup_stat.modified < since:
            break
    paths, oldest = list(times), min(times.values(), default=world.now())
    # The scheduler's inputs are only needed if the backups do not reach back to `since`.
    if oldest >= since and len(paths) < VERSIONS_MAX:
        inputs = _files_newest_first(world, SCHEDULER_INPUTS, SCHEDULER_INPUT_NAME)
        if isinstance(inputs, Unknown):
            return inputs
        paths += [path for path, stat in inputs if zone is not None or stat.modified < oldest][
            :INPUTS_MAX
        ]
    stored = world.on_node(stored_cibs, paths, zone) if paths else ()
    if isinstance(stored, Unknown):
        return stored
    parsed = []
    for path, text, written in stored:
        time = times.get(path, written) if zone is None else written
        root = parse_xml_output(path, text.decode("utf-8", "replace"))
        if time and root is not None:
            parsed.append(CibVersion(time, version_number(root), root, path not in times))
    return sorted(parsed, key=lambda version: (version.time, version.number))


def versions_since_split(world: World) -> list[Element] | Unknown:
    """Returns the root elements of the scheduler's inputs since this node has lost another one that may
    still run, the latest first. Unlike the CIB's status, they outlast a stop of Pacemaker."""
    inputs = _files_newest_first(world, SCHEDULER_INPUTS, SCHEDULER_INPUT_NAME)
    if isinstance(inputs, Unknown):
        return inputs
    heads = world.on_node(heads_since_split, [path for path, _ in inputs[:INPUTS_MAX]])
    if isinstance(heads, Unknown):
        return heads
    roots = (parse_xml_output(SCHEDULER_INPUTS, head.decode("utf-8", "replace")) for head in heads)
    return [root for root in roots if root is not None]


def _files_newest_first(
    world: World, folder: str, pattern: str
) -> list[tuple[str, FileStat]] | Unknown:
    """Returns the files in a folder that match `pattern`, the latest first. The pattern's group is the
    file's number."""
    names = world.names(folder)
    if isinstance(names, Unknown):
        return names if names.kind in (Missing.NO_ANSWER, Missing.NO_PERMISSION) else []
    matches = filter(None, map(re.compile(pattern).fullmatch, names))
    numbers = {f"{folder}/{match[0]}": _parse_number(match[1]) for match in matches}
    states = zip(numbers, world.stats(list(numbers)), strict=True)
    existing = [(path, state) for path, state in states if not isinstance(state, Unknown)]
    return sorted(existing, key=lambda pair: (pair[1].modified, numbers[pair[0]]), reverse=True)


def version_number(cib: Element) -> tuple[int, int]:
    return _parse_number(cib.get("admin_epoch")), _parse_number(cib.get("epoch"))


def _parse_number(text: str | None) -> int:
    return int(text) if text and re.fullmatch(r"[0-9]{1,10}", text) else 0


def is_written_by_pacemaker(cib: Element, previous: Element | None) -> bool:
    """Returns whether a daemon is the last author of a version. The oldest one has no `previous`."""
    client = cib.get("update-client")
    return client in DAEMONS or (client == _CLUSTER_USER and not differ_by_hand(previous, cib))


def differ_by_hand(first: Element | None, second: Element) -> bool:
    """Returns whether more differs than what Pacemaker and its agents write."""
    parts = changed_parts(objects_of(first), objects_of(second))
    return not all(is_automatic((part,), by_daemon=not part.tag) for part in parts)


def objects_of(cib: Element | None) -> Objects:
    configuration = None if cib is None else cib.first("configuration")
    return {} if configuration is None else config_objects(configuration)


def is_automatic(edit: Parts, by_daemon: bool) -> bool:
    """Returns whether Pacemaker or an agent made an edit. `by_daemon` says that the version's last author
    is a daemon. That decides only for edits of nodes, because Pacemaker may store a person's change and a
    daemon's later one as one version."""
    return all(
        _AUTOMATIC_SETTING.match(part.name) or (by_daemon and part.key.section == "nodes")
        for part in edit
    )


def _describe_author(cib: Element) -> str:
    parts = (("by", "update-user"), ("with", "update-client"), ("on", "update-origin"))
    return "".join(f" {word} {value[:40]}" for word, name in parts if (value := cib.get(name)))


def _affected_things(
    edit: Parts, old: Objects, new: Objects, pacemaker: Pacemaker | None
) -> Iterator[thing.Thing]:
    """Yields the resources, nodes and options that an edit concerns."""
    for key, _, setting in edit:
        names = referenced_ids(new[key] if key in new else old[key])
        for name in sorted(names | {key.name} if key.section == "resources" else names):
            named = pacemaker.resources_named(name) if pacemaker else ()
            inside = (member.id for resource in named for member in resource.walk())
            yield from thing.resources(name, *inside)
        if key.section == "nodes":
            yield thing.node(key.name)
        if setting:
            yield thing.option(setting)
