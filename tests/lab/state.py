"""What works in a cluster of `layout` at one moment, according to the cluster's own tools and a client."""

from __future__ import annotations

import re
import time
import xml.etree.ElementTree as ET
from collections import Counter
from http import HTTPStatus
from typing import NamedTuple

from .client import SAMPLING, web_status
from .cluster import Cluster
from .configuration import Configuration, configuration_of
from .copies import Copies, copies_on, machines_of
from .inside import TIMED_OUT, LabError, peek
from .node import Node
from .plan import FLOATING

REST_LIMIT = 120.0
PAUSE = 2.0
TRAPS = "snmp-traps"
"""Like corosync-notifyd, this unit stops with corosync, and nothing starts it again."""
_REQUIRE_COROSYNC = (TRAPS, "corosync-qdevice")
CIB = "/var/lib/pacemaker/cib/cib.xml"
_STARTER = "hadoctor-start-again"
"""This unit starts Pacemaker once corosync sees the other nodes."""
_BEHIND = "run/replicated.behind"
_QUESTIONS = f"""
corosync-cmapctl -g totem.cluster_name || exit; echo @@
corosync-quorumtool -s; echo @@
corosync-cfgtool -s; echo @@
systemctl is-active {" ".join(_REQUIRE_COROSYNC)} {_STARTER}; echo @@
pidof pacemakerd || exit; echo @@
crmadmin --timeout 3000 --status "$(crm_node --name)" 2>&1; echo @@
crm_mon --one-shot --inactive --output-as=xml
"""


class State(NamedTuple):
    """Each set has statements about what works, so that a lost statement is something worse. Every node
    speaks only for itself and the remote nodes, and one that runs the package's sample says nothing."""

    members: frozenset[str]
    quorum: frozenset[str]
    links: frozenset[str]
    tickets: frozenset[str]
    places: frozenset[tuple[str, str]]
    """These are pairs of a resource and a node, without fence devices and connections to remote nodes. A
    primary has a second pair."""
    clones: frozenset[str]
    parents: frozenset[tuple[str, str]]
    """These are pairs of a resource and the group or clone that contains it."""
    units: frozenset[str]
    """These units require corosync."""
    intent: frozenset[str]
    """These are maintenance mode and standby."""
    fencers: frozenset[str]
    """These nodes are online in a partition with quorum."""
    waiting: frozenset[str]
    """On these nodes, Pacemaker starts when the other nodes are back."""
    configuration: Configuration
    copies: Copies
    answers: bool
    web_status: int | None
    """This is the HTTP status that a client of nginx gets, if any."""
    busy: bool

    def __str__(self) -> str:
        shown = self._asdict()
        for name in ("places", "copies"):
            shown[name] = {" on ".join(pair) for pair in shown[name]}
        del shown["clones"], shown["parents"]
        return "\n".join(
            f"  {name}: {', '.join(sorted(value)) if isinstance(value, set | frozenset) else value}"
            for name, value in shown.items()
        )


def look(cluster: Cluster) -> State:
    """Asks each node once."""
    sets: dict[str, set] = {name: set() for name in State._fields[:-5]}
    busy = [_ask(node, sets) for node in cluster.nodes if node not in cluster.left_off]
    ping = cluster.switch.run("ping", "-n", "-c", "1", "-i", "0.3", "-w", "1", FLOATING)
    cibs = {node.name: peek(node.pid, f"root{CIB}") for node in cluster.nodes}
    copies = copies_on({machine.name: machine.pid for machine in cluster.machines})
    if "maintenance mode" in sets["intent"]:
        sets["places"] = real_places(frozenset(sets["places"]), copies)
    frozen = {name: frozenset(statements) for name, statements in sets.items()}
    return State(
        **frozen,
        configuration=configuration_of(cibs, sets["fencers"]),
        copies=copies,
        answers=ping.code == 0,
        web_status=web_status(cluster),
        busy=any(busy),
    )


def real_places(recorded: Copies, copies: Copies) -> set[tuple[str, str]]:
    """Follows the services that were moved by hand. A probe that finds them would look like a move."""
    moved = {
        (resource, min(machines_of(resource, copies - recorded), default=machine))
        for resource, machine in recorded - copies
    }
    return moved | (recorded & copies)


