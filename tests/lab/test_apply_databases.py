"""`hadoctor apply` on replicated databases that Pacemaker has found running instead of starting them."""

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
from .polling import until
from .services import PAF, REDIS, options, settle
from .terminal import UNDO_ROW

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
FILE = "/root/files/cluster.crm"


def apply(cluster: Cluster, pattern: str, replacement: str) -> list[str]:
    """Exports the cluster, edits the file and applies it. Returns the arguments for the undo."""
    node = cluster.nodes[0]
    sh(node, "rm -rf /root/files")
    assert node.hadoctor("show", "files", "cluster.crm", "-o", "/root/files").code == 0
    text, count = re.subn(pattern, replacement, node.read(FILE))
    assert count == 1, text
    node.write(FILE, text)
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
