"""Changes to the configuration, from the earlier versions that Pacemaker keeps: the backups next
to the CIB and, where those end, the inputs of the scheduler."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor import thing
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.changes import Change, Sort, Topic
from hadoctor.facts.node.discarded import FOLDER
from hadoctor.logs.events import quotable
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.edits import Parts, split
from hadoctor.model.versions.objects import Objects, named, objects
from hadoctor.model.versions.wording import describe
from hadoctor.probe.reply import reply
from hadoctor.probe.stored_cibs import INPUT, INPUTS, VERSIONS_MAX, stored_cibs
from hadoctor.probe.world import FileStat, World
from hadoctor.syntax.element import Element

INPUTS_MAX = 200
SHOWN = 4
_OWN = re.compile(
    r"dc-version|cluster-infrastructure|cluster-name|have-watchdog|last-lrm-refresh"
    r"|hana_|lpa_|master-|.*(?:-data-status|_REPL_INFO)$"
)
"""Settings that Pacemaker and its agents write."""
DAEMONS = ("crmd", "attrd", "pacemaker-controld", "pacemaker-attrd")


class Version(NamedTuple):
    time: float
    number: tuple[int, int]
    cib: Element
    of_scheduler: bool


def changes(versions: Sequence[Version], model: Pacemaker | None) -> Iterator[Change]:
    for before, (time, number, after, _) in pairwise(versions):
        first, second = before.cib.first("configuration"), after.first("configuration")
        if first is None or second is None:
            continue
        old, new = objects(first), objects(second)
        own = after.get("update-client") in DAEMONS
        edits = [one for one in split(old, new) if not _automatic(one, own)]
        if not edits:
            continue
        said = [quotable(describe(one, old, new), 110) for one in edits[:SHOWN]]
        said += [f"and {len(edits) - SHOWN} more"] if edits[SHOWN:] else []
        about = dict.fromkeys(one for edit in edits for one in _about(edit, old, new, model))
        author = "" if own else _author(after)
        # A node has inputs only from its times as the designated controller.
        gap = before.of_scheduler and number != (before.number[0], before.number[1] + 1)
        text = f"the CIB was changed{', last' if gap and author else ''}{author}"
        version = f"{number[0]}.{number[1]}"
        yield Change(Sort.CIB, time, text, version, Topic.PACEMAKER, tuple(about), tuple(said))


def versions(world: World, since: float, zone: int | None = None) -> list[Version] | Unknown:
    """The oldest first. A backup is a link to the file that was replaced, so it still has the time
    at which that was written. Inputs and the copies in a bundle do not. `zone`: that of a bundle,
    in seconds east of UTC."""
    backups = _latest(world, FOLDER, r"cib\.xml|cib-(\d{1,9})\.raw")
    if isinstance(backups, Unknown):
        return backups
    times: dict[str, float] = {}
    for path, state in backups[:VERSIONS_MAX]:
        times[path] = state.modified
        if state.modified < since:
            break
    paths, oldest = list(times), min(times.values(), default=world.now())
    if oldest >= since and len(paths) < VERSIONS_MAX:
        inputs = _latest(world, INPUTS, INPUT)
        if isinstance(inputs, Unknown):
            return inputs
        paths += [p for p, one in inputs if zone is not None or one.modified < oldest][:INPUTS_MAX]
    stored = world.on_node(stored_cibs, paths, zone) if paths else ()
    if isinstance(stored, Unknown):
        return stored
    found = []
    for path, text, written in stored:
        time = times.get(path, written) if zone is None else written
        root = reply(path, text.decode("utf-8", "replace"))
        if time and root is not None:
            found.append(Version(time, number_of(root), root, path not in times))
    return sorted(found, key=lambda one: (one.time, one.number))


def _latest(world: World, folder: str, pattern: str) -> list[tuple[str, FileStat]] | Unknown:
    """The latest file first. The pattern's group is its number."""
    names = world.names(folder)
    if isinstance(names, Unknown):
        return names if names.kind in (Missing.NO_ANSWER, Missing.NO_PERMISSION) else []
    matches = filter(None, map(re.compile(pattern).fullmatch, names))
    numbers = {f"{folder}/{one[0]}": _count(one[1]) for one in matches}
    states = zip(numbers, world.stats(list(numbers)), strict=True)
    found = [(path, one) for path, one in states if not isinstance(one, Unknown)]
    return sorted(found, key=lambda one: (one[1].modified, numbers[one[0]]), reverse=True)


def number_of(cib: Element) -> tuple[int, int]:
    return _count(cib.get("admin_epoch")), _count(cib.get("epoch"))


def _count(text: str | None) -> int:
    return int(text) if text and re.fullmatch(r"[0-9]{1,10}", text) else 0


def _automatic(edit: Parts, by_daemon: bool) -> bool:
    """A change of a person may be stored together with a later one of a daemon."""
    return all(_OWN.match(one.name) or (by_daemon and one.key.section == "nodes") for one in edit)


def _author(cib: Element) -> str:
    parts = (("by", "update-user"), ("with", "update-client"), ("on", "update-origin"))
    return "".join(f" {word} {value[:40]}" for word, name in parts if (value := cib.get(name)))


def _about(
    edit: Parts, old: Objects, new: Objects, model: Pacemaker | None
) -> Iterator[thing.Thing]:
    for key, _, setting in edit:
        names = named(new[key] if key in new else old[key])
        for name in sorted(names | {key.name} if key.section == "resources" else names):
            inside = (
                one.id for found in (model.named(name) if model else ()) for one in found.walk()
            )
            yield from thing.resources(name, *inside)
        if key.section == "nodes":
            yield thing.node(key.name)
        if setting:
            yield thing.option(setting)
