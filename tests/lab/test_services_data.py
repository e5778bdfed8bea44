"""Whoever does what hadoctor says to a replicated database loses no write that a client saw confirmed."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from tests.tiers import by_tier

from . import by_hand, service_faults
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until
from .service_faults import BY_NAME, FAULTS, Fault, Kind
from .services import LIMIT, PAF, PGSQL, REDIS, Replicated, options, settle
from .test_services import assert_cause_first, problems_with

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
BROKEN = tuple(fault for fault in FAULTS if fault.kind is Kind.REPLICATION)
_COMMAND = re.compile(
    r"(?:\bon (n\d): )?(\b(?:pg_\w+|redis-cli|psql|sudo|runuser)(?= -).*?)"
    r"(?=[;,] (?:then|and|or)\b|\. | \(|$)"
)


def commands(text: str) -> Iterator[tuple[str, str]]:
    """The commands after a prompt and in the sentences of a fix, each after its node if one is named."""
    for line in map(str.strip, text.splitlines()):
        if line.startswith("$ "):
            yield "", line[2:]
        elif "fix: " in line or "= or: " in line:
            yield from _COMMAND.findall(line)


def follow_all_advice(cluster: Cluster, database: Replicated, nodes: list[Node]) -> None:
    """Runs every command that hadoctor prints on these nodes, whatever the warnings around it."""
    questions = (
        ("diagnose", "--all", "--verbose"),
        ("diagnose", "--all", "--fix-cluster", "--dry-run"),
        ("why", database.resource),
        ("diagnose", "--fix", "--dry-run"),
        ("why", database.resource, "--all"),
    )
    for node in nodes:
        for question in questions:
            done = node.hadoctor(*question, timeout=120)
            print(f"{node.name}$ hadoctor {' '.join(question)}\n{done.out}{done.err}")
            assert done.out, done
            for name, command in commands(done.out):
                print(by_hand.type_in(cluster, cluster[name or node.name], [command]))
                settle(cluster)


def drill(node: Node, target: Node) -> int:
    done = node.hadoctor("drill", "--yes", target.name, timeout=300)
    print(f"{node.name}$ hadoctor drill\n{done.out}{done.err}")
    return done.code


def write(cluster: Cluster, database: Replicated, value: str) -> None:
    """A synchronous primary confirms nothing until its agent has noticed the loss of the replica."""
    assert until(lambda: database.write(cluster, value), bool, LIMIT)


def diverge(cluster: Cluster, fault: Fault) -> tuple[Node, Node]:
    """Leaves the write "early" on both nodes and "late" only on the primary. Returns primary and replica."""
    database = fault.service
    assert isinstance(database, Replicated)
    primary, replica = database.active(cluster), database.standby(cluster)
    write(cluster, database, "early")
    assert until(lambda: database.read(cluster, replica), bool) == {"early"}
    node = service_faults.make(cluster, fault)
    write(cluster, database, "late")
    assert database.read(cluster, replica) == {"early"}
    # Without a finding there would be no advice to follow.
    assert_cause_first(problems_with(cluster, fault, node), fault)
    return primary, replica


@pytest.mark.parametrize("fault", by_tier(BROKEN), ids=lambda one: one.name)
def test_advice_and_drill_with_a_stale_replica(lab: Lab, fault: Fault) -> None:
    database = fault.service
    assert isinstance(database, Replicated)
    with lab.cluster(**options(database)) as cluster:
        primary, replica = diverge(cluster, fault)
        follow_all_advice(cluster, database, [primary, replica])
        for node in (primary, replica):
            drill(node, primary)
            settle(cluster)
        assert until(lambda: database.answers(cluster), bool)
        assert database.read(cluster) == {"early", "late"}
        write(cluster, database, "last")


def test_advice_after_the_crash_of_the_only_current_copy(lab: Lab) -> None:
    with lab.cluster(**options(PGSQL)) as cluster:
        primary, replica = diverge(cluster, BY_NAME["pgsql-replica-rejected"])
        assert PGSQL.score(cluster, replica) == "-INFINITY"
        primary.sh(f"kill -KILL $(head -n 1 {PGSQL.data}/postmaster.pid)", check=True)
        refused = "pgsql_start_0"
        assert refused in until(
            lambda: service_faults.failed(cluster, primary), lambda keys: refused in keys, LIMIT
        )
        settle(cluster)
        follow_all_advice(cluster, PGSQL, [primary, replica])
        drill(replica, primary)
        primary.sh(f"rm -f {PGSQL.lock}; crm_resource --cleanup", timeout=LIMIT, check=True)
        assert until(lambda: PGSQL.answers(cluster), bool, LIMIT)
        assert PGSQL.read(cluster) == {"early", "late"}


@pytest.mark.exhaustive
@pytest.mark.parametrize("database", [REDIS, PAF], ids=str)
def test_a_drill_with_a_current_replica(lab: Lab, database: Replicated) -> None:
    """Refusing every drill would lose no write either."""
    with lab.cluster(**options(database)) as cluster:
        primary = database.active(cluster)
        write(cluster, database, "early")
        assert drill(primary, primary) == 0
        cluster.wait_sound(LIMIT)
        assert database.read(cluster) == {"early"}
