"""Ends a temporary standby or maintenance of a node, which is an attribute in the status section of
the CIB."""

import re
from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.defect import SetAside
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Reported
from hadoctor.phrase import INTENTIONAL
from hadoctor.probe.pacemaker import live_cib
from hadoctor.repair.cib_status import without_attributes
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.idle import busy
from hadoctor.repair.planners import cib_elements
from hadoctor.repair.planners.temporary_settings import (
    FAMILIES,
    HEALTHY,
    fix_first,
    least_disruption,
    preview,
    wrong,
)
from hadoctor.repair.planners.transition import Outlook, outlook
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import Disruption, Run, Step

_ENDS = {"standby": "end the standby of '{}'", "maintenance": "end the maintenance of '{}'"}


@repairs("RUN014", *FAMILIES)
def taken_back(
    context: Context, cluster: ClusterState, site: Site, changes: Changes | Unknown
) -> Repairs:
    """Never with --yes alone: somebody may be working on the node."""
    aside = tuple(one for one in context.found if isinstance(one.finding.data, SetAside))
    cib = live_cib(context.world) if aside else Unknown("")
    if isinstance(cib, Unknown):
        return
    for one in aside:
        if not isinstance(one.finding.data, SetAside):
            continue
        node, name = one.finding.data
        after = without_attributes(cib, [node], name.__eq__)
        steps = tuple(_steps(context, cib, after, node, name))
        expected = busy(context.world, cluster) or outlook(cib, after, context.world)
        why = expected if isinstance(expected, str) else _against(context, one, expected)
        if not steps:
            continue
        if why or isinstance(expected, str):
            yield context.procedure(
                _ENDS[name].format(node),
                why,
                "$ crm_mon --one-shot --inactive",
                HEALTHY,
                f"  {site.shell.end_transient(node, name)}",
                cures=(one,),
            )
        else:
            yield context.repair(
                _ENDS[name].format(node),
                *steps,
                cures=(one,),
                disruption=max(least_disruption(one, changes), expected.disruption),
                preview=preview(one, expected),
                risk=INTENTIONAL,
                settle=20.0,
            )


@repairs("RUN014")
def well_again(context: Context) -> Repairs:
    for one in context.found:
        if isinstance(one.finding.data, SetAside):
            continue
        node = one.finding.about[0].name
        yield context.procedure(
            f"let the cluster use '{node}' again",
            "hadoctor cannot know whether the node is healthy",
            "See which attributes that begin with #health mark it as unhealthy:",
            "$ crm_mon --one-shot --show-node-attributes",
            "Delete those that a person has set (temporary ones also need --lifetime reboot):",
            sh("  crm_attribute --node {} --name '#health-NAME' --delete", node),
            cures=(one,),
        )


def _against(context: Context, one: Reported, expected: Outlook) -> str:
    if expected.disruption is Disruption.FENCE_RISK:
        return f"it would {expected.lines[0]}"
    other = wrong(context, one, expected.touched)
    return fix_first(other) if other else ""


def _steps(context: Context, before: bytes, after: bytes, node: str, name: str) -> Iterator[Step]:
    """Pacemaker's attribute manager restores its own attributes, so it must delete them itself. It
    has no attributes that crmsh wrote directly to the CIB."""
    words = ("--node", node, "--name", name)
    asked = context.world.run("attrd_updater", "--query", *words)
    value = None if isinstance(asked, Unknown) else re.search(r'value="([^"]*)"', asked.out)
    if value is None or not value[1]:
        yield from cib_elements.steps(before, after, cib_elements.STATUS)
        return
    command = ("crm_attribute", *words, "--lifetime", "reboot")
    yield Run((*command, "--delete"), (*command, "--update", value[1]), limit=30.0, harmless=True)
    yield cib_elements.at_rest()
