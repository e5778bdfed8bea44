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

LIVE = "cibadmin"
"""The prefix of the live CIB's source name; the CIB on disk gets no repairs."""
MOST = 8
"""Maximum number of changes to suggest: the scheduler simulates each of them."""
LARGE = 512 * 1024
"""With a CIB of more bytes, simulating the change is too slow for a suggestion."""
HEALTHY = "Only if the cluster is healthy and idle:"
SWITCHES = ("PCM004", "PCM005", "RES022", "FEN008")
FAMILIES = ("PCM", "CON", "RES", "OPS", "FEN", "RUN006", "RUN008")
SAME = "nothing moves, starts or stops"
UNWATCHED = "resources may start or move, because their monitors were off or ignored"
BEHAVIOUR = "it changes how the cluster behaves"
_FENCING = ("FEN",)
"""hadoctor does not change fencing itself: a mistake only shows when a node is fenced."""


@repairs("CON002", *FAMILIES)
def moved(context: Context, state: ClusterState, cluster: Site) -> Repairs:
    for reported in context.coded("CON002"):
        yield from changed(context, reported, state, cluster, Disruption.NONE)


@repairs(*SWITCHES, *FAMILIES)
def switched(
    context: Context, state: ClusterState, cluster: Site, changes: Changes | Unknown
) -> Repairs:
    """Ends forgotten maintenance, standby and stops, but never with --yes alone."""
    for cure in context.coded(*SWITCHES):
        yield from changed(
            context, cure, state, cluster, least_disruption(cure, changes), INTENTIONAL
        )


def least_disruption(reported: Reported, changes: Changes | Unknown) -> Disruption:
    """Returns FAILOVER after recent maintenance: the scheduler cannot know what was done by hand."""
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
    reported: Reported,
    state: ClusterState,
    cluster: Site,
    least: Disruption,
    risk: str = "",
) -> Repairs:
    """Yields the repair that applies a finding's fix to the live CIB, or a procedure if that is unsafe."""
    steps, after = _fix_steps(reported)
    if not steps:
        return
    source = reported.finding.at.source
    expected = busy(context.world, state) or outlook(source.data, after, context.world)
    if isinstance(expected, str):
        yield _by_hand(context, reported, cluster, expected)
        return
    named = _resources(reported) if reported.code in ("RES022", "FEN008") else frozenset()
    if why := _against(context, reported, expected._replace(touched=expected.touched | named)):
        yield _by_hand(context, reported, cluster, why)
    else:
        yield _repair(context, reported, steps, expected, least, risk)


def _repair(
    context: Context,
    reported: Reported,
    steps: tuple[Step, ...],
    expected: Outlook,
    least: Disruption,
    risk: str,
) -> Repair:
    return context.repair(
        _title(reported),
        *steps,
        cures=_cured(context, reported),
        disruption=max(least, expected.disruption),
        preview=preview(reported, expected),
        risk=risk,
        settle=20.0,
    )


def _cured(context: Context, reported: Reported) -> tuple[Reported, ...]:
    """Returns all findings about the same setting, such as the role of a group of fence devices."""
    keys = {intent.key for intent in reported.finding.intents}
    return reported, *(
        other
        for other in context.related
        if other is not reported
        and other.finding.intents
        and all(intent.key and intent.key in keys for intent in other.finding.intents)
    )


def _fix_steps(reported: Reported) -> tuple[tuple[Run, ...], bytes]:
    fix, source = reported.finding.fix, reported.finding.at.source
    if fix is None or not fix.edits or not source.name.startswith(LIVE):
        return (), b""
    after = apply(source.data, list(fix.edits))
    return cib_patch.patch_steps(source.data, after), after


def wrong(context: Context, cure: Reported, resources: frozenset[str]) -> Reported | None:
    """Returns an error of a resource that would start or move: it would fail, and could cause fencing."""
    for other in context.related:
        affected = bool(resources & _resources(other))
        # An error that only says that something is kept from running is fixed by the start.
        kept = isinstance(other.finding.data, KeptFromRunning)
        if affected and other != cure and other.severity is Severity.ERROR and not kept:
            return other
    return None


def _resources(reported: Reported) -> frozenset[str]:
    return frozenset(part.name for part in reported.finding.about if part.kind is Kind.RESOURCE)


