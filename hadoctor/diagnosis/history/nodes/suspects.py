"""Finds what happened just before a node was lost, such as a command or a firewall reload. Only the timing
links these suspects to the loss.

Also finds near misses: trouble with the token, a link or the quorum device in which no node was lost."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import accumulate
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import Incident, Seen, Step, Trigger, Typed
from hadoctor.diagnosis.history.nodes.absences import STARTS, UNSTEADY
from hadoctor.diagnosis.history.nodes.splits import (
    DETECTION,
    NEVER,
    TOGETHER,
    Index,
    duration,
    seconds,
)
from hadoctor.phrase import listed

BEFORE = 15.0
"""The maximum seconds from a command to its effect."""
STRAIN = 120.0
"""Seconds before a loss in which signs of overload count."""
_FILTERS = {
    "nft",
    "iptables",
    "ip6tables",
    "iptables-nft",
    "iptables-legacy",
    "ufw",
    "firewall-cmd",
}
_FILTERING = {"-A", "-I", "-P", "-f", "add", "insert", "enable", "reload", "deny", "--reload"}
_NETWORK = {"ip", "tc", "nmcli", "netplan", "ifconfig", "networkctl"}
_CHANGING = {"down", "del", "delete", "flush", "add", "replace", "set", "apply", "disconnect"}
_OF_GUESTS = ("veth", "tap", "vnet", "fwbr", "fwln", "fwpr", "docker")
_CLUSTER = ("corosync", "pacemaker", "sbd")
_POWER = {"reboot", "shutdown", "poweroff", "halt"}
_UPGRADES = {"apt", "apt-get", "dpkg", "dnf", "yum", "zypper", "needrestart"}


class Suspect(NamedTuple):
    """An action or event that probably caused a network failure."""

    node: str
    text: str
    """A clause: "alice reloaded nftables on node2"."""
    steps: tuple[Step, ...]
    advice: str = ""


def of_cut(index: Index, nodes: Collection[str], onset: float, noticed: float) -> Suspect | None:
    """Returns what probably caused a network failure between `onset` and `noticed`, or None.

    `nodes` are the nodes whose own connection may have failed."""
    since = onset - BEFORE
    units = index.find("network-unit", since=since, until=noticed)
    unit = next((unit for unit in reversed(units) if unit.node in nodes), None)
    if unit:
        return _unit(index, unit)
    if command := last_command(index, lambda command: cuts(command.text), since, noticed):
        return _ran(command, _allow(command.node) if command.tool in _FILTERS else "")
    downs = index.find("nic-down", since=onset - 5, until=noticed)
    downs = [down for down in downs if not down.get("interface").startswith(_OF_GUESTS)]
    if down := next((down for down in downs if down.node in nodes), None):
        interface = (
            f"interface {down.get('interface')}" if down.get("interface") else "the interface"
        )
        how = "hung" if down.get("hung") else "went down"
        check = "the driver and firmware" if down.get("hung") else "the cable and the switch port"
        step = down.step(f"{interface} {how}", decisive=True)
        advice = f"check {check} of {interface} on {down.node}"
        return Suspect(down.node, f"{interface} on {down.node} {how}", (step,), advice)
    # Packets of another cluster may have been rejected all along.
    rejected = index.first("key-differs", since=onset - STRAIN, until=noticed)
    if rejected and rejected.time >= onset - 1:
        step = rejected.step("could not authenticate packets", decisive=True)
        advice = "compare the authkey and the crypto settings of all nodes"
        return Suspect(rejected.node, f"{rejected.node} {step.text}", (step,), advice)
    return None


def strain(index: Index, node: str, onset: float, until: float) -> list[Step]:
    """Returns the signs of overload on a node, or of a lossy network: the first one of each kind."""
    kinds = ("kernel-stalled", "task-hung", "oom-kill", "pve-task", "retransmits")
    by_kind: dict[str, Step] = {}
    for event in index.find(*kinds, on=node, since=onset - STRAIN, until=until):
        if text := _strain(event):
            by_kind.setdefault(event.kind, event.step(text))
    return list(by_kind.values())


def last_command(
    index: Index, matches: Callable[[Typed], bool], since: float, until: float, on: str = ""
) -> Typed | None:
    """Returns the last sudo command in this period that `matches` accepts. `on` limits the search to one
    node."""
    commands = reversed(index.commands(since, until))
    return next(
        (command for command in commands if on in ("", command.node) and matches(command)), None
    )


def stops(node: str) -> Callable[[Typed], bool]:
    """Returns a test for commands that stop or restart `node`, or its cluster software."""

    def matches(command: Typed) -> bool:
        words = command.text.split()
        ending = {"stop", "restart"} & set(words)
        if command.tool in ("pcs", "crm") and "cluster" in words and ending:
            named_nodes = [word for word in words[3:] if not word.startswith("-")]
            return "--all" in words or node in (named_nodes or [command.node])
        return command.node == node and bool(
            _POWER & {command.tool, *words[1:2]}
            or command.tool in (*_UPGRADES, "corosync-cfgtool" if "-H" in words else "")
            or (ending and any(word.startswith(_CLUSTER) for word in words))
        )

    return matches


def fences(command: Typed) -> bool:
    words = set(command.text.split())
    if command.tool == "stonith_admin":
        return any(word.startswith(("-B", "-F", "--reboot", "--fence")) for word in words)
    return (command.tool in ("pcs", "crm") and "fence" in words) or "terminate" in words


def kills(command: Typed) -> bool:
    """Returns whether a command kills a cluster daemon."""
    words = command.text.split()
    named = any(word.startswith(_CLUSTER) for word in words)
    return named and (command.tool in ("pkill", "killall") or "kill" in words[:2])


def resets(command: Typed) -> bool:
    """Returns whether a command resets the host without an orderly shutdown."""
    words = set(command.text.split())
    return "sysrq-trigger" in command.text or bool(_POWER & words and {"-f", "-ff"} & words)


def cuts(command: str) -> bool:
    """Returns whether a command line may cut a node off from the network."""
    tool, words = command.partition(" ")[0], set(command.split())
    return bool(
        tool in ("ifdown", "ifreload", "iptables-restore")
        or (tool in _FILTERS and words & _FILTERING)
        or (tool in _NETWORK and words & _CHANGING)
    )


def _ran(command: Typed, advice: str) -> Suspect:
    text = f"{command.user} ran '{command.text}' on {command.node}"
    return Suspect(command.node, text, (command.step(),), advice)


def _unit(index: Index, event: Seen) -> Suspect:
    """Returns the suspect for a start, stop or reload of a firewall or network unit."""
    name = event.get("firewall") or event.get("network")
    # Before release 250, systemd logs the description of a unit instead of its name.
    name = "networking" if " " in name else name
    verb = {"reloading": "reloaded", "stopping": "stopped"}.get(
        event.get("verb").lower(), "started"
    )
    unit = f"the firewall ({name})" if event.get("firewall") else name
    advice = f"use maintenance mode before changing the network of {event.node}"
    advice = _allow(event.node) if event.get("firewall") else advice
    step = event.step(f"{unit} was {verb}", decisive=True)
    command = last_command(
        index, lambda candidate: name in candidate.text, event.time - 5, event.time + 1, event.node
    )
    if command:
        text = f"{command.user} {verb} {unit} on {event.node}"
        return Suspect(event.node, text, (command.step(),), advice)
    return Suspect(event.node, f"{unit} on {event.node} was {verb}", (step,), advice)


def _allow(node: str) -> str:
    return f"allow corosync's ports (by default UDP 5405) in the firewall rules of {node}"


def _strain(event: Seen) -> str:
    """Returns a description of a sign of overload, or an empty string if the event is not one."""
    if event.kind == "pve-task":
        return "began a backup" if event.get("task") == "vzdump" else ""
    time = duration(float(event.get("seconds") or 0))
    return {
        "kernel-stalled": f"a CPU was stuck for {time}",
        "task-hung": f"{event.get('process')} was blocked for more than {time}",
        "oom-kill": f"ran out of memory, and the kernel killed {event.get('process')}",
        "retransmits": "had to send messages again",
    }[event.kind]


# Near misses.

CALM = 600.0
"""Seconds without trouble that end an incident."""
_SIGNS = ("token", "link", "link-faulty", "qdevice-lost", "minority")


def near_misses(index: Index, losses: Sequence[Incident]) -> Iterator[Incident]:
    """Yields the incidents in which the token, a link or the quorum device was lost, but no node. Trouble
    during one of `losses` is left out."""
    periods = sorted((loss.start - TOGETHER, loss.end + TOGETHER) for loss in losses)
    ends = list(accumulate((end for _, end in periods), max))
    groups: list[list[Seen]] = []
    for sign in index.find(*_SIGNS):
        at = bisect_right(periods, (sign.time, NEVER))
        if (at and sign.time <= ends[at - 1]) or _is_routine(index, sign):
            continue
        if not groups or sign.time - groups[-1][-1].time > CALM:
            groups.append([])
        groups[-1].append(sign)
    return (_incident(index, group) for group in groups)


def _is_routine(index: Index, sign: Seen) -> bool:
    """Returns whether a sign of trouble is normal: links go down after a node has left, and a starting node
    has to wait for the quorum device."""
    if sign.kind == "qdevice-lost" and not sign.get("connected"):
        return bool(index.find(*STARTS, on=sign.node, since=sign.time - UNSTEADY, until=sign.time))
    rings = index.find("ring", on=sign.node, since=sign.time - UNSTEADY / 4, until=sign.time)
    return sign.kind == "link" and any(sign.get("id") in ring.get("left").split() for ring in rings)


def _incident(index: Index, signs: Sequence[Seen]) -> Incident:
    """Returns the incident for the signs of one near miss."""
    first = min(signs, key=lambda sign: _SIGNS.index(sign.kind))
    start, end = first.time - seconds(first), signs[-1].time
    link_ends = {
        frozenset((sign.node, *index.node_names(sign.get("id"))))
        for sign in signs
        if sign.kind == "link"
    }
    common = frozenset.intersection(*link_ends) if link_ends else frozenset()
    node = next(iter(common)) if len(common) == 1 else None
    advice, unknown = (
        "check the cluster network and the load of the nodes",
        "where packets were lost",
    )
    trigger = Trigger.CUT_OFF
    if first.kind == "token":
        text = "corosync lost the token"
        trigger = Trigger.UNKNOWN
        unknown = "whether the network or a node held it up"
    elif first.kind == "qdevice-lost":
        nodes = sorted({sign.node for sign in signs if sign.kind == first.kind})
        text, node = f"{listed(nodes)} could not reach the quorum device", None
        advice, unknown = "check qnetd and the route to it", "whether qnetd or the network failed"
    elif first.kind == "minority":
        text, trigger = f"the votes of {first.node}'s partition changed", Trigger.UNKNOWN
        advice, unknown = "check the expected votes and the quorum device", "why they changed"
    else:
        pair = sorted((first.node, *index.node_names(first.get("id"))))
        where = f"between {listed(pair)}" if pair[1:] and not node else f"of {node or first.node}"
        text = f"corosync's link {first.get('link')} {where} went down"
        advice = f"check the interfaces, cables and switch of link {first.get('link')}"
    steps = [first.step(text, decisive=True)]
    pauses = index.find("paused", since=start, until=first.time + 2 * TOGETHER)
    pauses = [pause for pause in pauses if pause.time - seconds(pause) <= first.time]
    if paused := max(pauses, key=seconds, default=None):
        trigger, node, start = Trigger.STOOD_STILL, paused.node, paused.time - seconds(paused)
        text = f"corosync on {node} stood still for {duration(seconds(paused))}"
        step = paused.step("corosync froze", decisive=True)
        steps.append(step._replace(time=start))
        advice, unknown = f"check the hypervisor and the memory of {node}", "why it stood still"
    elif suspect := of_cut(index, list(index.logs), start, first.time + 1):
        trigger, node = Trigger.CUT_OFF, suspect.node
        text, advice = f"{text}; it probably began when {suspect.text}", suspect.advice or advice
        unknown = "whether this was the cause: only the timing links it to the loss"
        steps += suspect.steps
    ups = index.find("link-up", on=first.node, since=end, until=end + CALM)
    if up := next((event for event in ups if event.get("link") == first.get("link")), None):
        steps.append(up.step(f"link {up.get('link')} was up again"))
    times = sum(
        sign.node == first.node and sign.event.values == first.event.values for sign in signs
    )
    text += f" ({times} times)" if times > 1 and first.kind != "qdevice-lost" else ""
    outcome = "no node was lost"
    silent = not index.find("ring", since=first.time, until=end + DETECTION)
    # Saved facts and pasted text have only some of the lines, so their silence proves nothing.
    if silent and (first.kind == "token" or not index.logs[first.node].covered):
        outcome = "the logs do not show what followed"
    if minority := next((sign for sign in signs if sign.kind == "minority"), None):
        outcome = f"{minority.node} lost quorum"
        steps.append(minority.step("lost quorum"))
    steps.sort(key=lambda step: step.time)
    return Incident(
        trigger,
        f"{text}; {outcome}",
        node if node and index.is_real_name(node) else None,
        min(start, steps[0].time),
        max(end, steps[-1].time),
        tuple(steps),
        unknown=(unknown,),
        advice=(advice,),
    )
