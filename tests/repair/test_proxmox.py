"""On Proxmox VE corosync.conf is edited once, in /etc/pve, and two nodes get a quorum device."""

from __future__ import annotations

import pytest

from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF as SHARED
from hadoctor.facts.node.running_corosync import RunningMap
from tests.collect.probe.worlds import CONF, world

from .planned import planned
from .test_conf import CONF as PATH
from .test_conf import RUNNING

pytestmark = pytest.mark.real

PROXMOX = ClusterFiles((FileState(SHARED, "file", 0o640, "root", "www-data"),))
QUORUM = "quorum {\n    provider: corosync_votequorum\n}\n"


def lines(text: str, files: ClusterFiles, runs: bool) -> list[str]:
    """Of all procedures for a file."""
    running = {**RUNNING, "quorum.provider": "corosync_votequorum"}
    found = planned(
        world({PATH: text}),
        files,
        RunningMap(running if runs else {}),
        Stack((Process("corosync", 7),) if runs else (), pacemaker_used=False),
        conf=text,
    )
    assert found.repairs == ()
    return [line for one in found.procedures for line in (one.title, *one.lines)]


def test_two_nodes_get_no_two_node() -> None:
    for files, count in ((ClusterFiles(), 1), (PROXMOX, 0)):
        told = lines(CONF + QUORUM, files, runs=True)
        assert len([line for line in told if "+    two_node: 1" in line]) == count


@pytest.mark.parametrize("runs", [True, False])
@pytest.mark.parametrize(
    "text",
    [
        CONF + QUORUM,
        CONF.replace("version: 2", "version: 2\n    token: 5s") + QUORUM,
        CONF.replace("version: 2", "version: 2\n    token: 9000") + QUORUM,
        CONF.replace("version: 2", "version: 2\n    transport: udpu") + QUORUM,
        CONF.replace("version: 2", "version: 2\n    crypto_cipher: none") + QUORUM,
        CONF.replace("version: 2", "version: 1") + QUORUM,
    ],
)
def test_the_local_file_is_only_a_copy(text: str, runs: bool) -> None:
    for line in lines(text, PROXMOX, runs):
        assert f"{PATH} on all nodes" not in line
        assert "mv $f.new $f" not in line
        assert f"> {PATH}" not in line