@repairs(*FAMILIES)
def same_meaning(context: Context, state: ClusterState, cluster: Site) -> Repairs:
    """Applies the safe fixes of `check --fix`, if the scheduler confirms that they change nothing."""
    for reported in context.findings:
        fix = reported.finding.fix
        if fix is not None and fix.applicability is Applicability.SAFE:
            for step in changed(context, reported, state, cluster, Disruption.NONE):
                if not isinstance(step, Procedure) and step.disruption is Disruption.NONE:
                    yield step


@repairs(*FAMILIES)
def other_meaning(context: Context, state: ClusterState, cluster: Site) -> Repairs:
    """Suggests fixes that change the behaviour of the cluster: a human must decide, or allow it."""
    count = 0
    for cure in context.findings:
        fix = cure.finding.fix
        unsafe = fix is not None and fix.applicability is Applicability.UNSAFE
        skip = cure.code in ("CON002", *SWITCHES) or cure.severity < Severity.WARNING
        steps, after = _fix_steps(cure) if unsafe and not skip and count < MOST else ((), b"")
        if steps:
            count += 1
            before = cure.finding.at.source.data
            expected = outlook(before, after, context.world) if len(before) < LARGE else ""
            if isinstance(expected, str):
                yield _by_hand(context, cure, cluster, BEHAVIOUR, (expected,) if expected else ())
                continue
            procedure = _by_hand(context, cure, cluster, BEHAVIOUR, expected.lines or (SAME,))
            # A service must not stop just to follow advice about the configuration.
            risky = expected.disruption > Disruption.RESTART or cure.within(_FENCING)
            blocked = deliberate(cure) or wrong(context, cure, expected.touched)
            if not (risky or blocked or busy(context.world, state)):
                repair = _repair(context, cure, steps, expected, Disruption.RESTART, BEHAVIOUR)
                procedure = procedure._replace(repair=repair)
            yield procedure


@repairs(*FAMILIES, upgrade=True)
def before_upgrade(context: Context, state: ClusterState, cluster: Site) -> Repairs:
    """Plans the fixes for an upgrade. They may restart a resource, as it would not run afterwards."""
    for reported in context.findings:
        for step in changed(context, reported, state, cluster, Disruption.RESTART, BEHAVIOUR):
            if isinstance(step, Procedure):
                yield step
                continue
            procedure = _by_hand(context, reported, cluster, BEHAVIOUR, step.preview)
            yield procedure if reported.within(_FENCING) else procedure._replace(repair=step)


def _title(reported: Reported) -> str:
    fix, about = reported.finding.fix, reported.finding.about
    if reported.code == "PCM004" and about[0].kind is Kind.OPTION:
        in_maintenance = about[0] == option("maintenance-mode")
        return "end maintenance mode" if in_maintenance else f"remove {about[0].name}"
    subject = ", ".join(part.name for part in about[:4]) or reported.name
    return f"{fix.title if fix else reported.name} ({subject})"


def _by_hand(
    context: Context, cure: Reported, cluster: Site, why: str, lines: tuple[str, ...] = ()
) -> Procedure:
    (patch, _), after = _fix_steps(cure)
    return context.procedure(
        _title(cure),
        why,
        *((PREDICTS, *(f"  {line}" for line in lines)) if lines else ()),
        "$ crm_mon --one-shot --inactive",
        "$ crm_simulate --live-check --simulate    # must show no pending actions",
        HEALTHY,
        *instructions(patch, cure.finding.at.source.data, after, cluster.shell),
        cures=(cure,),
    )


_ENDS = {"standby": "end the standby of '{}'", "maintenance": "end the maintenance of '{}'"}


@repairs("RUN014", *FAMILIES)
def taken_back(
    context: Context, state: ClusterState, cluster: Site, changes: Changes | Unknown
) -> Repairs:
    """Ends a transient standby or maintenance, never with --yes alone: somebody may be at work there."""
    paused = context.with_data(SetAside)
    cib = live_cib(context.world) if paused else Unknown("")
    if isinstance(cib, Unknown):
        return
    for (node, name), (cure,) in paused:
        after = without_attributes(cib, [node], name.__eq__)
        steps = tuple(_steps(context, cib, after, node, name))
        expected = busy(context.world, state) or outlook(cib, after, context.world)
        why = expected if isinstance(expected, str) else _against(context, cure, expected)
        if not steps:
            continue
        if why or isinstance(expected, str):
            yield context.procedure(
                _ENDS[name].format(node),
                why,
                "$ crm_mon --one-shot --inactive",
                HEALTHY,
                f"  {cluster.shell.end_transient(node, name)}",
                cures=(cure,),
            )
        else:
            repair = _repair(
                context, cure, steps, expected, least_disruption(cure, changes), INTENTIONAL
            )
            yield repair._replace(title=_ENDS[name].format(node), cures=symptoms_of((cure,)))


