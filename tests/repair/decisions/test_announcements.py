"""When the second copy of an address has gone, a yes announces the other. A script gets the command."""

from __future__ import annotations

import json

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.snapshots import Snapshots
from hadoctor.facts.interfaces import Interfaces, read_interfaces
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.job_run import JobRun
from hadoctor.repair.observe.address_copies import due_announcements
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import (
    NODES,
    FakeCluster,
    FakeOperator,
    FakePlanner,
    FakeSessions,
    member,
    node_result,
    rollout,
)

ADDRESS = "10.0.0.100"
VIP = f"primitive vip ocf:heartbeat:IPaddr2 params ip={ADDRESS}\n"
COMMAND = "crm_resource --force-check -r vip arp_count_refresh=2 arp_bg=false"


def node(name, holders, *, is_joined, crm=VIP, nic="eth0"):
    own = [{"family": "inet", "local": ADDRESS, "prefixlen": 24}] if name in holders else []
    shown = json.dumps([{"ifname": nic, "addr_info": own}]).encode()
    partition = NODES if is_joined else (name,)
    keys = {f"runtime.members.{other[1]}.status": "joined" for other in partition}
    keys |= {f"nodelist.node.{index}.nodeid": str(index + 1) for index in (0, 1)}
    active = tuple(other for other in partition if other in holders)
    facts = {
        Pacemaker: from_bytes("a.crm", crm.encode(), DEFAULT_TARGETS).facts.get(Pacemaker),
        Interfaces: read_interfaces(Source("ip", shown)),
        RunningMap: RunningMap(keys),
        ClusterState: ClusterState(name, resources=(ResourceState("vip", "", "Started", active),)),
    }
    plain = member(name)
    subject = plain.subject._replace(facts=plain.facts.with_(facts))
    return plain._replace(inputs=(subject,))


def seen(holders, names=NODES, **state):
    members = tuple(node(name, holders, **state) for name in names)
    return Snapshots(members, ssh_results=list(map(node_result, names)) if names[1:] else ())


@table("before, after, site, expected", {
    "one of two copies has gone": ("n1 n2", "n1", {}, ["n1"]),
    "with the older agent": ("n1 n2", "n2", {"crm": VIP.replace("addr2", "addr")}, ["n2"]),
    "both stay": ("n1 n2", "n1 n2", {}, []),
    "both have gone": ("n1 n2", "", {}, []),
    "there was only one": ("n1", "n1", {}, []),
    "it has moved": ("n1", "n2", {}, []),
    "a clone": ("n1 n2", "n1", {"crm": f"{VIP}clone all vip\n"}, []),
    "behind a load balancer": ("n1 n2", "n1", {"nic": "lo"}, []),
})  # fmt: skip
def test_which_node_announces(before, after, site, expected):
    old, new = seen(before, is_joined=False, **site), seen(after, is_joined=True, **site)
    assert [item.node for item in due_announcements(old, new, {"vip"})] == expected


@table("was_joined, holder, is_joined, affected, expected", {
    "it gives its copy up and joins": (False, "n1", True, (), ["n1"]),
    "it gives its copy up and waits": (False, "n1", False, (), [""]),
    "a rival has joined": (False, "n2", True, ("vip",), ["n2"]),
    "the rival is still apart": (False, "n2", False, ("vip",), []),
    "an idle node has joined": (False, "n2", True, (), []),
    "a move in a whole cluster": (True, "n1", True, ("vip",), []),
})  # fmt: skip
def test_without_ssh(was_joined, holder, is_joined, affected, expected):
    old, new = seen("n2", ["n2"], is_joined=was_joined), seen(holder, ["n2"], is_joined=is_joined)
    assert [item.node for item in due_announcements(old, new, affected)] == expected


class SplitBrain(FakeCluster):
    def diagnosis(self, scope):
        is_joined = bool(self.applied)
        snapshots = seen("n1" if is_joined else "n1 n2", is_joined=is_joined)
        return super().diagnosis(scope)._replace(snapshots=snapshots)


@pytest.fixture
def sent(monkeypatch):
    commands = set()
    monkeypatch.setattr(
        FakeSessions, "execute", lambda _, names, words: commands.add((*names, " ".join(words)))
    )
    return commands


def test_the_yes_to_the_plan_covers_the_announcement(diagnose, sent):
    plan, ending = diagnose(SplitBrain([rollout()]), "--all --fix", "y\n").stdout.split("[y/N]")
    assert "ARP" in plan
    assert sent == {("n1", COMMAND)}
    assert COMMAND not in ending


def test_a_script_announces_the_address_too(diagnose, sent):
    options = "--fix-cluster --yes --allow failover"
    report = json.loads(
        diagnose(SplitBrain([rollout()]), f"{options} --format json-summary").stdout
    )
    expected = {"address": ADDRESS, "node": "n1", "command": COMMAND, "sent": True}
    assert report["announcements"] == [expected]
    assert sent


@pytest.mark.parametrize("when_saved", [SplitBrain, FakeCluster])
def test_an_approved_plan_announces_only_if_it_says_so(diagnose, sent, tmp_path, when_saved):
    path = tmp_path / "plan.json"
    diagnose(when_saved([rollout()]), f"--all --fix --dry-run --output plan={path}")
    said = diagnose(SplitBrain([rollout()]), f"--all --fix --approve {path}").stdout
    assert bool(sent) == ("ARP" in path.read_text()) == (when_saved is SplitBrain)
    assert (COMMAND in said) != bool(sent)


def test_a_failed_announcement_is_left_to_the_user(diagnose, monkeypatch):
    def refuse(*_):
        raise RefusedError("n1 cannot be reached")

    monkeypatch.setattr(FakeSessions, "execute", refuse)
    cluster = SplitBrain([rollout()])
    said = diagnose(cluster, "--all --fix", "y\n").stdout
    assert "n1 cannot be reached" in said
    assert COMMAND in said
    assert cluster.orders == ["apply a", "keep a"]


def announced(cluster):
    """Returns the announcements after the cluster's job, which a person has allowed."""
    planner = FakePlanner(cluster, Scope.CLUSTER)
    sessions = FakeSessions(cluster, planner.diagnosis.snapshots.ssh_results)
    run = JobRun(rollout(), sessions, planner, FakeOperator(), cluster.operations, [ADDRESS])
    return [(item.node, item.is_sent) for item in run.carry_out(ask=False).announcements]


@table("unlockable, is_sent", {"the holder is reached": ((), True), "it is not": (("n1",), False)})
def test_an_announcement_only_counts_as_sent_if_its_node_has_made_it(unlockable, is_sent, sent):
    assert announced(SplitBrain([rollout()], unlockable=unlockable)) == [("n1", is_sent)]
    assert sent == ({("n1", COMMAND)} if is_sent else set())


def test_a_copy_that_only_goes_when_the_cluster_settles_is_announced(sent):
    class SlowJoin(FakeCluster):
        def diagnosis(self, scope):
            is_kept = "keep a" in self.orders
            snapshots = seen("n1" if is_kept else "n1 n2", is_joined=is_kept)
            return super().diagnosis(scope)._replace(snapshots=snapshots)

    assert announced(SlowJoin([rollout()])) == [("n1", True)]


def test_clients_need_not_wait_for_the_verification(monkeypatch):
    cluster, orders = SplitBrain([rollout()]), []
    monkeypatch.setattr(FakeSessions, "execute", lambda *_: orders.append(cluster.orders[-1]))
    announced(cluster)
    assert orders == ["apply a", "keep a"]
