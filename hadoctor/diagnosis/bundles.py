"""Turns support bundles and saved facts into the snapshots of one cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeVar

from hadoctor import thing
from hadoctor.collect.bundle.firewall import firewall
from hadoctor.collect.bundle.layouts import TOGETHER, collected
from hadoctor.collect.bundle.load import load
from hadoctor.collect.bundle.outputs import history
from hadoctor.collect.bundle.status import ORIGIN, Status
from hadoctor.collect.bundle.tree import (
    CONF_FILE,
    NOT_COLLECTED,
    PACEMAKER_LOG,
    Collected,
    Tree,
    events,
)
from hadoctor.collect.bundle.world import BundleWorld
from hadoctor.collect.inputs import snapshot as saved_facts
from hadoctor.collect.inputs.archive import UnpackError
from hadoctor.collect.inputs.language import SAVED
from hadoctor.collect.inputs.snapshot import CIB, SBD, NodeSnapshot, Text, installed, subjects
from hadoctor.collect.probe import changes as changes_probe
from hadoctor.collect.probe import log
from hadoctor.collect.probe.changes import logged
from hadoctor.collect.probe.configuration import Texts, texts
from hadoctor.collect.probe.gather import Probe, attempt, gather
from hadoctor.collect.probe.host import PACKAGE_LOGS
from hadoctor.collect.probe.node import probes, troubled
from hadoctor.collect.probe.pacemaker import starting
from hadoctor.collect.probe.query import reply
from hadoctor.collect.snapshots import Member, Origin, Snapshots, member
from hadoctor.diagnosis.history.resources.changes import of_configuration
from hadoctor.diagnosis.run import absent, strangers
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Hosts
from hadoctor.facts.logs.catalogue import kinds
from hadoctor.facts.logs.events import PERIOD, Event, NodeLog
from hadoctor.facts.logs.events import events as parse_events
from hadoctor.facts.logs.records import in_text
from hadoctor.facts.node.changes import Change, Changes, Sort, Topic
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory, PowerKey
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.host import ClockOffset
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Membership, Quorate
from hadoctor.facts.node.network import Names
from hadoctor.facts.node.running import QuorumState, RunningMap
from hadoctor.facts.node.services import Stack
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input, Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import Targets


class UnrelatedError(Exception):
    """The bundles are from different clusters. The text is for the user."""


def snapshots(
    captures: Sequence[Capture], unreadable: Sequence[Input], targets: Callable[[Targets], Targets]
) -> Snapshots:
    """Returns the snapshots of the cluster in `captures`, which must not be empty.

    `targets` maps the installed releases to the releases to check against. Raises UnrelatedError if the
    nodes belong to different clusters."""
    by_node = chosen(captures)
    members = tuple(_member(name, group, targets) for name, group in by_node.items())
    if pair := strangers(members):
        raise UnrelatedError(
            f"{' and '.join(pair)} are in different clusters: diagnose one cluster at a time"
        )
    used = [capture for group in by_node.values() for capture in group]
    unused = [capture for capture in captures if not any(capture is other for other in used)]
    return Snapshots(
        members,
        origins=(*(_origin(capture, used=True) for capture in used), *map(_origin, unused)),
        absent=absent(members),
        unreadable=tuple(unreadable),
    )


def _member(
    name: str, captures: Sequence[Capture], targets: Callable[[Targets], Targets]
) -> Member:
    node = combined(captures)
    cluster_member = member(name, node, targets(installed(node)))
    undecided_layers = (
        {"names": NOT_COLLECTED.why} if cluster_member.facts.get(Hosts) is NOT_COLLECTED else {}
    )
    return cluster_member._replace(undecided={**captures[0].undecided, **undecided_layers})


def _origin(capture: Capture, *, used: bool = False) -> Origin:
    return Origin(
        capture.path,
        capture.tool,
        capture.name,
        capture.node.taken,
        capture.zone,
        capture.cleaned,
        used,
    )


# Reading the bundles, and choosing the data to use for each node.

Key = TypeVar("Key")
NO_BUNDLE = (
    "not a support bundle (crm report, crm_report, pcs cluster report, sos report, supportconfig)"
    " or saved facts; diagnose other files without the bundles"
)


class Capture(NamedTuple):
    """The snapshot of one node, as found in one bundle or file of saved facts."""

    path: str
    tool: str
    """The tool that made the bundle, such as "sos report"."""
    node: NodeSnapshot
    zone: int = 0
    """The node's time zone, in seconds east of UTC."""
    undecided: Mapping[str, str] = {}
    """The rules that may miss defects with this data, each with the reason."""
    cleaned: bool = False
    """Whether host names and addresses were obfuscated, as by `sos clean`."""

    @property
    def name(self) -> str:
        """Returns the short host name. Tools disagree on whether to include the domain."""
        return self.node.name.partition(".")[0].partition("\n")[0][:64] or "unnamed"


