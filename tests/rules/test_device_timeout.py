"""A fence device's own timeout is read as the fencer of each release reads it."""

from __future__ import annotations

import json

import pytest

from hadoctor.finding import Severity
from hadoctor.target import DEFAULT_TARGETS
from tests.examples import check

DISKS = json.dumps({"SbdDisks": {"disks": [{"path": "/dev/a", "watchdog": 15, "msgwait": 30}]}})


@pytest.mark.parametrize(
    ("value", "release", "wanted"),
    [
        ("30s", "2.1.5", [Severity.ERROR]),
        ("31", "2.1.5", [Severity.WARNING]),
        ("36", "2.1.5", []),
        ("2m", "2.1.7", [Severity.ERROR]),
        ("2m", "2.1.8", []),
        ("soon", "2.1.5", []),
    ],
)
def test_against_msgwait(value: str, release: str, wanted: list[Severity]) -> None:
    text = (
        f"node a\nnode b\nprimitive f stonith:fence_sbd params pcmk_reboot_timeout={value}\n"
        "property stonith-enabled=true\n"
    )
    report = check(
        text, name="a.crm", facts=DISKS, targets=DEFAULT_TARGETS.with_("pacemaker", release)
    )
    assert [shown.severity for shown in report.findings if shown.code == "FEN017"] == wanted
