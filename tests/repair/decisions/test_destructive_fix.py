"""A run of `--fix` does not end with a command that destroys data."""

import json

import pytest

from hadoctor.engine import Cause
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_status import Drbd, DrbdPeer, DrbdResource
from rules.runtime.run006_resource_trouble.run051_drbd_split_brain import drbd_split_brain

from .fakes import FakeCluster, finding

DISCARD = "--discard-my-data"


@pytest.fixture(autouse=True)
def split_brain(monkeypatch):
    alone = DrbdResource("r0", "Primary", ("UpToDate",), (DrbdPeer("n2", "StandAlone"),))
    (found,) = drbd_split_brain.check(Drbd((alone,)), *[Unknown("not needed")] * 4)
    reported, sound = finding("RUN051")._replace(finding=found, on=("n1",)), FakeCluster.diagnosis

    def diagnosis(cluster, scope):
        made = sound(cluster, scope)
        report = made.report._replace(causes=(Cause(reported),), findings=(reported,))
        return made._replace(report=report)

    monkeypatch.setattr(FakeCluster, "diagnosis", diagnosis)


@pytest.mark.parametrize("options", ["--fix", "--all --fix", "--fix --dry-run", "--fix --yes"])
@pytest.mark.parametrize("typed", [None, "n\n"], ids=["in a script", "on a terminal"])
def test_the_steps_are_shown_but_are_not_the_last_line(diagnose, options, typed):
    body, _, ending = diagnose(FakeCluster(), options, typed).stdout.rpartition("\nnext")
    assert DISCARD in body
    assert "first back up the other copy" in " ".join(ending.split())
    assert DISCARD not in ending


def test_nor_are_they_the_next_command_of_a_program(diagnose):
    report = json.loads(diagnose(FakeCluster(), "--fix --yes --format json").stdout)
    assert report["short_report"]["next"]["command"] == "hadoctor rule RUN051"
