"""`hadoctor diagnose --fix` when something goes wrong or another process interferes."""

from __future__ import annotations

from pathlib import Path

import pytest

from .cluster import Cluster
from .faults import CONF, KEY
from .fingerprint import changes
from .fixtures import cluster, lab
from .mending import Fixed

__all__ = ["cluster", "lab"]
pytestmark = pytest.mark.lab
CHECKOUT = Path(__file__).parent.parent.parent


@pytest.mark.harm
def test_what_does_not_last_is_taken_back(cluster: Cluster) -> None:
    """Something changes the key's permissions again and again."""
    one = cluster["n1"]
    one.sh(
        f"chmod 644 {KEY}; (while sleep 0.02; do chmod 644 {KEY}; done) >/dev/null 2>&1 & echo $! > /tmp/pid"
    )
    try:
        before = one.fingerprint()
        done = Fixed(one, "--yes")
        assert done.ran.code == 5, done.ran
        assert done.states == ["undone"]
        assert "still found: SEC003" in done.report["repaired"][0]["why"]
        assert changes(before, one.fingerprint()) == []
    finally:
        one.sh(f"kill $(cat /tmp/pid); chmod 400 {KEY}")


def test_a_second_one_refuses(cluster: Cluster) -> None:
    one = cluster["n1"]
    one.sh(f"chmod 644 {KEY}; mkdir -p -m 700 /var/lib/hadoctor")
    one.sh(
        "flock --no-fork /var/lib/hadoctor/lock sleep 99 >/dev/null 2>&1 & echo $! > /tmp/pid; sleep 0.3"
    )
    try:
        before = one.fingerprint()
        done = one.hadoctor("diagnose", "--fix", "--yes")
        assert done.code == 3
        assert "another repair or drill is running" in done.err
        assert changes(before, one.fingerprint()) == []
        assert one.hadoctor("undo", "--yes").code == 5
    finally:
        one.sh(f"kill $(cat /tmp/pid); chmod 400 {KEY}")


def test_killed_and_run_again(cluster: Cluster) -> None:
    """The first run is killed while it checks whether the repair has helped. So is its agent, which
    would otherwise roll the repair back at once."""
    one = cluster["n1"]
    # A repair that has just failed, as in the first test, is not tried again.
    one.sh(f"flock -w 20 /var/lib/hadoctor/lock rm -rf /var/lib/hadoctor/repairs; chmod 644 {KEY}")
    one.sh(f"(while sleep 0.02; do chmod 644 {KEY}; done) >/dev/null 2>&1 & echo $! > /tmp/pid")
    try:
        command = f"{one.python} -B -m hadoctor diagnose --fix --yes"
        one.sh(
            f"PYTHONPATH={CHECKOUT} {command} >/dev/null 2>&1 & pid=$!;"
            " while kill -0 $pid; do sleep 0.1;"
            " grep -q applied /var/lib/hadoctor/repairs/*/entry.json && break; done;"
            " kill -9 $(pgrep -P $pid) $pid",
            timeout=30,
        )
    finally:
        # Everything looks fine until that run has been rolled back.
        one.sh(f"kill $(cat /tmp/pid); chmod 400 {KEY}")
    assert "applied" in one.hadoctor("undo", "--yes", "--list").out
    again = one.hadoctor("diagnose", "--fix", "--yes")
    assert "rolled back, because it was interrupted: " in again.out
    assert again.code == 0
    assert one.sh(f"stat -c %a {KEY}").out.strip() == "400"
    one.sh(f"chmod 400 {KEY}")


def test_a_change_of_the_cib_that_an_older_release_made_is_undone(cluster: Cluster) -> None:
    identity = "20261218T190215Z-1"
    one = cluster["n1"]
    folder = f"/var/lib/hadoctor/repairs/{identity}"
    one.sh(f"mkdir -p -m 700 {folder}")
    released = CHECKOUT / "fixtures" / "released" / "journal" / identity / "entry.json"
    one.write(f"{folder}/entry.json", released.read_text())
    query = "cibadmin --query --xpath \"//rsc_location[@id='cli-prefer-app']\""
    assert one.sh(query).code != 0
    try:
        undone = one.hadoctor("undo", "--yes", identity)
        assert undone.code == 0, undone
        assert one.sh(query).code == 0
    finally:
        one.sh("crm resource clear app")


def test_an_ordinary_user_gets_a_plan(cluster: Cluster) -> None:
    one = cluster["n1"]
    paths = {str(p) for file in (one.python, CHECKOUT) for p in Path(file).resolve().parents}
    paths |= {str(p) for p in Path(one.python).parents} | {str(CHECKOUT)}
    one.sh(f"chmod o+rx {' '.join(paths)}; chmod 644 {KEY}")
    try:
        before = one.fingerprint()
        done = one.run(
            *("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"),
            *(one.python, "-B", "-m", "hadoctor", "diagnose", "--fix", "--yes"),
            env={"PYTHONPATH": str(CHECKOUT)},
            timeout=60,
        )
        assert done.code == 1, done
        assert "/etc/corosync/authkey: root:root 0644 becomes root:root 0400" in done.out
        assert "Nothing was changed: repairs need root." in done.out
        assert changes(before, one.fingerprint()) == []
    finally:
        one.sh(f"chmod 400 {KEY}")


def test_an_improvement_waits_for_a_fault_that_was_not_selected(cluster: Cluster) -> None:
    one = cluster["n1"]
    one.sh(f"cp -a {CONF} /root/conf; sed -i '/^totem/a vsftype: none' {CONF}", check=True)
    try:
        asked = ("diagnose", "--fix", "--dry-run", "--select", "COR025")
        assert "\nmanual repair: change " in one.hadoctor(*asked).out
        one.sh("nft 'table inet x { chain i { type filter hook input priority 0; }; }'", check=True)
        one.sh("nft add rule inet x i iifname eth1 drop", check=True)
        assert "If another problem must be repaired first" in one.hadoctor(*asked).out
    finally:
        one.sh(f"nft delete table inet x; cp -a /root/conf {CONF}")


def test_without_a_terminal_nothing_is_done(cluster: Cluster) -> None:
    one = cluster["n1"]
    one.sh(f"chmod 644 {KEY}")
    try:
        done = one.hadoctor("diagnose", "--fix")
        assert done.code == 1
        assert "there is no terminal for the prompt" in done.out
        assert one.sh(f"stat -c %a {KEY}").out.strip() == "644"
    finally:
        one.sh(f"chmod 400 {KEY}")
