"""The wanted state of a node is that of the peers on which the same thing works."""

from __future__ import annotations

from hadoctor.defect import WrongHosts
from hadoctor.engine import Report
from hadoctor.facts import Facts
from hadoctor.facts.interfaces import Interfaces, read_interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Answer, Names
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.time_sync import Clock, ClockOffset, Synchronization, TimeDaemon
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer, peers_of, with_differences
from hadoctor.repair.plan.planners.systemd import disable, enable, stop
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import WriteFile
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import daemon
from tests.collect.probe.test_clock import SYSTEMD
from tests.collect.probe.worlds import ADDRESSES, CONF, world

from .decisions.fakes import finding
from .decisions.fakes import repair as job
from .fake_cluster import Cluster, Resource
from .planned import commands, only, planned
from .tables import table
from .test_hosts import BY_NAME, HOSTS

CHRONY = "/etc/chrony/chrony.conf"
TRACKING = "chronyc -n -c tracking"
SYNCHRONISED = Synchronization(TRACKING, source="10.9.0.1", sources=1, reachable=1)
SILENT = Synchronization(
    TRACKING, synchronized=False, sources=1, reachable=0, servers=("10.9.0.1",)
)
GOOD = "server 10.9.0.1 iburst\n"


def peer(*facts, name="beta", files=None, **answers) -> Peer:
    return Peer(
        name, Facts({type(fact): fact for fact in facts}), lambda: world(files or {}, **answers)
    )


def difference(code, **fields):
    reported = finding(code)
    return reported._replace(finding=reported.finding._replace(**fields))


def report(*findings) -> Report:
    return Report("", DEFAULT_TARGETS, (), findings, (), (), 0, 0, ())


@table("values, expected", {
    "they agree": ("aa", ("a", ("0", "1"))),
    "it does not work on one": ("-a", ("a", ("1",))),
    "they disagree": ("ab", None),
    "one no longer answers": ("a?", None),
    "there is none": ("", None),
})  # fmt: skip
def test_the_sound_peers_must_agree(values, expected):
    def read(other):
        value = values[int(other.name)]
        if value == "?":
            raise RefusedError("lost")
        return None if value == "-" else value

    peers = HealthyPeers(tuple(peer(name=str(number)) for number in range(len(values))))
    assert peers.agreed(read) == expected


def test_a_node_of_another_cluster_is_not_a_peer():
    def node(name):
        text = f"totem {{\n version: 2\n cluster_name: {name}\n}}\n"
        return Facts({Corosync: parse_conf(text.encode(), DEFAULT_TARGETS)})

    nodes = {"a": node("shop"), "b": node("shop"), "c": node("debian")}
    assert [other.name for other in peers_of("a", nodes, world, report()).peers] == ["b"]


def test_a_difference_is_verified_by_the_comparison():
    own, compared = finding("SEC003"), finding("CLU010")
    of_cluster = report(compared, finding("CLU001"))
    assert with_differences(report(own), of_cluster).findings == (own, compared)


def chrony(state) -> Clock:
    return Clock((TimeDaemon("chrony", "chrony", True, True),), state=state)


def time_plan(own, theirs=GOOD, state=SILENT, their_state=SYNCHRONISED, ahead=0.0):
    other = peer(chrony(their_state), ClockOffset(0.0, 0.01), files={CHRONY: theirs})
    peers = HealthyPeers((other,), own_clock=ClockOffset(ahead, 0.01))
    return planned(world({CHRONY: own}), chrony(state), addresses=ADDRESSES, conf=CONF, peers=peers)


def written(repair):
    return [step.after.decode() for step in repair.steps if isinstance(step, WriteFile)]


def test_a_dead_source_is_replaced_without_a_jump():
    repair = only(time_plan("pool old.example\nmakestep 1 3"))
    tag = "# hadoctor:"
    assert written(repair) == [
        f"{tag} pool old.example\nmakestep 1 3\n{tag} the sources of the other nodes\n{GOOD}"
    ]
    assert repair.is_proposed
    assert [command[1] for command in commands(repair)[-3:]] == ["restart", "makestep", "waitsync"]
    undone = [step.undo[1] for step in repair.steps[:2]]
    assert undone[::-1] == ["restart", "makestep"]


AHEAD = SYNCHRONISED._replace(offset=30.0)
REFERENCE_CLOCK = SYNCHRONISED._replace(servers=("PHC0",))
OWN_CLOCK = SYNCHRONISED._replace(sources=0, reachable=0)


@table("arguments, expected", {
    "no source": ({"own": ""}, "10.9.0.1"),
    "the same sources": ({"own": GOOD}, None),
    "the daemon has not read them":
        ({"own": GOOD, "state": SILENT._replace(servers=("10.9.0.7",))}, "10.9.0.1"),
    "the peer has none either": ({"own": "", "their_state": SILENT}, None),
    "the peer has only a reference clock":
        ({"own": "", "theirs": "refclock PHC /dev/ptp0\n", "their_state": REFERENCE_CLOCK}, None),
    "the peer needs a key": ({"own": "", "theirs": "server 10.9.0.1 key 7\n"}, None),
    "the peer asks this node": ({"own": "", "theirs": "server 10.0.0.1\n"}, None),
    "the peer is the server": ({"own": "", "theirs": "local\nallow\n", "their_state": OWN_CLOCK}, "beta"),
    "the peer serves nobody": ({"own": "", "theirs": "local\n", "their_state": OWN_CLOCK}, None),
    "the source is wrong": ({"own": "server a\n", "state": AHEAD}, "10.9.0.1"),
    "the clock is wrong": ({"own": "server a\n", "state": AHEAD, "ahead": 30.0}, None),
    "the start would not step": ({"own": "initstepslew 1 a\n"}, "10.9.0.1"),
    "the start would step": ({"own": "initstepslew 1 a\n", "ahead": 30.0}, None),
})  # fmt: skip
def test_which_time_sources(arguments, expected):
    titles = [repair.title for repair in time_plan(**arguments).repairs]
    assert titles == ([f"use the time sources of beta: {expected}"] if expected else [])


