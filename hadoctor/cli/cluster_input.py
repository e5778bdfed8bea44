"""The Pacemaker configuration that `why` and `plan` ask about, from any source of `diagnose`."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import for_files, parse
from hadoctor.cli.terminal import working
from hadoctor.collect.inputs import language, pacemaker
from hadoctor.collect.inputs.language import NOTATIONS, PCS, PCS_CONFIG
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import Shell, shell_of
from hadoctor.facts.subject import PACEMAKER, Input, Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.preview import Situation, has_status, situation
from hadoctor.scheduler.simulate import Scheduler

if TYPE_CHECKING:
    from hadoctor.collect.inputs.snapshot import NodeSnapshot
    from hadoctor.collect.remote.route import Route


class Cluster(NamedTuple):
    pacemaker: Pacemaker
    file: PacemakerFile
    facts: Facts
    """All that is known about its node; of a live one only the configurations and `Identity`."""
    live: bool = False
    taken: float = 0.0
    """When a bundle or saved facts were made."""
    route: Route | None = None
    """To the node that it is from, with --all or --on."""
    only_file: bool = False
    """Whether the input has nothing but the configuration."""

    @property
    def shell(self) -> Shell:
        """That of the node; for a file, the one that it is written for, or the one installed here."""
        identity = self.facts.get(Identity)
        if isinstance(identity, Identity):
            return shell_of(identity)
        only_pcs = os.path.exists("/usr/sbin/pcs") and not os.path.exists("/usr/sbin/crm")
        by_pcs = self.file.notation in (PCS, PCS_CONFIG) or (only_pcs and self.file.cib is not None)
        return Shell.PCS if by_pcs else Shell.CRM

    def scheduler(self, limit: float) -> Scheduler:
        return Scheduler(limit, self.route)

    def situation(self, scheduler: Scheduler) -> Situation:
        return situation(scheduler, self.pacemaker, self.file, self.facts, self.taken, quick=True)


def read_cluster(
    inputs: Sequence[str], on: Sequence[str] | None = None, target: Sequence[str] = ()
) -> Cluster | Unknown:
    """`on`: the values of --on, empty for --all. Without it and without inputs: this node.
    Unknown if the input can be read, but has no Pacemaker configuration."""
    if inputs and on is not None:
        fail("--all and --on ask live nodes, and cannot be combined with files", Exit.USAGE)
    found = list(_from_files(inputs, target) if inputs else _live(on, target))
    clusters = [one for one in found if isinstance(one, Cluster)]
    if not clusters:
        return next(one for one in found if isinstance(one, Unknown))
    return max(clusters, key=_authority)


def _authority(one: Cluster) -> tuple[bool, ...]:
    """A node without quorum does not know what the others do."""
    quorate = one.file.cib is not None and one.file.cib.get("have-quorum") in ("1", "true")
    return has_status(one.file), quorate, one.pacemaker.whole


def _cluster(facts: Facts, taken: float = 0.0) -> Cluster | Unknown:
    pacemaker, file = facts.get(Pacemaker), facts.get(PacemakerFile)
    if isinstance(file, Unknown):
        return file
    return (
        pacemaker
        if isinstance(pacemaker, Unknown)
        else Cluster(pacemaker, file, facts, False, taken)
    )


def _live(on: Sequence[str] | None, target: Sequence[str]) -> Iterator[Cluster | Unknown]:
    from hadoctor.collect.inputs.snapshot import installed, subjects
    from hadoctor.collect.probe.node import configurations

    nodes: list[tuple[NodeSnapshot, Route | None]]
    if on is None:
        from hadoctor.collect.probe.machine import Machine

        nodes = [(configurations(Machine(one_look=True)), None)]
    else:
        from hadoctor.cli.terminal import ask_all

        nodes = [(visit.node, visit.route) for visit in ask_all(on, look=configurations).visits]
    for node, route in nodes:
        *_, whole = subjects(node, parse(target, installed(node)))
        assert isinstance(whole, Subject)
        one = _cluster(whole.facts)
        yield one._replace(live=True, route=route) if isinstance(one, Cluster) else one


def _from_files(paths: Sequence[str], target: Sequence[str]) -> Iterator[Cluster | Unknown]:
    if alone := not paths[1:] and os.path.isfile(paths[0]) and _configuration(paths[0], target):
        one = _cluster(alone.facts)
        yield one._replace(only_file=True) if isinstance(one, Cluster) else one
        return
    import time

    from hadoctor.diagnosis.bundles import UnrelatedError, snapshots
    from hadoctor.diagnosis.pasted_nodes import members, read

    if "-" in paths and sys.stdin.isatty():
        say("paste, then Ctrl-D")
    typed = language.read_stdin() if "-" in paths else b""
    targets = partial(parse, target)
    with working("reading the input"):
        given = read(list(dict.fromkeys(paths)), typed)
        if given.captures:
            try:
                found = snapshots(given.captures, given.unreadable, targets)
            except UnrelatedError as error:
                fail(str(error), Exit.USAGE)
            taken = {origin.node: origin.taken for origin in found.origins if origin.used}
            yield from (
                _cluster(member.facts, taken.get(member.name, 0)) for member in found.members
            )
        elif given.parts:
            yield Unknown("the input has no CIB; add the output of 'cibadmin --query'")
            yield from (_cluster(one.facts) for one in members(given.parts, targets, time.time()))
        else:
            yield Unknown("; ".join(f"{one.path}: {one.error}" for one in given.unreadable))


def _configuration(path: str, target: Sequence[str]) -> Subject | None:
    """A file that is nothing but a Pacemaker configuration needs none of the readers of pasted text."""
    found = language.read(path)
    if (
        isinstance(found, str)
        or found[1] not in NOTATIONS
        or "pacemaker" not in NOTATIONS[found[1]].programs
    ):
        return None
    one = pacemaker.subject(found[0], found[1], for_files(target))
    if isinstance(one, Input) or one.language != PACEMAKER:
        return None
    file = one.facts.get(PacemakerFile)
    return one if isinstance(file, PacemakerFile) and file.session is None else None
