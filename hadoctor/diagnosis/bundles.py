"""The nodes in bundles as the snapshots of one cluster."""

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
from hadoctor.collect.inputs import snapshot as saved
from hadoctor.collect.inputs.archive import UnpackError
from hadoctor.collect.inputs.language import SAVED
from hadoctor.collect.inputs.snapshot import CIB, SBD, NodeSnapshot, Text, installed, subjects
from hadoctor.collect.probe import changes as run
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
from hadoctor.facts.logs.events import events as logs_events_events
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
    """Needs at least one capture. `targets`: the releases to judge for, given the installed ones."""
    by_node = chosen(captures)
    members = tuple(_member(name, some, targets) for name, some in by_node.items())
    if pair := strangers(members):
        raise UnrelatedError(
            f"{' and '.join(pair)} are in different clusters: diagnose one cluster at a time"
        )
    used = [one for some in by_node.values() for one in some]
    unused = [capture for capture in captures if not any(capture is other for other in used)]
    return Snapshots(
        members,
        origins=(*(_origin(one, used=True) for one in used), *map(_origin, unused)),
        absent=absent(members),
        unreadable=tuple(unreadable),
    )


def _member(
    name: str, captures: Sequence[Capture], targets: Callable[[Targets], Targets]
) -> Member:
    node = combined(captures)
    found = member(name, node, targets(installed(node)))
    names = {"names": NOT_COLLECTED.why} if found.facts.get(Hosts) is NOT_COLLECTED else {}
    return found._replace(undecided={**captures[0].undecided, **names})


def _origin(one: Capture, *, used: bool = False) -> Origin:
    return Origin(one.path, one.tool, one.name, one.node.taken, one.zone, one.cleaned, used)


# The nodes in all given bundles and saved facts, each once.

Key = TypeVar("Key")
NO_BUNDLE = (
    "not a support bundle (crm report, crm_report, pcs cluster report, sos report, supportconfig)"
    " or saved facts; diagnose other files without the bundles"
)


class Capture(NamedTuple):
    """One node in one bundle."""

    path: str
    tool: str
    node: NodeSnapshot
    zone: int = 0
    undecided: Mapping[str, str] = {}
    cleaned: bool = False

    @property
    def name(self) -> str:
        """Tools disagree on whether the domain is a part of it."""
        return self.node.name.partition(".")[0].partition("\n")[0][:64] or "unnamed"


def read(path: str) -> Iterator[Capture | Input]:
    """An Input says what could not be read."""
    try:
        tree, problems = load(path)
        found = list(_captures(tree, path))
    except OSError as error:
        found, problems = [], [str(error.strerror or error).lower()]
    except (UnpackError, LoadError) as error:
        found, problems = [], [str(error)]
    yield from found
    yield from (
        Input(path, "unknown", one) for one in problems[:10] or ([] if found else [NO_BUNDLE])
    )


def _captures(tree: Tree, path: str) -> Iterator[Capture]:
    for node in collected(tree, path):
        facts = snapshot(node, events(node))
        yield Capture(path, node.tool, facts, node.zone, undecided(node), node.cleaned)
    for name, file in tree.files.items():
        if name.endswith(".json") and SAVED.encode() in file.data[:200]:
            yield Capture(path, "saved facts", saved.load(file.data))


def chosen(captures: Sequence[Capture]) -> dict[str, list[Capture]]:
    """For each node its newest capture, then those that other tools made of the same state.
    Cleaned reports cannot be compared with others."""
    comparable = [capture for capture in captures if not capture.cleaned] or captures
    found: dict[str, list[Capture]] = {}
    for one in sorted(comparable, key=lambda capture: (capture.name, -capture.node.taken)):
        newer = found.setdefault(one.name, [])
        if all(other.tool != one.tool and _same_state(other.node, one.node) for other in newer):
            newer.append(one)
    return found


def _same_state(newer: NodeSnapshot, older: NodeSnapshot) -> bool:
    states = (node.facts.get(ClusterState) for node in (newer, older))
    online = {state.sure if isinstance(state, ClusterState) else None for state in states}
    return newer.taken - older.taken <= TOGETHER and len(online) == 1


def combined(captures: Sequence[Capture]) -> NodeSnapshot:
    """The first one, with its gaps filled from the others."""
    facts = _filled([capture.node.facts for capture in captures])
    for substitute, kind in ((Membership, RunningMap), (Quorate, QuorumState)):
        if isinstance(facts.get(kind), kind):
            facts.pop(substitute, None)
    return captures[0].node._replace(
        texts=_filled([capture.node.texts for capture in captures]), facts=facts
    )


