"""Findings that are reported but do not count: see `inputs/counting.py`.

Their files get a run of their own, so that they cannot change the result for any other file.
"""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.engine.outcome import Report, Skipped
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.run import run
from hadoctor.engine.settings import Settings
from hadoctor.facts.subject import Subject
from hadoctor.target import Targets


def with_uncounted(
    report: Report, aside: Sequence[Subject], rules: RuleSet, targets: Targets, settings: Settings
) -> Report:
    if not aside:
        return report
    other = run(aside, rules, targets, settings)
    failed = (Skipped(b.code, b.name, f"the rule failed: {b.error}", b.input) for b in other.broken)
    # The parts of one file can be in both runs, with the same comments.
    places = {(one.at.source.name, one.at.line) for one in other.unused}
    both = {one.path for one in report.inputs} & {one.path for one in other.inputs}
    unused = (
        *(
            one
            for one in report.unused
            if one.at.source.name not in both or (one.at.source.name, one.at.line) in places
        ),
        *(one for one in other.unused if one.at.source.name not in both),
    )
    return report._replace(
        uncounted=other._replace(inputs=tuple(one for one in other.inputs if not one.error)),
        skipped=(*report.skipped, *(one._replace(cut_off=None) for one in other.skipped), *failed),
        suppressed=report.suppressed + other.suppressed,
        unused=unused,
    )
