"""`hadoctor apply` and its undo on real databases, in states that Pacemaker or a colleague has left."""

from __future__ import annotations

import re
import shlex
from functools import partial

import pytest

from .administrator import in_person, sh
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .node import Node
from .obedient import next_command
from .polling import until
from .services import MARIADB, PAF, REDIS, options, settle
from .silent_failures import configured
from .terminal import UNDO_ROW

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
FILE = "/root/files/cluster.crm"
REST = r"(?:.*\\\n)*.*\n"
"""The rest of a statement, with its continuation lines."""


def edit(node: Node, pattern: str, replacement: str, times: int = 1) -> None:
    """Exports the cluster, and edits the file."""
    sh(node, "rm -rf /root/files")
    assert node.hadoctor("show", "files", "cluster.crm", "-o", "/root/files").code == 0
    text, count = re.subn(pattern, replacement, node.read(FILE))
    assert count == times, text
    node.write(FILE, text)


def apply(cluster: Cluster, pattern: str, replacement: str, times: int = 1) -> list[str]:
    """Applies an edit, and returns the arguments for the undo."""
    node = cluster.nodes[0]
    edit(node, pattern, replacement, times)
    session = in_person(node, "apply", FILE, "--all")
    assert session.code == 0
    return shlex.split(UNDO_ROW.findall("\n".join(session.lines))[0])


def refresh(cluster: Cluster) -> None:
    sh(cluster.nodes[0], "crm_resource --refresh", "sleep 2")
    settle(cluster)


def addresses(cluster: Cluster) -> list[str]:
    shown = "".join(node.run("ip", "-brief", "address").out for node in cluster.nodes)
    return re.findall(r"10\.10\.0\.1\d\d", shown)


def test_new_parameters_leave_nothing_behind(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        (old,) = addresses(cluster)
        assert REDIS.write(cluster, "before")
        refresh(cluster)
        undo = apply(cluster, re.escape(old), "10.10.0.155")
        assert addresses(cluster) == ["10.10.0.155"]
        refresh(cluster)
        assert in_person(cluster.nodes[0], *undo).code == 0
        assert addresses(cluster) == [old]

        apply(cluster, "primitive redis redis", r"\g<0> params config=/etc/redis/redis.conf")
        assert until(partial(REDIS.answers, cluster), bool, LIMIT)
        assert "before" in REDIS.read(cluster)


def test_a_replica_that_is_meant_to_stop_is_not_waited_for(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(PAF) | {"links": 1, "nodes": 3}) as cluster:
        assert PAF.write(cluster, "before")
        apply(cluster, "promotable=true", r"\g<0> clone-max=2")
        assert "before" in PAF.read(cluster)


def test_an_undo_never_mounts_the_disk_that_a_colleague_uses_by_now(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(MARIADB) | {"links": 1}) as cluster:
        node = cluster["n1"]
        device = node.sh("crm_resource -r mariadb-fs -g device", check=True).out.strip()

        def mounts() -> list[bool]:
            return [" /srv/db " in each.read("/proc/mounts") for each in cluster.nodes]

        # Pacemaker does not stop what an unmanaged member of a group needs.
        sh(node, "crm_resource -r mariadb --meta -p is-managed -v false")
        edit(node, rf"(?m)^primitive mariadb-fs {REST}| mariadb-fs(?= mariadb)", "", times=2)
        refused = in_person(node, "apply", FILE, "--all")
        assert (refused.code, refused.accepted) == (3, "")
        sh(node, "crm_resource -r mariadb --meta -d is-managed")

        sh(node, "crm configure location mariadb-here mariadb-group 200: n1")
        settle(cluster)
        undo = apply(cluster, rf"(?m)^\w+ mariadb\S* {REST}", "", times=5)
        assert mounts() == [False, False]
        disk = f"primitive other Filesystem params device={device} directory=/srv/db fstype=ext4"
        sh(node, configured(disk, "location elsewhere other -inf: n1"))
        assert until(mounts, [False, True].__eq__) == [False, True]
        settle(cluster)
        assert in_person(node, *undo).code == 5
        assert mounts() == [False, True]


def test_an_undo_says_that_a_failed_start_keeps_the_database_down(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(MARIADB) | {"links": 1}) as cluster:
        node = cluster["n1"]
        assert MARIADB.write(cluster, "before")
        edit(node, 'directory="/srv/db"', 'directory="/srv/data"')
        applied = in_person(node, "apply", FILE, "--all")
        assert applied.code == 5
        undone = in_person(node, *shlex.split(UNDO_ROW.findall("\n".join(applied.lines))[0]))
        assert not MARIADB.answers(cluster)
        step = next_command(undone.rows, node.name)
        assert step == (node.name, "hadoctor diagnose --all --fix")
        in_person(node, *step.line.split()[1:])
        assert until(partial(MARIADB.answers, cluster), bool, LIMIT)
        assert "before" in MARIADB.read(cluster)
