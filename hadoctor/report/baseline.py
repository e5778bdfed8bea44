"""What a baseline has hidden, and which of its findings are gone."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.engine.outcome import Baselined
from hadoctor.report.text import plural, printable

LISTED = 5


def baseline_lines(baseline: Baselined, *, verbose: bool) -> Iterator[str]:
    path, gone = printable(baseline.path), baseline.gone
    yield f"{plural(baseline.hidden, 'known finding')} hidden by {path}"
    if gone:
        yield f"{plural(len(gone), 'known finding')} gone; " + sh(
            "update with --write-baseline {}", path
        )
    for file, code, message in gone if verbose else gone[:LISTED]:
        yield printable(f"  {file}: {code} {message}")
    if len(gone) > LISTED and not verbose:
        yield f"  and {len(gone) - LISTED} more (-v)"
