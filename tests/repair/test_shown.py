"""How a plan is shown to people."""

from __future__ import annotations

from hadoctor.repair.node_plan import Plan
from hadoctor.repair.planners.systemd import RELOAD, and_reload
from hadoctor.repair.procedure import repair_lines
from hadoctor.repair.step import Access, Repair, SetAccess
from hadoctor.report.repairs import plan_document

STEP = SetAccess("/etc/x", Access(0o644), Access(0o600))


def test_only_commands_with_an_effect() -> None:
    """The first step only exists so that an undo ends with the reload."""
    repair = Repair("x", (), and_reload(RELOAD, STEP))
    lines = ["".join(part[1] for part in line) for line in plan_document(Plan((repair,), ()))]
    assert [one.strip() for one in lines if "$ " in one] == ["$ systemctl daemon-reload"]
    assert list(repair_lines(repair))[-1] == "$ systemctl daemon-reload"
    assert len(list(repair_lines(repair))) == 2
