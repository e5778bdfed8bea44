"""Reads the Pacemaker configuration that `why` and `plan` work on, from any source that `diagnose`
accepts."""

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
    """The Pacemaker configuration of a cluster, and where it comes from."""

    pacemaker: Pacemaker
    file: PacemakerFile
    facts: Facts
    """All that is known about the node that it comes from. For a live node, these are only the
    configurations and `Identity`."""
    live: bool = False
    taken: float = 0.0
    """The time at which the bundle or the saved facts were collected."""
    route: Route | None = None
    """The route to the node that it comes from, with --all or --on."""
    only_file: bool = False
    """Whether the input has nothing but the configuration."""

    @property
    def shell(self) -> Shell:
        """Returns the cluster shell of the node. For a file, it returns the shell that the file is written
        for, or the one that is installed here."""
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
    """Reads the cluster from `inputs`, from other nodes, or else from this node. `on` has the values of
    --on, and is empty for --all. Returns `Unknown` if the input has no Pacemaker configuration."""
    if inputs and on is not None:
        fail("--all and --on ask live nodes, and cannot be combined with files", Exit.USAGE)
    results = list(_from_files(inputs, target) if inputs else _live(on, target))
    clusters = [result for result in results if isinstance(result, Cluster)]
    if not clusters:
        return next(result for result in results if isinstance(result, Unknown))
    return max(clusters, key=_authority)


def _authority(cluster: Cluster) -> tuple[bool, ...]:
    """Returns a sort key that is highest for the most reliable view of the cluster. A node without quorum
    does not know what the others do."""
    quorate = cluster.file.cib is not None and cluster.file.cib.get("have-quorum") in ("1", "true")
    return has_status(cluster.file), quorate, cluster.pacemaker.whole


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

        nodes = [(result.node, result.route) for result in ask_all(on, poll=configurations).visits]
    for node, route in nodes:
        *_, node_subject = subjects(node, parse(target, installed(node)))
        assert isinstance(node_subject, Subject)
        cluster = _cluster(node_subject.facts)
        yield cluster._replace(live=True, route=route) if isinstance(cluster, Cluster) else cluster


def _from_files(paths: Sequence[str], target: Sequence[str]) -> Iterator[Cluster | Unknown]:
    if subject := not paths[1:] and os.path.isfile(paths[0]) and _configuration(paths[0], target):
        cluster = _cluster(subject.facts)
        yield cluster._replace(only_file=True) if isinstance(cluster, Cluster) else cluster
        return
    import time

    from hadoctor.diagnosis.bundles import UnrelatedError, snapshots
    from hadoctor.diagnosis.pasted_nodes import members, read

    if "-" in paths and sys.stdin.isatty():
        say("paste, then Ctrl-D")
    stdin = language.read_stdin() if "-" in paths else b""
    targets = partial(parse, target)
    with working("reading the input"):
        inputs = read(list(dict.fromkeys(paths)), stdin)
        if inputs.captures:
            try:
                bundled = snapshots(inputs.captures, inputs.unreadable, targets)
            except UnrelatedError as error:
                fail(str(error), Exit.USAGE)
            taken = {origin.node: origin.taken for origin in bundled.origins if origin.used}
            yield from (
                _cluster(member.facts, taken.get(member.name, 0)) for member in bundled.members
            )
        elif inputs.parts:
            yield Unknown("the input has no CIB; add the output of 'cibadmin --query'")
            yield from (
                _cluster(member.facts) for member in members(inputs.parts, targets, time.time())
            )
        else:
            yield Unknown("; ".join(f"{entry.path}: {entry.error}" for entry in inputs.unreadable))


def _configuration(path: str, target: Sequence[str]) -> Subject | None:
    """Returns the subject of a file that has nothing but a Pacemaker configuration, or else None. Such a
    file needs none of the readers for pasted text."""
    content = language.read(path)
    if (
        isinstance(content, str)
        or content[1] not in NOTATIONS
        or "pacemaker" not in NOTATIONS[content[1]].programs
    ):
        return None
    subject = pacemaker.subject(content[0], content[1], for_files(target))
    if isinstance(subject, Input) or subject.language != PACEMAKER:
        return None
    file = subject.facts.get(PacemakerFile)
    return subject if isinstance(file, PacemakerFile) and file.session is None else None
