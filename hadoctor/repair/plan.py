"""Plans repairs and procedures for the findings of a report."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.engine.run import Report, describe
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.proxmox import Proxmox
from hadoctor.finding import Reported, Severity
from hadoctor.probe.world import World
from hadoctor.repair import intent
from hadoctor.repair.context import Context, Maker
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.procedures.proxmox import with_ha_paused
from hadoctor.repair.shared_files import by_hand, shared
from hadoctor.repair.step import Repair
from hadoctor.target import Targets
from hadoctor.thing import Thing

MODULES: tuple[str, ...] = (
    "planners.access",
    "planners.files",
    "planners.host",
    "planners.kernel",
    "planners.firewall",
    "planners.hosts",
    "planners.clock",
    "planners.services",
    "planners.sbd",
    "planners.power_key",
    "planners.mounts",
    "planners.reload",
    "procedures.conf",
    "procedures.firewall",
    "procedures.network",
    "procedures.authkey",
    "planners.stack",
    "planners.temporary_settings",
    "planners.standby",
    "planners.failures",
    "procedures.quorum",
    "procedures.device",
    "procedures.live_state",
    "procedures.restart",
    "procedures.ghost",
    "procedures.fencing",
    "procedures.sbd",
    "procedures.sbd_timeouts",
    "procedures.improvements",
)
"""The modules that plan repairs and procedures. Later repairs may depend on earlier ones."""


class Plan(NamedTuple):
    repairs: tuple[Repair, ...]
    procedures: tuple[Procedure, ...]
    broken: tuple[str, ...] = ()
    """Planning functions that raised an exception: bugs in hadoctor."""
    intents: Mapping[tuple[str, tuple[Thing, ...]], str] = {}
    """By the key of a symptom that a person may have caused on purpose: who did that, and when."""


def makers() -> Iterator[Maker]:
    for name in MODULES:
        module = import_module(f"hadoctor.repair.{name}")
        yield from (one for one in vars(module).values() if isinstance(one, Maker))


def plan(
    report: Report,
    facts: Facts,
    world: World,
    targets: Targets,
    shown: Callable[[Reported], bool] = lambda one: one.severity > Severity.INFO,
) -> Plan:
    """Repairs and procedures for the findings, in the order of MODULES.

    `report` names the cause of each consequence (`diagnosis.run`). A consequence gets no
    repair of its own: it disappears with its cause, or is planned for when the cause is gone.
    `shown`: whether the user sees a finding; the others get no repair, but can prevent one.
    """
    repairs: list[Repair] = []
    procedures: list[Procedure] = []
    broken: list[str] = []
    files = shared(facts)
    early = report.upgrade.preparations if report.upgrade else ()
    for maker in makers():
        every = tuple(r for r in report.findings if r.within(maker.codes))
        given = (r for r in early if r.within(maker.codes)) if maker.upgrade else every
        found = tuple(r for r in given if shown(r) and not r.follows_from)
        arguments = _arguments(maker, facts)
        if not found or arguments is None:
            continue
        try:
            for one in maker.make(Context(found, every, world, targets), **arguments):
                if isinstance(one, Procedure):
                    procedures.append(one)
                elif procedure := by_hand(one, files):
                    procedures.append(procedure)
                elif one.steps:
                    repairs.append(one)
        except Exception as error:  # one broken function must not stop the others
            broken.append(f"{'/'.join(maker.codes)}: {describe(error)}")
    if facts.get(Proxmox) == Proxmox(present=True):
        procedures = [with_ha_paused(one) for one in procedures]
    intents = {(f.code, f.finding.about): intent.of_finding(f, facts) for f in report.findings}
    return Plan(tuple(repairs), _merged(procedures), tuple(broken), intents)


def _merged(procedures: list[Procedure]) -> tuple[Procedure, ...]:
    """Several findings can lead to the same commands, e.g. each chain of firewalld's panic mode."""
    merged: dict[tuple[str, ...], Procedure] = {}
    for one in procedures:
        key = (one.title, one.why, *(line for line in one.lines if line.startswith(("$", " "))))
        first = merged.setdefault(key, one)
        more = tuple(symptom for symptom in one.cures if symptom not in first.cures)
        merged[key] = first._replace(cures=first.cures + more)
    return tuple(merged.values())


def _arguments(maker: Maker, facts: Facts) -> dict[str, Any] | None:
    found = {name: facts.get(kind) for name, kind in maker.needs.items()}
    missing = {name for name, fact in found.items() if isinstance(fact, Unknown)}
    return None if missing - maker.optional else found
