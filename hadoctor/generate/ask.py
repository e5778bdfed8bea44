"""Asks questions to build the description, with defaults from this host and from earlier answers. A
question is repeated until the answer is valid; the whole description is then read and checked like
any other."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, MutableMapping
from typing import Any, NamedTuple

from hadoctor.collect.probe.firewall import firewall_units
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown, interfaces
from hadoctor.facts.interfaces import Local
from hadoctor.generate.description import FIREWALLS, NONE, Node, transports
from hadoctor.generate.read import CLUSTER, OPEN
from hadoctor.generate.read_nodes import (
    HOST,
    ID,
    NAME,
    READ_ADDRESSES_AGENT,
    READ_FENCING_AGENT,
    read_fencing,
)
from hadoctor.generate.values import Form, Places, Values, is_address
from hadoctor.model.address import parse
from hadoctor.model.distributions import BOOT_FILES
from hadoctor.phrase import either
from hadoctor.source import Source
from hadoctor.target import COROSYNC_2, DEFAULT, Target

Ask = Callable[[str, str], str]
"""Asks a question with its default and returns the answer."""
Answers = MutableMapping[str, str]
"""The answers by the key of the question."""
Check = Callable[[str], str]
"""Why an answer is invalid; empty if it is valid."""
Data = dict[str, Any]
DEVICE = "device "
"""The prefix of keys whose answers are secret."""
NOTHING = "-"
"""The answer for "none" if there is a default."""


class Known(NamedTuple):
    """Facts about this host."""

    name: str = ""
    addresses: tuple[Local, ...] = ()
    firewall: str = "none"
    corosync: Target = DEFAULT


class Questions:
    """Asks questions and remembers the answers, which are the defaults when it asks again."""

    def __init__(self, ask: Ask, answers: Answers) -> None:
        self._ask = ask
        self._answers = answers

    def until(self, key: str, question: str, default: str, check: Check, *, none: str = "") -> str:
        """Repeats the question until the answer is valid. `none`: the result of an empty answer, if
        that is allowed."""
        default = self._answers.get(key, default)
        if none:
            question += f" ({NOTHING if default else 'empty'}: {none})"
        why = ""
        while True:
            answer = self._ask(f"{why}{question}", default)
            answer = "" if none and answer == NOTHING else answer
            why = "" if none and not answer else check(answer)
            if not why:
                self._answers[key] = answer
                return answer
            why += ". "


def ask_all(ask: Ask, known: Known, answers: Answers | None = None) -> Data:
    """The description as TOML data. `answers`: earlier answers; new ones are added immediately."""
    questions = Questions(ask, {} if answers is None else answers)
    until = questions.until
    cluster: Data = {"name": until("name", "Cluster name", "cluster", _form(CLUSTER))}
    usable = transports(known.corosync)
    names = tuple(usable)
    transport = until("transport", f"Transport, {either(names)}", names[0], _word(names))
    if transport != "knet":
        cluster["transport"] = transport
    nodes = _nodes(questions, known, usable[transport].links)
    found: Data = {"cluster": cluster, "nodes": nodes}
    if known.corosync != DEFAULT:
        found["versions"] = {"corosync": known.corosync.name}
    if len(nodes) % 2 == 0:
        question = "Host of a quorum device, outside of the cluster"
        device = until("quorum device", question, "", _form(HOST), none="none")
        if device:
            found["quorum"] = {"device": device}
    addresses = _ask_addresses(questions, known)
    if addresses:
        found["addresses"] = addresses
    found["fencing"] = _fencing(questions, [str(node["name"]) for node in nodes])
    question = f"Firewall, {either(FIREWALLS)}"
    firewall = until("firewall", question, known.firewall, _word(FIREWALLS))
    found["host"] = {"firewall": firewall}
    if firewall != NONE:
        question = "Ports open to everyone, e.g. tcp/22 tcp/443"
        found["host"]["open"] = _listed(until("open", question, "tcp/22", _each(OPEN)))
    return found


def _form(form: Form) -> Check:
    return lambda text: "" if form.fits(text) else f"'{text}' is not valid; expected {form.words}"


def _each(form: Form) -> Check:
    check = _form(form)
    return lambda text: next(filter(None, map(check, _listed(text))), "")


def _word(words: tuple[str, ...]) -> Check:
    return lambda text: "" if text in words else f"'{text}' is not {either(words)}"


def _nodes(questions: Questions, known: Known, most: int) -> list[Data]:
    nodes: list[Data] = []
    own = [str(address.literal) for address in known.addresses[:most]]
    while True:
        number = len(nodes) + 1
        default = known.name if number == 1 else "" if number > 2 else f"node{number}"
        name = questions.until(
            f"node {number}",
            f"Name of node {number}",
            default,
            _new(NAME, [str(node["name"]) for node in nodes]),
            none="no more" if number > 2 else "",
        )
        if not name:
            return nodes
        text = questions.until(
            f"addresses {number}",
            f"IP addresses of {name}, one per link, comma-separated",
            ", ".join(own) if number == 1 else "",
            _addresses_of(most, [one for node in nodes for one in node["addresses"]]),
        )
        nodes.append({"name": name, "addresses": _listed(text)})


def _new(form: Form, used: list[str]) -> Check:
    check = _form(form)
    return lambda text: f"'{text}' is used already" if text in used else check(text)


def _addresses_of(most: int, used: list[str]) -> Check:
    def check(text: str) -> str:
        found = _listed(text)
        if not found:
            return "A node needs an address"
        if len(found) > most:
            return f"This transport has at most {most} link{'s' * (most > 1)}"
        wrong = (one for one in found if not is_address(one))
        again = (one for one in found if one in used)
        return next((f"'{one}' is not an IP address" for one in wrong), "") or next(
            (f"{one} is used already" for one in again), ""
        )

    return check


def _listed(text: str) -> list[str]:
    return [word for word in re.split(r"[,\s]+", text) if word]


def _ask_addresses(questions: Questions, known: Known) -> list[Data]:
    found: list[Data] = []
    while True:
        number = len(found) + 1
        question = "Floating address, e.g. 10.0.0.100 or 10.0.0.100/24"
        ip = questions.until(f"floating {number}", question, "", _floating, none="no more")
        if not ip:
            return found
        address, slash, prefix = ip.partition("/")
        default = f"vip{number if found else ''}"
        name = questions.until(f"floating name {number}", f"Name of {address}", default, _form(ID))
        one: Data = {"name": name, "ip": address}
        if slash:
            one["prefix"] = int(prefix)
        elif (length := _length(address, known)) is not None:
            one["prefix"] = length
        found.append({**one, "services": _services(questions, number, name)})


def _services(questions: Questions, number: int, address: str) -> list[Data]:
    found: list[Data] = []
    while True:
        key = f"{number}.{len(found) + 1}"
        question = f"Service that moves with {address}, e.g. systemd:haproxy"
        agent = questions.until(
            f"service {key}", question, "", _form(READ_ADDRESSES_AGENT), none="no more"
        )
        if not agent:
            return found
        default = re.sub(r"[^\w.-]", "-", agent.rpartition(":")[2])
        name = questions.until(f"service name {key}", f"Name of {agent}", default, _form(ID))
        found.append({"name": name, "agent": agent})


def _floating(text: str) -> str:
    address, slash, prefix = text.partition("/")
    fits = is_address(address) and (not slash or re.fullmatch(r"[0-9]{1,3}", prefix))
    return "" if fits else f"'{text}' is not an IP address"


def _length(address: str, known: Known) -> int | None:
    """The prefix length of the host's network that contains the address."""
    literal = parse(address)
    for one in known.addresses:
        if one.network.holds(literal):
            return one.length
    return None