def test_offline_sources_are_not_replaced():
    repair = only(time_plan("server a\n", state=SILENT._replace(offline=True)))
    assert (("chronyc", "online") in commands(repair), written(repair)) == (True, [])


@table("cured, expected", {"a time source": ("TIM007", True), "another repair": ("TIM004", False)})
def test_a_wrong_clock_is_only_revealed_by_a_source(cured, expected):
    assert job("a", code=cured).reveals(finding("TIM008")) is expected


def names(**addresses) -> Names:
    return Names(tuple(Answer(name, (text,) if text else ()) for name, text in addresses.items()))


def with_addresses(*addresses) -> Interfaces:
    infos = ", ".join(f'{{"local": "{text}", "prefixlen": 24}}' for text in addresses)
    return read_interfaces(Source("ip", f'[{{"ifname": "eth1", "addr_info": [{infos}]}}]'.encode()))


@table("own, theirs, held, expected", {
    "a wrong entry": ("10.0.0.9", "10.0.0.2", ["10.0.0.2"], "10.0.0.2"),
    "a missing entry": ("", "10.0.0.2", ["10.0.0.2"], "10.0.0.2"),
    "the peer is the wrong one": ("10.0.0.2", "10.0.0.9", ["10.0.0.2"], None),
    "the node has both": ("10.0.0.9", "10.0.0.2", ["10.0.0.2", "10.0.0.9"], None),
})  # fmt: skip
def test_the_address_of_a_name(own, theirs, held, expected):
    text = "10.0.0.1 alpha\n" + (f"{own} beta\n" if own else "")
    other = peer(names(alpha="10.0.0.1", beta=theirs), with_addresses(*held))
    differences = (difference("CLU010", data=WrongHosts(("beta",))),) if own else ()
    found = planned(
        world({HOSTS: text}),
        Identity("alpha"),
        names(alpha="10.0.0.1", beta=own),
        conf=BY_NAME,
        hosts=text.encode(),
        addresses=ADDRESSES,
        peers=HealthyPeers((other,), differences),
    )
    lines = [line for repair in found.repairs for line in written(repair)[0].splitlines()]
    addresses = [line.split()[0] for line in lines if "beta" in line and line[0] != "#"]
    assert addresses == ([expected] if expected else [])
    assert all(repair.is_proposed for repair in found.repairs)


@table("current, stored, theirs, expected", {
    "it was changed until the reboot": ("other", "alpha.example", "beta", ["alpha.example"]),
    "it is a default": ("localhost", "localhost", "beta", ["alpha", "alpha\n"]),
    "it is that of the peer": ("beta", "beta", "beta", ["alpha", "alpha\n"]),
    "the file speaks against it": ("beta", "alpha", "other", ["alpha"]),
    "the nodelist may be wrong": ("beta", "beta", "alpha", []),
})  # fmt: skip
def test_the_hostname(current, stored, theirs, expected):
    found = planned(
        world({"/etc/hostname": f"{stored}\n"}),
        Identity(current, stored),
        Names(()),
        conf=CONF,
        addresses=ADDRESSES,
        peers=HealthyPeers((peer(Identity(theirs)),)),
    )
    assert all(repair.is_proposed for repair in found.repairs)
    assert [
        text for repair in found.repairs for text in (commands(repair)[0][-1], *written(repair))
    ] == expected


def corosync(state) -> Services:
    return Services((Service("corosync", state == "enabled", state, "active"),))


@table("own, theirs, expected", {
    "only the peer starts it": ("disabled", "enabled", [(enable("corosync"),)]),
    "only this node starts it": ("enabled", "disabled", []),
    "it is masked": ("masked", "enabled", []),
})  # fmt: skip
def test_the_start_at_boot(own, theirs, expected):
    differs = difference("CLU020", about=(daemon("corosync"),))
    peers = HealthyPeers((peer(corosync(theirs)),), (differs,))
    assert [item.steps for item in planned(world(), corosync(own), peers=peers).repairs] == expected


SHOP = Resource("shop", "2", "systemd:shop")


@table("resource, state, expected", {
    "it runs twice": (SHOP, "active", [(disable("shop"), stop("shop"))]),
    "it does not run here": (SHOP, "inactive", []),
    "the cluster does not run it": (SHOP._replace(on=""), "active", []),
    "it is a clone": (SHOP._replace(clone=True), "active", []),
})  # fmt: skip
def test_a_service_outside_the_cluster(resource, state, expected):
    cluster = Cluster("23", down="1").running(resource)
    health = resource_health(cluster.access, cluster.status)
    other = Peer("n2", Facts({ClusterState: health.cluster, Pacemaker: health.pacemaker}), world)
    show = "systemctl show --no-pager --property=LoadState,UnitFileState,ActiveState,Result,Id shop.service"
    unit = f"LoadState=loaded\nUnitFileState=enabled\nActiveState={state}\nId=shop.service\n"
    found = planned(world({}, {show: unit}, stats=SYSTEMD), Stack(), peers=HealthyPeers((other,)))
    assert [repair.steps for repair in found.repairs] == expected