@repairs("RUN014")
def well_again(context: Context) -> Repairs:
    for reported in context.findings:
        if isinstance(reported.finding.data, SetAside):
            continue
        node = reported.finding.about[0].name
        yield context.procedure(
            f"let the cluster use '{node}' again",
            "hadoctor cannot know whether the node is healthy",
            "See which attributes that begin with #health mark it as unhealthy:",
            "$ crm_mon --one-shot --show-node-attributes",
            "Delete those that a person has set (temporary ones also need --lifetime reboot):",
            sh("  crm_attribute --node {} --name '#health-NAME' --delete", node),
            cures=(reported,),
        )


def _against(context: Context, reported: Reported, expected: Outlook) -> str:
    if expected.disruption is Disruption.FENCE_RISK:
        return f"it would {expected.lines[0]}"
    other = wrong(context, reported, expected.touched)
    return f"fix this first: {other}" if other else ""


def _steps(context: Context, before: bytes, after: bytes, node: str, name: str) -> Iterator[Step]:
    """Yields steps that delete a transient attribute. Pacemaker's attribute manager would restore its own,
    so it must delete them itself. It does not know those that crmsh wrote directly to the CIB."""
    words = ("--node", node, "--name", name)
    query = context.world.run("attrd_updater", "--query", *words)
    value = None if isinstance(query, Unknown) else re.search(r'value="([^"]*)"', query.out)
    if value is None or not value[1]:
        yield from cib_patch.patch_steps(before, after, cib_patch.STATUS)
        return
    command = ("crm_attribute", *words, "--lifetime", "reboot")
    yield Run((*command, "--delete"), (*command, "--update", value[1]), limit=30.0, harmless=True)
    yield cib_patch.at_rest()


_CLEANUP = ("crm_resource", "--cleanup", "--force")
"""With --force only the resource itself, without it the whole group or clone."""
OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED = 2, 4, 5, 6
LASTING = (OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED)
"""Exit codes of an agent whose cause somebody must fix first. If the probe after a cleanup gives 2 or 5,
Pacemaker assumes that the resource is stopped there, and may start a second copy."""
NOT_EXECUTED = "unable to execute file"
"""The text in Pacemaker's exit reason if it cannot run the agent."""
_RISK = "it fails again unless the cause is fixed; the failure history cannot be restored"


@repairs("RUN006", "RUN008", "RUN110", "RES", "OPS", "FEN")
def resources(context: Context, state: ClusterState, cluster: Site) -> Repairs:
    """Clears failures, unless the error still exists. The cluster then probes the resource and may start
    it."""
    cib = live_cib(context.world)
    if isinstance(cib, Unknown) or busy(context.world, state):
        return
    for rsc in by_resource(state):
        hits = [
            hit for hit in context.related if {*things.resources(rsc.id)} & {*hit.finding.about}
        ]
        failures = [hit for hit in hits if hit.within(("RUN006", "RUN008", "RUN110"))]
        cures = tuple(
            item for item in failures if item in context.findings and not _only_stopped(item)
        )
        errors = [hit for hit in hits if hit not in failures and hit.severity is Severity.ERROR]
        failed = [item.node for item in rsc.failures] + [count.node for count in rsc.counts]
        nodes = [node for node in dict.fromkeys(failed) if node in state.sure]
        if not cures or not nodes or errors:
            continue
        lasting = [
            item
            for item in rsc.failures
            if result(item) in LASTING and not _executable_again(context, rsc, item, cluster)
        ]
        if lasting:
            mode = _executable(context, rsc, lasting, cluster)
            yield _later(context, rsc, nodes, cures, meaning(lasting[0]), mode)
        else:
            yield from _forgotten(context, cib, rsc, nodes, cures)


def _only_stopped(reported: Reported) -> bool:
    """Returns whether something else stops the resource: a fail count below its threshold does not."""
    return bool(role(reported).shows & Condition.RESOURCE_STOPPED)


def _later(
    context: Context,
    resource: Instances,
    nodes: list[str],
    cures: tuple[Reported, ...],
    why: str,
    first_lines: Iterable[str],
) -> Procedure:
    return context.procedure(
        f"get '{resource.id}' running again",
        f"it fails again until this is fixed: {why}",
        *first_lines,
        "Only when the cause is fixed:",
        *(
            sh("  crm_resource --cleanup --resource={} --node={}", resource.id, node)
            for node in nodes
        ),
        cures=cures,
    )