def read(path: str) -> Iterator[Capture | Input]:
    """Yields the nodes in the bundle at `path`, and an `Input` for each error in reading it."""
    try:
        tree, problems = load(path)
        captures = list(_captures(tree, path))
    except OSError as error:
        captures, problems = [], [str(error.strerror or error).lower()]
    except (UnpackError, LoadError) as error:
        captures, problems = [], [str(error)]
    yield from captures
    yield from (
        Input(path, "unknown", problem)
        for problem in problems[:10] or ([] if captures else [NO_BUNDLE])
    )


def _captures(tree: Tree, path: str) -> Iterator[Capture]:
    for node in collected(tree, path):
        facts = snapshot(node, events(node))
        yield Capture(path, node.tool, facts, node.zone, undecided(node), node.cleaned)
    for name, file in tree.files.items():
        if name.endswith(".json") and SAVED.encode() in file.data[:200]:
            yield Capture(path, "saved facts", saved_facts.load(file.data))


def chosen(captures: Sequence[Capture]) -> dict[str, list[Capture]]:
    """Returns for each node its newest capture, followed by captures of the same state from other tools.

    Captures with obfuscated names are only used if there are no others, as they cannot be compared with
    those."""
    comparable = [capture for capture in captures if not capture.cleaned] or captures
    by_node: dict[str, list[Capture]] = {}
    for capture in sorted(comparable, key=lambda capture: (capture.name, -capture.node.taken)):
        newer = by_node.setdefault(capture.name, [])
        if all(
            other.tool != capture.tool and _same_state(other.node, capture.node) for other in newer
        ):
            newer.append(capture)
    return by_node


def _same_state(newer: NodeSnapshot, older: NodeSnapshot) -> bool:
    """Returns whether two snapshots were taken close together, and agree on the state of the cluster."""
    states = (node.facts.get(ClusterState) for node in (newer, older))
    online = {state.sure if isinstance(state, ClusterState) else None for state in states}
    return newer.taken - older.taken <= TOGETHER and len(online) == 1


def combined(captures: Sequence[Capture]) -> NodeSnapshot:
    """Returns the snapshot of the first capture, with its gaps filled from the other captures."""
    facts = _filled([capture.node.facts for capture in captures])
    for substitute, kind in ((Membership, RunningMap), (Quorate, QuorumState)):
        if isinstance(facts.get(kind), kind):
            facts.pop(substitute, None)
    return captures[0].node._replace(
        texts=_filled([capture.node.texts for capture in captures]), facts=facts
    )


def _filled(sources: Sequence[Mapping[Key, Any]]) -> dict[Key, Any]:
    """Returns the first mapping, with each value that was not collected taken from a later one."""
    merged = dict(sources[0])
    for source in sources[1:]:
        merged.update({key: source[key] for key in source if merged.get(key) is NOT_COLLECTED})
    return merged


# The facts of a node in a bundle. Many probes treat a file that they cannot read as nonexistent, which
# would be wrong for a file that was not collected. So a probe runs only if it declares `in_bundle`, and the
# facts of all other probes are unknown.

_ONE_LOOK = "needs two readings of a counter, but a bundle has only one"


def snapshot(node: Collected, events: Sequence[Event]) -> NodeSnapshot:
    """Returns the facts of a node in a bundle. `events` are the events in its logs."""
    world = BundleWorld(node, events)
    kinds = (probe.kind for probe in probes(sending=True) if probe.kind is not Texts)
    facts: dict[type, Any] = dict.fromkeys((*kinds, ClockOffset), NOT_COLLECTED)
    facts.update(gather(world, (probe for probe in probes() if _answerable(probe, world))).facts)
    facts[Firewall] = firewall(node)
    if node.logs:
        facts[Log] = log.logged(world, log.period(world), events, list(node.logs))
    if node.tool != "sos report":
        facts[PowerKey] = NOT_COLLECTED  # The drop-ins may be missing.
    if isinstance(facts[Names], Names):
        # A name that is not in the hosts file may be in DNS.
        facts[Names] = Names(tuple(answer for answer in facts[Names].answers if answer.addresses))
    if isinstance(daemons := facts[Stack], Stack):
        clustered = daemons.corosync or node.files.get(CONF_FILE)
        used = daemons.pacemaker_used or bool(node.files.text(PACEMAKER_LOG))
        facts[Stack] = daemons._replace(pacemaker_used=used) if clustered or used else NOT_COLLECTED
    node_snapshot = NodeSnapshot(
        node.name, node.taken, {SBD: NOT_COLLECTED, **texts(world).by_name}, facts
    )
    if status := _status(node_snapshot):
        state = status.cluster(node.taken)
        facts[ClusterState] = state._replace(starting=starting(world, state))
        facts[FenceHistory] = history(node, events)
        # Only the designated controller keeps these up to date.
        if state.dc and isinstance(facts[RunningMap], Unknown):
            facts[Membership] = status.membership()
        if state.dc and isinstance(facts[QuorumState], Unknown):
            facts[Quorate] = Quorate(state.quorate)
    elif node.output("cibadmin_-Q", having="<node_state"):
        facts[ClusterState] = Unknown("the CIB in the bundle is damaged or too large")
    if troubled(facts):
        facts[Changes] = attempt(lambda: changes(node, world, node_snapshot))
    return node_snapshot


