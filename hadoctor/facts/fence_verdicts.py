"""Combines the answers of the fence devices into one verdict for each node."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.facts.node.plugs import PlugAnswer, PlugState
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed, quoted

NOT_TRIED = "configured, but not tested (use --probe-fencing)"
NOT_PROVEN = "whether plugs are swapped, and whether the login may switch them"
_BROKEN = PlugState.OFF, PlugState.FAILED
_BEST_FIRST = PlugState.ON, PlugState.NO_TEST, PlugState.SKIPPED, PlugState.FAILED


class FenceVerdict(NamedTuple):
    node: str
    state: PlugState
    why: str
    answers: tuple[PlugAnswer, ...] = ()

    @property
    def is_broken(self) -> bool:
        return self.state in _BROKEN

    @property
    def broken_devices(self) -> frozenset[str]:
        return frozenset(answer.device for answer in self.answers if answer.state in _BROKEN)

    @property
    def sentence(self) -> str:
        if self.state is PlugState.ON:
            return self.why
        if self.is_broken:
            return f"{self.node} cannot be fenced: {self.why}"
        return f"{self.node}'s plug was not tried: {self.why}"


def fence_targets(cluster: ClusterState, pacemaker: Pacemaker) -> list[str]:
    """Returns the online nodes that need a fence device. A guest or a single member needs none."""
    members = [node.name for node in cluster.nodes if node.type == "member"]
    remotes = [
        primitive.id
        for primitive in pacemaker.primitives
        if primitive.agent and primitive.agent.name == "ocf:pacemaker:remote"
    ]
    names = members + remotes if members[1:] else remotes
    online = {node.name for node in cluster.nodes if node.online}
    return [name for name in names if name in online] if cluster.fencing_enabled else []


def fence_verdicts(facts: Facts, leaving: Collection[str] = ()) -> tuple[FenceVerdict, ...]:
    """Returns nothing if the devices were not tested. The `leaving` nodes cannot fence each other."""
    fencer = facts.get(FenceDevices)
    if not isinstance(fencer, FenceDevices) or fencer.plugs is None:
        return ()
    cluster, pacemaker = facts.get(ClusterState), facts.get(Pacemaker)
    if not (isinstance(cluster, ClusterState) and isinstance(pacemaker, Pacemaker)):
        return ()
    members = [node.name for node in cluster.nodes if node.type == "member"]
    verdicts = []
    for node in fence_targets(cluster, pacemaker):
        gone = leaving if node in leaving else ()
        answers = tuple(
            answer
            for answer in fencer.plugs
            if answer.node == node
            if answer.asked_from not in gone or answer.state is not PlugState.ON
        )
        predictor = FencingPredictor(pacemaker, (name for name in members if name not in gone))
        verdicts.append(FenceVerdict(node, *_judge(node, answers, predictor), answers))
    return tuple(verdicts)


def _judge(
    node: str, answers: Sequence[PlugAnswer], predictor: FencingPredictor
) -> tuple[PlugState, str]:
    # No other device makes up for a wrong plug, as the fencer tries none after a success.
    if off := _having(answers, PlugState.OFF):
        return PlugState.OFF, f"{_reasons(off[:1])}, although {node} is online"
    if wrong := [answer for answer in answers if answer.is_wrong_plug]:
        return PlugState.FAILED, _reasons(wrong)
    if not predictor.has_fencing_method:
        return PlugState.FAILED, "there is no fence device"
    if why := predictor.why_not_fenceable(node):
        return PlugState.FAILED, why
    levels = [
        max((_device_state(device.id, answers) for device in level), key=_BEST_FIRST.index)
        for level in predictor.usable_levels(node)
    ]
    state = min(levels, key=_BEST_FIRST.index, default=PlugState.FAILED)
    failures = _reasons(_having(answers, PlugState.FAILED))
    if state is PlugState.FAILED and not predictor.uses_watchdog:
        return state, failures or "no fence device lists it"
    if state is PlugState.FAILED:
        state, why = PlugState.NO_TEST, "hadoctor has no safe test for a watchdog"
    elif not predictor.knows_levels(node) and len(set(levels)) > 1:
        state = PlugState.SKIPPED if failures else max(levels, key=_BEST_FIRST.index)
        why = "it is unknown which fencing levels apply"
    elif state is PlugState.ON:
        why = _who_reaches(node, _having(answers, state))
    else:
        why = _reasons(_having(answers, state)) or "no remaining node was asked"
    return state, f"{why}; but {failures}" if failures else why


def _device_state(device: str, answers: Sequence[PlugAnswer]) -> PlugState:
    """One node that reaches the device is enough. The nodes that were skipped don't outweigh a failure."""
    states = {answer.state for answer in answers if answer.device == device}
    deciding = PlugState.ON, PlugState.FAILED, PlugState.NO_TEST
    return next((state for state in deciding if state in states), PlugState.SKIPPED)


def _having(answers: Iterable[PlugAnswer], state: PlugState) -> list[PlugAnswer]:
    return [answer for answer in answers if answer.state is state]


def _who_reaches(node: str, answers: Sequence[PlugAnswer]) -> str:
    askers = sorted({answer.asked_from for answer in answers})
    devices = quoted(sorted({answer.device for answer in answers}))
    reach = "reach" if askers[1:] else "reaches"
    return f"{listed(askers)} {reach} {node}'s plug through {devices}, and it is on"


def _reasons(answers: Iterable[PlugAnswer]) -> str:
    first: dict[tuple[str, str], str] = {}
    for answer in answers:
        place = f" on {answer.asked_from}" if answer.asked_from else ""
        first.setdefault((answer.device, answer.why), f"'{answer.device}'{place}: {answer.why}")
    return "; ".join(first.values())
