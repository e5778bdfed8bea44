"""Undo restores exactly the links of enabled or disabled units, although systemctl also removes
aliases and follows Also=."""

from __future__ import annotations

from pathlib import Path

import pytest

from .machine import HADOCTOR, run

pytestmark = pytest.mark.real

UNITS = "/etc/systemd/system"
BOOT = "WantedBy=multi-user.target"
APPLY = """\
import sys
from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.journal import Journal
from hadoctor.repair.plan.planners import systemd
from hadoctor.repair.work.step import Repair
step = getattr(systemd, sys.argv[1])(sys.argv[2])
print(apply(Journal(), Repair("x", (), (step,)), lambda: "").kept)
"""
CASES = {
    "alias": ("lab-real", {"lab-real": f"{BOOT}\nAlias=lab-other.service"}),
    "also": ("lab-one", {"lab-one": f"{BOOT}\nAlso=lab-two.service", "lab-two": BOOT}),
    "template": ("lab@a", {"lab@": BOOT}),
}


def changed_and_undone(tmp_path: Path, action: str, unit: str, files: dict[str, str]) -> None:
    journal = tmp_path / "empty"
    journal.mkdir()
    (tmp_path / "apply.py").write_text(APPLY)
    look = f"find {UNITS} -type l -name 'lab*' -printf '%P %l,'; echo"
    units = " ".join(name.replace("@", "@a") for name in files)
    script = (
        *(
            f"printf '[Service]\\nExecStart=/bin/true\\n[Install]\\n{install}\\n' > {UNITS}/{name}.service"
            for name, install in files.items()
        ),
        f"systemctl {'enable' if action == 'disable' else 'disable'} {units} >&2",
        look,
        f"PYTHONPATH=. {HADOCTOR.split()[0]} {tmp_path}/apply.py {action} {unit}",
        look,
        f"{HADOCTOR} undo --yes",
        look,
    )
    done = run("\n".join(script), journal, tmp_path)
    before, kept, changed, *undone, after = done.stdout.splitlines()
    assert (kept, "undone: x" in undone) == ("True", True), done
    assert changed != before
    assert after == before


@pytest.mark.parametrize("action", ["disable", "enable"])
@pytest.mark.parametrize("name", CASES)
def test_links_come_back(name: str, action: str, tmp_path: Path) -> None:
    changed_and_undone(tmp_path, action, *CASES[name])


def test_a_unit_that_was_disabled_by_its_alias(tmp_path: Path) -> None:
    """The alias is deleted, too, so systemctl could not enable it again."""
    changed_and_undone(tmp_path, "disable", "lab-other", CASES["alias"][1])
