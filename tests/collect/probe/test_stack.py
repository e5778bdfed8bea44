"""Which processes are daemons."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.identity.daemons import stack
from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts.node.processes import Stack

from .worlds import world


@pytest.mark.parametrize(
    ("comm", "line", "daemon"),
    [
        ("pacemakerd", "/usr/sbin/pacemakerd", True),
        ("pacemakerd", "/usr/sbin/pacemakerd --version", False),
        ("pacemakerd", "pacemakerd --features", False),
        ("pacemaker-based", "/usr/lib/pacemaker/pacemaker-based", True),
        ("pacemaker-fence", "/usr/lib/pacemaker/pacemaker-fenced metadata", False),
        ("corosync", "/usr/sbin/corosync -f", True),
        ("corosync", "corosync -t -c /etc/corosync/corosync.conf", False),
        ("corosync-qdevic", "/usr/sbin/corosync-qdevice -f", True),
        ("corosync-qdevic", "/usr/sbin/corosync-qdevice-tool -s", False),
        ("sbd", "/usr/sbin/sbd -p /run/sbd.pid watch", True),
        ("sbd", "sbd: inquisitor", True),
        ("sbd", "sbd -d /dev/sda dump", False),
        # The kernel already has its name, but not its arguments yet.
        ("corosync", "", False),
    ],
)
def test_one_that_answers_a_question_is_none(comm: str, line: str, daemon: bool) -> None:
    """Other probes run at the same moment."""
    found = stack(world(processes=[ProcessInfo(comm, 7, tuple(line.split()))]))
    assert isinstance(found, Stack)
    assert [one.name for one in found.processes] == [comm] * daemon


@pytest.mark.parametrize(
    ("words", "variables", "file"),
    [
        ("corosync -f", {}, ""),
        ("corosync -c /srv/a.conf -f", {}, "/srv/a.conf"),
        ("corosync -f", {"COROSYNC_MAIN_CONFIG_FILE": "/srv/b.conf"}, ""),
        ("corosync -c", {}, ""),
    ],
)
def test_configuration_of_corosync(words: str, variables: dict[str, str], file: str) -> None:
    process = ProcessInfo("corosync", 7, tuple(words.split()), variables=variables)
    found = stack(world(processes=[process]))
    assert isinstance(found, Stack)
    assert found.processes[0].config_path == file


@pytest.mark.parametrize(("release", "file"), [("2.4.6", "/srv/b.conf"), ("3.1.7", "")])
def test_only_corosync_2_reads_the_variable(release: str, file: str) -> None:
    process = ProcessInfo(
        "corosync", 7, ("corosync",), variables={"COROSYNC_MAIN_CONFIG_FILE": "/srv/b.conf"}
    )
    version = {"corosync -v": f"Corosync Cluster Engine, version '{release}'\n"}
    assert stack(world(commands=version, processes=[process])).processes[0].config_path == file
