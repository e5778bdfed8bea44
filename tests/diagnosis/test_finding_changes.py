"""The findings that a change adds depend on the node that would run it."""

from hadoctor.diagnosis.finding_changes import Version, compare_pacemaker_findings
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Facts
from hadoctor.facts.input_facts import SbdFile
from hadoctor.model.pacemaker.sbd_config import read_sbd_config
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.model.versions.building import edited
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model


@table("timeout, codes", {"too short": ("3s", ["FEN006"]), "long enough": ("20s", [])})
def test_a_watchdog_timeout_must_fit_the_sbd_of_the_node(timeout, codes):
    sbd = read_sbd_config(Source("sbd", b"SBD_WATCHDOG_TIMEOUT=5\n"))
    old, new = (
        model(edited(f"enabled=true += have-watchdog=true stonith-watchdog-timeout={value}"))
        for value in ("30s", timeout)
    )
    added, _ = compare_pacemaker_findings(
        *(Version(side.configuration, None, Facts({SbdFile: SbdFile(sbd)})) for side in (old, new)),
        (),
        lambda subjects: run(subjects, select_rules(["FEN006"])).findings,
        DEFAULT_TARGETS,
    )
    assert [reported.code for reported in added] == codes
