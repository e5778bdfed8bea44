"""Runs rules on texts, for tests and rule pages."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from hadoctor.engine import Report
from hadoctor.engine.examples import Example
from hadoctor.engine.examples.run import run_example, saved_node_subjects
from hadoctor.engine.registry import select_rules, selection_of
from hadoctor.rule import Rule
from hadoctor.target import DEFAULT_TARGETS, Targets

__all__ = ["blocks", "check", "codes", "saved_node_subjects"]


def check(
    data: str | bytes,
    *,
    name: str = "corosync.conf",
    target: str | None = None,
    targets: Targets = DEFAULT_TARGETS,
    rules: tuple[Rule, ...] | None = None,
    folder: Path | None = None,
    files: Mapping[str, str] | None = None,
    facts: str = "",
    peers: str = "",
) -> Report:
    """The report on one configuration. `files` are written to `folder`, next to it; those with
    names of configurations are checked in the same run. `target`: the release of corosync. `facts`:
    what the node reports, as JSON by kind; without a `name` there is nothing else. `peers`: the
    same for several nodes with this corosync.conf."""
    if target is not None:
        targets = targets.with_("corosync", target)
    text = data if isinstance(data, str) else data.decode("utf-8", "surrogateescape")
    example = Example(text, name, targets, dict(files or {}), facts, peers)
    return run_example(example, select_rules() if rules is None else selection_of(rules), folder)


def codes(report: Report) -> list[str]:
    return [r.code for r in report.findings]


def blocks(report: Report) -> set[str]:
    """What the daemon rejects according to the report: load, start, both or nothing."""
    return {r.finding.blocks.value for r in report.findings if r.finding.blocks}
