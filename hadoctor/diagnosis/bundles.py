"""Turns support bundles and saved facts into the snapshots of one cluster.

A "capture" is the data of one node in one bundle or file. A node may have several."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeVar

from hadoctor import thing
from hadoctor.collect.bundle.firewall import recorded_firewall
from hadoctor.collect.bundle.layouts import SAME_STATE_SECONDS, find_nodes
from hadoctor.collect.bundle.load import load
from hadoctor.collect.bundle.status import ORIGIN, CibStatus
from hadoctor.collect.bundle.tree import (
    CONF_FILE,
    NOT_COLLECTED,
    PACEMAKER_LOG,
    CollectedNode,
    FileTree,
    logged_events,
)
from hadoctor.collect.bundle.world import BundleWorld, recorded_fence_history
from hadoctor.collect.inputs import snapshot
from hadoctor.collect.inputs.archive import UnpackError
from hadoctor.collect.inputs.language import saved_facts_in
from hadoctor.collect.inputs.snapshot import (
    CIB,
    SBD,
    NodeSnapshot,
    NodeText,
    installed_targets,
    node_subjects,
)
from hadoctor.collect.probe import changes, log
from hadoctor.collect.probe.changes import logged
from hadoctor.collect.probe.configuration import Texts, read_texts
from hadoctor.collect.probe.gather import Probe, call_or_unknown, gather
from hadoctor.collect.probe.host import PACKAGE_LOGS
from hadoctor.collect.probe.node import all_probes, shows_trouble
from hadoctor.collect.probe.pacemaker import is_starting
from hadoctor.collect.probe.query import parse_xml_output
from hadoctor.collect.probe.systemd import explain_services
from hadoctor.collect.snapshots import BundleOrigin, Member, Snapshots, make_member
from hadoctor.diagnosis.history.resources.changes import configuration_changes
from hadoctor.diagnosis.run import absent_nodes, find_unrelated_pair
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Hosts
from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event, NodeLog, read_events
from hadoctor.facts.logs.records import read_text_log
from hadoctor.facts.node.changes import Change, Changes, ChangeTopic, NodeChangeKind
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory, PowerKey
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.host import ClockOffset
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Membership, Quorate
from hadoctor.facts.node.network import Names
from hadoctor.facts.node.running import QuorumState, RunningMap
from hadoctor.facts.node.services import Services, Stack
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input, Subject
from hadoctor.host_name import short_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import Targets


class UnrelatedError(Exception):
    """The bundles are from different clusters. The text is for the user."""


def snapshots_of_captures(
    captures: Sequence[NodeCapture],
    unreadable: Sequence[Input],
    targets: Callable[[Targets], Targets],
) -> Snapshots:
    """Returns the snapshots of the cluster in `captures`, which must not be empty.

    `targets` maps the installed releases to the releases to check against. Raises UnrelatedError if the
    nodes belong to different clusters."""
    # A node whose bundle lacks the CIB may have logged a password from the CIB of another.
    masks = snapshot.cib_masks(capture.node for capture in captures)
    if masks.in_messages:
        captures = [
            capture._replace(node=snapshot.mask_messages(capture.node, masks))
            for capture in captures
        ]
    by_node = select_captures(captures)
    members = tuple(_build_member(name, group, targets) for name, group in by_node.items())
    if pair := find_unrelated_pair(members):
        raise UnrelatedError(
            f"{' and '.join(pair)} are in different clusters: diagnose one cluster at a time"
        )
    used = [capture for group in by_node.values() for capture in group]
    unused = [capture for capture in captures if not any(capture is selected for selected in used)]
    return Snapshots(
        members,
        bundle_origins=(
            *(_origin_of(capture, used=True) for capture in used),
            *map(_origin_of, unused),
        ),
        absent=absent_nodes(members),
        unreadable=tuple(unreadable),
    )


def _build_member(
    name: str, captures: Sequence[NodeCapture], targets: Callable[[Targets], Targets]
) -> Member:
    node = merge_captures(captures)
    cluster_member = make_member(name, node, targets(installed_targets(node)))
    # Without the hosts file, the rules of the layer "names" may miss defects.
    undecided_layers = (
        {"names": NOT_COLLECTED.why} if cluster_member.facts.get(Hosts) is NOT_COLLECTED else {}
    )
    return cluster_member._replace(
        undecided_rules={**captures[0].undecided_rules, **undecided_layers}
    )


def _origin_of(capture: NodeCapture, *, used: bool = False) -> BundleOrigin:
    return BundleOrigin(
        capture.path,
        capture.tool,
        capture.name,
        capture.node.collected_at,
        capture.zone,
        capture.is_obfuscated,
        used,
    )


Key = TypeVar("Key")
NO_BUNDLE = (
    "not a support bundle (crm report, crm_report, pcs cluster report, sos report, supportconfig)"
    " or saved facts; diagnose other files without the bundles"
)


class NodeCapture(NamedTuple):
    """The snapshot of one node, as found in one bundle or file of saved facts."""

    path: str
    tool: str
    """The tool that made the bundle, such as "sos report"."""
    node: NodeSnapshot
    zone: int = 0
    """The node's time zone, in seconds east of UTC."""
    undecided_rules: Mapping[str, str] = {}
    """The rules that may miss defects with this data, each with the reason."""
    is_obfuscated: bool = False
    """Whether host names and addresses were obfuscated, as by `sos clean`."""

    @property
    def name(self) -> str:
        """Returns the short host name. Tools disagree on whether to include the domain."""
        return short_name(self.node.name).partition("\n")[0][:64] or "unnamed"


