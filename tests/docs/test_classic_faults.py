"""Each cell of the manual's table of classic faults has a test: here if files show it, or else in the lab."""

from __future__ import annotations

import re
import subprocess
from typing import NamedTuple

import pytest

from tests.cli.conftest import cli, write

from .pages import ROOT, text_of

__all__ = ["cli", "write"]
CONF = (ROOT / "fixtures/host-setup/corosync.conf").read_text()
INTERFACE = "transport: {}\ninterface {{\nlinknumber: 0\n{}\n}}"
MULTICAST = re.sub(" *crypto_.*\n", "", CONF).replace(
    "transport: knet", INTERFACE.format("udp", "mcastaddr: 239.192.0.1")
)
NEIGHBOUR = MULTICAST.replace("web", "db").replace("192.168.0.", "192.168.0.1")
WRONG_BINDNETADDR = {
    "corosync.conf": CONF.replace(
        "transport: knet", INTERFACE.format("knet", "bindnetaddr: 192.168.5.0")
    )
}
SHARED_MCASTADDR = {"web/corosync.conf": MULTICAST, "db/corosync.conf": NEIGHBOUR}
NO_TWO_NODE = {"corosync.conf": CONF.replace("two_node: 1", "")}
READABLE_KEY = {"etc/corosync/corosync.conf": CONF, "etc/corosync/authkey": bytes(range(128)).hex()}
OPEN_KEY, CLOSE_KEY = (f"chmod {mode} /etc/corosync/authkey" for mode in (644, 400))
CHECK, HOOK = "check .", "check --pre-commit"
ON_A_NODE = "lab/test_six_faults.py", "test_check_and_diagnose_name_each_fault"
EVERYDAY, PRODUCTION = "lab/everyday.py", "lab/test_production.py"


class Run(NamedTuple):
    files: dict[str, str]
    command: str
    shown: str
    code: int


def script(line):
    return {"corosync.conf": CONF, "setup.sh": f"{line}\n"}


ON_FILES = {
    ("bindnetaddr", "finds one outside the nodes' network"): [
        Run(WRONG_BINDNETADDR, CHECK, "NET006", 0)
    ],
    ("bindnetaddr", "reports it, but lets the commit pass, because corosync 3 ignores this key"): [
        Run(WRONG_BINDNETADDR, HOOK, "NET006", 0),
    ],
    ("mcastaddr", "finds two clusters that share one, given both files"): [
        Run(SHARED_MCASTADDR, f"{CHECK} --select CLU", "CLU015", 1)
    ],
    ("mcastaddr", "blocks the commit"): [
        Run(SHARED_MCASTADDR, f"{HOOK} --select CLU", "CLU015", 1)
    ],
    ("two_node", "finds that it is missing, and can add it"): [
        Run(NO_TWO_NODE, CHECK, "QUO001", 1),
        Run(NO_TWO_NODE, f"{CHECK} --diff --unsafe-fixes", "+    two_node: 1", 1),
    ],
    ("two_node", "blocks the commit"): [Run(NO_TWO_NODE, HOOK, "QUO001", 1)],
    ("authkey", "finds a key that others can read"): [Run(READABLE_KEY, CHECK, "SEC003", 1)],
    (
        "authkey",
        "blocks a step that lets everyone read it, unless another step or file protects it",
    ): [
        Run(script(OPEN_KEY), HOOK, "SEC003", 1),
        Run(script(OPEN_KEY) | {"harden.sh": f"{CLOSE_KEY}\n"}, HOOK, "", 0),
        Run(script(f"{OPEN_KEY}\n{CLOSE_KEY}"), HOOK, "", 0),
    ],
    ("firewall", "blocks ports that ufw or firewall-cmd rejects, and warns of tcp for udp"): [
        Run(script("ufw allow 5404, 5405"), HOOK, "FW004", 1),
        Run(script("firewall-cmd --add-port=5405"), HOOK, "FW004", 1),
        Run(script("ufw allow 5405/tcp"), HOOK, "warning FW003", 0),
    ],
    ("time sync", "says that it was not checked"): [
        Run(script("true"), HOOK, "not checked: firewall, authkey permissions, time sync", 0)
    ],
}
IN_THE_LAB = {
    ("bindnetaddr", "corrects it"): [(EVERYDAY, '"bindnetaddr"')],
    ("mcastaddr", "moves the cluster to another address"): [(EVERYDAY, '"multicast-address"')],
    ("two_node", "adds it on both nodes"): [
        (PRODUCTION, "test_two_node_is_missing_while_a_node_is_stopped")
    ],
    ("authkey", "restricts it to root, and gives all nodes the same key"): [
        (EVERYDAY, '"key-permissions"'),
        (EVERYDAY, '"new-key"'),
    ],
    ("firewall", "finds blocked ports, as root on a node"): [ON_A_NODE],
    ("firewall", "opens corosync's ports, also for the next boot"): [
        (PRODUCTION, "test_a_firewall_without_the_ports_of_the_cluster")
    ],
    ("time sync", "finds an NTP service without a source, on a node"): [ON_A_NODE],
    ("time sync", "starts the service, or gives it a working source"): [
        (PRODUCTION, "test_a_stopped_time_service_beside_a_guest_agent"),
        (EVERYDAY, '"time-source"'),
    ],
}
"""For each cell, the files and the names of its tests or faults."""


def test_a_repeated_warning_comes_after_the_shared_address(cli, write):
    write(SHARED_MCASTADDR)
    out = cli(f"check {' '.join(SHARED_MCASTADDR)}").out
    assert re.findall(r"warning (\w+\d{3})", out) == ["TOT001", "CLU015", "TOT001"]


def test_each_cell_has_a_test():
    table = text_of("docs/check.md").partition("| subject |")[2].partition("\n\n")[0]
    rows = [row.strip("| ").split(" | ") for row in table.splitlines()[2:]]
    assert {(subject, cell) for subject, *cells in rows for cell in cells} == {
        *ON_FILES,
        *IN_THE_LAB,
    }
    for tests in IN_THE_LAB.values():
        for file, name in tests:
            assert name in (ROOT / "tests" / file).read_text()


@pytest.mark.parametrize(
    "run",
    [
        pytest.param(run, id=subject, marks=pytest.mark.real if HOOK in run.command else ())
        for (subject, _), runs in ON_FILES.items()
        for run in runs
    ],
)
def test_a_cell_holds(cli, write, run):
    folder = write(run.files)
    for name in run.files:
        (folder / name).chmod(0o644)
    if HOOK in run.command:
        subprocess.run("git init -q && git add .", shell=True, cwd=folder, check=True)
    done = cli(run.command)
    assert (run.shown in done.out, done.code) == (True, run.code), done.out
