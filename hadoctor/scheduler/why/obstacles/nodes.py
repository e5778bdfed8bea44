"""The states of nodes, their capacity, and quorum."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.command import sh
from hadoctor.facts.node.cluster import NodeState
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.placement import writers
from hadoctor.model.pacemaker.settings import Settings
from hadoctor.phrase import listed
from hadoctor.scheduler.start import reached_by
from hadoctor.scheduler.why.answer import Fact, Kind, Step
from hadoctor.scheduler.why.obstacles import Draft, Obstacle, Scene, Way

PLENTY = 10**9
_HEALTH = "#health"
_LEAVING = ("shutdown", "terminate")


def nodes(scene: Scene, related: Sequence[str]) -> Iterator[Obstacle]:
    """`related`: the resources that the question is about, the closest first."""
    if not values.boolean(scene.cib.root.get("have-quorum", "")):
        yield NoQuorum(scene)
    for node in scene.hosts.values():
        has = scene.attributes[node.name]
        for kind in (Kind.STANDBY, Kind.MAINTENANCE):
            if values.boolean(has.get(kind.name.lower(), "")):
                yield SetAside(scene, node.name, kind)
        gone = node.type != "remote" and (node.pending or not node.online)
        if gone or any(has.get(name, "0") not in ("0", "false") for name in _LEAVING):
            yield Absent(scene, node)
        if _chosen(scene, "node-health-strategy", "none") and _symptoms(has):
            yield Unhealthy(scene, node.name)
        if _chosen(scene, "placement-strategy", "default"):
            yield Full(scene, node.name, related)


def _chosen(scene: Scene, name: str, default: str) -> str:
    setting = scene.pacemaker.property(name)
    return f"{name}={setting.value}" if setting and setting.value != default else ""


def _symptoms(attributes: dict[str, str]) -> dict[str, str]:
    return {
        name: value
        for name, value in attributes.items()
        if name.startswith(_HEALTH)
        and (value.lower() in ("red", "yellow") or (values.score(value) or 0) < 0)
    }


def _pings(scene: Scene, node: str) -> dict[str, str]:
    """The attributes that ping resources set when they start on a node that returns."""
    return {
        name: str(reached_by(writer))
        for name, writer in scene.pacemaker.once(writers).items()
        if writer.clone
        and not writer.passive
        and name not in scene.attributes[node]
        and node not in scene.outcome.now.get(writer.id, ())
    }


class _Returning(Obstacle):
    def _return(self, draft: Draft) -> None:
        for name, value in _pings(self.scene, self.node).items():
            draft.set_attribute(self.node, name, value)

    @property
    def _provided(self) -> str:
        return ", provided that it reaches the ping hosts" if _pings(self.scene, self.node) else ""


class SetAside(_Returning):
    def __init__(self, scene: Scene, node: str, kind: Kind) -> None:
        super().__init__(scene)
        self.node, self.kind, self.name = node, kind, kind.name.lower()

    def lift(self, draft: Draft) -> None:
        draft.remove_attributes(self.node, self.name.__eq__)
        self._return(draft)

    def fact(self) -> Fact:
        at = self.scene.permanent(self.node, self.name)
        until = (
            " until its Pacemaker restarts" if self.scene.transient(self.node, self.name) else ""
        )
        return self._fact(f"{self.node} is in {self.name}{'' if at else until}", at, self.name)

    def ways(self) -> Iterator[Sequence[Way]]:
        shell, commands = self.scene.shell, []
        if self.scene.permanent(self.node, self.name):
            commands.append((shell.online if self.kind is Kind.STANDBY else shell.ready)(self.node))
        if self.scene.transient(self.node, self.name):
            commands.append(shell.end_transient(self.node, self.name))
        text = f"end the {self.name} of {self.node}{self._provided}"
        yield self._lifting(text, *dict.fromkeys(commands))


class Absent(_Returning):
    kind = Kind.ABSENT

    def __init__(self, scene: Scene, state: NodeState) -> None:
        super().__init__(scene)
        self.state, self.node = state, state.name

    def lift(self, draft: Draft) -> None:
        state = draft.state(self.node)
        draft.remove_attributes(self.node, _LEAVING.__contains__)
        if self.state.type != "remote":
            state.attrib.update(in_ccm="true", crmd="online", join="member", expected="member")
        if not self.state.online:
            # A node that joins is probed again, and has lost its fail counts.
            state[:] = [one for one in state if one.tag != "lrm"]
            draft.remove_attributes(self.node, lambda name: name.startswith("fail-count-"))
        self._return(draft)

    def fact(self) -> Fact:
        state, raw = self.state, self.scene.cib.state(self.node)
        member = raw.get("in_ccm", "false") not in ("false", "0")
        details = []
        if self.scene.attributes[self.node].get("terminate", "0") not in ("0", "false"):
            text = "is marked for fencing (node attribute 'terminate')"
        elif state.unclean:
            text = "is unclean: it was lost without shutting down, and may still run resources"
            if not raw.get("in_ccm"):
                text = "is unclean: it has not been seen since the cluster started"
        elif state.online and state.leaving:
            text = "is shutting down"
        elif state.pending:
            text = "has not finished joining the cluster"
        else:
            text = "is offline"
        if member and raw.get("crmd") in ("offline", "0"):
            details.append("its corosync is a member, but its Pacemaker does not run")
        return self._fact(f"{self.node} {text}", details=details)

    def ways(self) -> Iterator[Sequence[Way]]:
        look = sh("hadoctor diagnose --on {}", self.node)
        if self.state.unclean or self.state.pending or self.state.online:
            yield self._lifting(
                f"find out why with '{look}', and let {self.node} join again{self._provided}"
            )
        else:
            # In the CIB, a node that was fenced and cannot join looks like one that is stopped.
            text = f"start the cluster on {self.node}{self._provided} (if it already runs there: '{look}')"
            yield self._lifting(text, self.scene.shell.start_node(self.node))


class Unhealthy(Obstacle):
    kind = Kind.HEALTH

    def __init__(self, scene: Scene, node: str) -> None:
        super().__init__(scene)
        self.node, self.symptoms = node, _symptoms(scene.attributes[node])

    def lift(self, draft: Draft) -> None:
        draft.remove_attributes(self.node, self.symptoms.__contains__)

    def fact(self) -> Fact:
        found = listed(f"{name} is {value}" for name, value in self.symptoms.items())
        strategy = _chosen(self.scene, "node-health-strategy", "none")
        first = next(iter(self.symptoms))
        at = self.scene.permanent(self.node, first)
        return self._fact(f"{self.node} is unhealthy: {found} ({strategy})", at, first)

    def ways(self) -> Iterator[Sequence[Way]]:
        shell, node = self.scene.shell, self.node
        commands = (
            shell.end_transient(node, name)
            if self.scene.transient(node, name)
            else shell.node_attribute(node, name, None)
            for name in self.symptoms
        )
        text = f"correct what {listed(self.symptoms)} reports on {node}, then reset it"
        yield self._lifting(text, *commands)


class NoQuorum(Obstacle):
    kind = Kind.QUORUM

    def lift(self, draft: Draft) -> None:
        draft.root.set("have-quorum", "1")

    def fact(self) -> Fact:
        policy = self.scene.pacemaker.property("no-quorum-policy")
        hosts = self.scene.hosts.values()
        away = [host.name for host in hosts if host.type == "member" and not host.online]
        return self._fact(
            f"the cluster has no quorum (no-quorum-policy={policy.value if policy else 'stop'})",
            policy.span if policy else None,
            details=[f"missing: {listed(away)}"] if away else [],
        )

    def ways(self) -> Iterator[Sequence[Way]]:
        yield self._lifting("bring back enough nodes for quorum: hadoctor diagnose --all")


def _amounts(utilization: Settings) -> Counter[str]:
    return Counter({one.name: values.integer(one.value or "") or 0 for one in utilization})


class Full(Obstacle):
    """One obstacle for each resource that takes room would make the reason long and the search slow."""

    kind = Kind.CAPACITY

    def __init__(self, scene: Scene, node: str, related: Sequence[str]) -> None:
        super().__init__(scene)
        self.node, self.related = node, related

    def lift(self, draft: Draft) -> None:
        self._resize(dict.fromkeys(self._total(), PLENTY), draft)

    def _resize(self, amounts: dict[str, int], draft: Draft) -> None:
        node = draft.node(self.node)
        if node is None:
            named = {"id": self.node, "uname": self.node, "type": "remote"}
            node = draft.add(draft.section("configuration/nodes"), "node", named)
        for name, amount in amounts.items():
            draft.override(node, "utilization", name, str(amount))

    def _total(self) -> Counter[str]:
        every = self.scene.pacemaker.resources.values()
        return sum((_amounts(one.utilization) for one in every), Counter())

    def _load(self) -> tuple[Settings | None, dict[str, Counter[str]], dict[str, Counter[str]]]:
        """Its capacity, the resources that use it, and the closest one that needs room."""
        pacemaker, after = self.scene.pacemaker, self.scene.outcome.after
        asking = {id_: _amounts(one.utilization) for id_, one in pacemaker.resources.items()}
        using = {id_: one for id_, one in asking.items() if one and self.node in after.get(id_, ())}
        waiting = [id_ for id_ in self.related if asking[id_] and id_ not in using]
        first = [
            pacemaker.resources[id_].top for id_ in sorted(waiting, key=after.__contains__)[:1]
        ]
        closest = {id_: asking[id_] for id_ in waiting if pacemaker.resources[id_].top in first}
        own = next((node.utilization for node in pacemaker.nodes if node.name == self.node), None)
        return own, using, closest

    def fact(self) -> Fact:
        own, using, waiting = self._load()
        has, used = _amounts(own) if own else Counter[str](), sum(using.values(), Counter[str]())
        needed = sum(waiting.values(), Counter[str]())
        short = [name for name in needed if needed[name] + used[name] > has[name]] or [*needed]
        details = []
        for name in short:
            users, askers = (
                listed(f"{one[name]} {word} '{id_}'" for id_, one in some.items() if one[name])
                for word, some in (("by", using), ("for", waiting))
            )
            details.append(f"{name}: has {has[name]}; used: {users or 0}; needed: {askers}")
        setting = own.get(short[0]) if own and short else None
        strategy = _chosen(self.scene, "placement-strategy", "default")
        text = f"{self.node} has too little free capacity for the utilization ({strategy})"
        return self._fact(text, setting.span if setting else None, details=details)

    def ways(self) -> Iterator[Sequence[Way]]:
        own, using, waiting = self._load()
        has = _amounts(own) if own else Counter[str]()
        # Other stopped resources may take the new room first.
        used, needed = (sum(one.values(), Counter[str]()) for one in (using, waiting))
        sizes = used + needed, used + needed + needed, self._total()
        yield [self._enlarged({k: v for k, v in size.items() if v > has[k]}) for size in sizes]

    def _enlarged(self, amounts: dict[str, int]) -> Way:
        shell = self.scene.shell
        commands = tuple(shell.capacity(self.node, name, str(to)) for name, to in amounts.items())
        text = f"if {self.node} really has that much, raise its capacity; or make room there"
        return Way(Step(text, commands), partial(self._resize, amounts))
