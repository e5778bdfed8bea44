"""If no repair follows, `--fix` says as much about the cause as a plain diagnosis."""

import pytest

from hadoctor.engine import Cause
from hadoctor.finding import guided
from hadoctor.hint import Hint, HintKind

from .fakes import FakeCluster, finding

PARTS = "why: packets are dropped", "/etc/hosts was edited", "correct the address"


@pytest.fixture(autouse=True)
def cause_without_a_repair(monkeypatch):
    reported, healthy = finding("RUN016"), FakeCluster.diagnosis
    explained = reported.finding._replace(why="packets are dropped", fix=guided(PARTS[2]))
    reported = reported._replace(finding=explained, on=("n1",))
    cause = Cause(reported, leads=(Hint(HintKind.CHANGE, PARTS[1]),))

    def diagnosis(cluster, scope):
        made = healthy(cluster, scope)
        return made._replace(report=made.report._replace(causes=(cause,), findings=(reported,)))

    monkeypatch.setattr(FakeCluster, "diagnosis", diagnosis)


@pytest.mark.parametrize("options", ["--fix", "--all --fix", "--fix --dry-run", "--fix --yes"])
@pytest.mark.parametrize("typed", [None, "n\n"], ids=["in a script", "on a terminal"])
def test_its_reason_its_latest_change_and_its_fix_are_shown(diagnose, options, typed):
    output = diagnose(FakeCluster(), options, typed).stdout
    assert [part for part in PARTS if part not in output] == []
    assert output.count(PARTS[0]) == 1
