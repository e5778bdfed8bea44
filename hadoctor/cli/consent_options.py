"""Reads the options by which `diagnose --fix` and `apply` get a consent in advance."""

from __future__ import annotations

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.options import Options
from hadoctor.repair.work.step import Disruption
from hadoctor.report import SAVED_PLAN

ALLOW_CHOICES = {
    disruption.word: disruption
    for disruption in Disruption
    if Disruption.NONE < disruption < Disruption.FENCE_RISK
}
"""The values of --allow. A repair without disruption needs no permission, and one with a risk of fencing
is never applied."""


def saves_plan(options: Options) -> bool:
    return any(text.startswith(f"{SAVED_PLAN}=") for text in options.output)


def check_consent_options(
    options: Options, *, approve: bool, dry_run: bool, has_options: bool
) -> None:
    """Exits if the options do not fit together.

    `has_options` says whether --yes, --allow or --stop-cluster was given."""
    if approve and (dry_run or has_options):
        fail(
            "--approve cannot be combined with --dry-run, --yes, --allow or --stop-cluster",
            Exit.USAGE,
        )
    if saves_plan(options) and not dry_run:
        fail("--output plan=FILE needs --dry-run", Exit.USAGE)


def highest_disruption(allow: list[str]) -> Disruption:
    words = (word for value in allow for word in value.split(","))
    return max(map(_parse_disruption, words), default=Disruption.NONE)


def _parse_disruption(word: str) -> Disruption:
    if word.strip() not in ALLOW_CHOICES:
        fail(f"--allow takes {', '.join(ALLOW_CHOICES)}, not {word!r}", Exit.USAGE)
    return ALLOW_CHOICES[word.strip()]
