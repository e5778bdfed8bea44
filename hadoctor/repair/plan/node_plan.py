"""Plans the repairs of one node, which hadoctor carries out, and its procedures, which are instructions
for a human."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Mapping
from functools import cache, partial
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.command import Command, step_rows
from hadoctor.engine import Report
from hadoctor.engine.apply_rule import describe_exception
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.proxmox_ve import may_use_ha_on
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import SAME_FILE
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.dependent_units import running_dependents
from hadoctor.repair.plan.context import Context, Planner
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.intents import intent_of_finding
from hadoctor.repair.work.actions import CONF, WhileStopped, flatten
from hadoctor.repair.work.procedure import Procedure, repair_lines, without_prompt
from hadoctor.repair.work.step import Repair, Run, Step, WriteFile
from hadoctor.target import Targets
from hadoctor.thing import Thing

MODULES = """
    storage upgrades hostname cluster_files sysctl hosts_file firewall firewall_procedures clock time_sources
    services mounts fencing sbd sbd_timeouts corosync_files network start_overrides
    stray_services daemons cib floating_addresses failures missing_nodes quorum_device forgotten_nodes
""".split()
"""The modules that plan repairs and procedures. Later repairs may depend on earlier ones."""


class Plan(NamedTuple):
    repairs: tuple[Repair, ...]
    procedures: tuple[Procedure, ...]
    broken: tuple[str, ...] = ()
    """Planning functions that raised an exception: bugs in hadoctor."""
    intents: Mapping[tuple[str, tuple[Thing, ...]], str] = {}
    """By a finding's code and subjects: who caused it and when; empty unless it may be on purpose."""
    retries: tuple[Repair, ...] = ()
    """The repairs that retry a failed resource: see `repair/retry_planner.py`."""


def all_planners() -> Iterator[Planner]:
    for name in MODULES:
        module = import_module(f"hadoctor.repair.plan.planners.{name}")
        # A list, as Python adds a name to the module if a planner causes a warning.
        yield from [value for value in vars(module).values() if isinstance(value, Planner)]


def plan_node(
    report: Report,
    facts: Facts,
    world: World,
    targets: Targets,
    is_shown: Callable[[Reported], bool] = lambda reported: reported.severity > Severity.INFO,
    *,
    has_ssh: bool = True,
) -> Plan:
    """Plans repairs and procedures for the findings, in the order of MODULES.

    `report` says which findings follow from others. Such a consequence gets no repair: it disappears with
    its cause, or is planned when the cause is gone. `is_shown` says whether the user sees a finding; hidden
    findings get no repair, but can prevent one."""
    repairs: list[Repair] = []
    procedures: list[Procedure] = []
    broken: list[str] = []
    files = shared_files(facts)
    dependents = cache(partial(running_dependents, world))
    preparations = report.upgrade.preparations if report.upgrade else ()
    peers = facts.get(HealthyPeers)
    differences = () if isinstance(peers, Unknown) else peers.differences
    for planner in all_planners():
        matching = (
            *(reported for reported in report.findings if reported.within(planner.codes)),
            *(reported for reported in differences if reported.code in planner.codes),
        )
        candidates = (
            (prep for prep in preparations if prep.within(planner.codes))
            if planner.upgrade
            else matching
        )
        causes = tuple(cause for cause in candidates if is_shown(cause) and not cause.follows_from)
        arguments = _arguments(planner, facts)
        if not causes or arguments is None:
            continue
        for name, value in arguments.items():
            if isinstance(value, ClusterContext):
                arguments[name] = _for_printed_steps(value, dependents(), has_ssh=has_ssh)
        try:
            for item in planner.make(Context(causes, matching, world, targets), **arguments):
                if isinstance(item, Procedure):
                    procedures.append(item)
                elif procedure := manual_edit(item, files):
                    procedures.append(procedure)
                elif item.steps:
                    repairs.append(item)
        except Exception as error:  # one broken function must not stop the others
            broken.append(f"{'/'.join(planner.codes)}: {describe_exception(error)}")
    procedures = [_with_unchecked_units(procedure, dependents) for procedure in procedures]
    if may_use_ha_on(facts):
        procedures = [with_ha_paused(procedure) for procedure in procedures]
    intents = {
        (reported.code, reported.finding.about): intent_of_finding(reported, facts)
        for reported in report.findings
    }
    return Plan(tuple(repairs), _merge_duplicates(procedures), tuple(broken), intents)