def read_bundle(path: str) -> Iterator[NodeCapture | Input]:
    """Yields the nodes in the bundle at `path`, and an `Input` for each error in reading it."""
    try:
        tree, problems = load(path)
        captures = list(_captures_in_tree(tree, path))
    except OSError as error:
        captures, problems = [], [str(error.strerror or error).lower()]
    except (UnpackError, LoadError) as error:
        captures, problems = [], [str(error)]
    yield from captures
    yield from (
        Input(path, "unknown", problem)
        for problem in problems[:10] or ([] if captures else [NO_BUNDLE])
    )


def _captures_in_tree(tree: FileTree, path: str) -> Iterator[NodeCapture]:
    for node in find_nodes(tree, path):
        facts = snapshot_of_bundle(node, logged_events(node))
        yield NodeCapture(
            path, node.tool, facts, node.zone, undecided_rules(node), node.is_obfuscated
        )
    for name, file in tree.files.items():
        if name.endswith(".json") and (saved := saved_facts_in(file.data)):
            yield NodeCapture(path, "saved facts", snapshot.load_facts(saved))


def select_captures(captures: Sequence[NodeCapture]) -> dict[str, list[NodeCapture]]:
    """Returns for each node its newest capture, followed by captures of the same state from other tools.

    Captures with obfuscated names are only used if there are no others, as they cannot be compared with
    those."""
    comparable = [capture for capture in captures if not capture.is_obfuscated] or captures
    by_node: dict[str, list[NodeCapture]] = {}
    for capture in sorted(
        comparable, key=lambda capture: (capture.name, -capture.node.collected_at)
    ):
        newer = by_node.setdefault(capture.name, [])
        if all(
            selected.tool != capture.tool and _is_same_state(selected.node, capture.node)
            for selected in newer
        ):
            newer.append(capture)
    return by_node


def _is_same_state(newer: NodeSnapshot, older: NodeSnapshot) -> bool:
    """Returns whether two snapshots were taken close together, and agree on the state of the cluster."""
    states = (node.facts.get(ClusterState) for node in (newer, older))
    online = {state.online_names if isinstance(state, ClusterState) else None for state in states}
    return newer.collected_at - older.collected_at <= SAME_STATE_SECONDS and len(online) == 1


def merge_captures(captures: Sequence[NodeCapture]) -> NodeSnapshot:
    """Returns the snapshot of the first capture, with its gaps filled from the other captures."""
    facts = _fill_gaps([capture.node.facts for capture in captures])
    # `snapshot_of_bundle` takes Membership and Quorate from the CIB if corosync's own state is missing. If
    # another capture has that state, they are dropped, and will be derived from it.
    for substitute, kind in ((Membership, RunningMap), (Quorate, QuorumState)):
        if isinstance(facts.get(kind), kind):
            facts.pop(substitute, None)
    return captures[0].node._replace(
        texts=_fill_gaps([capture.node.texts for capture in captures]), facts=facts
    )


def _fill_gaps(sources: Sequence[Mapping[Key, Any]]) -> dict[Key, Any]:
    """Returns the first mapping, with each value that was not collected taken from a later one."""
    merged = dict(sources[0])
    for source in sources[1:]:
        merged.update({key: source[key] for key in source if merged.get(key) is NOT_COLLECTED})
    return merged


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
        facts[Log] = log.build_log(world, log.empty_log(world), events, list(node.logs))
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
        state = status.cluster(node.collected_at)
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
    fact = changes.find_changes(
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
        -changes.CHANGES_MAX :
    ]:
        # A change without a tool was made by a daemon.
        if change.tool:
            names = sorted(change.names)
            about = (*thing.resources(*names), *map(thing.option, names))
            text = f"the CIB was changed with {change.tool} on {change.node}"
            yield Change(
                NodeChangeKind.CIB,
                change.time,
                text,
                change.version,
                ChangeTopic.PACEMAKER,
                about,
                (change.text,),
            )
