"""With pcs, the usual procedures work on nodes that have neither pcsd nor ssh."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from hadoctor.command import plain_lines
from hadoctor.facts.node.shell import Shell
from hadoctor.model.reload import Requires
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.activation import KEY_MODE, activate, restart_each
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import Action, Install, NewKey
from tests.repair.changes import conf_change

from .by_hand import follow_lines
from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .polling import until
from .procedures.reader import Reader, Typed

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
SITE = ClusterContext("n1", ("n2",), all_are_members=True, pacemaker=True, shell=Shell.PCS)
AGENT = """#!/bin/sh
# A replica may only be promoted once the test has created /run/current.
score() { crm_attribute --name master-db --lifetime reboot --update="$1"; }
case $1 in
meta-data) OCF_ROOT=/usr/lib/ocf /usr/lib/ocf/resource.d/pacemaker/Stateful meta-data;;
start|demote) echo 0 > /run/role;;
promote) echo 8 > /run/role;;
stop) rm -f /run/role /run/current; score -1000;;
monitor) test -e /run/role || exit 7; test -e /run/current && score 10; exit $(cat /run/role);;
esac
"""
CLONE = """<clone id="db-clone"><meta_attributes id="db-meta">
<nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="heartbeat" type="Slow"><operations>
<op id="db-primary" name="monitor" interval="3s" role="Promoted"/>
<op id="db-replica" name="monitor" interval="2s" role="Unpromoted"/>
</operations></primitive></clone>"""


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(full=True, pacemaker=True) as made:
        yield made


def typed(cluster: Cluster, site: ClusterContext, *actions: Action) -> list[Typed]:
    lines = plain_lines(script(site, *actions).steps)
    return list(follow_lines(Reader(cluster, cluster["n1"]), lines))


def followed(cluster: Cluster, site: ClusterContext, *actions: Action) -> None:
    results = typed(cluster, site, *actions)
    assert all(one.is_as_expected for one in results), results
    cluster.wait_sound(60)


def new_conf(cluster: Cluster, needs: Requires, comment: str) -> tuple[Action, ...]:
    before = cluster["n1"].read(CONF)
    return conf_change(SITE, needs, before.encode(), f"{before}# {comment}\n".encode())


@pytest.mark.parametrize("needs", [Requires.RELOAD, Requires.FULL_STOP])
def test_a_new_file(cluster: Cluster, needs: Requires) -> None:
    followed(cluster, SITE, *new_conf(cluster, needs, needs.name))
    assert cluster["n1"].read(CONF) == cluster["n2"].read(CONF)
    assert needs.name in cluster["n2"].read(CONF)


def test_nothing_changes_if_a_file_differs(cluster: Cluster) -> None:
    peer, before = cluster["n2"], cluster["n1"].read(CONF)
    actions = new_conf(cluster, Requires.FULL_STOP, "never")
    peer.write(CONF, f"{before}# a colleague's change\n")
    *_, last = typed(cluster, SITE, *actions)
    peer.write(CONF, before)
    assert (last.node, last.command.split()[0], last.is_as_expected) == ("n2", "sha256sum", False)
    assert "true" not in peer.sh("crm_attribute --name maintenance-mode --query").out
    assert cluster["n1"].read(CONF) == before


def test_a_new_key(cluster: Cluster) -> None:
    def keys() -> set[str]:
        return {node.sh(f"sha256sum {KEY}; stat -c %a {KEY}").out for node in cluster.nodes}

    before = keys()
    key = Install(SITE.nodes, KEY, NewKey("n1"), access=KEY_MODE)
    site = SITE._replace(has_ssh=False, key_file=KEY)
    actions = activate(site, dict.fromkeys(site.nodes, Requires.RELOAD), key)

    def copy_manually(line: str) -> None:
        if line.startswith("Copy "):
            data = cluster["n1"].run("base64", f"{KEY}.new", check=True).out
            cluster["n2"].sh(f"echo '{data}' | base64 -d | install -m 400 /dev/stdin {KEY}.new")

    reader = Reader(cluster, cluster["n1"], on_line=copy_manually)
    results = list(follow_lines(reader, plain_lines(script(site, *actions).steps)))
    assert all(one.is_as_expected for one in results), results
    cluster.wait_sound(60)
    assert len(keys()) == 1
    assert keys() != before


def test_a_primary_stays_until_its_replica_can_be_promoted(cluster: Cluster) -> None:
    replica, primary = cluster.nodes
    for node in cluster.nodes:
        node.write("/usr/lib/ocf/resource.d/heartbeat/Slow", AGENT, 0o755)
    primary.write("/run/current", "")
    primary.run("cibadmin", "--create", "--scope", "resources", "--xml-text", CLONE, check=True)

    def roles() -> list[str]:
        return [node.sh("cat /run/role").out.strip() for node in cluster.nodes]

    assert until(roles, ["0", "8"].__eq__) == ["0", "8"]
    site = SITE._replace(needs_running_corosync=True)
    *_, last = typed(cluster, site, *restart_each(site, ("n2",)))
    assert (last.command.split()[:2], last.is_as_expected) == (["hadoctor", "plan"], False)
    assert roles() == ["0", "8"]
    replica.write("/run/current", "")
    assert (
        until(lambda: replica.sh("crm_attribute -n master-db -l reboot -Gq").out, "10\n".__eq__)
        == "10\n"
    )
    followed(cluster, site, *restart_each(site, ("n2",)))
    assert roles()[0] == "8"
