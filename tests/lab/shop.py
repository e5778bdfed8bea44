"""An agent of the site's own. hadoctor can neither look for a copy of its service, nor see why it fails.

Its start fails while a node has the file /run/no-start, and its probe while it has /run/no-probe.
A number in the first file is the seconds until that failure."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest

from . import executed
from .administrator import sh
from .cluster import Cluster
from .everyday import KNET
from .failed_resources import set_meta
from .lab import Lab
from .layout import everywhere
from .service_faults import clean_up
from .services import settle

WAIT = "crm_resource --wait"
_AGENT = "/usr/lib/ocf/resource.d/heartbeat/Shop"
_SCRIPT = """#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.runs
case $1 in
start) [ ! -s /run/no-start ] || sleep $(cat /run/no-start); [ ! -e /run/no-start ] && touch $state;;
stop) rm -f $state;;
monitor) [ -e $state ] && exit 0; [ -e /run/no-probe ] && exit 1; exit 7;;
meta-data) exec /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data;;
esac
"""
SHOPS = """
primitive shop Shop op monitor interval=2s
primitive site Shop op monitor interval=2s
location here shop 1000: n1
order first Mandatory: shop site
"""


@contextmanager
def configured(cluster: Cluster, text: str, outermost: str, inner: str = "") -> Iterator[None]:
    """Adds the resources of a crm text for the time of the block. It names them from the outside in."""
    one = cluster["n1"]
    for node in cluster.nodes:
        node.write(_AGENT, _SCRIPT, 0o755)
    one.run("crm", "-F", "configure", "load", "update", "-", stdin=text, check=True)
    settle(cluster)
    try:
        yield
    finally:
        everywhere(cluster, "rm -f /run/no-start /run/no-probe")
        stop = (set_meta(name, "target-role", "Stopped") for name in outermost.split())
        sh(one, *stop, WAIT, f"crm -F configure delete {outermost} {inner}", WAIT)
        everywhere(cluster, "rm -f /run/shop*.runs /run/site.runs")
        clean_up(cluster)


class WithShops:
    """Gives the tests of a class a shared cluster with the resources `SHOPS`."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Iterator[Cluster]:
        cluster = lab.shared(**KNET)
        with configured(cluster, SHOPS, "site shop"):
            yield cluster


def copies(cluster: Cluster, resource: str) -> list[str]:
    runs = f"ls /run/{resource}*.runs"
    return [node.name for node in cluster.nodes if node.sh(runs).code == 0]


def stops_during(cluster: Cluster, act: Callable[[], object]) -> list[str]:
    """Returns what Pacemaker has stopped or fenced, until it was idle again."""
    earlier = executed.logs(cluster)
    act()
    settle(cluster)
    actions = executed.actions_between(earlier, executed.logs(cluster))
    return sorted(action.subject for action in actions if action.task in ("stop", "fence"))
