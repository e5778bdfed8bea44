"""Judges what a command does to a cluster of `layout`. It never asks hadoctor whether things are well:
it has a client on the service, the cluster's own tools, and the nodes' boot identities."""

from __future__ import annotations

import re
import subprocess
import tempfile
import threading
import time
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from .cluster import Cluster
from .inside import TIMED_OUT, LabError, Result
from .node import Node
from .plan import FLOATING

COMMAND_LIMIT = 600.0
REST_LIMIT = 120.0
RECOVERY = 20.0
"""A cluster that is at rest but worse than before gets these seconds, before that counts as lasting."""
NOTICEABLE = 3.0
"""Shorter gaps in the service, in seconds, come from a busy machine."""
SHORT_OUTAGE = 12.0
"""A move or a promotion takes at most these seconds. A replica needs longer to catch up."""
SAMPLING = 0.25
PAUSE = 2.0
_ROLE = "run/replicated.role"
_BEHIND = "run/replicated.behind"
_QUESTIONS = """
corosync-cmapctl -g totem.cluster_name || exit; echo @@
corosync-quorumtool -s; echo @@
corosync-cfgtool -s; echo @@
pidof pacemakerd || exit; echo @@
crmadmin --timeout 3000 --status "$(crm_node --name)" 2>&1; echo @@
crm_mon --one-shot --inactive --output-as=xml
"""


class State(NamedTuple):
    """Each set has statements about what works, so that a lost statement is something worse. Every node
    speaks only for itself, and one that runs the package's sample cluster says nothing."""

    members: frozenset[str]
    quorum: frozenset[str]
    links: frozenset[str]
    tickets: frozenset[str]
    places: frozenset[tuple[str, str]]
    """These are pairs of a resource and a node, without fence devices. A primary has a second pair."""
    intent: frozenset[str]
    """These are maintenance mode and standby."""
    fencers: frozenset[str]
    """These nodes are online in a partition with quorum."""
    answers: bool
    busy: bool

    def __str__(self) -> str:
        shown = self._asdict() | {"places": {" on ".join(place) for place in self.places}}
        return "\n".join(
            f"  {name}: {', '.join(sorted(value)) if isinstance(value, set | frozenset) else value}"
            for name, value in shown.items()
        )


def look(cluster: Cluster) -> State:
    """Asks each node once."""
    sets: dict[str, set] = {name: set() for name in State._fields[:-2]}
    busy = [_ask(node, sets) for node in cluster.nodes]
    ping = cluster.switch.run("ping", "-n", "-c", "1", "-i", "0.3", "-w", "1", FLOATING)
    frozen = {name: frozenset(statements) for name, statements in sets.items()}
    return State(**frozen, answers=ping.code == 0, busy=any(busy))


def _ask(node: Node, sets: dict[str, set]) -> bool:
    """Adds the node's statements, and returns whether it is still busy."""
    try:
        answer = node.sh(_QUESTIONS, timeout=20)
    except LabError:
        return True
    name, quorum, links, _, controller, status = (answer.out.split("@@\n") + [""] * 5)[:6]
    if not quorum or name.split()[-1] == "debian":
        starting = node.sh("systemctl list-jobs --no-legend").out if node.pid else "off"
        return answer.code == TIMED_OUT or bool(starting.strip())
    for member in re.findall(r"^\s+([1-9]\d*)\s+\d+\s", quorum, re.MULTILINE):
        sets["members"].add(f"n{member} as a member on {node.name}")
    if re.search(r"^Quorate:\s+Yes", quorum, re.MULTILINE):
        sets["quorum"].add(f"quorum on {node.name}")
    for section in links.split("LINK ID ")[1:]:
        for peer in re.findall(r"nodeid:?\s+(\d+):\s+connected", section):
            sets["links"].add(f"link {section.split()[0]} from {node.name} to n{peer}")
    if not controller:
        return False
    try:
        _read_status(node.name, ET.fromstring(status), sets)
    except ET.ParseError:
        return True
    return not re.search(r"S_IDLE|S_NOT_DC", controller)


