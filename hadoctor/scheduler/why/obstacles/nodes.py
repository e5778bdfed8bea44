"""Obstacles in the states of nodes, their capacity, and quorum."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.command import Command, Instruction, in_order, mentioned, sh
from hadoctor.facts.node.cluster import NodeState
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.node_attributes import ping_resources
from hadoctor.model.pacemaker.settings import AttributeSets
from hadoctor.phrase import after_probe, listed
from hadoctor.scheduler.initial_cib import full_ping_score
from hadoctor.scheduler.why.answer import Factor, FactorKind
from hadoctor.scheduler.why.obstacles import Obstacle, RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView

UNLIMITED_CAPACITY = 10**9
_HEALTH_PREFIX = "#health"
_LEAVING_ATTRIBUTES = ("shutdown", "terminate")


def node_obstacles(cluster: ClusterView, related: Sequence[str]) -> Iterator[Obstacle]:
    """Yields the obstacles of all nodes. `related` are the resources that the question is about, the
    closest first."""
    if not values.boolean(cluster.cib.root.get("have-quorum", "")):
        yield NoQuorum(cluster)
    for node in cluster.hosts.values():
        attributes = cluster.attributes[node.name]
        for kind in (FactorKind.STANDBY, FactorKind.MAINTENANCE):
            if values.boolean(attributes.get(kind.name.lower(), "")):
                yield StandbyOrMaintenance(cluster, node.name, kind)
        is_absent = node.type != "remote" and (node.pending or not node.online)
        if is_absent or any(
            attributes.get(name, "0") not in ("0", "false") for name in _LEAVING_ATTRIBUTES
        ):
            yield AbsentNode(cluster, node)
        if _non_default_property(
            cluster, "node-health-strategy", "none"
        ) and _bad_health_attributes(attributes):
            yield UnhealthyNode(cluster, node.name)
        if _non_default_property(cluster, "placement-strategy", "default"):
            yield LowCapacity(cluster, node.name, related)


def _non_default_property(cluster: ClusterView, name: str, default: str) -> str:
    """Returns `name=value` if a cluster property differs from its default; otherwise an empty string."""
    setting = cluster.pacemaker.property(name)
    return f"{name}={setting.value}" if setting and setting.value != default else ""


def _bad_health_attributes(attributes: dict[str, str]) -> dict[str, str]:
    """Returns the health attributes that report a problem."""
    return {
        name: value
        for name, value in attributes.items()
        if name.startswith(_HEALTH_PREFIX)
        and (value.lower() in ("red", "yellow") or (values.score(value) or 0) < 0)
    }


def _ping_attributes(cluster: ClusterView, node: str) -> dict[str, str]:
    """Returns the attributes that ping resources set when they start on a node that returns."""
    return {
        name: str(full_ping_score(writer))
        for name, writer in cluster.pacemaker.cached(ping_resources).items()
        if writer.clone
        and not writer.is_left_inactive
        and name not in cluster.attributes[node]
        and node not in cluster.outcome.now.get(writer.id, ())
    }


class _UnavailableNode(Obstacle):
    """An obstacle whose removal brings a node back, so that ping resources start there."""

    def _set_ping_attributes(self, draft: CibDraft) -> None:
        for name, value in _ping_attributes(self.cluster, self.node).items():
            draft.set_attribute(self.node, name, value)

    @property
    def _ping_condition(self) -> str:
        """Returns the words that a remedy adds if it assumes that the node reaches the ping hosts."""
        return (
            ", provided that it reaches the ping hosts"
            if _ping_attributes(self.cluster, self.node)
            else ""
        )


class StandbyOrMaintenance(_UnavailableNode):
    """A node in standby or maintenance."""

    def __init__(self, cluster: ClusterView, node: str, kind: FactorKind) -> None:
        super().__init__(cluster)
        self.node, self.kind, self.name = node, kind, kind.name.lower()

    def lift(self, draft: CibDraft) -> None:
        draft.remove_attributes(self.node, self.name.__eq__)
        self._set_ping_attributes(draft)

    def as_factor(self) -> Factor:
        at = self.cluster.permanent_span(self.node, self.name)
        until = (
            " until its Pacemaker restarts"
            if self.cluster.has_transient(self.node, self.name)
            else ""
        )
        return self._factor(f"{self.node} is in {self.name}{'' if at else until}", at, self.name)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        shell, commands = self.cluster.shell, []
        if self.cluster.permanent_span(self.node, self.name):
            commands.append(
                (shell.online if self.kind is FactorKind.STANDBY else shell.end_node_maintenance)(
                    self.node
                )
            )
        if self.cluster.has_transient(self.node, self.name):
            commands += shell.end_transient(self.node, self.name)
        text = f"take {self.node} out of {self.name}{self._ping_condition}"
        if self.kind is not FactorKind.STANDBY:
            text = after_probe(f"{text},")
        yield self._lifting_option(text, *dict.fromkeys(commands))


class AbsentNode(_UnavailableNode):
    """A node that is offline, unclean, joining or leaving."""

    kind = FactorKind.ABSENT

    def __init__(self, cluster: ClusterView, state: NodeState) -> None:
        super().__init__(cluster)
        self.state, self.node = state, state.name

    def lift(self, draft: CibDraft) -> None:
        state = draft.state(self.node)
        draft.remove_attributes(self.node, _LEAVING_ATTRIBUTES.__contains__)
        if self.state.type != "remote":
            state.attrib.update(in_ccm="true", crmd="online", join="member", expected="member")
        if not self.state.online:
            # A node that joins is probed again, and has lost its fail counts.
            state[:] = [child for child in state if child.tag != "lrm"]
            draft.remove_attributes(self.node, lambda name: name.startswith("fail-count-"))
        self._set_ping_attributes(draft)

    def as_factor(self) -> Factor:
        state, element = self.state, self.cluster.cib.state(self.node)
        member = element.get("in_ccm", "false") not in ("false", "0")
        details = []
        if self.cluster.attributes[self.node].get("terminate", "0") not in ("0", "false"):
            text = "is marked for fencing (node attribute 'terminate')"
        elif state.unclean:
            text = (
                "is unclean: it was lost without shutting down, and may still be running resources"
            )
            if not element.get("in_ccm"):
                text = "is unclean: it has not been seen since the cluster started"
        elif state.online and state.leaving:
            text = "is shutting down"
        elif state.pending:
            text = "has not finished joining the cluster"
        else:
            text = "is offline"
        if member and element.get("crmd") in ("offline", "0"):
            details.append("its corosync is a member, but its Pacemaker is not running")
        return self._factor(f"{self.node} {text}", details=details)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        diagnose = sh("hadoctor diagnose --on {}", self.node)
        if self.state.unclean or self.state.pending or self.state.online:
            yield self._lifting_option(
                f"find out why with '{mentioned(diagnose)}', and let {self.node} rejoin{self._ping_condition}"
            )
        else:
            # In the CIB, a node that was fenced and cannot join looks like one that is stopped.
            text = (
                f"start the cluster on {self.node}{self._ping_condition}"
                f" (if corosync is already running there, run '{mentioned(diagnose)}' instead)"
            )
            yield self._lifting_option(text, sh("hadoctor diagnose --fix --on {}", self.node))


class UnhealthyNode(Obstacle):
    """A node whose health attributes report a problem."""

    kind = FactorKind.HEALTH

    def __init__(self, cluster: ClusterView, node: str) -> None:
        super().__init__(cluster)
        self.node, self.symptoms = node, _bad_health_attributes(cluster.attributes[node])

    def lift(self, draft: CibDraft) -> None:
        draft.remove_attributes(self.node, self.symptoms.__contains__)

    def as_factor(self) -> Factor:
        symptoms = listed(f"{name} is {value}" for name, value in self.symptoms.items())
        strategy = _non_default_property(self.cluster, "node-health-strategy", "none")
        first_name = next(iter(self.symptoms))
        at = self.cluster.permanent_span(self.node, first_name)
        return self._factor(f"{self.node} is unhealthy: {symptoms} ({strategy})", at, first_name)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        shell, node = self.cluster.shell, self.node
        commands: list[Command] = []
        for name in self.symptoms:
            if self.cluster.has_transient(node, name):
                commands += shell.end_transient(node, name)
            else:
                commands.append(shell.node_attribute(node, name, None))
        text = f"correct what {listed(self.symptoms)} reports on {node}, then reset it"
        yield self._lifting_option(text, *commands)


class NoQuorum(Obstacle):
    """A partition without quorum."""

    kind = FactorKind.QUORUM

    def lift(self, draft: CibDraft) -> None:
        draft.root.set("have-quorum", "1")

    def as_factor(self) -> Factor:
        policy = self.cluster.pacemaker.property("no-quorum-policy")
        hosts = self.cluster.hosts.values()
        offline = [host.name for host in hosts if host.type == "member" and not host.online]
        return self._factor(
            f"the cluster has no quorum (no-quorum-policy={policy.value if policy else 'stop'})",
            policy.span if policy else None,
            details=[f"missing: {listed(offline)}"] if offline else [],
        )

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        yield self._lifting_option(
            in_order("bring back enough nodes for quorum", sh("hadoctor diagnose --all"))
        )


def _amounts(utilization: AttributeSets) -> Counter[str]:
    return Counter(
        {setting.name: values.integer(setting.value or "") or 0 for setting in utilization}
    )


class LowCapacity(Obstacle):
    """A node without enough free capacity.

    All resources that use its capacity are covered by this one obstacle, as one for each would make the
    reason long and the search slow. `related` are the resources that the question is about, the closest
    first."""

    kind = FactorKind.CAPACITY

    def __init__(self, cluster: ClusterView, node: str, related: Sequence[str]) -> None:
        super().__init__(cluster)
        self.node, self.related = node, related

    def lift(self, draft: CibDraft) -> None:
        self._resize(dict.fromkeys(self._total_utilization(), UNLIMITED_CAPACITY), draft)

    def _resize(self, amounts: dict[str, int], draft: CibDraft) -> None:
        node = draft.node(self.node)
        if node is None:
            attributes = {"id": self.node, "uname": self.node, "type": "remote"}
            node = draft.add(draft.section("configuration/nodes"), "node", attributes)
        for name, amount in amounts.items():
            draft.override(node, "utilization", name, str(amount))

    def _total_utilization(self) -> Counter[str]:
        resources = self.cluster.pacemaker.resources.values()
        return sum((_amounts(resource.utilization) for resource in resources), Counter())

    def _usage(
        self,
    ) -> tuple[AttributeSets | None, dict[str, Counter[str]], dict[str, Counter[str]]]:
        """Returns the node's capacity, the demands of the resources that run there, and the demands of
        those that wait for room, both by id.

        Of the related resources that wait, only the closest counts, with the rest of its group or clone. A
        stopped one is preferred to one that runs elsewhere."""
        pacemaker, after = self.cluster.pacemaker, self.cluster.outcome.after
        demands = {
            id_: _amounts(resource.utilization) for id_, resource in pacemaker.resources.items()
        }
        using = {
            id_: demand
            for id_, demand in demands.items()
            if demand and self.node in after.get(id_, ())
        }
        waiting = [id_ for id_ in self.related if demands[id_] and id_ not in using]
        closest_top = [
            pacemaker.resources[id_].outermost
            for id_ in sorted(waiting, key=after.__contains__)[:1]
        ]
        closest = {
            id_: demands[id_]
            for id_ in waiting
            if pacemaker.resources[id_].outermost in closest_top
        }
        capacity = next(
            (node.utilization for node in pacemaker.nodes if node.name == self.node), None
        )
        return capacity, using, closest

    def as_factor(self) -> Factor:
        capacity, using, waiting = self._usage()
        offered, used = (
            _amounts(capacity) if capacity else Counter[str](),
            sum(using.values(), Counter[str]()),
        )
        needed = sum(waiting.values(), Counter[str]())
        scarce = [name for name in needed if needed[name] + used[name] > offered[name]] or [*needed]
        details = []
        for name in scarce:
            users, askers = (
                listed(
                    f"{demand[name]} {word} '{id_}'"
                    for id_, demand in demands.items()
                    if demand[name]
                )
                for word, demands in (("by", using), ("for", waiting))
            )
            details.append(f"{name}: has {offered[name]}; used: {users or 0}; needed: {askers}")
        setting = capacity.get(scarce[0]) if capacity and scarce else None
        strategy = _non_default_property(self.cluster, "placement-strategy", "default")
        text = f"{self.node} has too little free capacity for the utilization ({strategy})"
        return self._factor(text, setting.span if setting else None, details=details)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        capacity, using, waiting = self._usage()
        offered = _amounts(capacity) if capacity else Counter[str]()
        # Try three capacities: just enough, room for twice the demand, and room for all resources. The
        # first may fail, because other stopped resources can take the new room first.
        used, needed = (sum(demands.values(), Counter[str]()) for demands in (using, waiting))
        sizes = used + needed, used + needed + needed, self._total_utilization()
        yield [
            self._resize_option(
                {name: amount for name, amount in size.items() if amount > offered[name]}
            )
            for size in sizes
        ]

    def _resize_option(self, amounts: dict[str, int]) -> RemedyOption:
        shell = self.cluster.shell
        commands = tuple(
            shell.capacity(self.node, name, str(amount)) for name, amount in amounts.items()
        )
        text = f"free some capacity on {self.node}, or raise its configured capacity if it really has more"
        return RemedyOption(Instruction(text, commands), partial(self._resize, amounts))
