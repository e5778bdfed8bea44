"""The examples and cases of all rules, tested with the real daemon: it rejects a file exactly when we say
so."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.engine.registry import all_rules
from tests.daemon.addresses import first_local
from tests.daemon.fixtures import oracle
from tests.daemon.oracle import Oracle
from tests.differential.agreement import first_first, loads, needs_the_node, starts
from tests.examples import check, codes
from tests.rules.cases import Example, examples

__all__ = ["oracle"]

EXAMPLES = [
    pytest.param(example, id=f"{rule.code}-{heading}-{number}")
    for rule in all_rules()
    for heading in ("Bad", "Good")
    for number, example in enumerate(examples(rule, heading))
    if example.name == "corosync.conf" and example.targets.corosync.name == "3.1"
]


@pytest.mark.real
@pytest.mark.parametrize("example", EXAMPLES)
def test_the_daemon_agrees(oracle: Oracle, example: Example) -> None:
    data = example.text.encode()
    report = check(data)
    verdict = oracle.test(data, first_first(data))
    if verdict.accepted != loads(report):
        assert needs_the_node(report, verdict.messages), (codes(report), verdict)
    if not (verdict.accepted and loads(report)):
        return
    started = oracle.start(data, first_local(data))
    if started.started != starts(report):
        assert needs_the_node(report, started.messages), (codes(report), started)


def test_a_rule_that_blocks_has_an_example_of_it(tmp_path: Path) -> None:
    """A rule may only claim that the daemon rejects a file if it has a Bad example on which it
    blocks."""
    for rule in all_rules():
        if "Blocks." not in Path(rule.check.__code__.co_filename).read_text(encoding="utf-8"):
            continue
        blocked = False
        for number, example in enumerate(examples(rule, "Bad")):
            folder = tmp_path / f"{rule.code}-{number}"
            folder.mkdir()
            report = check(
                example.text,
                name=example.name,
                targets=example.targets,
                rules=(rule,),
                folder=folder,
                files=example.files,
                facts=example.facts,
            )
            blocked |= any(r.finding.blocks for r in report.findings)
        assert blocked, rule.code
