"""What `make quick` leaves out, besides the tests that are marked `real` or `slow` themselves."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

HERE = Path(__file__).parent
MARKS = "not real and not slow"
"""How `make quick` selects its tests."""

CASES = 2
"""How many cases of each test function it runs."""
ALL_CASES = HERE / "rules/test_pages.py"
"""The exception: each case there is another rule."""

REAL = ("daemon", "differential", "lab", "shell", "stacks", "scheduler/verdict")
"""Folders whose tests need the real programs, root or namespaces."""

SLOW = {
    ".": """
        architecture corpus corpus_crm distributions hostile readme sound_sbd tutorial
        """,
    "cli": """
        automation baseline check completion counting doubts explain fix forms guides help
        ineffective no_unearned_pass older overwrite pasted_logs repositories secrets site_rules
        stored_files text_stays_text unread upgrade watch
        """,
    "collect/bundle": "diagnose large",
    "collect/inputs": """
        ansible damaged_scripts folders forms language repository saved scripts template_truth templates
        """,
    "collect/pasted": "cib folders reconciled text tools",
    "collect/probe": "cluster_worlds local no_answer",
    "collect/remote": "secrets",
    "commands": "findings source",
    "diagnosis": "account agreement past",
    "diagnosis/history": "command corpus losses lost_nodes sources",
    "docs": "commands",
    "engine": "buffer fix",
    "facts": "released",
    "generate": "corosync_2 read released start_from workloads",
    "model": "options timers votes",
    "model/crm": "session",
    "model/pacemaker": "agents options",
    "pcs": "config fixes parity reports usage",
    "repair": """
        apply at_boot before_upgrade cib_commands cib_elements conf failures firewall guard host
        hosts leftovers membership network procedure_cases procedures proxmox released rollouts
        sbd sed stack units
        """,
    "report": "json machine screens width wording",
    "report/html": "browser corpus incidents page",
    "rules": "english service_settings",
    "scheduler": "reasons",
    "scheduler/plan": "changes",
    "scheduler/why": "replication",
    "util": "secrets secrets_in_commands",
    "vendors": "platforms",
}
"""By folder, the files that start many processes or judge whole collections of input."""

SLOW_FILES = frozenset(
    HERE / folder / f"test_{name}.py" for folder, names in SLOW.items() for name in names.split()
)
_REAL_FOLDERS = tuple(f"{HERE / folder}/" for folder in REAL)


def marks(path: Path) -> list[str]:
    """The marks of all tests in this file or folder."""
    real = f"{path}/".startswith(_REAL_FOLDERS)
    return ["real"] * real + ["slow"] * (path in SLOW_FILES)


def further_cases(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    """The cases of each function after its first ones."""
    seen: Counter[tuple[object, str]] = Counter()
    for item in items:
        seen[item.parent, item.originalname] += 1
        if seen[item.parent, item.originalname] > CASES and item.path != ALL_CASES:
            yield item
