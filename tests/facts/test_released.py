"""Facts that earlier releases saved on two nodes of the lab still load completely."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"
FOLDERS = {"9e0c8af": RELEASED / "facts", "5dcbf26": RELEASED / "5dcbf26" / "facts"}
FOUND = {"9e0c8af": set(), "5dcbf26": {"TIM005"}}
"""What each release itself reports. The second pair of nodes had no running time service."""
FILES = sorted(RELEASED.glob("**/facts/*.json"))


def lost(old: Any, new: Any, at: str = "") -> list[str]:
    """Where the new value lacks something of the old one. The new one may have more fields."""
    if isinstance(old, dict) and isinstance(new, dict):
        return [
            place
            for key, value in old.items()
            for place in (lost(value, new[key], f"{at}.{key}") if key in new else [f"{at}.{key}"])
        ]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        pairs = zip(old, new, strict=True)
        return [place for n, (a, b) in enumerate(pairs) for place in lost(a, b, f"{at}[{n}]")]
    return [] if old == new else [at]


@pytest.mark.parametrize("path", FILES, ids=lambda p: str(p.relative_to(RELEASED)))
def test_nothing_is_lost(path: Path) -> None:
    data = path.read_bytes()
    old, new = json.loads(data), json.loads(dump_facts(load_facts(data)))
    # Those versions saved the comments of these files, which are now withheld.
    for entry in (
        saved["texts"][name] for saved in (old, new) for name in ("default/corosync", "sbd")
    ):
        entry["text"] = re.sub(r"(?m)^#.*", "#", entry["text"])
    assert lost(old, new) == []


@pytest.mark.real
@pytest.mark.parametrize("release", FOLDERS)
def test_they_are_checked_as_one_cluster(release) -> None:
    files = sorted(FOLDERS[release].iterdir())
    command = [sys.executable, "-m", "hadoctor", "check", "--format", "json", *map(str, files)]
    done = subprocess.run(command, capture_output=True, text=True)
    report = json.loads(done.stdout)
    assert done.returncode == int(bool(FOUND[release])), done
    assert len(files) == 2
    assert not [one for one in report["inputs"] if one.get("error")]
    kinds = [one["kind"] for one in report["inputs"]]
    assert sorted(kinds) == sorted(2 * ["corosync.conf", "cib", "node"])
    assert {one["code"] for one in report["findings"] if one["severity"] != "info"} == FOUND[
        release
    ]