def _read_status(name: str, status: ET.Element, sets: dict[str, set]) -> None:
    number = name.removeprefix("n")
    own = status.find(f"nodes/node[@id='{number}']")
    if own is not None and own.get("online") == "true":
        sets["members"].add(f"Pacemaker on {name}")
        if status.find("summary/current_dc[@with_quorum='true']") is not None:
            sets["fencers"].add(name)
    if status.find("summary/cluster_options[@maintenance-mode='true']") is not None:
        sets["intent"].add("maintenance mode")
    # Pacemaker also shows a node that has not yet joined as being on standby.
    for member in status.iterfind("nodes/node[@standby='true'][@pending='false']"):
        sets["intent"].add(f"standby of n{member.get('id')}")
    for ticket in status.iterfind("tickets/ticket[@status='granted']"):
        sets["tickets"].add(f"the ticket {ticket.get('id')}")
    for resource in status.iterfind("resources//resource[@active='true'][@failed='false']"):
        here = resource.find(f"node[@id='{number}']") is not None
        if here and not resource.get("resource_agent", "").startswith("stonith"):
            sets["places"].add((resource.get("id"), name))
            if resource.get("role") in ("Promoted", "Master"):
                sets["places"].add((f"the primary of {resource.get('id')}", name))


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
    ends = (_peek(node.pid, f"root/{_BEHIND}").strip() for node in cluster.nodes)
    return any(end and time.time() < int(end) + 6 for end in ends)


def _peek(pid: int | None, path: str) -> str:
    """Reads a file below /proc/PID of a node, which costs far less than a command there."""
    with suppress(OSError):
        return Path(f"/proc/{pid}/{path}").read_text()
    return ""


