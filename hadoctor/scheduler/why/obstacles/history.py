"""What the status records about a resource on a node: failures, locks and promotion scores."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from xml.etree.ElementTree import Element

from hadoctor.command import sh
from hadoctor.facts.node.cluster import RESULTS, plain
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.graph import Outcome
from hadoctor.scheduler.why.answer import Aim, Fact, Goal, Kind
from hadoctor.scheduler.why.obstacles import Draft, Obstacle, Scene, Way

_COUNTED = re.compile(r"(fail-count|last-failure)-([^#]+)(?:#.*)?")
_IN_BUNDLE = re.compile(r"(.+?)(?:-(?:docker|podman|rkt))?-\d+|(.+?)-ip-.+")
_STATUSES = {
    "2": "timed out",
    "3": "not supported",
    "4": "error",
    "5": "error",
    "7": "not installed",
}
_FATAL = "6"


def history(scene: Scene, goal: Goal) -> Iterator[Obstacle]:
    for node in scene.outcome.state.nodes:
        entries = _entries(scene.cib, node.name)
        failed = [plain(entry.get("id", "")) for entry in entries if any(map(_failed, entry))]
        counts = (_COUNTED.fullmatch(name) for name in scene.attributes[node.name])
        failed += [plain(count[2]) for count in counts if count and count[1] == "fail-count"]
        for id_ in dict.fromkeys(failed):
            if resource := _owner(scene.pacemaker, id_):
                yield Failed(scene, resource, id_, node.name, goal)
        for entry in entries:
            locked = entry.get("shutdown-lock", "0") != "0"
            if locked and (resource := _owner(scene.pacemaker, plain(entry.get("id", "")))):
                yield Locked(scene, resource, node.name)
    for resource in scene.pacemaker.primitives:
        for name in _active(resource, scene.outcome) if resource.promotable else ():
            score = _score(scene, resource, name)
            wanted = goal.aim is Aim.PROMOTED and goal.node == _host(scene.outcome, name)
            if wanted or score is None or (values.score(score) or 0) <= 0:
                yield Unready(scene, resource, name, wanted=wanted)


def _entries(draft: Draft, node: str) -> list[Element]:
    return draft.state(node).findall("lrm/lrm_resources/lrm_resource")


def _failed(operation: Element) -> bool:
    code, status = operation.get("rc-code", "0"), operation.get("op-status", "0")
    if status in ("-1", "1"):  # pending or cancelled
        return False
    if operation.get("operation") == "monitor" and operation.get("interval", "0") == "0":
        return status != "0" or code not in ("0", "7", "8")
    expected = operation.get("transition-key", "").split(":")[2:-1]
    return status != "0" or code not in (expected or ("0", "8"))


def _owner(pacemaker: Pacemaker, id_: str) -> Resource | None:
    """Also for the resources that Pacemaker adds to bundles and guest nodes."""
    if id_ in pacemaker.resources:
        return pacemaker.resources[id_]
    if inside := _IN_BUNDLE.fullmatch(id_):
        bundle = pacemaker.resources.get(inside[1] or inside[2])
        if bundle and bundle.kind == "bundle":
            return bundle
    guests = (
        (primitive, primitive.own_meta.get("remote-node")) for primitive in pacemaker.primitives
    )
    return next((one for one, name in guests if name and name.value == id_), None)


class Failed(Obstacle):
    kind = Kind.FAILURE

    def __init__(self, scene: Scene, resource: Resource, id_: str, node: str, goal: Goal) -> None:
        super().__init__(scene)
        self.resource, self.id, self.node, self.goal = resource, id_, node, goal
        self.resources = (resource.id,)

    def _own(self, draft: Draft) -> list[Element]:
        return [one for one in _entries(draft, self.node) if plain(one.get("id", "")) == self.id]

    def _counts(self, name: str) -> bool:
        counted = _COUNTED.fullmatch(name)
        return counted is not None and plain(counted[2]) == self.id

    def lift(self, draft: Draft) -> None:
        """After a cleanup, a probe finds the resource running if it has recovered."""
        recovered = self.goal.aim is Aim.UNDISTURBED or any(
            plain(resource.id) == self.id and self.node in resource.nodes and not resource.failed
            for resource in self.scene.outcome.state.resources
        )
        for entry in self._own(draft):
            entry[:] = [one for one in entry if recovered and not _failed(one)]
            for parent in () if len(entry) else draft.state(self.node).iter("lrm_resources"):
                parent[:] = [one for one in parent if one is not entry]
        draft.remove_attributes(self.node, self._counts)

    def fact(self) -> Fact:
        failures = [one for entry in self._own(self.scene.cib) for one in entry if _failed(one)]
        last = max(
            failures, key=lambda one: values.integer(one.get("call-id", "")) or 0, default=None
        )
        text, details, at = f"'{self.id}' has failed on {self.node}", [], None
        if last is not None:
            task, code = last.get("operation", "?"), last.get("rc-code", "")
            probe = task == "monitor" and last.get("interval", "0") == "0"
            meaning = RESULTS.get(values.integer(code) or 0, f"exit code {code}")
            meaning = "unexpectedly running" if code == "0" and task == "monitor" else meaning
            meaning = _STATUSES.get(last.get("op-status", ""), meaning)
            text = (
                f"the {'probe' if probe else task} of '{self.id}' failed on {self.node} ({meaning})"
            )
            if said := last.get("exit-reason"):
                details.append(f"the agent said: {self.scene.masked(said)}")
            if code == _FATAL:
                details.append("this error keeps it off all nodes")
            for operation in self.resource.operations:
                if operation.name == task and (policy := operation.element.get("on-fail")):
                    details.append(f"the operation has on-fail={policy}")
                    at = operation.element.span
                    break
            if task == "stop" and self.scene.pacemaker.fencing is False:
                details.append("without fencing, a failed stop blocks the resource")
        if pause := self.resource.param("reconnect_interval"):
            details.append(f"the cluster tries again after reconnect_interval={pause.value}")
        elif expiry := self.resource.meta("failure-timeout"):
            details.append(f"failures expire after failure-timeout={expiry.value}")
        has = self.scene.attributes[self.node].items()
        counts = (value for name, value in has if name.startswith("fail-") and self._counts(name))
        count = sum(values.score(count) or 0 for count in counts)
        limit = self.resource.meta("migration-threshold")
        if count >= INFINITY:
            details.append("its fail count there is INFINITY")
        elif limit and 0 < (values.score(limit.value or "") or 0) <= count:
            details.append(
                f"its fail count of {count} has reached migration-threshold={limit.value}"
            )
            at = limit.span
        return self._fact(text, at, details=details)

    def ways(self) -> Iterator[Sequence[Way]]:
        name = self.id if self.resource.kind == "primitive" else self.resource.id
        text = f"correct the cause of the failure on {self.node}, then clean it up"
        yield self._lifting(text, self.scene.shell.cleanup(name, self.node))


class Locked(Obstacle):
    kind = Kind.LOCK

    def __init__(self, scene: Scene, resource: Resource, node: str) -> None:
        super().__init__(scene)
        self.resources, self.node = (resource.id,), node

    def lift(self, draft: Draft) -> None:
        for entry in _entries(draft, self.node):
            if plain(entry.get("id", "")) in self.resources:
                entry.attrib.pop("shutdown-lock", None)

    def fact(self) -> Fact:
        setting = self.scene.pacemaker.property("shutdown-lock")
        text = (
            f"'{self.resources[0]}' is locked to {self.node}, which was shut down (shutdown-lock)"
        )
        return self._fact(text, setting.span if setting else None, "shutdown-lock")

    def ways(self) -> Iterator[Sequence[Way]]:
        command = sh("crm_resource --refresh --resource {} --node {}", self.resources, self.node)
        yield self._lifting("release the lock", command)


def _active(resource: Resource, outcome: Outcome) -> list[str]:
    states = (one for one in outcome.state.resources if plain(one.id) == resource.id)
    return list(dict.fromkeys(node for state in states for node in state.nodes))


def _host(outcome: Outcome, node: str) -> str:
    """The node that runs the replica of a bundle; otherwise the node itself."""
    replicas = (resource for resource in outcome.state.resources if resource.around == "bundle")
    return next(
        (replica.nodes[0] for replica in replicas if replica.id == node and replica.nodes), node
    )


def _score(scene: Scene, resource: Resource, node: str) -> str | None:
    every = (scene.attributes.get(one, {}) for one in (node, _host(scene.outcome, node)))
    found = (v for has in every for k, v in has.items() if plain(k) == f"master-{resource.id}")
    return next(found, None)


def _set_score(draft: Draft, outcome: Outcome, resource: Resource, node: str, score: int) -> None:
    """The instances of a unique clone have their own attributes."""
    names = (one.id for one in outcome.state.resources if plain(one.id) == resource.id)
    draft.remove_attributes(node, lambda name: plain(name) == f"master-{resource.id}")
    for name in dict.fromkeys((resource.id, *names)):
        draft.set_attribute(node, f"master-{name}", str(score))


def assume_scores(scene: Scene, draft: Draft) -> set[tuple[str, str]]:
    """No agent runs in a simulation, so an instance that starts would never be promoted. Returns the
    resources and nodes that get the lowest score."""
    found = set()
    # A `node_state` would make a node that was never seen look as if it had left.
    nodes = scene.outcome.state.nodes
    known = [node.name for node in nodes if node.online or not node.unclean]
    for resource in scene.pacemaker.primitives:
        if resource.promotable:
            active = _active(resource, scene.outcome)
            active += [_host(scene.outcome, one) for one in active]
            for node in known:
                if node not in active and _score(scene, resource, node) is None:
                    _set_score(draft, scene.outcome, resource, node, 1)
                    found.add((resource.id, node))
    return found


class Unready(Obstacle):
    kind = Kind.PROMOTION_SCORE

    def __init__(self, scene: Scene, resource: Resource, node: str, *, wanted: bool) -> None:
        super().__init__(scene)
        self.resource, self.inside, self.wanted = resource, node, wanted
        self.resources, self.node = (resource.id,), _host(scene.outcome, node)

    def _others(self) -> dict[str, int]:
        nodes = (one for one in _active(self.resource, self.scene.outcome) if one != self.inside)
        return {
            node: values.score(_score(self.scene, self.resource, node) or "") or 0 for node in nodes
        }

    def lift(self, draft: Draft) -> None:
        score = max((0, *self._others().values())) + 1 if self.wanted else 1
        for node in {self.node, self.inside}:
            _set_score(draft, self.scene.outcome, self.resource, node, score)

    def fact(self) -> Fact:
        id_, score = self.resource.id, _score(self.scene, self.resource, self.inside)
        has = "no promotion score" if score is None else f"the promotion score {score}"
        own = values.score(score or "") or 0
        higher = [f"{n} has {one}" for n, one in self._others().items() if one > max(own, 0)]
        details = [f"its agent sets the node attribute master-{id_}", *higher * self.wanted]
        return self._fact(f"'{id_}' has {has} on {self.node}", id_=f"master-{id_}", details=details)

    def ways(self) -> Iterator[Sequence[Way]]:
        yield self._lifting(
            f"find out why the agent of '{self.resource.id}' does not offer {self.node} for promotion;"
            " check its log and the replication"
        )
