"""One mistake in many resources is one finding, and so are two findings with one cause."""

from __future__ import annotations

import pytest

from hadoctor.engine.registry import find_rule
from hadoctor.finding import Severity
from hadoctor.report.fold import fold
from tests.examples import check


@pytest.mark.parametrize(
    ("code", "text", "message", "notes"),
    [
        (
            "RES004",
            "".join(f"primitive p{n} Dummy meta target_role=Started\n" for n in range(5)),
            "'p0', 'p1' and 3 more: unknown meta attribute 'target_role'; did you mean 'target-role'?",
            4,
        ),
        (
            "OPS007",
            "".join(
                f"primitive p{n} Dummy op monitor interval=60 timeout=20000\n" for n in range(5)
            ),
            "'p0', 'p1' and 3 more: monitor timeout '20000' means seconds: 5.6 hours",
            4,
        ),
        (
            "FEN039",
            "primitive a stonith:fence_ipmilan params ip=10.0.0.1 action=reboot\n"
            "primitive b stonith:fence_ipmilan params ip=10.0.0.2 action=reboot",
            "'a' and 'b': needless action 'reboot'",
            1,
        ),
        (
            "CON009",
            "primitive a Dummy\nprimitive b Dummy\norder one 0: a b\norder two 0: b a",
            "score '0' makes orders 'one' and 'two' optional",
            1,
        ),
        (
            "RES009",
            "primitive db pgsql op start timeout=400s\nprimitive web apache meta failure-timeout=60s",
            "failure-timeout '60s' of 'web' is too short: the start timeout of 'db' is 400s",
            1,
        ),
        (
            "RES022",
            "primitive web apache meta is-managed=true\ngroup site web\nrsc_defaults is-managed=false",
            "'site' is unmanaged, unlike its members: is-managed is 'false' in rsc_defaults",
            0,
        ),
        (
            "RES012",
            "primitive web apache\nclone c web params clone-max=2 interleave=true notify=true",
            "'c': 'clone-max', 'interleave' and 'notify' are meta attributes, not parameters",
            2,
        ),
    ],
)
def test_one_finding(code: str, text: str, message: str, notes: int) -> None:
    rule = find_rule(code)
    assert rule is not None
    (found,) = check(text, name="web.crm", rules=(rule,)).findings
    assert found.finding.message == message
    assert len(found.finding.notes) == notes
    assert found.finding.fix is not None
    assert found.finding.fix.edits


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("property stonith-enabled=false no-quorum-policy=ignore", ["FEN027"]),
        (
            "primitive web apache meta failure-timeout=60s migration-threshold=2"
            " op monitor interval=60s timeout=20s op stop timeout=60s op start timeout=40s",
            ["RES009"],
        ),
    ],
)
def test_one_cause(text: str, shown: list[str]) -> None:
    found = check(text, name="web.crm").findings
    worse = [one for one in found if one.severity > Severity.INFO]
    assert len(worse) > 1
    assert [one.reported.code for one in fold(worse)] == shown


@pytest.mark.parametrize(
    ("code", "text"),
    [
        (
            "OPS001",
            "".join(
                f"primitive {name} Stateful op monitor interval=10s timeout=20s\n"
                f"clone {name}-clone {name} meta promotable=true\n"
                for name in ("a", "b")
            ),
        ),
        (
            "OPS013",
            "".join(f"primitive {name} apache op stop on-fail=ignore\n" for name in ("a", "b")),
        ),
    ],
)
def test_same_defect_of_several_resources(code: str, text: str) -> None:
    """Each has its own finding, which can be suppressed, but people see one."""
    rule = find_rule(code)
    assert rule is not None
    found = check(text, name="web.crm", rules=(rule,)).findings
    assert len(found) == 2
    (shown,) = fold(found)
    assert shown.covered == (found[1],)


def test_stopped_fence_devices_are_to_be_started() -> None:
    devices = "".join(
        f"node {name}\nprimitive off-{name} stonith:fence_ipmilan params pcmk_host_list={name}"
        " meta target-role=Stopped\n"
        for name in "ab"
    )
    report = check(f"{devices}property stonith-enabled=true\n", name="web.crm")
    found = [one for one in report.findings if one.code in ("FEN008", "RES022")]
    assert [(one.code, one.finding.fix.title) for one in found] == [
        ("FEN008", "start the device: remove target-role")
    ] * 2
    assert all(one.finding.fix.edits for one in found)
