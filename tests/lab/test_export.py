"""`hadoctor show files` on a real cluster, from a node and from a workstation."""

from __future__ import annotations

import pytest

from .fixtures import lab
from .lab import Lab
from .node import Node

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
PASSWORD = "Tz4kq9Lw"
COMMIT = (
    "git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm Export"
)


def export(computer: Node, *arguments: str, code: int = 0) -> str:
    done = computer.hadoctor("show", "files", *arguments)
    print(done.out, done.err)
    assert done.code == code
    return computer.sh(f"cat {arguments[-1]}/*").out


def test_export_and_adopt_a_change(lab: Lab) -> None:
    with lab.cluster(pacemaker=True, ssh=True, desk=True) as cluster:
        n1, n2 = cluster.nodes
        on = "--on", n1.address()
        resource = f"spare ocf:pacemaker:Dummy params passwd={PASSWORD}"
        n1.sh(
            f"crm configure primitive {resource} && crm resource start spare",
            timeout=60,
            check=True,
        )
        for name in ("cluster.crm", "cluster.xml"):
            directory = f"/root/{name[-3:]}"
            text = export(n1, name, "-o", directory)
            assert (PASSWORD in text, "******" in text, "Started" in text) == (False, True, False)
            assert export(n2, name, "--all", "-o", directory) == text
            assert export(cluster.desk, name, *on, "-o", directory) == text
            for computer, where in ((n1, ("--all",)), (cluster.desk, on)):
                drift = computer.hadoctor("plan", directory, *where, "--fail-on", "change")
                assert drift.code == 0, drift.out + drift.err

        n1.sh("crm_standby --node n2 --update on && crm_attribute -n batch-limit -v 7", check=True)
        assert "batch-limit" not in export(cluster.desk, *on, "-o", "/root/xml", code=2)
        cluster.desk.sh(f"cd /root/xml && {COMMIT}", check=True)
        export(cluster.desk, *on, "-o", "/root/xml")
        assert cluster.desk.sh("git -C /root/xml diff --numstat").out == "1\t0\tcluster.xml\n"

        n2.sh("sed -i 's/^totem {/&\\n max_messages: 9/' /etc/corosync/corosync.conf", check=True)
        assert export(n1, "--all", "-o", "/root/new", code=3) == ""
