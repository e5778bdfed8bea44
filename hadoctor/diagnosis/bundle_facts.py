"""Reads the facts of one node from its support bundle.

Many probes treat a file that they cannot read as nonexistent, which would be wrong for a file that
was not collected. So a probe runs only if it declares `runs_on_bundles`, and the facts of all other probes
are unknown."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from hadoctor import thing
from hadoctor.collect.bundle.cib_status import ORIGIN, CibStatus
from hadoctor.collect.bundle.collected_node import (
    CONF_FILE,
    PACEMAKER_LOG,
    CollectedNode,
)
from hadoctor.collect.bundle.fence_history import recorded_fence_history
from hadoctor.collect.bundle.firewall import recorded_firewall
from hadoctor.collect.bundle.logs import with_denials
from hadoctor.collect.bundle.world import BundleWorld
from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.snapshot import CIB, SBD, NodeSnapshot, NodeText, installed_targets
from hadoctor.collect.probe.changes import logged
from hadoctor.collect.probe.changes.search import CHANGES_MAX, find_changes
from hadoctor.collect.probe.configuration import Texts, read_texts
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.gather import call_or_unknown, gather
from hadoctor.collect.probe.host.package_upgrades import PACKAGE_LOGS
from hadoctor.collect.probe.log.daemon_events import build_log, empty_log
from hadoctor.collect.probe.node import all_probes
from hadoctor.collect.probe.pacemaker import is_starting
from hadoctor.collect.probe.systemd.unit_failures import explain_services
from hadoctor.collect.probe.trouble import shows_trouble
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.diagnosis.history.resources.changes import configuration_changes
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event, NodeLog, read_events
from hadoctor.facts.logs.records import read_text_log
from hadoctor.facts.node.changes import Change, Changes, ChangeTopic, NodeChangeKind
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.gaps import NOT_COLLECTED
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.power_button import PowerKey
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.facts.node.votequorum import Quorate, QuorumState
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker

_NEEDS_TWO_READINGS = "needs two readings of a counter, but a bundle has only one"


def snapshot_of_bundle(node: CollectedNode, events: Sequence[Event]) -> NodeSnapshot:
    """Returns the facts of a node in a bundle. `events` are the events in its logs."""
    world = BundleWorld(node, events)
    kinds = (probe.kind for probe in all_probes(intrusive=True) if probe.kind is not Texts)
    facts: dict[type, Any] = dict.fromkeys((*kinds, ClockOffset), NOT_COLLECTED)
    facts.update(
        gather(world, (probe for probe in all_probes() if _can_run_probe(probe, world))).facts
    )
    facts[Firewall] = recorded_firewall(node)
    if node.logs:
        facts[Log] = build_log(world, empty_log(world), events, list(node.logs))
    # Other tools may not collect the drop-ins of logind.conf, which can override the action of the power
    # key.
    if node.tool != "sos report":
        facts[PowerKey] = NOT_COLLECTED
    if isinstance(facts[Names], Names):
        # The probe could only use the hosts file. A name that is not in there may be in DNS, so it must not
        # count as unresolvable.
        facts[Names] = Names(tuple(answer for answer in facts[Names].answers if answer.addresses))
    if isinstance(daemons := facts[Stack], Stack):
        # If nothing shows that the node runs a cluster, the bundle may just lack those files, so the fact
        # is unknown.
        clustered = daemons.corosync or node.files.get(CONF_FILE)
        pacemaker_used = daemons.pacemaker_used or bool(node.files.text(PACEMAKER_LOG))
        facts[Stack] = (
            daemons._replace(pacemaker_used=pacemaker_used)
            if clustered or pacemaker_used
            else NOT_COLLECTED
        )
    facts[Services] = call_or_unknown(lambda: explain_services(world, facts))
    node_snapshot = NodeSnapshot(
        node.name, node.collected_at, {SBD: NOT_COLLECTED, **read_texts(world).by_name}, facts
    )
    if status := _cib_status(node_snapshot):
        state = with_denials(status, node)
        facts[ClusterState] = state._replace(starting=is_starting(world, state))
        facts[FenceHistory] = recorded_fence_history(node, events)
        # The CIB can stand in for corosync's missing output. But only a designated controller keeps its
        # membership and quorum up to date.
        if state.dc and isinstance(facts[RunningMap], Unknown):
            facts[Membership] = status.membership()
        if state.dc and isinstance(facts[QuorumState], Unknown):
            facts[Quorate] = Quorate(state.quorate)
    elif node.output("cibadmin_-Q", required_text="<node_state"):
        facts[ClusterState] = Unknown("the CIB in the bundle is damaged or too large")
    if shows_trouble(facts):
        facts[Changes] = call_or_unknown(lambda: recent_changes(node, world, node_snapshot))
    return node_snapshot


def undecided_rules(node: CollectedNode) -> dict[str, str]:
    """Returns the rules that can run on this node's facts but may miss defects, each with the reason."""
    reasons = {"NET025": "a bundle does not show how fast names resolve"}
    reasons.update(dict.fromkeys(("NET029", "RUN076"), _NEEDS_TWO_READINGS))
    key = node.files.get(AUTHKEY)
    if key and not key.stat:
        reasons["SEC003"] = "owners and modes are only known from the original archive"
    return reasons


