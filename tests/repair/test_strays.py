"""A node is only free of a copy of a service if it was searched for one."""

from hadoctor.collect.probe.world import CommandResult, Mounts
from hadoctor.facts import Unknown
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.observe.strays import (
    OwnPartition,
    examine,
    find_strays,
    ruled_out,
    unsearched_services,
)
from tests.repair.fake_cluster import Cluster, Resource
from tests.repair.tables import table

SERVER = Resource("app", "2", "ocf:heartbeat:nginx")
UNIT = Resource("app", "2", "systemd:shop")
AGENT_WITH_UNIT = Resource("app", "2", "ocf:heartbeat:asterisk")
UNKNOWN_AGENT = Resource("app", "2")
ADDRESS = Resource("app", "2", "ocf:heartbeat:IPaddr2", parameters={"ip": "10.0.0.100"})
MOUNT = Resource(
    "app", "2", "ocf:heartbeat:Filesystem", parameters={"device": "/dev/sdb", "directory": "/srv"}
)
NO_PROCESSES = {"processes": lambda _: Unknown("/proc cannot be read")}


def unit(name, state):
    shown = f"Id={name}.service\nActiveState={state}\n"
    return {"run": lambda *_, **__: CommandResult(0, shown, "")}


def mounted(directory, device="/dev/sdb", kind="ext4"):
    return {"measure": lambda _: Mounts({directory: kind}, {directory: device})}


def host(*resources, **changes):
    """Returns the world of n1, and the cluster's configuration."""
    cluster = Cluster("12").running(*resources)
    pacemaker = resource_health(cluster.access, cluster.status).pacemaker
    return cluster.on("1", **changes).nodes["n1"], pacemaker


@table("resource, node, is_free", {
    "its process does not run": (SERVER, {}, True),
    "its process runs": (SERVER, {"also": "nginx"}, False),
    "the processes are not known": (SERVER, NO_PROCESSES, False),
    "its unit is inactive": (UNIT, unit("shop", "inactive"), True),
    "its unit is active": (UNIT, unit("shop", "active"), False),
    "systemd does not answer": (UNIT, {"hangs": "systemctl"}, False),
    "its agent would not start its unit": (AGENT_WITH_UNIT, unit("asterisk", "inactive"), False),
    "the node lacks its address": (ADDRESS, {}, True),
    "the node has its address": (ADDRESS._replace(parameters={"ip": "10.0.0.1"}), {}, False),
    "the addresses are not known": (ADDRESS, {"hangs": "ip"}, False),
    "its directory is not listed, but may be a link": (MOUNT, mounted("/mnt", "/dev/sdc"), False),
    "only its agent finds a copy": (UNKNOWN_AGENT, {}, False),
})  # fmt: skip
def test_whether_a_node_is_free_of_a_copy(resource, node, is_free):
    assert ruled_out(*host(resource, **node)) == ({"app"} if is_free else set())


def test_each_service_is_ruled_out_by_its_own_search():
    world, pacemaker = host(SERVER, ADDRESS._replace(id="vip"), **NO_PROCESSES)
    assert ruled_out(world, pacemaker) == {"vip"}


@table("resource, node, running, is_unsearched", {
    "its process was looked for": (SERVER, {}, {}, False),
    "its process was found": (SERVER, {"also": "nginx"}, {}, False),
    "the processes are not known": (SERVER, NO_PROCESSES, {}, True),
    "only its agent finds a copy": (UNKNOWN_AGENT, {}, {}, True),
    "the node's own Pacemaker runs it": (UNKNOWN_AGENT, {}, {"app": False}, False),
    "it runs another one": (UNKNOWN_AGENT, {}, {"db": False}, True),
    "a clone may run twice": (UNKNOWN_AGENT._replace(clone=True), {}, {}, False),
    "a replica must not be promoted twice": (UNKNOWN_AGENT._replace(promoted="2"), {}, {}, True),
    "the node's own Pacemaker runs that replica":
        (UNKNOWN_AGENT._replace(promoted="2"), {}, {"app:0": True}, False),
})  # fmt: skip
def test_whether_a_second_copy_would_go_unnoticed(resource, node, running, is_unsearched):
    unsearched = unsearched_services(*host(resource, **node), OwnPartition(running=running))
    assert unsearched == ({"app"} if is_unsearched else set())


@table("resource, node, expected", {
    "its own unit": (UNIT, unit("shop", "active"), "exact single"),
    "the unit of its agent's service": (AGENT_WITH_UNIT, unit("asterisk", "active"), "single"),
    "the unit of a known program":
        (UNIT._replace(agent="systemd:nginx"), unit("nginx", "active"), "exact single"),
    "a process of its program": (SERVER, {"also": "nginx"}, "single"),
    "a clone's process": (SERVER._replace(clone=True), {"also": "nginx"}, "seen"),
    "a replica's process": (SERVER._replace(promoted="2"), {"also": "nginx"}, "single"),
    "its directory": (MOUNT, mounted("/srv", "/dev/sdc"), "exact single"),
    "its device, at another directory": (MOUNT, mounted("/mnt"), "exact single hidden"),
    "a device that several nodes may mount": (MOUNT, mounted("/mnt", kind="gfs2"), ""),
    "another device": (MOUNT, mounted("/mnt", "/dev/sdc"), ""),
})  # fmt: skip
def test_what_is_known_about_a_copy_that_is_found(resource, node, expected):
    found = [
        (item.is_exact, item.must_be_single, item.is_hidden)
        for item in examine(*host(resource, **node))
        if item.runs
    ]
    traits = tuple(word in expected for word in ("exact", "single", "hidden"))
    assert found == ([traits] if expected else [])


RAN_HERE = SERVER._replace(on="1")
PROBED = OwnPartition(known=frozenset({"app"}))
RUNS_IT = PROBED._replace(running={"app": True})


@table("resource, node, own, restarts, expected", {
    "its process runs": (SERVER, {"also": "nginx"}, OwnPartition(), False, {"app": False}),
    "it ran there, but its process is gone": (RAN_HERE, {}, OwnPartition(), False, {}),
    "it ran there, and the processes are not known":
        (RAN_HERE, NO_PROCESSES, OwnPartition(), False, {"app": False}),
    "it ran on another node": (SERVER, NO_PROCESSES, OwnPartition(), False, {}),
    "a probe would miss its mount": (MOUNT, mounted("/mnt"), OwnPartition(), False, {}),
    "the node's own Pacemaker has probed it since": (RAN_HERE, NO_PROCESSES, PROBED, True, {}),
    "that will not probe it again": (SERVER, {"also": "nginx"}, PROBED, False, {}),
    "unless it restarts": (SERVER, {"also": "nginx"}, PROBED, True, {"app": False}),
    "that has promoted it": (SERVER, {"also": "nginx"}, RUNS_IT, False, {"app": True}),
    "but stops it at its restart": (SERVER, {"also": "nginx"}, RUNS_IT, True, {}),
    "except in maintenance mode":
        (SERVER, {"also": "nginx"}, RUNS_IT._replace(maintenance=True), True, {"app": True}),
})  # fmt: skip
def test_what_the_probes_will_find_on_a_node_that_joins(resource, node, own, restarts, expected):
    cluster = Cluster("12").running(resource)
    state = resource_health(cluster.access, cluster.status)
    world = cluster.on("1", **node).nodes["n1"]
    assert find_strays(world, "n1", state, own, restarts=restarts) == expected