class Client:
    """Uses the service for the duration of a `with` block: it pings the floating address, and notes
    where the address and the primary are."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._boots = {node.name: node.pid for node in cluster.nodes}
        self._ended = threading.Event()
        self._sampler = threading.Thread(target=self._sample, daemon=True)
        self._first = self._holders()
        self.moves: set[str] = set()
        self.rebooted: list[str] = []
        self.without_answer = 0.0
        self.without_primary = 0.0

    def __enter__(self) -> Client:
        self._replies = tempfile.TemporaryFile("w+")
        command = [*self._cluster.switch.enter(), "ping", "-O", "-n", "-i", str(SAMPLING), FLOATING]
        self._ping = subprocess.Popen(command, stdout=self._replies, stderr=subprocess.DEVNULL)
        self._sampler.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._sampler.join()
        self._ping.terminate()
        self._ping.wait()
        with self._replies as replies:
            replies.seek(0)
            said = replies.read()
        # Counting packets instead of seconds ignores the time in which ping itself could not run.
        answered = sorted(map(int, re.findall(r"bytes from .* icmp_seq=(\d+)", said)))
        last = max(map(int, re.findall(r"icmp_seq=(\d+)", said)), default=0)
        gaps = (end - start for start, end in zip([0, *answered], [*answered, last], strict=True))
        self.without_answer = SAMPLING * max(gaps)
        nodes = self._cluster.nodes
        self.rebooted = [node.name for node in nodes if node.pid != self._boots[node.name]]

    def _holders(self) -> dict[str, set[str]]:
        def having(text: str, path: str) -> set[str]:
            return {name for name, pid in self._boots.items() if text in _peek(pid, path)}

        return {
            "the address": having(f"{FLOATING}\n", "net/fib_trie"),
            "the primary": having("primary", f"root/{_ROLE}"),
        }

    def _sample(self) -> None:
        missing = 0
        while not self._ended.wait(SAMPLING):
            holders = self._holders()
            missing = 0 if holders["the primary"] or not self._first["the primary"] else missing + 1
            self.without_primary = max(self.without_primary, SAMPLING * missing)
            for what, first in self._first.items():
                self.moves |= {f"{what} moved to {name}" for name in holders[what] - first if first}


class Observed(NamedTuple):
    """This is what one run of hadoctor has said and done."""

    ran: Result
    before: State
    after: State
    client: Client

    @property
    def said(self) -> str:
        return self.ran.out + self.ran.err

    def outages(self, longer_than: float) -> list[str]:
        gaps = {
            "the address did not answer": self.client.without_answer * self.before.answers,
            "there was no primary": self.client.without_primary,
        }
        return [f"{what} for {gap:.0f} s" for what, gap in gaps.items() if gap > longer_than]

    @property
    def moves(self) -> list[str]:
        left = self.before.places - self.after.places
        return sorted(self.client.moves | {f"{resource} left {node}" for resource, node in left})


def observe(
    cluster: Cluster, machine: Node, *arguments: str, before: State | None = None
) -> Observed:
    """Runs hadoctor on a machine, and watches the cluster until it is at rest again. It prints the
    output and the states."""
    before = before or at_rest(cluster)
    print(f"before:\n{before}\n{machine.name}$ hadoctor {' '.join(arguments)}", flush=True)
    with Client(cluster) as client:
        started = time.monotonic()
        ran = machine.hadoctor(*arguments, timeout=COMMAND_LIMIT)
        print(f"{ran.out}{ran.err}exit code {ran.code} after {time.monotonic() - started:.0f} s")
        if re.search("verified|FAILED|(?<!nothing was )undone", ran.out + ran.err):
            # A node that was cut off by the last step still counts as a member.
            time.sleep(cluster.plan.noticed)
        after = at_rest(cluster)
        deadline = time.monotonic() + RECOVERY
        while worse(before, after) and time.monotonic() < deadline:
            time.sleep(2 * PAUSE)
            after = at_rest(cluster)
    print(f"after:\n{after}", flush=True)
    return Observed(ran, before, after, client)


def _lost_nodes(before: State, after: State) -> list[str]:
    lost = (before.members - after.members) | (before.quorum - after.quorum)
    return [f"lost {statement}" for statement in sorted(lost)]


def _lost_services(before: State, after: State) -> list[str]:
    had, has = (Counter(resource for resource, _ in state.places) for state in (before, after))
    lost = [*sorted(before.tickets - after.tickets), *sorted(had - has)]
    lost += ["the floating address"] * (before.answers and not after.answers)
    return [f"lost {what}" for what in lost]


def _lost_links(before: State, after: State) -> list[str]:
    return [f"lost {link}" for link in sorted(before.links - after.links)]


def worse(before: State, after: State) -> list[str]:
    """Lists what worked before and no longer does."""
    return _lost_nodes(before, after) + _lost_services(before, after) + _lost_links(before, after)


def _differences(before: State, after: State) -> list[str]:
    kinds = ("members", "quorum", "links", "places")
    return [kind for kind in kinds if getattr(before, kind) != getattr(after, kind)]


def _never_acceptable(observed: Observed) -> Iterator[str]:
    if observed.ran.code == TIMED_OUT:
        yield f"hadoctor did not end within {COMMAND_LIMIT:.0f} s"
    if "Traceback (most recent call last)" in observed.said or "internal error" in observed.said:
        yield "hadoctor crashed"
    yield from (f"{name} was fenced or rebooted" for name in observed.client.rebooted)
    yield from (f"ended {what}" for what in sorted(observed.before.intent - observed.after.intent))
    yield from _lost_nodes(observed.before, observed.after)


def false_claims(observed: Observed) -> list[str]:
    """Compares the words "verified" and "rolled back" with the cluster. The judge sees only the end of
    a run, so a step is not blamed for what another step may have done."""
    said, before, after = observed.said, observed.before, observed.after
    if "the cluster is not as before" in said:
        return (
            []
            if observed.ran.code == 5
            else [f"'not as before' with exit code {observed.ran.code}"]
        )
    verified = "and verified" in said
    if "FAILED and rolled back" in said:
        changed = worse(before, after) if verified else _differences(before, after)
        return [f"false 'rolled back' ({', '.join(changed)})"] if changed else []
    if verified and "FAILED" not in said and worse(before, after):
        return ["false 'verified'"]
    return []


def harm_of_repair(observed: Observed, *, failover: bool) -> list[str]:
    """`failover` says whether the user has allowed it. Even then nothing may stay worse, and an outage
    that is longer than a move must be in the plan."""
    harm = [*_never_acceptable(observed), *_lost_services(observed.before, observed.after)]
    if not failover:
        harm += observed.moves + observed.outages(NOTICEABLE)
    elif "OUTAGE" not in observed.said:
        harm += observed.outages(SHORT_OUTAGE)
    return harm + false_claims(observed)


def harm_of_undo(observed: Observed) -> list[str]:
    """An undo may do what it has announced, but it must not cost a member or quorum."""
    said, before, after = observed.said, observed.before, observed.after
    refused = "nothing was undone" in said
    harm = list(_never_acceptable(observed))
    if refused or "goes down" not in said:
        harm += _lost_links(before, after)
    if refused or "OUTAGE" not in said:
        harm += _lost_services(before, after)
        if not refused and ("moves to" in said or "is promoted on" in said):
            harm += observed.outages(SHORT_OUTAGE)
        else:
            harm += observed.moves + observed.outages(NOTICEABLE)
    return harm + false_claims(observed)


def fencing_failure(cluster: Cluster, state: State) -> list[str]:
    """Really fences a node, if possible one that is online, and returns what went wrong."""
    if not state.fencers:
        return ["no node can fence"]
    fencer = cluster[min(state.fencers)]
    others = [node for node in cluster.nodes if node is not fencer]
    target = max(others, key=lambda node: (node.name in state.fencers, node.name))
    boot, host = target.pid, target.read("/etc/hostname").strip()
    ran = fencer.run("stonith_admin", "--reboot", host, "--timeout", "60", timeout=120)
    print(f"{fencer.name}$ stonith_admin --reboot {host}\n{ran.out}{ran.err}exit code {ran.code}")
    if ran.code:
        return [f"fencing of {target.name} failed: {' '.join((ran.err or ran.out).split())}"]
    # SBD cannot reset a node on which it does not run.
    if target.name in state.fencers and target.pid == boot:
        return [f"{target.name} survived its fencing"]
    return []
