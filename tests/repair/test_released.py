"""Repair journals written by an earlier release on nodes of the lab can be listed and undone."""

from __future__ import annotations

import json
import shlex
import shutil
from pathlib import Path
from typing import NamedTuple

import pytest

from .machine import HADOCTOR, JOURNAL, run

pytestmark = pytest.mark.real

RELEASED = Path(__file__).parents[2] / "fixtures" / "released" / "journal"
KEY = "/etc/corosync/authkey"
DEFAULTS = "/etc/default/corosync"
PACEMAKER = "/var/lib/pacemaker"
ALLOWED = "in on eth0 proto udp from 10.10.0.2 to any port 5405"
TAG = "hadoctor:FW001 in 10.10.0.2 eth0 5405"


class Case(NamedTuple):
    """`repaired`: puts the machine into the state after the repair; `look`: shows whether it was
    undone."""

    identity: str
    repaired: str
    look: str
    before: str


CASES = (
    Case(
        "20261218T190011Z-1",
        f"head -c 256 /dev/zero > {KEY}; chmod 400 {KEY}",
        f"stat -c %a {KEY}",
        "644",
    ),
    Case(
        "20261218T190022Z-1",
        f"grep -v START {JOURNAL}/20261218T190022Z-1/0 > {DEFAULTS}",
        f"tail -n 1 {DEFAULTS}",
        "START=yes",
    ),
    Case(
        "20261218T190035Z-1",
        f"rm -rf {PACEMAKER}; mkdir -p {PACEMAKER}/blackbox {PACEMAKER}/cores {PACEMAKER}/cib",
        f"ls {PACEMAKER}",
        "cib",
    ),
    Case(
        "20261218T190129Z-1",
        "nft add table inet lab; nft 'add chain inet lab i { type filter hook input priority 0; }';"
        f""" nft add rule inet lab i udp dport 5405 accept comment '"{TAG}"'""",
        "nft list chain inet lab i | grep -c 5405",
        "0",
    ),
    Case(
        "20261218T190153Z-1",
        f"cp {JOURNAL}/20261218T190153Z-1/0.0 /etc/ufw/user.rules;"
        f" cp {JOURNAL}/20261218T190153Z-1/0.1 /etc/ufw/user6.rules;"
        f" ufw allow {ALLOWED} comment '{TAG}' >/dev/null",
        f"cmp /etc/ufw/user.rules {JOURNAL}/20261218T190153Z-1/0.0 && echo same",
        "same",
    ),
)


@pytest.mark.parametrize("case", CASES, ids=lambda c: c.identity)
def test_undone(case: Case, tmp_path: Path) -> None:
    script = (
        f"{case.repaired}; {case.look}; {HADOCTOR} undo --yes {case.identity}; echo $?; {case.look}"
    )
    done = run(script, RELEASED, tmp_path)
    was, *said, code, now = done.stdout.splitlines()
    assert was != case.before
    assert any(line.startswith("undone: ") for line in said), done
    assert (code, now) == ("0", case.before)


LINKED = [
    identity
    for identity in sorted(path.name for path in RELEASED.iterdir())
    if any(
        record.get("links")
        for record in json.loads((RELEASED / identity / "entry.json").read_text())["records"]
    )
]


@pytest.mark.parametrize("identity", LINKED)
def test_units_start_at_boot_as_before(identity: str, tmp_path: Path) -> None:
    """Every link is restored, whatever systemctl makes of the unit's name."""
    entry = json.loads((RELEASED / identity / "entry.json").read_text())
    links = {one["link"]: one for record in entry["records"] for one in record.get("links", ())}
    made = [
        f"mkdir -p {shlex.quote(str(Path(path).parent))}; "
        + (f"ln -sfn {shlex.quote(one['after'])} {path}" if one["after"] else f"rm -f {path}")
        for path, one in links.items()
    ]
    looks = [f"echo {path} $(readlink {path})" for path in links]
    script = "; ".join((*made, f"{HADOCTOR} undo --yes {identity} >&2", *looks))
    done = run(script, RELEASED, tmp_path)
    expected = [f"{path} {one['before'] or ''}".strip() for path, one in links.items()]
    assert done.stdout.splitlines() == expected, done.stderr
    assert "undone: " in done.stderr


