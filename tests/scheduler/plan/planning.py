"""Runs `hadoctor plan` on texts."""

from __future__ import annotations

import json
from pathlib import Path
from typing import NamedTuple

import jsonschema
import pytest

import hadoctor
from hadoctor.cli import main
from hadoctor.scheduler.plan.pacemaker import predict
from hadoctor.scheduler.verdict import Verdict
from hadoctor.scheduler.verdict.survive import simulate_losses

_SCHEMA = json.loads(
    (Path(hadoctor.__file__).parent / "report/forecast/plan-v1.schema.json").read_text()
)
VALIDATOR = jsonschema.validators.validator_for(_SCHEMA)(_SCHEMA)
CLUSTER = """\
node 1: n1
node 2: n2
primitive ip IPaddr2 params ip=192.0.2.10 op monitor interval=10s
primitive web systemd:nginx
primitive app ocf:pacemaker:Dummy params state=/run/app fake=one
primitive fence stonith:fence_ipmilan params ip=192.0.2.1 password=first-secret
group site ip web
order app-last Mandatory: site app
location site-home site 50: n1
location app-home app 50: n2
location fence-home fence 50: n2
property stonith-enabled=true
"""


class Planned(NamedTuple):
    code: int
    out: str

    @property
    def document(self):
        found = json.loads(self.out)
        VALIDATOR.validate(found)
        return found

    @property
    def pacemaker(self):
        return self.document["pacemaker"]

    @property
    def actions(self):
        return words(self.pacemaker["actions"])

    @property
    def causes(self):
        """The lines of each set of edits, with their actions."""
        causes = (one for commit in self.pacemaker["commits"] for one in commit["causes"])
        return [([e["line"] for e in one["edits"]], words(one["actions"])) for one in causes]


def words(actions):
    parts = ((one["action"], one["resource"], one["node"], one["to"]) for one in actions)
    return sorted(" ".join(filter(None, one)) for one in parts)


@pytest.fixture
def plan(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(change, old=CLUSTER, *options, name="new", form="json", losses=False):
        """The loss of each node takes most of the time, so it is only simulated on request."""
        monkeypatch.setattr(
            predict, "simulate_losses", simulate_losses if losses else lambda *_, **__: Verdict("")
        )
        Path(name).write_text(change)
        Path("old").write_text(old)
        with pytest.raises(SystemExit) as end:
            main(["plan", name, "--against", "old", "--format", form, *options])
        out, err = capsys.readouterr()
        return Planned(end.value.code, out or err)

    return run