def _filled(sources: Sequence[Mapping[Key, Any]]) -> dict[Key, Any]:
    found = dict(sources[0])
    for source in sources[1:]:
        found.update({key: source[key] for key in source if found.get(key) is NOT_COLLECTED})
    return found


# The facts of a node in a bundle.
#
# Many probes take a file that they cannot read for one that does not exist. So a probe runs only if
# it says so (`in_bundle`), and the facts of all others are unknown.

_ONE_LOOK = "needs two readings of a counter, but a bundle has only one"


def snapshot(node: Collected, events: Sequence[Event]) -> NodeSnapshot:
    world = BundleWorld(node, events)
    kinds = (one.kind for one in probes(sending=True) if one.kind is not Texts)
    facts: dict[type, Any] = dict.fromkeys((*kinds, ClockOffset), NOT_COLLECTED)
    facts.update(gather(world, (one for one in probes() if _answerable(one, world))).facts)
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
    found = NodeSnapshot(node.name, node.taken, {SBD: NOT_COLLECTED, **texts(world).by_name}, facts)
    if status := _status(found):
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
        facts[Changes] = attempt(lambda: changes(node, world, found))
    return found


def undecided(node: Collected) -> dict[str, str]:
    """The rules that run on this node's facts but cannot find everything, with the reason."""
    found = {"NET025": "a bundle does not show how fast names resolve"}
    found.update(dict.fromkeys(("NET029", "RUN076"), _ONE_LOOK))
    key = node.files.get(AUTHKEY)
    if key and not key.stat:
        found["SEC003"] = "owners and modes are only known from the original archive"
    return found


def _answerable(probe: Probe, world: BundleWorld) -> bool:
    if callable(probe.in_bundle):
        return not isinstance(probe.in_bundle(world), Unknown)
    return probe.in_bundle


def _status(node: NodeSnapshot) -> Status | None:
    text = node.texts[CIB]
    if not isinstance(text, Text) or text.origin != ORIGIN or b"<node_state" not in text.data:
        return None
    # The model of the configuration leaves out the results of operations.
    cib = reply(ORIGIN, text.data.decode())
    for one in subjects(node._replace(texts={CIB: text}), installed(node)):
        model = one.facts.get(Pacemaker) if isinstance(one, Subject) else None
        if cib is not None and isinstance(model, Pacemaker):
            return Status(cib, model)
    return None


# What changed on a node, as far as its bundle shows.


def changes(node: Collected, world: BundleWorld, found: NodeSnapshot) -> Changes:
    texts = (*node.logs.values(), *map(node.files.text, PACKAGE_LOGS))
    clues = logged.clues()
    records = (one for text in texts for one in in_text(text, clues, node.taken, node.zone))
    fact = run.changes(world, found, logged.events(records, found), list(_dated(node)), node.zone)
    stored = {change.name for change in fact.changes if change.sort is Sort.CIB}
    further = (one for one in _of_cib(node) if ".".join(one.name.split(".")[:2]) not in stored)
    every = sorted((*fact.changes, *further), key=lambda one: one.time)
    return fact._replace(changes=tuple(every))


def _dated(node: Collected) -> Iterator[str]:
    """The files that still have their own time. Other tools than sos give them that of the copy."""
    for path, file in node.files.files.items() if node.tool == "sos report" else ():
        if path.startswith("etc/") and file.stat and file.stat.modified < node.taken - 1:
            yield f"/{path}"


def _of_cib(node: Collected) -> Iterator[Change]:
    """Bundles have few of its earlier versions, but Pacemaker's own log has the differences."""
    wanted = map(kinds(history=True).__getitem__, ("cib-difference", "cib-written"))
    clues = {wording.clue: 0 for kind in wanted for wording in kind.wordings}
    read = (
        event
        for origin, text in node.logs.items()
        for event in logs_events_events(
            origin, in_text(text, clues, node.taken, node.zone), node.zone, history=True
        )
        if event.time > node.taken - PERIOD
    )
    for one in list(of_configuration([NodeLog(node.name, tuple(read))]))[-run.MOST :]:
        # Without a tool, it was a daemon.
        if one.tool:
            names = sorted(one.names)
            about = (*thing.resources(*names), *map(thing.option, names))
            text = f"the CIB was changed with {one.tool} on {one.node}"
            yield Change(Sort.CIB, one.time, text, one.version, Topic.PACEMAKER, about, (one.text,))
