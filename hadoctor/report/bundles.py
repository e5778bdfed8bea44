"""Shows what a diagnosis of support bundles adds: where and when the facts were collected, and the
incident in their logs."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hadoctor.phrase import listed
from hadoctor.report.history.words import to_datetime
from hadoctor.report.text import HANG, Lines, printable

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import BundleOrigin
    from hadoctor.diagnosis.run import Diagnosis


def used_origins(diagnosis: Diagnosis) -> list[BundleOrigin]:
    return [origin for origin in diagnosis.snapshots.bundle_origins if origin.used]


def describe_collection_time(diagnosis: Diagnosis) -> str:
    origins = used_origins(diagnosis)
    return (
        f"collected {format_date(max(origin.collected_at for origin in origins), origins[0].zone)}"
    )


def bundle_lines(diagnosis: Diagnosis, *, verbose: bool) -> Lines:
    """Yields the incident in the logs of the bundles, and where the facts come from."""
    if diagnosis.history:
        from hadoctor.report.history.excerpt import excerpt_lines

        yield from excerpt_lines(diagnosis.history, diagnosis, verbose=verbose, brief=not verbose)
    zone = used_origins(diagnosis)[0].zone
    bundles: dict[str, list[BundleOrigin]] = {}
    for origin in diagnosis.snapshots.bundle_origins:
        label = "from" if origin.used else "not used:"
        tool = f"cleaned {origin.tool}" if origin.is_obfuscated else origin.tool
        if verbose or not (origin.used and diagnosis.report.causes):
            bundles.setdefault(f"{label} {origin.path}: {tool}", []).append(origin)
    for bundle, origins in bundles.items():
        names, when = (
            listed(item.node for item in origins),
            format_date(origins[0].collected_at, zone),
        )
        yield [HANG, ("dim", printable(f"{bundle} of {names}, {when}"))]
    if any(item.tool == "supportconfig" for item in used_origins(diagnosis)):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]


def iso_timestamp(seconds: float, zone: int) -> str:
    return to_datetime(seconds, zone).isoformat()


def format_date(seconds: float, zone: int) -> str:
    return f"{to_datetime(seconds, zone):%Y-%m-%d %H:%M:%S %Z}" if seconds else "at an unknown time"
