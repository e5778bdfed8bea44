"""Temporary settings that somebody forgot: moves, standby, maintenance, stopped resources."""

from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis.ranking import deliberate
from hadoctor.edit import apply
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.phrase import INTENTIONAL, PREDICTS
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.idle import busy
from hadoctor.repair.planners import cib_elements
from hadoctor.repair.planners.transition import Outlook, outlook
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.procedures.cib_commands import instructions
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import Disruption, Repair, Run
from hadoctor.thing import Kind, option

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
    for one in context.found:
        if one.code == "CON002":
            yield from changed(context, one, cluster, site, Disruption.NONE)


@repairs(*SWITCHES, *FAMILIES)
def switched(
    context: Context, cluster: ClusterState, site: Site, changes: Changes | Unknown
) -> Repairs:
    """Never with --yes alone."""
    for one in context.found:
        if one.code in SWITCHES:
            least = least_disruption(one, changes)
            yield from changed(context, one, cluster, site, least, INTENTIONAL)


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
    steps, after = _steps(one)
    if not steps:
        return
    source = one.finding.at.source
    expected = busy(context.world, cluster) or outlook(source.data, after, context.world)
    if isinstance(expected, str):
        yield _by_hand(context, one, site, expected)
        return
    meant = _resources(one) if one.code in ("RES022", "FEN008") else frozenset()
    first = wrong(context, one, expected.touched.union(meant))
    if expected.disruption is Disruption.FENCE_RISK:
        yield _by_hand(context, one, site, f"it would {expected.lines[0]}")
    elif first is not None:
        yield _by_hand(context, one, site, fix_first(first))
    else:
        yield _repair(context, one, steps, expected, least, risk)


def _repair(
    context: Context,
    one: Reported,
    steps: tuple[Run, ...],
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


def _steps(one: Reported) -> tuple[tuple[Run, ...], bytes]:
    """The steps for a fix of the live CIB, and the CIB after it."""
    made, source = one.finding.fix, one.finding.at.source
    if made is None or not made.edits or not source.name.startswith(LIVE):
        return (), b""
    after = apply(source.data, list(made.edits))
    return cib_elements.steps(source.data, after), after


def fix_first(other: Reported) -> str:
    """Why a setting is not changed yet."""
    return f"fix this first: {other}"


def wrong(context: Context, one: Reported, resources: frozenset[str]) -> Reported | None:
    """An error of a resource that would be started or moved: it would fail, and could cause fencing."""
    for other in context.every:
        about = bool(resources & _resources(other))
        if about and other != one and other.severity is Severity.ERROR and not _idle(other):
            return other
    return None


def _idle(one: Reported) -> bool:
    """Whether an error only says that something is prevented from running. Then a start would not
    fail, but fix it."""
    return isinstance(one.finding.data, KeptFromRunning)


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
        steps, after = _steps(one) if unsafe and not known and told < MOST else ((), b"")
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
    (patch, _), after = _steps(one)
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
