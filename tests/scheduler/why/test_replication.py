"""No advice overrides an agent's veto, or overwrites the only current copy. The real scheduler judges."""

import re

import pytest

from hadoctor.cli.cluster_input import read_cluster
from hadoctor.facts.node.replication import CopyState, ReplicaReport
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.why.resource import explain_resource
from hadoctor.scheduler.why.search import Search
from tests.collect.remote.standin import hadoctor
from tests.scheduler.verdict import available
from tests.scheduler.why.clusters import cib, places, typed
from tests.stacks.stack import HOST

pytestmark = pytest.mark.real

ADDRESS = "primitive vip Dummy; colocation with-db inf: vip dbs:Promoted; rsc_defaults resource-stickiness=10"
PGSQL = "pgsql params rep_mode=sync tmpdir=/srv/tmp"
LOCKED = "My data may be inconsistent. You have to remove /srv/tmp/PGSQL.lock file to force start."


@pytest.fixture(autouse=True)
def scheduler():
    available.require()


def replicated(folder, agent, attributes, *, failed=False):
    """The CIB of a database that is promoted on alice, with these attributes on bob. With `failed`, it
    can no longer start on alice."""
    path = cib(folder, f"primitive db {agent}; clone dbs db meta promotable=true; {ADDRESS}")
    data = cib_xml.with_attribute(path.read_bytes(), "alice", "master-db", "1001")
    if agent == PGSQL:
        data = cib_xml.with_attribute(data, "alice", "db-data-status", "LATEST")
    for name, value in attributes.items():
        data = cib_xml.with_attribute(data, "bob", name, value)
    with Scheduler(60) as simulator:
        data = settle(simulator, data).cib
        if failed:
            data = cib_xml.with_attribute(data, "alice", "fail-count-db#start_0", "INFINITY")
        path.write_bytes(settle(simulator, data).cib)
    return path


def remedies(path, name, replicas=()):
    cluster = read_cluster([str(path)])
    with Scheduler(60) as simulator:
        search = Search(simulator, cluster.situation(simulator)._replace(replicas=replicas))
        return explain_resource(search, name, "bob").topics[0].explanation.remedies


@pytest.mark.parametrize("name", ["db", "vip"])
@pytest.mark.parametrize(
    ("agent", "score", "asked"),
    [("pgsqlms", "-1000", False), ("ocf:site:own", "-5", False), ("redis", "1", True)],
)
def test_no_command_promotes_a_stale_replica(tmp_path, agent, score, asked, name):
    path = replicated(tmp_path, agent, {"master-db": score})
    replicas = (ReplicaReport("db", "bob", CopyState.BROKEN, "its link is down"),) * asked
    found, before = remedies(path, name, replicas), path.read_bytes()
    for remedy in found:
        path.write_bytes(before)
        for command in (command for step in remedy.steps for command in step.commands):
            typed(path, command, HOST)
        assert not places(path)["db"]["bob"], remedy
    assert not any(step.commands for remedy in found for step in remedy.steps)


def test_a_current_replica_can_be_promoted(tmp_path):
    path = replicated(tmp_path, "pgsqlms", {"master-db": "1000"})
    for command in [
        command for one in remedies(path, "db") for step in one.steps for command in step.commands
    ][:1]:
        typed(path, command, HOST)
    assert places(path)["db"]["bob"]


def test_the_only_current_copy_is_kept(tmp_path):
    behind = {"master-db": "-INFINITY", "db-data-status": "DISCONNECT"}
    path = replicated(tmp_path, PGSQL, behind, failed=True)
    assert places(path)["db"] == {"bob": False}
    out = hadoctor("diagnose", str(path)).stdout
    assert "on alice: rm -f /srv/tmp/PGSQL.lock && crm_resource --cleanup" in " ".join(out.split())
    why = hadoctor("why", "db", str(path)).stdout
    assert "the newest data is on alice" in why
    assert not re.search("(is|will be) promoted on bob", why)


def test_a_pasted_line_names_the_node_that_failed(tmp_path):
    (tmp_path / "paste.txt").write_text(
        "Mar  3 10:00:00 bob pacemaker-schedulerd[7]: warning: Unexpected result"
        f" (error: {LOCKED}) was recorded for start of db:0 on alice at Mar  3 09:59:58 2026\n"
    )
    out = " ".join(hadoctor("diagnose", str(tmp_path / "paste.txt")).stdout.split())
    assert "was the primary on alice" in out
    assert "only current copy" in out


@pytest.mark.parametrize(
    ("agent", "attributes", "change", "warning"),
    [
        (PGSQL, {"master-db": "100"}, "crm node standby alice", "/srv/tmp/PGSQL.lock removed"),
        (
            "pgsqlms",
            {"master-db": "-1000"},
            "crm configure location l dbs role=Promoted inf: bob",
            "may lose data if promoted on bob",
        ),
    ],
)
def test_plan_warns_of_a_switchover(tmp_path, agent, attributes, change, warning):
    path = replicated(tmp_path, agent, attributes)
    (tmp_path / "change.sh").write_text(f"#!/bin/sh\n{change}\n")
    out = hadoctor("plan", str(tmp_path / "change.sh"), "--against", str(path)).stdout
    assert warning in " ".join(out.split())