def _ask(node: Node, sets: dict[str, set]) -> bool:
    """Adds the node's statements, and returns whether it is still busy."""
    try:
        answer = node.sh(_QUESTIONS, timeout=20)
    except LabError:
        return True
    name, quorum, links, units, _, controller, status = (answer.out.split("@@\n") + [""] * 6)[:7]
    if not quorum or name.split()[-1] == "debian":
        starting = node.sh("systemctl list-jobs --no-legend").out if node.pid else "off"
        return answer.code == TIMED_OUT or bool(starting.strip())
    members = re.findall(r"^\s+([1-9]\d*)\s+\d+\s", quorum, re.MULTILINE)
    for member in members:
        sets["members"].add(f"n{member} as a member on {node.name}")
    if re.search(r"^Quorate:\s+Yes", quorum, re.MULTILINE):
        sets["quorum"].add(f"quorum on {node.name}")
    for section in links.split("LINK ID ")[1:]:
        for peer in re.findall(r"nodeid:?\s+(\d+):\s+connected", section):
            sets["links"].add(f"link {section.split()[0]} from {node.name} to n{peer}")
    for unit, activity in zip(_REQUIRE_COROSYNC, units.split(), strict=False):
        if activity == "active":
            sets["units"].add(f"the unit {unit} on {node.name}")
    if not controller:
        if units.split()[-1:] in (["active"], ["activating"]):
            sets["waiting"].add(node.name)
        return node.name in sets["waiting"] and len(members) == node.plan.nodes
    try:
        _read_status(node.name, ET.fromstring(status), sets)
    except ET.ParseError:
        return True
    return not re.search(r"S_IDLE|S_NOT_DC", controller)


def _read_status(name: str, status: ET.Element, sets: dict[str, set]) -> None:
    number = name.removeprefix("n")
    own = status.find(f"nodes/node[@id='{number}']")
    machines = {number: name}
    if own is not None and own.get("online") == "true":
        sets["members"].add(f"Pacemaker on {name}")
        if status.find("summary/current_dc[@with_quorum='true']") is not None:
            sets["fencers"].add(name)
            for remote in status.iterfind("nodes/node[@type='remote'][@online='true']"):
                machines[remote.get("id")] = remote.get("name")
                sets["members"].add(f"Pacemaker on {remote.get('name')}")
    if status.find("summary/cluster_options[@maintenance-mode='true']") is not None:
        sets["intent"].add("maintenance mode")
    # Pacemaker also shows a node that has not yet joined as being on standby.
    for member in status.iterfind("nodes/node[@standby='true'][@pending='false']"):
        sets["intent"].add(f"standby of n{member.get('id').removeprefix('n')}")
    for ticket in status.iterfind("tickets/ticket[@status='granted']"):
        sets["tickets"].add(f"the ticket {ticket.get('id')}")
    _read_resources(machines, status, sets)


def _read_resources(machines: dict[str, str], status: ET.Element, sets: dict[str, set]) -> None:
    """`machines` has the names of the machines by the IDs of their nodes."""
    for parent in (*status.iterfind("resources//group"), *status.iterfind("resources/clone")):
        members = {resource.get("id") for resource in parent.iter("resource")}
        sets["parents"] |= {(member, parent.get("id")) for member in members}
        if parent.tag == "clone":
            sets["clones"] |= members
    for resource in status.iterfind("resources//resource[@active='true'][@failed='false']"):
        if re.search("^stonith|pacemaker:remote$", resource.get("resource_agent", "")):
            continue
        for machine in filter(None, (machines.get(node.get("id")) for node in resource)):
            sets["places"].add((resource.get("id"), machine))
            if resource.get("role") in ("Promoted", "Master"):
                sets["places"].add((primary_of(resource.get("id")), machine))


def primary_of(resource: str) -> str:
    """Returns the name that the primary of a resource has in `State.places`."""
    return f"the primary of {resource}"


def at_rest(cluster: Cluster) -> State:
    """Waits until no daemon is busy, no replica catches up, and two looks agree. If that does not happen
    in time, the state is `busy`."""
    deadline, previous = time.monotonic() + REST_LIMIT, None
    while True:
        while time.monotonic() < deadline and _catching_up(cluster):
            previous = None
            time.sleep(SAMPLING)
        state = look(cluster)
        if state == previous and not state.busy:
            return state
        if time.monotonic() > deadline:
            return state._replace(busy=True)
        previous = state
        time.sleep(PAUSE)


def _catching_up(cluster: Cluster) -> bool:
    """The agent notices the end at its next monitor, which does not run in maintenance mode."""
    ends = (peek(node.pid, f"root/{_BEHIND}").strip() for node in cluster.nodes)
    return any(end and time.time() < int(end) + 6 for end in ends)


def lost_nodes(before: State, after: State) -> list[str]:
    lost = (before.members - after.members) | (before.quorum - after.quorum)
    return [f"lost {statement}" for statement in sorted(lost)]


def lost_services(before: State, after: State) -> list[str]:
    had, has = (Counter(resource for resource, _ in state.places) for state in (before, after))
    lost = [*sorted(before.tickets - after.tickets), *sorted(had - has)]
    lost += sorted(before.units - after.units)
    if before.answers and not after.answers:
        lost.append("the floating address")
    if before.web_status == HTTPStatus.OK != after.web_status:
        lost.append(f"the web page ({after.web_status or 'no answer'})")
    return [f"lost {what}" for what in lost]


def lost_links(before: State, after: State) -> list[str]:
    return [f"lost {link}" for link in sorted(before.links - after.links)]


def worse(before: State, after: State) -> list[str]:
    """Lists what worked before and no longer does."""
    return lost_nodes(before, after) + lost_services(before, after) + lost_links(before, after)
