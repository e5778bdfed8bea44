"""Runs --probe-fencing after all nodes have been examined, so that one place knows every login."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from hadoctor.collect.inputs.snapshot import NodeSnapshot, installed_targets
from hadoctor.collect.probe.fencing.plugs import PlugSurvey
from hadoctor.collect.remote.plug_caller import PlugCaller
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import Survey
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.facts.node.plugs import PlugAnswer
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def this_node_with_plugs(node: NodeSnapshot) -> NodeSnapshot:
    return _with_answers(node, _ask_devices([(node.name, node, SshRoute(""))]))


def survey_with_plugs(survey: Survey) -> Survey:
    """Each node gets all answers, as a verdict depends on those of several nodes."""
    results = survey.node_results
    answers = _ask_devices([(result.name, result.node, result.route) for result in results])
    completed = (result._replace(node=_with_answers(result.node, answers)) for result in results)
    return survey._replace(node_results=tuple(completed))


def _ask_devices(
    nodes: Sequence[tuple[str, NodeSnapshot, SshRoute]],
) -> tuple[PlugAnswer, ...] | None:
    members = tuple(make_member(name, node, installed_targets(node)) for name, node, _ in nodes)
    view = best_member_view(Snapshots(members))
    if view is None or not isinstance(pacemaker := view.facts.get(Pacemaker), Pacemaker):
        return None
    fencers, routes = {}, {}
    for member, (_, _, route) in zip(members, nodes, strict=True):
        if isinstance(fencer := member.facts.get(FenceDevices), FenceDevices):
            name = pacemaker_name(member, view.state)
            fencers[name], routes[name] = fencer, route
    with closing(PlugCaller(routes)) as caller:
        return PlugSurvey(pacemaker, view.state, fencers, caller.ask).run()


def _with_answers(node: NodeSnapshot, answers: tuple[PlugAnswer, ...] | None) -> NodeSnapshot:
    fencer = node.facts.get(FenceDevices)
    if not isinstance(fencer, FenceDevices):
        return node
    return node._replace(facts={**node.facts, FenceDevices: fencer._replace(plugs=answers)})