def _agent(resource: Instances) -> str:
    kind, _, name = resource.first.agent.partition(":")
    return {"stonith": f"{FENCE}/{name}", "ocf": f"{OCF}/{name.replace(':', '/')}"}.get(kind, "")


def _executable_again(context: Context, rsc: Instances, failure: Failure, cluster: Site) -> bool:
    """Returns whether Pacemaker could not execute the agent on this node, but could now."""
    is_local = failure.node == cluster.uname(cluster.local)
    if not (is_local and result(failure) == OCF_ERR_PERM and NOT_EXECUTED in failure.reason):
        return False
    state = context.world.stat(context.world.real(_agent(rsc)))
    return not isinstance(state, Unknown) and state.kind == "file" and bool(state.mode & 0o111)


def _executable(
    context: Context, resource: Instances, failures: list[Failure], cluster: Site
) -> Iterator[str]:
    """Yields lines that make the agent executable: a missing execute bit shows as OCF_ERR_PERM."""
    path = _agent(resource)
    nodes = {failure.node for failure in failures if result(failure) == OCF_ERR_PERM}
    if not path or not nodes:
        return
    if cluster.uname(cluster.local) in nodes:
        yield from (sh("$ {}", command) for command in executable(context.world, path))
    for node in sorted(nodes - {cluster.uname(cluster.local)}):
        yield f"Is the agent executable on {node}? If not: " + sh("chmod 755 -- {}", path)
        yield "$ " + remote(sh("ls -l -- {}", path), node)


def _forgotten(
    context: Context, cib: bytes, rsc: Instances, nodes: list[str], cures: tuple[Reported, ...]
) -> Repairs:
    expected = outlook(cib, _without_failures(cib, rsc, nodes), context.world)
    if isinstance(expected, str) or expected.disruption is Disruption.FENCE_RISK:
        return
    yield context.repair(
        f"clear the failures of '{rsc.id}' on {', '.join(nodes)}",
        *(Run((*_CLEANUP, f"--resource={rsc.id}", f"--node={node}"), limit=30.0) for node in nodes),
        at_rest(),
        cures=cures,
        disruption=max(expected.disruption, Disruption.RESTART),
        preview=expected.lines,
        risk=_RISK,
        settle=25.0,
    )


def _without_failures(cib: bytes, resource: Instances, nodes: list[str]) -> bytes:
    """Returns the CIB after the cleanup. Where the resource does not run, it will be probed again."""
    root = ET.fromstring(cib)
    counts = (f"fail-count-{resource.id}#", f"last-failure-{resource.id}#")
    for node_state in root.iterfind("status/node_state"):
        if node_state.get("uname") not in nodes:
            continue
        active = node_state.get("uname") in resource.nodes
        for parent in list(node_state.iter()):
            for child in list(parent):
                name, identity = child.get("name") or "", child.get("id") or ""
                counted = child.tag == "nvpair" and name.startswith(counts)
                failure = identity.startswith(f"{resource.id}_last_failure_")
                history = child.tag == "lrm_resource" and identity.split(":")[0] == resource.id
                if counted or (failure if active else history):
                    parent.remove(child)
    return ET.tostring(root)


@repairs("RUN008")
def fencing(context: Context, state: ClusterState, devices: FenceDevices) -> Repairs:
    """Clears a failed fencing if a device for the node now runs without failures, or the node is gone."""
    if not state.fencing or busy(context.world, state):
        return
    nodes = {node.name for node in state.nodes}
    good = {rsc.id for rsc in by_resource(state) if rsc.nodes and not (rsc.failures or rsc.counts)}
    usable = {entry.node for entry in devices.coverage if good & set(entry.devices)} & state.sure
    for cure in context.findings:
        target = cure.finding.data.target if isinstance(cure.finding.data, FailedFencing) else ""
        others = [
            other
            for other in context.related
            if things.node(target) in other.finding.about and other != cure
        ]
        if target and not others and (target in usable or target not in nodes):
            yield context.repair(
                f"clear the failed fencing of '{target}'",
                Run(("stonith_admin", "--cleanup", f"--history={target}")),
                cures=(cure,),
                disruption=Disruption.RELOAD,
                risk="first find out why it failed and test the device by hand: this deletes the"
                " fencing history, which cannot be restored",
            )
