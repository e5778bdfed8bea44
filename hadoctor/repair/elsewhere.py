"""Plans the repairs of a node through its connection. Nothing here changes the node."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress

from hadoctor.diagnosis.run import diagnose
from hadoctor.diagnosis.snapshots import this_node
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.run import Report
from hadoctor.engine.settings import Settings
from hadoctor.engine.upgrade import with_upgrade
from hadoctor.facts import Facts
from hadoctor.finding import Reported
from hadoctor.probe.world import absent
from hadoctor.remote import program
from hadoctor.remote.connection import LostError, connect
from hadoctor.remote.route import Route
from hadoctor.remote.survey import Visit
from hadoctor.remote.world import Remote
from hadoctor.repair import sessions
from hadoctor.repair.failed_before import without_failures
from hadoctor.repair.journal import Journal
from hadoctor.repair.plan import Plan, plan
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import Repair
from hadoctor.repair.unmask import IN_A_COMMAND, has_stars
from hadoctor.repair.urgency import by_urgency
from hadoctor.target import Targets


@contextmanager
def reached(route: Route) -> Iterator[Remote]:
    """A node for one look. Raises LostError, also at the end if any answer was missing for that reason."""
    with connect(route, program.PROGRAM) as connection:
        yield Remote(connection)
        if connection.lost is not None:
            raise connection.lost


def plan_on(
    visit: Visit,
    targets: Targets,
    codes: Collection[str],
    rules: RuleSet,
    settings: Settings,
    *,
    selected: bool = False,
    future: Targets | None = None,
) -> Plan | None:
    """`codes`: the causes that the diagnosis of the cluster has found on this node. On its own, it
    would also plan for the consequences of faults elsewhere. `selected`: the user asked for these
    rules. `future`: the distribution to prepare for. None if the node no longer answers."""
    alone = diagnose(this_node(visit.node, targets), rules, settings)
    report = with_upgrade(alone.report, future, rules, settings) if future else alone.report
    try:
        planned = plan_there(visit.route, report, alone.facts, targets, lambda f: f.code in codes)
    except LostError:
        return None
    if Site.derived(alone.facts).own not in ("", visit.name):
        # The node takes itself for another one, so its rollouts would address the wrong host.
        manual = tuple(procedure._replace(rollouts=()) for procedure in planned.procedures)
        planned = planned._replace(procedures=manual)
    return by_urgency(planned, report, selected=selected)


def plan_there(
    route: Route, report: Report, facts: Facts, targets: Targets, shown: Callable[[Reported], bool]
) -> Plan:
    """Like `plan` and `without_failed` on the node itself. `report` is about this node alone. Raises
    LostError."""
    with reached(route) as world:
        planned = plan(report, facts, world, targets, shown)
        if planned.repairs and not absent(world, Journal().folder):
            # As on the node itself, a journal that cannot be read prevents no plan.
            with suppress(LostError), connect(route, sessions.AGENT) as connection:
                planned = without_failures(planned, sessions.listing(connection), world)
    masked = [one for one in planned.repairs if any(map(has_stars, one.steps))]
    return planned._replace(
        repairs=tuple(one for one in planned.repairs if one not in masked),
        procedures=(*map(_on_the_node, masked), *planned.procedures),
    )


def _on_the_node(repair: Repair) -> Procedure:
    lines = ("Run 'hadoctor diagnose --fix' on the node itself, or make this change there.",)
    return Procedure(repair.title, repair.cures, IN_A_COMMAND, lines)
