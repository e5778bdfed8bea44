"""Runs one planner on given findings. Unlike `planned`, this needs no diagnosis and no bash."""

from hadoctor.facts import Unknown
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.repair.plan.context import Context
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import Repair, Run
from hadoctor.target import Targets
from tests.collect.probe.worlds import world

UNKNOWN = Unknown("no answer")


def reported(code, data=None, *, severity=Severity.ERROR, origin="") -> Reported:
    return Reported(code, "", severity, Finding("it is wrong", evidence(origin), data=data))


def plan_with(planner, findings, *facts, **answers) -> Plan:
    """`answers` are the arguments of `world`."""
    context = Context(tuple(findings), tuple(findings), world(**answers), Targets())
    items = list(planner.make(context, *facts))
    return Plan(
        tuple(item for item in items if isinstance(item, Repair) and item.steps),
        tuple(item for item in items if isinstance(item, Procedure)),
    )


def offered(plan: Plan) -> str:
    """Returns a word for each item of a plan. A proposal is a repair to which a person must agree."""
    repairs = ["proposal" if repair.is_proposed else "repair" for repair in plan.repairs]
    return " ".join(repairs + ["procedure"] * len(plan.procedures))


def command_lines(plan: Plan) -> list[str]:
    steps = (step for repair in plan.repairs for step in repair.steps)
    return [" ".join(step.do) for step in steps if isinstance(step, Run)]


def printed(plan: Plan) -> str:
    return "\n".join(line for procedure in plan.procedures for line in procedure.lines)