def _can_run_probe(probe: Probe, world: BundleWorld) -> bool:
    """Returns whether the bundle has the data that the probe needs."""
    if callable(probe.runs_on_bundles):
        return not isinstance(probe.runs_on_bundles(world), Unknown)
    return probe.runs_on_bundles


def _cib_status(node: NodeSnapshot) -> CibStatus | None:
    """Returns the status section of the node's CIB, or None if the bundle has no usable one."""
    text = node.texts[CIB]
    # ORIGIN is the command that prints the live CIB. The file on disk has no current status.
    if not isinstance(text, NodeText) or text.origin != ORIGIN or b"<node_state" not in text.data:
        return None
    # The model of the configuration leaves out the results of operations.
    cib = parse_xml_output(ORIGIN, text.data.decode())
    for subject in node_subjects(node._replace(texts={CIB: text}), installed_targets(node)):
        model = subject.facts.get(Pacemaker) if isinstance(subject, Subject) else None
        if cib is not None and isinstance(model, Pacemaker):
            return CibStatus(cib, model)
    return None


def recent_changes(node: CollectedNode, world: BundleWorld, node_snapshot: NodeSnapshot) -> Changes:
    """Returns the recent changes on a node, as far as its bundle shows them."""
    texts = (*node.logs.values(), *map(node.files.text, PACKAGE_LOGS))
    search_texts = logged.change_clues()
    records = (
        record
        for text in texts
        for record in read_text_log(text, search_texts, node.collected_at, node.zone)
    )
    fact = find_changes(
        world,
        node_snapshot,
        logged.extract_events(records, node_snapshot),
        list(_files_with_mtime(node)),
        node.zone,
    )
    # The name of a CIB change is its version. The logged changes that the probe has already found are left
    # out, by comparing admin_epoch and epoch.
    stored = {change.name for change in fact.changes if change.kind is NodeChangeKind.CIB}
    from_log = (
        change
        for change in _logged_cib_changes(node)
        if ".".join(change.name.split(".")[:2]) not in stored
    )
    all_changes = sorted((*fact.changes, *from_log), key=lambda change: change.time)
    return fact._replace(changes=tuple(all_changes))


def _files_with_mtime(node: CollectedNode) -> Iterator[str]:
    """Yields the files in /etc that have kept their modification time. Only sos preserves it; other tools
    give files the time of the copy."""
    if node.tool != "sos report":
        return
    for path, file in node.files.files.items():
        if path.startswith("etc/") and file.stat and file.stat.modified < node.collected_at - 1:
            yield f"/{path}"


def _logged_cib_changes(node: CollectedNode) -> Iterator[Change]:
    """Yields the changes of the CIB that Pacemaker's own log records. Bundles contain few earlier versions
    of the CIB itself."""
    wanted = map(message_kinds().__getitem__, ("cib-difference", "cib-written"))
    # The 0 asks for no lines of context before a match.
    search_texts = {wording.clue: 0 for kind in wanted for wording in kind.wordings}
    cib_events = (
        event
        for origin, text in node.logs.items()
        for event in read_events(
            origin,
            read_text_log(text, search_texts, node.collected_at, node.zone),
            node.zone,
            history=True,
        )
        if event.time > node.collected_at - LOOKBACK_SECONDS
    )
    for change in list(configuration_changes([NodeLog(node.name, tuple(cib_events))]))[
        -CHANGES_MAX:
    ]:
        # A change without a tool was made by a daemon.
        if change.tool:
            names = sorted(change.names)
            about = (*thing.resources(*names), *map(thing.option, names))
            text = f"the CIB was changed with {change.tool} on {change.node}"
            yield Change(
                kind=NodeChangeKind.CIB,
                time=change.time,
                text=text,
                name=change.version,
                topic=ChangeTopic.PACEMAKER,
                about=about,
                details=(change.text,),
            )
