"""Made-up clusters of two nodes, of which only n1 can be asked."""

from __future__ import annotations

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.work.actions import CONF, Rollout
from hadoctor.repair.work.step import Disruption
from tests.repair.fake_cluster import APP, ENCRYPTED, OTHER_KEY, TWO_NODE, Cluster, conf

SOUND, WITHOUT_TWO_NODE = conf(2, TWO_NODE), conf(2)
OTHER_TRANSPORT = conf(2, TWO_NODE, totem="transport: udpu")
OTHER_TOKEN = conf(2, TWO_NODE, totem=f"{ENCRYPTED}, token: 5000")


def share(*actions) -> Rollout:
    return Rollout(("n1",), actions, Disruption.FAILOVER, ("n2",))


def members(quorum=TWO_NODE) -> Cluster:
    return Cluster("12", quorum=quorum).running(APP)


def serving_alone() -> Cluster:
    return Cluster("1", down="2", quorum=TWO_NODE).running(APP)


def without_quorum(*, n2_is_lost: bool) -> Cluster:
    return Cluster("1", down="2").on("2", flags="unclean" if n2_is_lost else "")


def stopped(quorum=TWO_NODE, *, n2_runs=True) -> Cluster:
    return Cluster("2", down="1", quorum=quorum).on("2", **({} if n2_runs else {"daemons": ""}))


def with_file(cluster: Cluster, text: bytes) -> Cluster:
    return cluster.on("1", files={CONF: text})


def with_new_key(cluster: Cluster) -> Cluster:
    return cluster.on("1", files={AUTHKEY: OTHER_KEY})
