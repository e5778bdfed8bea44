"""Repairs of the live CIB: forgotten settings, standby and maintenance, and old failures."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Iterable, Iterator

from hadoctor import thing as things
from hadoctor.collect.probe.applications import FENCE, OCF
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import FailedFencing, KeptFromRunning, SetAside
from hadoctor.diagnosis.graph import deliberate, role
from hadoctor.edit import apply
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    Instances,
    by_resource,
    meaning,
    result,
)
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.phrase import INTENTIONAL, PREDICTS
from hadoctor.repair import cib_patch
from hadoctor.repair.cib_patch import Outlook, at_rest, instructions, outlook
from hadoctor.repair.planners.host import executable
from hadoctor.repair.planners.script import remote
from hadoctor.repair.planners.site import Site
from hadoctor.repair.procedure import Context, Procedure, Repairs, repairs, symptoms_of
from hadoctor.repair.status import busy
from hadoctor.repair.step import Disruption, Repair, Run, Step
from hadoctor.scheduler.status import without_attributes
from hadoctor.thing import Kind, option

# Temporary settings that somebody forgot: moves, standby, maintenance, stopped resources.

LIVE = "cibadmin"
"""The source of the live CIB begins with this; the CIB on disk gets no repairs."""
MOST = 8
"""Maximum number of changes to suggest: the scheduler simulates each of them."""
LARGE = 512 * 1024
"""If the CIB has more bytes, simulating the change is too slow for a suggestion."""
HEALTHY = "Only if the cluster is healthy and idle:"
SWITCHES = ("PCM004", "PCM005", "RES022", "FEN008")
FAMILIES = ("PCM", "CON", "RES", "OPS", "FEN", "RUN006", "RUN008")
SAME = "nothing moves, starts or stops"
UNWATCHED = "resources may start or move, because their monitors were off or ignored"
BEHAVIOUR = "it changes how the cluster behaves"
_FENCING = ("FEN",)
"""Whether a change of fencing is right only shows when a node is fenced."""


@repairs("CON002", *FAMILIES)
def moved(context: Context, cluster: ClusterState, site: Site) -> Repairs:
    for one in context.coded("CON002"):
        yield from changed(context, one, cluster, site, Disruption.NONE)


@repairs(*SWITCHES, *FAMILIES)
def switched(
    context: Context, cluster: ClusterState, site: Site, changes: Changes | Unknown
) -> Repairs:
    """Never with --yes alone."""
    for one in context.coded(*SWITCHES):
        yield from changed(context, one, cluster, site, least_disruption(one, changes), INTENTIONAL)


def least_disruption(reported: Reported, changes: Changes | Unknown) -> Disruption:
    """The scheduler cannot know what somebody did to the resources during their maintenance."""
    recent = any(
        intent.unwatched and (isinstance(changes, Unknown) or not changes.left_over(intent))
        for intent in reported.finding.intents
    )
    return Disruption.FAILOVER if recent else Disruption.RESTART


def preview(reported: Reported, expected: Outlook) -> tuple[str, ...]:
    if any(intent.unwatched for intent in reported.finding.intents):
        return *expected.lines, UNWATCHED
    return expected.lines or (SAME,)


def changed(
    context: Context,
    one: Reported,
    cluster: ClusterState,
    site: Site,
    least: Disruption,
    risk: str = "",
) -> Repairs:
    """The fix of a finding, applied to the live CIB."""
    steps, after = _fix_steps(one)
    if not steps:
        return
    source = one.finding.at.source
    expected = busy(context.world, cluster) or outlook(source.data, after, context.world)
    if isinstance(expected, str):
        yield _by_hand(context, one, site, expected)
        return
    meant = _resources(one) if one.code in ("RES022", "FEN008") else frozenset()
    if why := _against(context, one, expected._replace(touched=expected.touched | meant)):
        yield _by_hand(context, one, site, why)
    else:
        yield _repair(context, one, steps, expected, least, risk)


def _repair(
    context: Context,
    one: Reported,
    steps: tuple[Step, ...],
    expected: Outlook,
    least: Disruption,
    risk: str,
) -> Repair:
    return context.repair(
        _title(one),
        *steps,
        cures=_cured(context, one),
        disruption=max(least, expected.disruption),
        preview=preview(one, expected),
        risk=risk,
        settle=20.0,
    )


def _cured(context: Context, reported: Reported) -> tuple[Reported, ...]:
    """One setting can have several findings, such as the role of a group of fence devices."""
    keys = {intent.key for intent in reported.finding.intents}
    return reported, *(
        other
        for other in context.every
        if other is not reported
        and other.finding.intents
        and all(intent.key and intent.key in keys for intent in other.finding.intents)
    )


def _fix_steps(one: Reported) -> tuple[tuple[Run, ...], bytes]:
    """The steps for a fix of the live CIB, and the CIB after it."""
    made, source = one.finding.fix, one.finding.at.source
    if made is None or not made.edits or not source.name.startswith(LIVE):
        return (), b""
    after = apply(source.data, list(made.edits))
    return cib_patch.patch_steps(source.data, after), after


def wrong(context: Context, one: Reported, resources: frozenset[str]) -> Reported | None:
    """An error of a resource that would be started or moved: it would fail, and could cause fencing."""
    for other in context.every:
        about = bool(resources & _resources(other))
        # An error that only says that something is kept from running is fixed by the start.
        kept = isinstance(other.finding.data, KeptFromRunning)
        if about and other != one and other.severity is Severity.ERROR and not kept:
            return other
    return None


def _resources(one: Reported) -> frozenset[str]:
    return frozenset(thing.name for thing in one.finding.about if thing.kind is Kind.RESOURCE)


@repairs(*FAMILIES)
def same_meaning(context: Context, cluster: ClusterState, site: Site) -> Repairs:
    """The safe fixes of `check --fix`, if the scheduler confirms that they change nothing."""
    for one in context.found:
        made = one.finding.fix
        if made is not None and made.applicability is Applicability.SAFE:
            for step in changed(context, one, cluster, site, Disruption.NONE):
                if not isinstance(step, Procedure) and step.disruption is Disruption.NONE:
                    yield step


@repairs(*FAMILIES)
def other_meaning(context: Context, cluster: ClusterState, site: Site) -> Repairs:
    """Suggests fixes that change the behaviour of the cluster: a human must decide, or allow it."""
    told = 0
    for one in context.found:
        made = one.finding.fix
        unsafe = made is not None and made.applicability is Applicability.UNSAFE
        known = one.code in ("CON002", *SWITCHES) or one.severity < Severity.WARNING
        steps, after = _fix_steps(one) if unsafe and not known and told < MOST else ((), b"")
        if steps:
            told += 1
            before = one.finding.at.source.data
            expected = outlook(before, after, context.world) if len(before) < LARGE else ""
            if isinstance(expected, str):
                yield _by_hand(context, one, site, BEHAVIOUR, (expected,) if expected else ())
                continue
            procedure = _by_hand(context, one, site, BEHAVIOUR, expected.lines or (SAME,))
            # A service must not stop just to follow advice about the configuration.
            risky = expected.disruption > Disruption.RESTART or one.within(_FENCING)
            held = deliberate(one) or wrong(context, one, expected.touched)
            if not (risky or held or busy(context.world, cluster)):
                repair = _repair(context, one, steps, expected, Disruption.RESTART, BEHAVIOUR)
                procedure = procedure._replace(repair=repair)
            yield procedure


@repairs(*FAMILIES, upgrade=True)
def before_upgrade(context: Context, cluster: ClusterState, site: Site) -> Repairs:
    """Unlike advice, this may restart a resource: it would not run after the upgrade."""
    for one in context.found:
        for step in changed(context, one, cluster, site, Disruption.RESTART, BEHAVIOUR):
            if isinstance(step, Procedure):
                yield step
                continue
            procedure = _by_hand(context, one, site, BEHAVIOUR, step.preview)
            yield procedure if one.within(_FENCING) else procedure._replace(repair=step)


def _title(reported: Reported) -> str:
    fix, about = reported.finding.fix, reported.finding.about
    if reported.code == "PCM004" and about[0].kind is Kind.OPTION:
        in_maintenance = about[0] == option("maintenance-mode")
        return "end maintenance mode" if in_maintenance else f"remove {about[0].name}"
    subject = ", ".join(thing.name for thing in about[:4]) or reported.name
    return f"{fix.title if fix else reported.name} ({subject})"


def _by_hand(
    context: Context, one: Reported, site: Site, why: str, expected: tuple[str, ...] = ()
) -> Procedure:
    (patch, _), after = _fix_steps(one)
    return context.procedure(
        _title(one),
        why,
        *((PREDICTS, *(f"  {line}" for line in expected)) if expected else ()),
        "$ crm_mon --one-shot --inactive",
        "$ crm_simulate --live-check --simulate    # must show no pending actions",
        HEALTHY,
        *instructions(patch, one.finding.at.source.data, after, site.shell),
        cures=(one,),
    )


_ENDS = {"standby": "end the standby of '{}'", "maintenance": "end the maintenance of '{}'"}


@repairs("RUN014", *FAMILIES)
def taken_back(
    context: Context, cluster: ClusterState, site: Site, changes: Changes | Unknown
) -> Repairs:
    """Never with --yes alone: somebody may be working on the node."""
    aside = context.each(SetAside)
    cib = live_cib(context.world) if aside else Unknown("")
    if isinstance(cib, Unknown):
        return
    for (node, name), (one,) in aside:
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
            repair = _repair(
                context, one, steps, expected, least_disruption(one, changes), INTENTIONAL
            )
            yield repair._replace(title=_ENDS[name].format(node), cures=symptoms_of((one,)))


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
    return f"fix this first: {other}" if other else ""


def _steps(context: Context, before: bytes, after: bytes, node: str, name: str) -> Iterator[Step]:
    """Pacemaker's attribute manager restores its own attributes, so it must delete them itself. It
    has no attributes that crmsh wrote directly to the CIB."""
    words = ("--node", node, "--name", name)
    asked = context.world.run("attrd_updater", "--query", *words)
    value = None if isinstance(asked, Unknown) else re.search(r'value="([^"]*)"', asked.out)
    if value is None or not value[1]:
        yield from cib_patch.patch_steps(before, after, cib_patch.STATUS)
        return
    command = ("crm_attribute", *words, "--lifetime", "reboot")
    yield Run((*command, "--delete"), (*command, "--update", value[1]), limit=30.0, harmless=True)
    yield cib_patch.at_rest()


# Clears failures of resources and of fencing after their cause is fixed.

_CLEANUP = ("crm_resource", "--cleanup", "--force")
"""With --force only the resource itself, without it the whole group or clone."""
OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED = 2, 4, 5, 6
LASTING = (OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED)
"""Exit codes of an agent whose cause somebody must fix first. If the probe after a cleanup gives 2 or 5,
Pacemaker assumes that the resource is stopped there, and may start a second copy."""
NOT_EXECUTED = "unable to execute file"
"""In the reason that Pacemaker itself gives."""
_RISK = "it fails again unless the cause is fixed; the failure history cannot be restored"


@repairs("RUN006", "RUN008", "RUN110", "RES", "OPS", "FEN")
def resources(context: Context, cluster: ClusterState, site: Site) -> Repairs:
    """After that the cluster probes the resource again and may start it. Not planned if another
    finding shows that the error still exists."""
    cib = live_cib(context.world)
    if isinstance(cib, Unknown) or busy(context.world, cluster):
        return
    for copies in by_resource(cluster):
        about = [r for r in context.every if {*things.resources(copies.id)} & {*r.finding.about}]
        failures = [r for r in about if r.within(("RUN006", "RUN008", "RUN110"))]
        cures = tuple(
            failure
            for failure in failures
            if failure in context.found and not _only_stopped(failure)
        )
        errors = [r for r in about if r not in failures and r.severity is Severity.ERROR]
        failed = [failure.node for failure in copies.failures] + [
            count.node for count in copies.counts
        ]
        nodes = [n for n in dict.fromkeys(failed) if n in cluster.sure]
        if not cures or not nodes or errors:
            continue
        lasting = [
            failure
            for failure in copies.failures
            if result(failure) in LASTING and not _executable_again(context, copies, failure, site)
        ]
        if lasting:
            mode = _executable(context, copies, lasting, site)
            yield _later(context, copies, nodes, cures, meaning(lasting[0]), mode)
        else:
            yield from _forgotten(context, cib, copies, nodes, cures)


def _only_stopped(one: Reported) -> bool:
    """Something else holds the resource back: a fail count below its threshold stops nothing."""
    return bool(role(one).shows & Condition.RESOURCE_STOPPED)


def _later(
    context: Context,
    copies: Instances,
    nodes: list[str],
    cures: tuple[Reported, ...],
    why: str,
    first: Iterable[str],
) -> Procedure:
    return context.procedure(
        f"get '{copies.id}' running again",
        f"it fails again until this is fixed: {why}",
        *first,
        "Only when the cause is fixed:",
        *(
            sh("  crm_resource --cleanup --resource={} --node={}", copies.id, node)
            for node in nodes
        ),
        cures=cures,
    )


def _agent(copies: Instances) -> str:
    """The path of the agent; empty if it is not a file."""
    kind, _, name = copies.first.agent.partition(":")
    return {"stonith": f"{FENCE}/{name}", "ocf": f"{OCF}/{name.replace(':', '/')}"}.get(kind, "")


def _executable_again(context: Context, copies: Instances, failure: Failure, site: Site) -> bool:
    """Returns whether Pacemaker could not execute the agent on this node, but could now."""
    here = failure.node == site.uname(site.own)
    if not (here and result(failure) == OCF_ERR_PERM and NOT_EXECUTED in failure.reason):
        return False
    state = context.world.stat(context.world.real(_agent(copies)))
    return not isinstance(state, Unknown) and state.kind == "file" and bool(state.mode & 0o111)


def _executable(
    context: Context, copies: Instances, failures: list[Failure], site: Site
) -> Iterator[str]:
    """A missing execute bit looks like a missing permission."""
    path = _agent(copies)
    nodes = {failure.node for failure in failures if result(failure) == OCF_ERR_PERM}
    if not path or not nodes:
        return
    if site.uname(site.own) in nodes:
        yield from (sh("$ {}", command) for command in executable(context.world, path))
    for node in sorted(nodes - {site.uname(site.own)}):
        yield f"Is the agent executable on {node}? If not: " + sh("chmod 755 -- {}", path)
        yield "$ " + remote(sh("ls -l -- {}", path), node)


def _forgotten(
    context: Context, cib: bytes, copies: Instances, nodes: list[str], cures: tuple[Reported, ...]
) -> Repairs:
    expected = outlook(cib, _without_failures(cib, copies, nodes), context.world)
    if isinstance(expected, str) or expected.disruption is Disruption.FENCE_RISK:
        return
    yield context.repair(
        f"clear the failures of '{copies.id}' on {', '.join(nodes)}",
        *(
            Run((*_CLEANUP, f"--resource={copies.id}", f"--node={node}"), limit=30.0)
            for node in nodes
        ),
        at_rest(),
        cures=cures,
        disruption=max(expected.disruption, Disruption.RESTART),
        preview=expected.lines,
        risk=_RISK,
        settle=25.0,
    )


def _without_failures(cib: bytes, copies: Instances, nodes: list[str]) -> bytes:
    """The CIB after the cleanup. Where the resource does not run, it will be probed again."""
    root = ET.fromstring(cib)
    counts = (f"fail-count-{copies.id}#", f"last-failure-{copies.id}#")
    for state in root.iterfind("status/node_state"):
        if state.get("uname") not in nodes:
            continue
        active = state.get("uname") in copies.nodes
        for parent in list(state.iter()):
            for child in list(parent):
                name, identity = child.get("name") or "", child.get("id") or ""
                counted = child.tag == "nvpair" and name.startswith(counts)
                failure = identity.startswith(f"{copies.id}_last_failure_")
                history = child.tag == "lrm_resource" and identity.split(":")[0] == copies.id
                if counted or (failure if active else history):
                    parent.remove(child)
    return ET.tostring(root)


@repairs("RUN008")
def fencing(context: Context, cluster: ClusterState, devices: FenceDevices) -> Repairs:
    """Only if a fence device for the node is running without failures, as it has worked since; or
    if the node no longer belongs to the cluster."""
    if not cluster.fencing or busy(context.world, cluster):
        return
    nodes = {node.name for node in cluster.nodes}
    well = {c.id for c in by_resource(cluster) if c.nodes and not (c.failures or c.counts)}
    usable = {one.node for one in devices.coverage if well & set(one.devices)} & cluster.sure
    for one in context.found:
        target = one.finding.data.target if isinstance(one.finding.data, FailedFencing) else ""
        others = [r for r in context.every if things.node(target) in r.finding.about and r != one]
        if target and not others and (target in usable or target not in nodes):
            yield context.repair(
                f"clear the failed fencing of '{target}'",
                Run(("stonith_admin", "--cleanup", f"--history={target}")),
                cures=(one,),
                disruption=Disruption.RELOAD,
                risk="first find out why it failed and test the device by hand: this deletes the"
                " fencing history, which cannot be restored",
            )
