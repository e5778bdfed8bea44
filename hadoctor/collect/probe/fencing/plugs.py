"""Decides which node asks which fence device about which plug, for --probe-fencing.

The calls are made one after the other, as a device may have only one session. Wrong logins lock accounts,
and agents report them like any other failure. So a device's first failure ends its test on all nodes, and
it counts as failed even if a third node might reach it.

A plug that is on does not prove these things:

* that the plugs of two nodes are not swapped, as both are on;
* that the login may switch it (FEN008 only knows that `privlvl=user` and `callback` may not);
* that switching ends in time, or that the device outlives the node's power;
* that the agent also works in the fencer's SELinux domain."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain, zip_longest
from typing import NamedTuple

from hadoctor.collect.probe.fencing.status_input import status_input
from hadoctor.facts import Unknown
from hadoctor.facts.breaches.resources import failed_resources
from hadoctor.facts.fence_verdicts import fence_targets
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.facts.node.plugs import PlugAnswer, PlugState
from hadoctor.model.pacemaker.fencing import FenceDevice, effective_timeout
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed

MAX_SECONDS = 60.0
"""The limit for one call, unless a real fencing has less time."""
MAX_ASKERS = 3
"""How many nodes ask about one plug. Otherwise 16 nodes would log in 240 times."""


class PlugQuestion(NamedTuple):
    """The arguments of `plug_status` on a node."""

    device: str
    agent: str
    pairs: tuple[tuple[str, str], ...]
    node: str
    plug: str
    limit: float


def plugs_of(device: FenceDevice, node: str) -> list[str] | Unknown:
    """Returns the plugs that a fencing would switch; one empty name if the agent is told none."""
    argument = device.text("pcmk_host_argument") or "plug"
    if argument not in ("plug", "port", "none"):
        return Unknown("hadoctor has no safe test with its pcmk_host_argument")
    fixed = _fixed_plugs(device)
    if len(fixed) > 1:
        return Unknown("'plug' and 'port' differ")
    mapped = "" if argument == "none" else device.host_map.ports.get(node.lower(), node)
    # For a list, the agent would say "on" as soon as one plug is on.
    return next(iter(fixed), mapped).split(",")


def _fixed_plugs(device: FenceDevice) -> set[str]:
    # For the plugins of cluster-glue, `port` may be a port of the network.
    if not device.type.startswith("fence_"):
        return set()
    return {text for text in map(device.text, ("plug", "port")) if text and text != "dynamic"}


def _why_wrong_plug(device: FenceDevice, node: str, served: Sequence[str]) -> str:
    """A fixed plug replaces the target, so "on" may be the answer about another machine. `served` has the
    nodes for which the fencer uses the device."""
    if not _fixed_plugs(device) or isinstance(plugs_of(device, node), Unknown):
        return ""
    (fixed,) = _fixed_plugs(device)
    ports = device.host_map.ports
    mapped = ports.get(node.lower())
    if mapped and mapped != fixed:
        return f"it would switch its fixed plug '{fixed}', but its host map says '{mapped}'"
    if node not in served or len(served) == 1:
        return ""
    owners = [name for name in served if ports.get(name.lower(), name).lower() == fixed.lower()]
    if owners == [node]:
        return ""
    return (
        f"it would switch its fixed plug '{fixed}' for each of {listed(served)}; "
        "name only that plug's node in pcmk_host_list"
    )


class PlugSurvey:
    """One test of all devices. `fencers` has the examined nodes, and `ask` makes a call on one of them."""

    def __init__(
        self,
        pacemaker: Pacemaker,
        cluster: ClusterState,
        fencers: Mapping[str, FenceDevices],
        ask: Callable[[str, PlugQuestion], tuple[PlugState, str]],
    ) -> None:
        self._pacemaker, self._cluster = pacemaker, cluster
        self._fencers, self._ask = fencers, ask
        members = [node for node in cluster.nodes if node.type == "member"]
        self._online = [node.name for node in members if node.online]
        self._predictor = FencingPredictor(pacemaker, (node.name for node in members))
        self._targets = fence_targets(cluster, pacemaker)
        self._devices = {
            node: dict.fromkeys(chain(*self._predictor.usable_levels(node)))
            for node in (*(member.name for member in members), *self._targets)
        }
        """The devices that the configuration allows for each node, also for an offline member."""
        self._ended_devices: set[str] = set()

    def run(self) -> tuple[PlugAnswer, ...]:
        tests = [
            self._answers(device, node) for node in self._targets for device in self._devices[node]
        ]
        # Every plug gets its first call before any gets its second, which might end the device's test.
        return tuple(answer for turn in zip_longest(*tests) for answer in turn if answer)

    def _answers(self, device: FenceDevice, node: str) -> Iterator[PlugAnswer]:
        """Makes the calls for an answer only when that answer is requested."""
        surely_served, maybe_served = self._served_nodes(device)
        if why := _why_wrong_plug(device, node, surely_served):
            yield PlugAnswer(node, device.id, "", PlugState.FAILED, why, is_wrong_plug=True)
            return
        questions = self._questions(device, node)
        allowed = [
            name
            for name in self._online
            if name != node and not self._predictor.is_banned(device, name)
        ]
        examined = [name for name in allowed if name in self._fencers]
        askers = [name for name in examined if self._would_use(name, device, node)]
        if device.id in failed_resources(self._cluster):
            # The fencer still uses such a device, but a further wrong login could lock the account.
            state, why = PlugState.SKIPPED, "it has failed in the cluster, so it was not asked"
        elif isinstance(questions, Unknown):
            state, why = PlugState.NO_TEST, questions.why
        elif _why_wrong_plug(device, node, maybe_served):
            state, why = PlugState.SKIPPED, "its fixed plug may be that of another node"
        elif askers:
            for asker in askers[:MAX_ASKERS]:
                yield PlugAnswer(node, device.id, asker, *self._ask_all(asker, questions))
            return
        elif not allowed:
            state, why = PlugState.SKIPPED, "no other node that may use it is online"
        elif examined != allowed:
            state, why = PlugState.SKIPPED, "no node that would use it was examined (use --all)"
        else:
            state, why = PlugState.FAILED, f"no other node's fencer lists it for {node}"
        yield PlugAnswer(node, device.id, "", state, why)

    def _served_nodes(self, device: FenceDevice) -> tuple[list[str], list[str]]:
        """Returns the nodes for which the fencer is known to use a device, and all for which it may."""
        surely, maybe = [], []
        for node, devices in self._devices.items():
            if device not in devices:
                continue
            listings = [
                device.id in entry.devices
                for fencer in self._fencers.values()
                if device.id in fencer.registered
                for entry in fencer.coverage
                if entry.node == node
            ]
            is_listed = device.targets is not None or any(listings)
            if is_listed and self._predictor.knows_levels(node):
                surely.append(node)
            if is_listed or not listings:
                maybe.append(node)
        return surely, maybe

    def _would_use(self, asker: str, device: FenceDevice, node: str) -> bool:
        """The fencer knows all rules that ban a device, and the nodes that a device lists itself."""
        fencer = self._fencers[asker]
        lists = (entry.devices for entry in fencer.coverage if entry.node == node)
        is_listed = device.targets is not None or all(device.id in ids for ids in lists)
        return is_listed and device.id in fencer.registered

    def _questions(self, device: FenceDevice, node: str) -> list[PlugQuestion] | Unknown:
        # Only the node has the values, but an unlisted agent is refused without them.
        if isinstance(refusal := status_input(device.type, {}, node, ""), Unknown):
            return refusal
        pairs = {}
        for owner in device.resource.self_and_ancestors:
            for name in owner.own_params.names():
                if device.depends_on_rule(name):
                    return Unknown(f"{name!r} depends on a rule")
                if (setting := device.param(name)) and setting.value is not None:
                    pairs[name] = setting.pair.get("id-ref") or setting.pair.get("id") or ""
        plugs = plugs_of(device, node)
        if isinstance(plugs, Unknown):
            return plugs
        milliseconds = effective_timeout(self._pacemaker, device).milliseconds
        limit = min(milliseconds / 1000, MAX_SECONDS) if milliseconds else MAX_SECONDS
        return [
            PlugQuestion(
                device=device.id,
                agent=device.type,
                pairs=tuple(pairs.items()),
                node=node,
                plug=plug,
                limit=limit,
            )
            for plug in plugs
        ]

    def _ask_all(self, asker: str, questions: list[PlugQuestion]) -> tuple[PlugState, str]:
        for question in questions:
            if question.device in self._ended_devices:
                return PlugState.SKIPPED, "not asked again after a failure"
            try:
                state, why = self._ask(asker, question)
            except ConnectionError as error:
                # The login may have been made, and rejected.
                self._ended_devices.add(question.device)
                return PlugState.SKIPPED, str(error)
            if state is PlugState.FAILED:
                self._ended_devices.add(question.device)
                return state, f"{why} (plug '{question.plug}')" if question.plug else why
            if state is PlugState.OFF:
                why = f"the plug '{question.plug or question.node}' is off"
                if "missing_as_off" in dict(question.pairs):
                    why += ", or missing (missing_as_off)"
                return state, why
            if state is not PlugState.ON:
                return state, why
        return PlugState.ON, ""