def _for_printed_steps(
    cluster: ClusterContext, dependents: tuple[str, ...] | Unknown, *, has_ssh: bool
) -> ClusterContext:
    units = () if isinstance(dependents, Unknown) else dependents
    return cluster._replace(dependent_units=units, has_ssh=has_ssh)


def _with_unchecked_units(
    procedure: Procedure, dependents: Callable[[], tuple[str, ...] | Unknown]
) -> Procedure:
    """Adds a note to a procedure that stops the cluster, if it cannot start again what stops with it."""
    actions = (action for rollout in procedure.rollouts for action in flatten(rollout.actions))
    if not any(isinstance(action, WhileStopped) for action in actions):
        return procedure
    if not isinstance(units := dependents(), Unknown):
        return procedure
    note = f"Not checked: which other units stop with the cluster, and need a start ({units.why})."
    return procedure._replace(steps=(*procedure.steps, note))


def _merge_duplicates(procedures: list[Procedure]) -> tuple[Procedure, ...]:
    """Merges procedures with the same commands, e.g. those for each chain of firewalld's panic mode."""
    merged: dict[tuple[str, ...], Procedure] = {}
    for procedure in procedures:
        key = (
            procedure.title,
            procedure.why,
            *(
                text
                for step in procedure.steps
                for _, text in step_rows(step)
                if _is_verbatim(text)
            ),
        )
        first = merged.setdefault(key, procedure)
        new_cures = tuple(symptom for symptom in procedure.cures if symptom not in first.cures)
        merged[key] = first._replace(cures=first.cures + new_cures)
    return tuple(merged.values())


def _is_verbatim(row: str) -> bool:
    """Returns whether a row is a command, or quotes a file."""
    return isinstance(row, Command) or row.startswith(" ")


def _arguments(planner: Planner, facts: Facts) -> dict[str, Any] | None:
    arguments = {name: facts.get(kind) for name, kind in planner.needs.items()}
    missing = {name for name, fact in arguments.items() if isinstance(fact, Unknown)}
    return None if missing - planner.optional else arguments


def with_ha_paused(procedure: Procedure) -> Procedure:
    """Pauses the HA manager of Proxmox VE in a procedure that stops corosync, as its watchdog resets a node
    without quorum. The commands lose their `$` prompt, which would mark them as safe to paste."""
    if not procedure.stops_corosync:
        return procedure
    pause = ha_pause(condition="Before corosync stops")
    return procedure._replace(steps=(pause.begin, *without_prompt(procedure.steps), pause.end))


KEYS = ("/etc/corosync/authkey", "/etc/pacemaker/authkey")
PROXMOX_FOLDER = "/etc/pve/"
"""The file system that Proxmox VE shares between its nodes."""


def shared_files(facts: Facts) -> frozenset[str]:
    """Returns the files that must be the same on all nodes. No repair writes them, as a node with a
    different version can lose the others at its next start."""
    corosync = facts.get(Corosync)
    key = corosync.text("totem.keyfile") if isinstance(corosync, Corosync) else None
    return frozenset((CONF, *KEYS, *([os.path.normpath(key)] if key else ())))


def manual_edit(repair: Repair, files: frozenset[str]) -> Procedure | None:
    """Returns a procedure in place of a repair that writes one of `files`; None if it writes none."""
    written = [path for step in repair.steps for path in _written_paths(step)]
    if not any(path in files or path.startswith(PROXMOX_FOLDER) for path in written):
        return None
    lines = (
        "On one node:",
        *repair_lines(repair),
        "Compare the file with those on the other nodes. Then copy it to all of them.",
    )
    return Procedure(repair.title, repair.cures, SAME_FILE, lines)


def _written_paths(step: Step) -> tuple[str, ...]:
    if isinstance(step, Run):
        return step.written_files
    return (os.path.normpath(step.path),) if isinstance(step, WriteFile) else ()
