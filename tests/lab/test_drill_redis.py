"""A drill must not promote a Redis replica whose link is down, which the CIB does not show."""

from __future__ import annotations

import shutil
from collections.abc import Iterator

import pytest

from tests import required

from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
PASSWORD = "current-password"
CONF = f"dir /var/lib/redis\nrequirepass {PASSWORD}\nmasterauth {PASSWORD}\nrepl-diskless-sync-delay 0\n"
CLONE = """<clone id="cache-clone"><meta_attributes id="cache-meta">
<nvpair id="cache-promotable" name="promotable" value="true"/>
<nvpair id="cache-notify" name="notify" value="true"/></meta_attributes>
<primitive id="cache" class="ocf" provider="heartbeat" type="redis"><operations>
<op id="cache-primary" name="monitor" interval="20s" timeout="60s" role="Promoted"/>
<op id="cache-replica" name="monitor" interval="60s" timeout="60s" role="Unpromoted"/>
<op id="cache-start" name="start" interval="0s" timeout="120s"/>
<op id="cache-stop" name="stop" interval="0s" timeout="120s"/>
<op id="cache-promote" name="promote" interval="0s" timeout="120s"/>
<op id="cache-demote" name="demote" interval="0s" timeout="120s"/>
</operations></primitive></clone>"""


def redis(node: Node, command: str) -> str:
    return node.sh(f"REDISCLI_AUTH={PASSWORD} redis-cli -s /run/redis/redis.sock {command}").out


@pytest.fixture(scope="module")
def nodes(lab: Lab) -> Iterator[dict[str, Node]]:
    """The primary has a key that its replica lacks."""
    required.require(None if shutil.which("redis-server") else "needs redis-server")
    with lab.cluster(links=2, pacemaker=True) as cluster:
        if cluster.nodes[0].sh("command -v redis-server").code:
            pytest.skip("this stack has no redis-server")
        for node in cluster.nodes:
            node.write("/etc/redis/redis.conf", CONF)
        first = cluster.nodes[0]
        first.run("cibadmin", "--create", "--scope", "resources", "--xml-text", CLONE, check=True)
        (replica,) = until(
            lambda: [node for node in cluster.nodes if "link_status:up" in redis(node, "info")],
            bool,
            60,
        )
        (primary,) = (node for node in cluster.nodes if node is not replica)
        first.run("crm_resource", "--wait", timeout=60, check=True)
        redis(replica, "config set masterauth old-password")
        redis(replica, "client kill type master")
        assert redis(primary, "set order 4711").strip() == "OK"
        assert "master_link_status:down" in redis(replica, "info")
        yield {"primary": primary, "replica": replica}


@pytest.mark.parametrize("here", ["primary", "replica"])
def test_a_replica_with_an_old_masterauth_is_not_promoted(
    nodes: dict[str, Node], here: str
) -> None:
    primary = nodes["primary"]
    done = nodes[here].hadoctor("drill", "--yes", primary.name, timeout=180)
    assert redis(primary, "get order").strip() == "4711", done
    assert "role:master" in redis(primary, "info"), done
    assert done.code in (1, 3), done
    assert "cache" in done.out + done.err, done