def undecided(node: Collected) -> dict[str, str]:
    """Returns the rules that can run on this node's facts but may miss defects, each with the reason."""
    reasons = {"NET025": "a bundle does not show how fast names resolve"}
    reasons.update(dict.fromkeys(("NET029", "RUN076"), _ONE_LOOK))
    key = node.files.get(AUTHKEY)
    if key and not key.stat:
        reasons["SEC003"] = "owners and modes are only known from the original archive"
    return reasons


def _answerable(probe: Probe, world: BundleWorld) -> bool:
    """Returns whether the bundle has the data that the probe needs."""
    if callable(probe.in_bundle):
        return not isinstance(probe.in_bundle(world), Unknown)
    return probe.in_bundle


def _status(node: NodeSnapshot) -> Status | None:
    """Returns the status section of the node's CIB, or None if the bundle has no usable one."""
    text = node.texts[CIB]
    if not isinstance(text, Text) or text.origin != ORIGIN or b"<node_state" not in text.data:
        return None
    # The model of the configuration leaves out the results of operations.
    cib = reply(ORIGIN, text.data.decode())
    for subject in subjects(node._replace(texts={CIB: text}), installed(node)):
        model = subject.facts.get(Pacemaker) if isinstance(subject, Subject) else None
        if cib is not None and isinstance(model, Pacemaker):
            return Status(cib, model)
    return None


def changes(node: Collected, world: BundleWorld, node_snapshot: NodeSnapshot) -> Changes:
    """Returns the recent changes on a node, as far as its bundle shows them."""
    texts = (*node.logs.values(), *map(node.files.text, PACKAGE_LOGS))
    clues = logged.clues()
    records = (record for text in texts for record in in_text(text, clues, node.taken, node.zone))
    fact = changes_probe.changes(
        world, node_snapshot, logged.events(records, node_snapshot), list(_dated(node)), node.zone
    )
    stored = {change.name for change in fact.changes if change.sort is Sort.CIB}
    from_log = (
        change for change in _of_cib(node) if ".".join(change.name.split(".")[:2]) not in stored
    )
    all_changes = sorted((*fact.changes, *from_log), key=lambda change: change.time)
    return fact._replace(changes=tuple(all_changes))


def _dated(node: Collected) -> Iterator[str]:
    """Yields the files in /etc that have kept their modification time. Only sos preserves it; other tools
    give files the time of the copy."""
    for path, file in node.files.files.items() if node.tool == "sos report" else ():
        if path.startswith("etc/") and file.stat and file.stat.modified < node.taken - 1:
            yield f"/{path}"


def _of_cib(node: Collected) -> Iterator[Change]:
    """Yields the changes of the CIB that Pacemaker's own log records. Bundles contain few earlier versions
    of the CIB itself."""
    wanted = map(kinds(history=True).__getitem__, ("cib-difference", "cib-written"))
    clues = {wording.clue: 0 for kind in wanted for wording in kind.wordings}
    cib_events = (
        event
        for origin, text in node.logs.items()
        for event in parse_events(
            origin, in_text(text, clues, node.taken, node.zone), node.zone, history=True
        )
        if event.time > node.taken - PERIOD
    )
    for change in list(of_configuration([NodeLog(node.name, tuple(cib_events))]))[
        -changes_probe.MOST :
    ]:
        # A change without a tool was made by a daemon.
        if change.tool:
            names = sorted(change.names)
            about = (*thing.resources(*names), *map(thing.option, names))
            text = f"the CIB was changed with {change.tool} on {change.node}"
            yield Change(
                Sort.CIB, change.time, text, change.version, Topic.PACEMAKER, about, (change.text,)
            )
