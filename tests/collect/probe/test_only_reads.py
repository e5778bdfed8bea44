"""No probe changes the node: it runs only the command lines that are declared."""

from __future__ import annotations

import ast
import json
from pathlib import Path

import pytest

from hadoctor.collect.probe import node
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld
from hadoctor.collect.probe.world import COMMAND_TIMEOUT, CommandResult, ProcessInfo
from hadoctor.facts import Unknown
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.worlds import ADDRESSES, CONF, world

ROOT = Path(__file__).parents[3]
FOLDER = ROOT / "fixtures" / "nodes"
WRITES = (
    "cibadmin --query --erase",
    "corosync",
    "corosync-cfgtool -s -R",
    "corosync-cmapctl -s totem.token u32 1",
    "corosync-quorumtool -e 1",
    "crm_node -R n1",
    "drbdsetup down r0",
    "firewall-cmd --reload",
    "ip -j addr flush eth0",
    "iptables-restore",
    "nft flush ruleset",
    "pacemakerd --shutdown",
    "rm /etc/hosts",
    "sbd -d /dev/sda message n1 reset",
    "stonith_admin --reboot n1 --output-as=xml",
    "systemctl stop corosync",
    "tc qdisc del dev eth0 root",
    "unshare --net sh -c reboot /etc/hosts",
)

CLOCKS = [ProcessInfo(name, 7 + n) for n, name in enumerate(("chronyd", "ntpd", "systemd-timesyn"))]

LOGIND = "systemctl show --no-pager --property=LoadState,ActiveState systemd-logind.service"
ACTIVE = "LoadState=loaded\nActiveState=active\n"


class Spy(Frozen):
    """Records the commands that are run."""

    def __init__(self, answers: dict[str, object]) -> None:
        super().__init__(answers)
        self.asked: list[str] = []

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        self.asked.append(" ".join(command))
        return super().run(*command, limit=limit)


def made() -> Spy:
    """A node with systemd and a configuration, on which the commands print nothing."""
    frozen = world(
        {
            "/etc/corosync/corosync.conf": CONF,
            "/usr/bin/unattended-upgrade": "",
            "/etc/default/sbd": "SBD_DEVICE=/dev/null\n",
            "/dev/null": "",
        },
        {"ip -j addr": ADDRESSES, "sbd -d /dev/null dump": "UUID : 7e\n", LOGIND: ACTIVE},
        stats={"/run/systemd/system": ("folder", 0o755, "root", "root", 0, 0.0)},
        processes=CLOCKS,
    )
    return Spy(frozen._answers)


@pytest.mark.parametrize("name", ["made", *sorted(p.stem for p in FOLDER.glob("*.json"))])
def test_what_is_run_is_declared(name: str) -> None:
    if name == "made":
        spy = made()
    else:
        spy = Spy(json.loads((FOLDER / f"{name}.json").read_text(encoding="utf-8")))
    facts = node.probe_node(spy, intrusive=True).node.facts
    assert "the probe failed" not in repr(facts)
    assert spy.asked
    if name == "made":
        assert {"sbd", "busctl", "systemctl"} <= {one.split(" ")[0] for one in spy.asked}


@pytest.mark.parametrize("line", WRITES)
def test_a_probe_cannot_run_what_writes(line: str) -> None:
    spy = made()
    with pytest.raises(ValueError, match="no READS declares"):
        FailureRecordingWorld(spy).run(*line.split())
    assert not spy.asked


def test_only_a_probe_that_declares_it_can_send() -> None:
    with pytest.raises(ValueError, match="does not declare"):
        FailureRecordingWorld(made()).send([], [])


def test_probes_reach_the_machine_through_the_world_only() -> None:
    doors = {"subprocess", "socket", "shutil", "urllib", "http", "ctypes", "psutil"}
    writing = {"write_text", "write_bytes", "unlink", "rename", "mkdir", "chmod", "open", "system"}
    folder = ROOT / "hadoctor" / "collect" / "probe"
    # These are the World of this machine, and what it runs on the node.
    behind_the_world = """
        capture client icmp local_releases outage/pollers packets process_list programs psutil_queries system
        tasks/destinations tasks/local_files tasks/processes tasks/redis tasks/sandbox
    """.split()
    exempt = {folder / f"{name}.py" for name in behind_the_world}
    modules = set(folder.rglob("*.py"))
    assert exempt < modules
    for path in sorted(modules - exempt):
        for found in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(found, ast.Import):
                assert not {a.name.split(".")[0] for a in found.names} & doors, path.name
            if isinstance(found, ast.ImportFrom):
                assert (found.module or "").split(".")[0] not in doors, path.name
            if isinstance(found, ast.Call):
                called = found.func
                word = called.attr if isinstance(called, ast.Attribute) else ""
                word = called.id if isinstance(called, ast.Name) else word
                assert word not in writing, f"{path.name}:{found.lineno}"