def _fencing(questions: Questions, names: list[str]) -> Data:
    question = (
        "Fence agent, e.g. fence_ipmilan, or 'none' (a hung node can then corrupt shared data)"
    )
    sure = "Run without fencing? yes or no"
    fence = _form(READ_FENCING_AGENT)
    while True:
        agent = questions.until("fencing", question, "", lambda t: "" if t == NONE else fence(t))
        if agent != NONE:
            break
        if questions.until("no fencing", sure, "no", _word(("yes", "no"))) == "yes":
            return {"agent": NONE}
    nodes: Data = {}
    for name in names:
        text = questions.until(
            f"{DEVICE}{name}",
            f"Parameters of the fence device of {name}, e.g. ip=10.0.9.1 username=x password='a b'",
            "",
            _device(agent, name),
        )
        nodes[name] = _pairs(text)
    return {"agent": agent, "nodes": nodes}


def _device(agent: str, name: str) -> Check:
    """Reports at once what the description would reject. Answers are not repeated in the message,
    as they contain secrets."""

    def check(text: str) -> str:
        try:
            given = _pairs(text)
        except ValueError:
            return "A quotation mark is not closed"
        if "" in given or not all("=" in word for word in shlex.split(text)):
            return "Each parameter has the form NAME=VALUE"
        values = Values(Places(""))
        read_fencing(values, {"agent": agent, "nodes": {name: given}}, [Node(name, 1, ())])
        return values.problems[0].message if values.problems else ""

    return check


def _pairs(text: str) -> dict[str, str]:
    words = (word.partition("=") for word in shlex.split(text))
    return {key: value for key, _, value in words}


# Facts about this host, as defaults for the questions.

_MANAGERS = {
    "ufw": "ufw",
    "firewalld": "firewalld",
    "nftables": "nftables",
    **{boot_file.unit: "iptables" for boot_file in BOOT_FILES if boot_file.tool == "iptables"},
}


def known(world: World) -> Known:
    name = world.read("/proc/sys/kernel/hostname", 256)
    return Known(
        "" if isinstance(name, Unknown) else name.decode("ascii", "replace").strip(),
        _known_addresses(world),
        _firewall(world),
        _corosync(world),
    )


def _corosync(world: World) -> Target:
    """The files for all releases of corosync 3 are the same."""
    ran = world.run("corosync", "-v")
    return COROSYNC_2 if not isinstance(ran, Unknown) and "version '2." in ran.out else DEFAULT


def _known_addresses(world: World) -> tuple[Local, ...]:
    """One address per interface that other hosts can reach, in the order of the interfaces."""
    ran = world.run("ip", "-j", "addr")
    if isinstance(ran, Unknown) or not ran.ok:
        return ()
    found = interfaces.read(Source("ip -j addr", ran.out.encode()))
    if isinstance(found, Unknown):
        return ()
    first: dict[str, Local] = {}
    for interface in found.interfaces:
        for local in interface.addresses:
            link_local = local.literal.family == 6 and local.literal.value >> 118 == 0xFE80 >> 6
            if interface.up and not local.literal.loopback and not link_local:
                first.setdefault(interface.name, local)
    return tuple(first.values())


def _firewall(world: World) -> str:
    """The manager whose rules are active now or loaded at boot."""
    found = firewall_units(world)
    if isinstance(found, Unknown):
        return "none"
    units = [unit for unit in found.units if unit.active or unit.boots]
    return next((_MANAGERS[unit.name] for unit in units if unit.name in _MANAGERS), "none")
