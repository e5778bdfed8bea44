"""Reads the Pacemaker configuration that `why` and `plan` work on, from any source that `diagnose`
accepts."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.progress import showing_progress
from hadoctor.cli.targets import parse_targets, targets_for_files
from hadoctor.collect.inputs import pacemaker
from hadoctor.collect.inputs.file_content import read_stdin
from hadoctor.collect.inputs.files import read_for_conversion
from hadoctor.collect.inputs.notations import NOTATIONS, PCS, PCS_CONFIG, limit_exceeded_by
from hadoctor.collect.inputs.restore_lines import count_log_lines
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.node.shell import Shell, shell_of
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Input, Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.situation import Situation, build_situation, has_status
from hadoctor.source import Source

if TYPE_CHECKING:
    from hadoctor.collect.inputs.snapshot import NodeSnapshot
    from hadoctor.collect.probe.world import World
    from hadoctor.collect.remote.route import SshRoute

NO_PACEMAKER = Unknown(
    "this needs Pacemaker, which Proxmox VE does not use; see 'hadoctor diagnose' and 'ha-manager status'"
)


class ClusterInput(NamedTuple):
    """The Pacemaker configuration of a cluster, and where it comes from."""

    pacemaker: Pacemaker
    file: PacemakerFile
    facts: Facts
    """All that is known about the node that it comes from. For a live node, these are only the
    configurations, `Identity`, `FenceHistory`, `ReplicaReports` and `RunningServices`."""
    live: bool = False
    """Whether it was read from a running node just now, and not from a file."""
    collected_at: float = 0.0
    """The time at which the bundle or the saved facts were collected, in seconds since the epoch; otherwise
    0."""
    route: SshRoute | None = None
    """The route to the node that it comes from, with --all or --on."""
    only_file: bool = False
    """Whether the input has nothing but the configuration."""
    dead_services: tuple[tuple[str, RunningService], ...] = ()
    """The services that are down although Pacemaker shows them as running, as pairs of the node's name and
    the service. Only live nodes are checked for them."""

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
        """Returns a scheduler with the timeout `limit` in seconds. With --all or --on, it runs on the node
        that the configuration comes from."""
        return Scheduler(limit, self.route)

    def state(self) -> ClusterState | None:
        """Returns the state that crm_mon printed, or else hadoctor's own reading of the status in the CIB."""
        if isinstance(state := self.facts.get(ClusterState), ClusterState):
            return state if state.nodes and state.resources else None
        if not has_status(self.file):
            return None
        from hadoctor.collect.bundle.cib_status import CibStatus
        from hadoctor.collect.probe.xml_output import parse_xml_output

        _refuse_if_too_large(self.file.source)
        cib = parse_xml_output("", self.file.source.data.decode("utf-8-sig", "replace"))
        return CibStatus(cib, self.pacemaker).cluster(self.collected_at) if cib else None

    def situation(self, scheduler: Scheduler) -> Situation:
        """Returns the configuration with its status. If the input has no status, that of a healthy, idle
        cluster is simulated, without monitors and probes."""
        return build_situation(
            scheduler, self.pacemaker, self.file, self.facts, self.collected_at, skip_monitors=True
        )


def read_cluster(
    inputs: Sequence[str], on: Sequence[str] | None = None, target: Sequence[str] = ()
) -> ClusterInput | Unknown:
    """Reads the cluster from `inputs`, from other nodes, or else from this node. `on` has the values of
    --on, and is empty for --all. Returns `Unknown` if the input has no Pacemaker configuration."""
    if inputs and on is not None:
        fail("--all and --on check live nodes, and cannot be combined with files", Exit.USAGE)
    return most_reliable(list(_from_files(inputs, target) if inputs else _from_nodes(on, target)))


def most_reliable(results: Sequence[ClusterInput | Unknown]) -> ClusterInput | Unknown:
    """Returns the best of several nodes' views of a cluster, or else why the first has none."""
    clusters = [result for result in results if isinstance(result, ClusterInput)]
    if not clusters:
        return next(result for result in results if isinstance(result, Unknown))
    down = tuple(service for cluster in clusters for service in cluster.dead_services)
    return max(clusters, key=_reliability)._replace(dead_services=down)


def _reliability(cluster: ClusterInput) -> tuple[bool, ...]:
    """Returns a sort key that is highest for the most reliable view of the cluster. A CIB with a status
    section comes first. Then comes one from a node with quorum, as a node without it does not know what the
    others do, and then a whole configuration before a part of one."""
    quorate = cluster.file.cib is not None and cluster.file.cib.get("have-quorum") in ("1", "true")
    return has_status(cluster.file), quorate, cluster.pacemaker.is_complete


def cluster_of(facts: Facts, collected_at: float = 0.0) -> ClusterInput | Unknown:
    model, file = facts.get(Pacemaker), facts.get(PacemakerFile)
    if isinstance(file, Unknown):
        return NO_PACEMAKER if facts.get(Proxmox) == Proxmox(present=True) else file
    return (
        model
        if isinstance(model, Unknown)
        else ClusterInput(model, file, facts, False, collected_at)
    )


