"""With --on, a node runs and measures the drill, and the report's commands work on the workstation."""

import shlex
import time
from types import SimpleNamespace

import pytest

from hadoctor.collect.remote.errors import RemoteCallError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import sh
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.drill import drill_start
from hadoctor.repair.drill.drill_start import DrillRequest, drill_route
from hadoctor.repair.drill.remote_poller import RemotePoller
from hadoctor.repair.permit.operator import UsageError
from tests.repair.decisions.fakes import node_result
from tests.repair.decisions.test_drill import Scene
from tests.repair.tables import table

REACHED = [
    node_result(name)._replace(route=SshRoute(f"admin@{name}")) for name in ("n1", "n2", "n3")
]


@table("node, keep_standby, runner", {
    "the named node": ("n1", False, "n1"),
    "the node with the address": (None, False, "n3"),
    "planned work is for the node of --on": (None, True, "n2"),
    "a node that was not reached": ("n4", False, "n2"),
})  # fmt: skip
def test_which_node_runs_it(node, keep_standby, runner, monkeypatch):
    monkeypatch.setattr(drill_start, "_address_holder", lambda _: "n3")
    request = DrillRequest(node, 60, keep_standby=keep_standby, on=("admin@n2",))
    assert drill_route(Snapshots((), ssh_results=REACHED), request).host == runner


def test_it_does_not_guess_which_node_to_empty():
    request = DrillRequest(None, 60, keep_standby=True, on=("admin@n1", "admin@n2"))
    with pytest.raises(UsageError, match="specify the node"):
        drill_route(Snapshots((), ssh_results=REACHED), request)


def test_it_does_not_log_in_through_the_address_that_it_moves():
    pacemaker = Scene().member("n1").facts.get(Pacemaker)
    world = SimpleNamespace(resolve={"web": ("10.0.0.100",), "n1": ("10.0.0.1",)}.get)
    drill_start._check_destinations(world, pacemaker, DrillRequest(None, 60, on=("admin@n1",)))
    with pytest.raises(UsageError, match="virtual IP"):
        drill_start._check_destinations(world, pacemaker, DrillRequest(None, 60, on=("admin@web",)))


@table("route, ssh, prefix", {
    "root": (SshRoute("root@n1"), "ssh root@n1", []),
    "sudo": (SshRoute("admin@n1"), "ssh admin@n1", ["sudo"]),
    "a password": (SshRoute("admin@n1", password="secret"), "ssh -t admin@n1", ["sudo"]),
})  # fmt: skip
def test_a_typed_command_survives_both_shells(route, ssh, prefix):
    *login, remote = shlex.split(route.typed(sh("crm_resource -r {}", "a; b")))
    assert login == ssh.split()
    assert shlex.split(remote) == [*prefix, "crm_resource", "-r", "a; b"]


def test_the_clock_of_the_node_does_not_matter(monkeypatch):
    def ask(_call, _address, _port, _requests, known):
        replies = [9000.0, 9001.0, 9004.0, 9005.0]
        return {"now": 9005.0, "why": "", "request_times": [], "reply_times": replies[known:]}

    monkeypatch.setattr(time, "monotonic", lambda: 105.0)
    silence = RemotePoller(SimpleNamespace(ask=ask), "10.0.0.100", 0).silence(100.5, 105.0)
    assert (silence.longest, silence.ended) == (3.0, True)


def test_a_lost_measurement_is_no_outage():
    def ask(*_):
        raise RemoteCallError("it has ended")

    poller = RemotePoller(SimpleNamespace(ask=ask), "10.0.0.100", 0)
    assert poller.silence(0, 1) is None
    assert "it has ended" in poller.why