def test_the_list_is_complete_and_true(tmp_path: Path) -> None:
    """A started daemon keeps running, and cleared failures stay cleared."""
    done = run(f"{HADOCTOR} undo --yes --list", RELEASED, tmp_path)
    lines = done.stdout.splitlines()
    assert [line.split()[0] for line in lines] == sorted(path.name for path in RELEASED.iterdir())
    closed = [line for line in lines if line.endswith("(cannot be undone)")]
    assert [" ".join(line.split()[2:4]) for line in closed] == ["forget the", "start pacemaker"]


def test_what_cannot_be_undone_is_passed_over(tmp_path: Path) -> None:
    case = CASES[0]
    for identity in (case.identity, "20261218T190233Z-1", "20261218T190250Z-1"):
        shutil.copytree(RELEASED / identity, tmp_path / "some" / identity)
    undo = f"{HADOCTOR} undo --yes; echo $?"
    done = run(f"{case.repaired}; {undo}; {case.look}; {undo}", tmp_path / "some", tmp_path)
    lines = done.stdout.splitlines()
    results = [line for line in lines if line.startswith("undone: ")]
    assert results == ["undone: give /etc/corosync/authkey to root alone"]
    assert lines[-4:] == ["5", case.before, "nothing was undone", "5"]
    assert [line.split(" (")[0] for line in done.stderr.splitlines()] == 2 * [
        "cannot be undone: start pacemaker",
        "cannot be undone: forget the failures of 'app' on n2",
    ]


def test_a_folder_in_use_stays(tmp_path: Path) -> None:
    case = next(one for one in CASES if PACEMAKER in one.look)
    use = f"touch {PACEMAKER}/blackbox/log {PACEMAKER}/cores/core"
    undo = f"{HADOCTOR} undo --yes {case.identity}; echo $?"
    done = run(f"{case.repaired}; {use}; {undo}; {case.look}", RELEASED, tmp_path)
    assert done.stdout.splitlines() == ["nothing was undone", "5", "blackbox", "cib", "cores"]
    assert "/var/lib/pacemaker/blackbox is in use" in done.stderr
    free = f"rm {PACEMAKER}/cores/core"
    part = run(
        f"{case.repaired}; {use}; {free}; {undo}; {case.look}", RELEASED, tmp_path / "second"
    )
    assert part.stdout.splitlines()[-3:] == ["5", "blackbox", "cib"]
    assert part.stderr.startswith("hadoctor: partly undone: ")


SECOND = RELEASED.parent / "5dcbf26" / "journal"
MODE, START = sorted(path.name for path in SECOND.iterdir())
REPAIRED = f"{CASES[0].repaired}; grep -v START {JOURNAL}/{START}/0 > {DEFAULTS}"
LOOK = f"{CASES[0].look}; {CASES[1].look}"


def test_the_second_release_with_fields_of_a_later_one(tmp_path: Path) -> None:
    later = f"""sed -i 's/"\\(title\\|path\\|code\\)":/"new": [1], &/' {JOURNAL}/*/entry.json"""
    done = run(
        f"{REPAIRED}; {later}; {HADOCTOR} undo --yes && {HADOCTOR} undo --yes; {LOOK}",
        SECOND,
        tmp_path,
    )
    assert done.stdout.splitlines()[-2:] == ["644", "START=yes"], done


@pytest.mark.parametrize(
    ("change", "why"),
    [
        ("echo hadoctor-journal-2 > format", "written by a newer hadoctor (hadoctor-journal-2"),
        ("truncate -s 99 entry.json", "damaged"),
    ],
)
def test_an_unreadable_entry_is_named(change: str, why: str, tmp_path: Path) -> None:
    """The older repair is not undone in its place."""
    undo = f"{HADOCTOR} undo --yes --list; {HADOCTOR} undo --yes; echo $?; {CASES[0].look}"
    done = run(f"{REPAIRED}; (cd {JOURNAL}/{START}; {change}); {undo}", SECOND, tmp_path)
    first, second, *rest = done.stdout.splitlines()
    assert first.startswith(f"{MODE}  kept")
    assert second.startswith(f"{START}  unknown   cannot be read: {why}")
    assert rest == ["5", "400"]
    assert f"{START} cannot be read: {why}" in done.stderr
