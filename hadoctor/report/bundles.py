"""Shows what a diagnosis of support bundles adds: where and when the facts were collected, what they
lack, and the incident in their logs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.collect.bundle.collected_node import NOT_COLLECTED
from hadoctor.collect.bundle.layouts import SAME_STATE_SECONDS
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.facts.node.firewall import Firewall
from hadoctor.phrase import listed
from hadoctor.report.detail import Detail
from hadoctor.report.history.words import to_datetime
from hadoctor.report.text import HANG, Lines, printable

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import BundleOrigin
    from hadoctor.diagnosis.run import Diagnosis


FIREWALL_SYMPTOMS = Condition.NODE_ABSENT | Condition.LINK_DOWN
"""The symptoms that a firewall can cause."""


def used_origins(diagnosis: Diagnosis) -> list[BundleOrigin]:
    return [origin for origin in diagnosis.snapshots.bundle_origins if origin.used]


def describe_collection_time(diagnosis: Diagnosis) -> str:
    origins = used_origins(diagnosis)
    return (
        f"collected {format_date(max(origin.collected_at for origin in origins), origins[0].zone)}"
    )


def bundle_lines(diagnosis: Diagnosis, detail: Detail) -> Lines:
    """Yields the incident in the logs of the bundles, and where the facts come from."""
    if diagnosis.history:
        from hadoctor.report.history.excerpt import excerpt_lines

        yield from excerpt_lines(
            diagnosis.history, diagnosis, verbose=detail.verbose, brief=not detail.verbose
        )
    zone = used_origins(diagnosis)[0].zone
    bundles: dict[str, list[BundleOrigin]] = {}
    for origin in diagnosis.snapshots.bundle_origins:
        label = "from" if origin.used else "not used:"
        tool = f"cleaned {origin.tool}" if origin.is_obfuscated else origin.tool
        if not (origin.used and detail.short):
            bundles.setdefault(f"{label} {origin.path}: {tool}", []).append(origin)
    for bundle, origins in bundles.items():
        names, when = (
            listed(item.node for item in origins),
            format_date(origins[0].collected_at, zone),
        )
        yield [HANG, ("dim", printable(f"{bundle} of {names}, {when}"))]
    if any(item.tool == "supportconfig" for item in used_origins(diagnosis)):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]


def caveats(diagnosis: Diagnosis) -> Iterator[str]:
    """Yields the limitations of a diagnosis from bundles, other than unknown facts."""
    snapshots = diagnosis.snapshots
    if snapshots.absent:
        yield f"{', '.join(snapshots.absent)}: not checked: no bundle has its data"
    no_firewall = [
        member.name for member in snapshots.members if member.facts.get(Firewall) is NOT_COLLECTED
    ]
    if no_firewall and any(
        causal_role(cause.finding).shows & FIREWALL_SYMPTOMS for cause in diagnosis.report.causes
    ):
        yield (
            f"{listed(no_firewall)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [origin.collected_at for origin in used_origins(diagnosis)]
    if times and max(times) - min(times) > SAME_STATE_SECONDS:
        yield "the nodes were collected at different times, so they may show different states"
    if any(origin.is_obfuscated and not origin.used for origin in snapshots.bundle_origins):
        yield "reports that were cleaned separately have unrelated names: diagnose each alone"


def iso_timestamp(seconds: float, zone: int) -> str:
    return to_datetime(seconds, zone).isoformat()


def format_date(seconds: float, zone: int) -> str:
    return f"{to_datetime(seconds, zone):%Y-%m-%d %H:%M:%S %Z}" if seconds else "at an unknown time"
