"""How a plan is shown to people."""

from __future__ import annotations

import pytest

from hadoctor.command import plain_lines
from hadoctor.repair.plan.planners.systemd import RELOAD, and_reload
from hadoctor.repair.work.procedure import repair_lines
from hadoctor.repair.work.step import NO_EVENT, Access, Repair, SetAccess, WriteFile
from hadoctor.report.repairs import repair_details, step_lines

STEP = SetAccess("/etc/x", Access(0o644), Access(0o600))


def test_only_commands_with_an_effect() -> None:
    """The first step only exists so that an undo ends with the reload."""
    repair = Repair("x", (), and_reload(RELOAD, STEP, events=NO_EVENT))
    lines = ["".join(part[1] for part in line) for line in repair_details(repair)]
    assert [one.strip() for one in lines if "$ " in one] == ["$ systemctl daemon-reload"]
    assert plain_lines(repair_lines(repair))[-1] == "$ systemctl daemon-reload"
    assert len(list(repair_lines(repair))) == 2


SCRIPT = b"#!/usr/sbin/nft -f\nnotify --to ops s3cr3tword\nflush ruleset\n"


@pytest.mark.parametrize(
    ("after", "shown"),
    [
        (
            SCRIPT + b"insert rule inet filter input accept\n",
            "+insert rule inet filter input accept",
        ),
        (SCRIPT + b"login password=s3cr3tword\n", "+login password=**********"),
        (SCRIPT.replace(b"--to ops", b"--to everyone"), "+notify --to everyone *"),
        (SCRIPT + b"notify --to ops s3cr3tword\n", "+notify --to ops *"),
    ],
    ids=["its own line", "with a named secret", "an edited line", "a copied line"],
)
def test_a_diff_shows_the_lines_of_hadoctor_but_no_secret(after: bytes, shown: str) -> None:
    text = "\n".join(step_lines(WriteFile("/etc/nftables.conf", SCRIPT, after)))
    assert shown in text
    assert "s3cr3tword" not in text
