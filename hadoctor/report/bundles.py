"""What the report on support bundles has in addition: where the facts are from, and their incident."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.bundle.collected import NOT_COLLECTED
from hadoctor.bundle.layouts import TOGETHER
from hadoctor.condition import Condition
from hadoctor.diagnosis.located import role
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.wording import listed
from hadoctor.report.board import Lines
from hadoctor.report.frame import HANG
from hadoctor.report.history.words import dated
from hadoctor.report.text import printable

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.diagnosis.snapshots import Origin

UNEXPLAINED = Condition.NODE_ABSENT | Condition.LINK_DOWN


def used(found: Diagnosis) -> list[Origin]:
    return [one for one in found.snapshots.origins if one.used]


def collected(found: Diagnosis) -> str:
    return f"collected {date(max(one.taken for one in used(found)), used(found)[0].zone)}"


def background(found: Diagnosis, *, verbose: bool) -> Lines:
    zone = used(found)[0].zone
    bundles: dict[str, list[Origin]] = {}
    for one in found.snapshots.origins:
        label, tool = "from" if one.used else "not used:", "cleaned " * one.cleaned + one.tool
        bundles.setdefault(f"{label} {one.path}: {tool}", []).append(one)
    for bundle, some in bundles.items():
        names, when = listed(one.node for one in some), date(some[0].taken, zone)
        yield [HANG, ("dim", printable(f"{bundle} of {names}, {when}"))]
    if any(one.tool == "supportconfig" for one in used(found)):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]
    yield []
    if found.history:
        from hadoctor.report.history.diagnosed import lines

        yield from lines(found.history, found.snapshots, verbose=verbose)


def caveats(found: Diagnosis) -> Iterator[str]:
    """What limits the diagnosis of bundles, besides the facts that are unknown."""
    snapshots = found.snapshots
    if snapshots.absent:
        yield f"{', '.join(snapshots.absent)}: not checked: no bundle has its data"
    blind = [one.name for one in snapshots.members if one.facts.get(Firewall) is NOT_COLLECTED]
    if blind and any(role(one.finding).shows & UNEXPLAINED for one in found.report.causes):
        yield (
            f"{listed(blind)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [one.taken for one in used(found)]
    if times and max(times) - min(times) > TOGETHER:
        yield "the nodes were collected at different times, so they may show different states"
    if any(one.cleaned and not one.used for one in snapshots.origins):
        yield "reports that were cleaned separately have unrelated names: diagnose each alone"


def stamp(seconds: float, zone: int) -> str:
    return dated(seconds, zone).isoformat()


def date(seconds: float, zone: int) -> str:
    return f"{dated(seconds, zone):%Y-%m-%d %H:%M:%S %Z}" if seconds else "at an unknown time"