def _from_nodes(
    on: Sequence[str] | None, target: Sequence[str]
) -> Iterator[ClusterInput | Unknown]:
    from hadoctor.collect.inputs.node_subjects import find_node_subject, node_subjects
    from hadoctor.collect.inputs.snapshot import installed_targets
    from hadoctor.collect.probe.fencing import HISTORY_PROBE
    from hadoctor.collect.probe.node import probe_configurations
    from hadoctor.collect.probe.outage import PROBES as SERVICE_PROBES
    from hadoctor.collect.probe.replicas import PROBES as REPLICA_PROBES

    def poll(world: World) -> NodeSnapshot:
        return probe_configurations(world, HISTORY_PROBE, *REPLICA_PROBES, *SERVICE_PROBES)

    nodes: list[tuple[NodeSnapshot, SshRoute | None]]
    if on is None:
        from hadoctor.collect.probe.machine import Machine

        nodes = [(poll(Machine(list_processes_once=True)), None)]
    else:
        from hadoctor.cli.all_nodes import poll_all_nodes

        nodes = [
            (result.node, result.route) for result in poll_all_nodes(on, poll=poll).node_results
        ]
    for node, route in nodes:
        targets = parse_targets(target, installed_targets(node))
        node_subject = find_node_subject(node_subjects(node, targets))
        cluster = cluster_of(node_subject.facts)
        running = node.facts.get(RunningServices)
        services = running.services if isinstance(running, RunningServices) else ()
        down = tuple(
            (node.name, service) for service in services if service.problem or service.why_refusing
        )
        yield (
            cluster._replace(live=True, route=route, dead_services=down)
            if isinstance(cluster, ClusterInput)
            else cluster
        )


def _from_files(paths: Sequence[str], target: Sequence[str]) -> Iterator[ClusterInput | Unknown]:
    """Yields the cluster as each node in the files has it, or why there is none."""
    if (
        subject := not paths[1:]
        and os.path.isfile(paths[0])
        and _read_plain_configuration(paths[0], target)
    ):
        cluster = cluster_of(subject.facts)
        if isinstance(cluster, ClusterInput):
            cluster = cluster._replace(only_file=not _has_log_lines(paths[0]))
        yield cluster
        return
    import time

    from hadoctor.diagnosis.bundles import UnrelatedError, snapshots_of_captures
    from hadoctor.diagnosis.input_files import read_inputs
    from hadoctor.diagnosis.pasted_nodes import pasted_members

    if "-" in paths and sys.stdin.isatty():
        say("paste, then Ctrl-D")
    stdin = read_stdin() if "-" in paths else b""
    targets = partial(parse_targets, target)
    with showing_progress("reading the input"):
        inputs = read_inputs(list(dict.fromkeys(paths)), stdin)
        if inputs.captures:
            try:
                bundled = snapshots_of_captures(inputs.captures, inputs.unreadable, targets)
            except UnrelatedError as error:
                fail(str(error), Exit.USAGE)
            collected_at = {
                origin.node: origin.collected_at for origin in bundled.bundle_origins if origin.used
            }
            yield from (
                cluster_of(member.facts, collected_at.get(member.name, 0))
                for member in bundled.members
            )
        elif inputs.parts:
            # `read_cluster` only reports this reason if the pasted text gives no cluster.
            yield Unknown("the input has no CIB; add the output of 'cibadmin --query'")
            yield from (
                cluster_of(member.facts)
                for member in pasted_members(inputs.parts, targets, time.time())
            )
        else:
            yield Unknown("; ".join(f"{entry.path}: {entry.error}" for entry in inputs.unreadable))


def _has_log_lines(path: str) -> bool:
    """Returns whether a log was pasted before or after the configuration in a file."""
    data = Path(path).read_bytes()
    return any(count_log_lines(end)[0] for end in (data[:16384], data[-16384:]))


def _refuse_if_too_large(source: Source) -> None:
    """Ends the program if a text exceeds a limit, because a part of a status would give a wrong answer."""
    if why := limit_exceeded_by(source.name, source.data, reads_status=True):
        fail(f"{source.name}: {why}", Exit.INPUT)


def _has_pasted_status(data: bytes) -> bool:
    """Returns whether a text has the output of crm_mon besides the configuration."""
    return bool(
        re.search(rb"(?m)^[ *]{0,8}(?:Current DC: |Online: \[|Failed (?:Resource )?Actions:)", data)
    )


def _read_plain_configuration(path: str, target: Sequence[str]) -> Subject | None:
    """Returns the subject of a file that has nothing but a Pacemaker configuration, or else None. Such a
    file needs none of the readers for pasted text."""
    content = read_for_conversion(path)
    # `content` is an error message, or a tuple that begins with the source and its notation.
    if (
        isinstance(content, str)
        or content[1] not in NOTATIONS
        or "pacemaker" not in NOTATIONS[content[1]].programs
    ):
        return None
    if _has_pasted_status(content[0].data):
        return None
    _refuse_if_too_large(content[0])
    subject = pacemaker.pacemaker_subject(content[0], content[1], targets_for_files(target))
    if isinstance(subject, Input) or subject.scope != PACEMAKER:
        return None
    file = subject.facts.get(PacemakerFile)
    return subject if isinstance(file, PacemakerFile) and file.pasted_session_at is None else None
