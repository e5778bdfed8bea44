"""If there is no verdict, the reason is given; hostile files do no harm."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from bench.verdict import apart
from hadoctor.diagnosis.stop.loss import objections_to_loss
from hadoctor.scheduler import simulate
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.verdict import survive
from hadoctor.scheduler.verdict.survive import Configuration, simulate_losses
from tests.scheduler.verdict import available
from tests.scheduler.verdict.clusters import FENCED, GROUP, THREE, TWO, UNFENCED, asked, judged


def test_without_the_scheduler(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ("/nonexistent",))
    assert "not installed" in asked(TWO + GROUP + FENCED).unchecked


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("primitive a Dummy\n", "a part of a configuration"),
        ("primitive a Dummy foo=\nprimitive\n" + TWO + FENCED, "the crm shell rejects it"),
        (GROUP + FENCED, "it has no nodes"),
        ("#!/bin/sh\ncrm configure primitive a Dummy\n", "these are commands"),
    ],
)
def test_what_is_no_whole_configuration(text: str, why: str) -> None:
    assert why in asked(text).unchecked


@pytest.mark.real
def test_what_the_scheduler_cannot_read() -> None:
    available.require()
    text = """<cib validate-with="pacemaker-9.9" epoch="1"><configuration><crm_config>
      <cluster_property_set id="p"><nvpair id="p-1" name="stonith-enabled" value="false"/>
      </cluster_property_set></crm_config><nodes><node id="1" uname="alice"/></nodes>
      <resources/><constraints/></configuration></cib>"""
    assert "crm_simulate cannot use this configuration" in asked(text, name="cib.xml").unchecked


@pytest.mark.real
def test_the_time_is_bounded() -> None:
    available.require()
    with Scheduler(0.0) as scheduler, pytest.raises(SchedulerError, match="timeout"):
        scheduler.version()


@pytest.mark.real
@pytest.mark.parametrize(
    ("limits", "said"),
    [
        pytest.param(
            "-v 2000000 -f 10000", "if bob fails: the cluster will survive", id="lower than ours"
        ),
        pytest.param(
            "-v 2000000 -s 4000000",
            "if bob fails: the cluster will survive",
            id="no room for a thread",
        ),
        pytest.param("-f 1", "not checked: cannot run crm_simulate: File too large", id="files"),
    ],
)
def test_inherited_limits(limits, said):
    available.require()
    large = TWO + FENCED + "".join(f"primitive p{number} Dummy\n" for number in range(20))
    command = f'ulimit {limits}; exec "$0" -B -m hadoctor check --no-config --verdict -'
    done = subprocess.run(
        ["bash", "-c", command, sys.executable], input=large, capture_output=True, text=True
    )
    assert said in done.stdout, done.stderr


@pytest.mark.real
def test_nodes_that_there_is_no_time_for_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    available.require()
    runs = iter([10.0] * 6 + [0.0] * 100)
    monkeypatch.setattr(Scheduler, "seconds_left", property(lambda self: next(runs)))
    verdict = judged(THREE + GROUP + UNFENCED)
    assert [bool(loss.unchecked) for loss in verdict.losses][-1] is True
    assert not verdict.losses[-1].survived


@pytest.mark.real
def test_a_name_that_is_no_xpath_is_no_danger() -> None:
    available.require()
    text = """<cib validate-with="pacemaker-3.0" epoch="1"><configuration><crm_config>
      <cluster_property_set id="p"><nvpair id="p-1" name="stonith-enabled" value="false"/>
      </cluster_property_set></crm_config><nodes><node id="1" uname="al'ice"/></nodes><resources>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/></resources>
      <constraints/></configuration></cib>"""
    assert "crm_simulate" in asked(text, name="cib.xml").unchecked


@pytest.mark.real
def test_nothing_of_it_stays_and_nobody_else_is_asked(tmp_path: Path) -> None:
    """The scheduler starts no program and does not connect to a cluster."""
    available.require()
    strace = shutil.which("strace")
    if strace is None:
        pytest.skip("strace is not installed")
    script = tmp_path / "strace"
    log = tmp_path / "log"
    script.write_text(
        f'#!/bin/sh\nexec {strace} -f -e trace=execve,connect -o {log} {simulate.find_program()} "$@"\n'
    )
    script.chmod(0o755)
    os.rename(script, tmp_path / simulate.CRM_SIMULATE)
    room = tmp_path / "room"
    room.mkdir()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(tempfile, "tempdir", str(room))  # other tests have folders in /tmp, too
        patch.setattr(simulate, "PROGRAM_FOLDERS", (str(tmp_path),))
        judged(
            TWO
            + UNFENCED
            + "primitive a ocf:pacemaker:Dummy params state=/tmp/pwned op start timeout=1\n"
            + "primitive s systemd:sshd\nprimitive l lsb:cron\n"
        )
    calls = log.read_text().splitlines()
    if not calls or all("execve(" not in line for line in calls):
        pytest.skip("strace may not trace here")
    assert sum("execve(" in line for line in calls) == 1
    asked = [line for line in calls if "connect(" in line and "nscd" not in line]
    assert not asked
    assert os.listdir(room) == []
    assert not os.path.exists("/tmp/pwned")


@pytest.mark.real
def test_another_user_can_ask_as_well(tmp_path: Path) -> None:
    available.require()
    if os.geteuid() != 0 or shutil.which("setpriv") is None:
        pytest.skip("needs root, to be somebody else")
    done = subprocess.run(
        [
            "setpriv",
            "--reuid=65534",
            "--regid=65534",
            "--clear-groups",
            str(simulate.find_program()),
            "--version",
        ],
        capture_output=True,
        check=False,
    )
    assert done.returncode == 0


@pytest.mark.real
def test_judge_takes_the_first_schema_that_the_scheduler_knows() -> None:
    available.require()
    from hadoctor.collect.inputs.files import from_bytes
    from hadoctor.facts.subject import Subject
    from hadoctor.model.pacemaker.pacemaker import Pacemaker
    from hadoctor.target import DEFAULT_TARGETS

    subject = from_bytes("a.crm", (TWO + GROUP + FENCED).encode(), DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    pacemaker = subject.facts.get(Pacemaker)
    assert isinstance(pacemaker, Pacemaker)
    given = Configuration("a.crm", pacemaker, None, None, ("pacemaker-9.9", "pacemaker-3.0"))
    assert not simulate_losses(given, objections_to_loss).unchecked


@pytest.mark.real
def test_resources_that_must_all_stay_apart(monkeypatch):
    available.require()
    monkeypatch.setattr(survive, "SHORT_TIMEOUT", 0.5)
    assert not judged(apart(5)).unchecked
    assert "colocations such as 'apart' keep many resources apart" in asked(apart(40)).unchecked
