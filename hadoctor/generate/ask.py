"""Asks questions to build the description of a new cluster, the TOML data from which its files are generated.

It asks only what this host cannot tell and what has no safe default. The other settings are assumed, and are
listed in the last question, where they can be changed. A question is repeated until the answer is valid.
The whole description is then read and checked like one from a file."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterator, Mapping
from itertools import count, takewhile
from typing import Any, NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import HostAddress
from hadoctor.generate.description import FIREWALLS, NONE, NodeSpec, transports
from hadoctor.generate.host_defaults import (
    MAX_FILE_BYTES,
    HostDefaults,
    hosts_file_addresses,
    read_host_defaults,
    service_name,
    service_ports,
    ssh_ports,
    with_class,
)
from hadoctor.generate.questions import Answers, Ask, Assumption, Check, Questions, check_choice
from hadoctor.generate.reading.addresses import SERVICE_AGENT
from hadoctor.generate.reading.cluster import CLUSTER_NAME, OPEN_PORT
from hadoctor.generate.reading.fencing import FENCE_AGENT, read_fencing
from hadoctor.generate.reading.nodes import HOST, NODE_NAME, read_nodes
from hadoctor.generate.reading.toml_positions import TomlPositions
from hadoctor.generate.reading.values import IDENTIFIER, TextFormat, Validator, is_address
from hadoctor.host_name import short_name
from hadoctor.model.address import parse
from hadoctor.phrase import either
from hadoctor.target import DEFAULT_COROSYNC

TomlTable = dict[str, Any]
SECRET_KEY_PREFIX = "device "
"""The prefix of the keys in `Answers` that hold the parameters of a fence device, which may contain
passwords."""


class Request(NamedTuple):
    """What the user wants to have generated."""

    description: TomlTable
    folder: str
    authkey: bool


def ask_all(ask: Ask, world: World, answers: Answers, from_options: Mapping[str, str]) -> Request:
    """Asks all questions on the host `world`. `answers` holds earlier answers; new ones are added to it
    immediately. `from_options` has the settings from the command line."""
    questions, host = Questions(ask, answers), read_host_defaults(world)
    nodes = _ask_nodes(questions, host, hosts_file_addresses(world))
    addresses = _ask_floating_ips(questions, world, host)
    fencing = _ask_fencing(questions, [node["name"] for node in nodes])
    agents = [service["agent"] for address in addresses for service in address["services"]]
    heading = "Nodes: " + " ".join(
        f"{node['name']}={','.join(node['addresses'])}" for node in nodes
    )
    # A change of one setting can affect others, so the assumptions are made again after each.
    while True:
        assumptions = _assume_cluster(host, len(nodes), agents)
        settings = questions.settings(assumptions)
        if settings["firewall"] != NONE:
            assumptions["open"] = _assume_open_ports(questions, world, agents)
        assumptions |= _assume_output(
            world, host, settings, {**answers, **from_options}.get("folder")
        )
        assumptions = {
            key: assumed for key, assumed in assumptions.items() if key not in from_options
        }
        if questions.confirm(heading, assumptions):
            break
    settings = {**questions.settings(assumptions), **from_options}
    data: TomlTable = {"cluster": {"name": settings["name"]}, "nodes": nodes}
    if settings["transport"] != "knet":
        data["cluster"]["transport"] = settings["transport"]
    if host.corosync != DEFAULT_COROSYNC:
        data["versions"] = {"corosync": host.corosync.name}
    if settings.get("quorum-device"):
        data["quorum"] = {"device": settings["quorum-device"]}
    if addresses:
        data["addresses"] = addresses
    data |= {"fencing": fencing, "host": {"firewall": settings["firewall"]}}
    if "open" in settings:
        data["host"]["open"] = _split_words(settings["open"])
    return Request(data, settings["folder"], settings.get("key") == "yes")


def _assume_cluster(
    host: HostDefaults, node_count: int, agents: list[str]
) -> dict[str, Assumption]:
    name = next(filter(CLUSTER_NAME.fits, map(service_name, agents)), "cluster")
    usable = tuple(transports(host.corosync))
    assumptions = {
        "name": Assumption(name, "the name of the cluster", _check_form(CLUSTER_NAME)),
        "transport": Assumption(usable[0], "with encryption", check_choice(usable)),
    }
    # Only an even number of nodes can split into equal halves, between which a quorum device decides.
    if node_count % 2 == 0:
        assumptions["quorum-device"] = Assumption(
            "", "or a host outside the cluster", lambda text: text and _check_form(HOST)(text)
        )
    reason = f"or {either(FIREWALLS[1:])}" if host.firewall == NONE else "as on this host"
    return {**assumptions, "firewall": Assumption(host.firewall, reason, check_choice(FIREWALLS))}


def _assume_open_ports(questions: Questions, world: World, agents: list[str]) -> Assumption:
    """Returns the ports of sshd and of the services. It asks for those that this host cannot tell."""
    ports, check = ssh_ports(world), _check_list(OPEN_PORT)
    if not questions.has_answer("open"):
        for agent in agents:
            question = f"Ports that clients of {agent} connect to, e.g. tcp/443"
            ports += service_ports(world, agent) or _split_words(
                questions.ask_once(f"ports {agent}", question, check)
            )
    reason = f"to everyone, for {', '.join(['ssh', *map(service_name, agents)])}"
    return Assumption(",".join(dict.fromkeys(ports)), reason, check)


def _assume_output(
    world: World, host: HostDefaults, settings: Mapping[str, str], folder: str | None
) -> Iterator[tuple[str, Assumption]]:
    folder = folder or settings["name"]
    transport = transports(host.corosync).get(settings["transport"])
    if transport and transport.encrypts:
        # The cluster of an earlier folder may be running, and a node with a new key could not join it.
        is_new = isinstance(
            world.read(os.path.abspath(f"{folder}/corosync.conf"), MAX_FILE_BYTES), Unknown
        )
        value, reason = (
            ("yes", "create an authkey") if is_new else ("no", "the directory has a cluster")
        )
        yield "key", Assumption(value, reason, check_choice(("yes", "no")))
    path = TextFormat(lambda text: bool(text) and text.isprintable(), "the name of a directory")
    yield "folder", Assumption(folder, "write the files there", _check_form(path))


def upgraded_answers(saved: Mapping[str, str]) -> dict[str, str]:
    """Returns saved answers with the lists that releases up to 0.2 kept as one answer for each node,
    address and service."""

    def joined(first_key: str, name_key: str, value_key: str) -> str:
        """Joins the numbered answers. An empty answer to the first question ended the list."""
        numbers = takewhile(lambda number: saved.get(f"{first_key}{number}"), count(1))
        pairs = (
            (saved.get(f"{name_key}{n}", ""), saved.get(f"{value_key}{n}", "")) for n in numbers
        )
        return " ".join(f"{name}={','.join(_split_words(text))}".strip("=") for name, text in pairs)

    lists = {
        "nodes": joined("node ", "node ", "addresses "),
        "floating": joined("floating ", "floating name ", "floating "),
        "quorum-device": saved.get("quorum device", ""),
    }
    for number in range(1, len(lists["floating"].split()) + 1):
        agent_key = f"service {number}."
        lists[f"services {number}"] = joined(agent_key, f"service name {number}.", agent_key)
    return {**{key: text for key, text in lists.items() if text}, **saved}


def _check_form(form: TextFormat) -> Check:
    """Returns a check that an answer has a form, such as that of a host name."""
    return lambda text: (
        "" if form.fits(text) else f"'{text}' is not valid; expected {form.expected}"
    )


def _check_list(form: TextFormat) -> Check:
    """Returns a check that every word of a list has the given form."""
    check = _check_form(form)
    return lambda text: next(filter(None, map(check, _split_words(text))), "")


def _check_named(check_value: Check) -> Check:
    """Returns a check for a list whose words are VALUE or NAME=VALUE."""

    def check(text: str) -> str:
        pairs = _named_values(text)
        errors = (
            (name and _check_form(IDENTIFIER)(name)) or check_value(value) for name, value in pairs
        )
        return next(filter(None, errors), "")

    return check


def _named_values(text: str) -> list[tuple[str, str]]:
    return [word.rpartition("=")[::2] for word in _split_words(text)]


def _split_words(text: str) -> list[str]:
    return [word for word in re.split(r"[,\s]+", text) if word]


def _ask_nodes(
    questions: Questions, host: HostDefaults, known_addresses: Mapping[str, str]
) -> list[TomlTable]:
    """Asks for all nodes at once. `known_addresses` has addresses by host name."""

    def check(text: str) -> str:
        nodes = _parse_nodes(text, host, known_addresses)
        missing = [node["name"] for node in nodes if not node["addresses"]]
        if missing and len(nodes) > 1:
            # This host comes last, as its addresses follow from those of the others.
            name = min(missing, key=lambda name: name == host.name)
            return f"Write '{name}' as NAME=ADDRESS"
        validator = Validator(TomlPositions(""))
        read_nodes(validator, nodes, next(iter(transports(host.corosync).values())))
        return validator.problems[0].message if validator.problems else ""

    first = host.name if NODE_NAME.fits(host.name) and host.addresses else "node1=10.0.0.1"
    question = f"All nodes, e.g. {first} other=10.0.0.2 (two links: 10.0.0.2,10.1.0.2)"
    return _parse_nodes(questions.ask_until_valid("nodes", question, check), host, known_addresses)


def _parse_nodes(
    text: str, host: HostDefaults, known_addresses: Mapping[str, str]
) -> list[TomlTable]:
    """Reads a list such as `n1 n2=10.0.0.2,10.1.0.2`. If this host has no addresses there, it gets its own
    in the networks of another node. Other nodes get theirs from `known_addresses`."""
    nodes: list[TomlTable] = []
    for word in _split_words(text):
        name, _, address = word.partition("=")
        if nodes and nodes[-1]["addresses"] and is_address(word):
            nodes[-1]["addresses"].append(word)
        else:
            nodes.append({"name": name, "addresses": [address] if address else []})
    incomplete = [node for node in nodes if not node["addresses"]]
    for node in incomplete:
        node["addresses"] = known_addresses.get(node["name"].lower(), "").split()
    for node in incomplete:
        if node["name"] in (host.name, short_name(host.name)):
            peer: list[str] = next((other["addresses"] for other in nodes if other is not node), [])
            own = [str(local.literal) for ip in peer if (local := _local_address(ip, host))]
            node["addresses"] = own or node["addresses"]
    return nodes


def _ask_floating_ips(questions: Questions, world: World, host: HostDefaults) -> list[TomlTable]:
    question = "Virtual IPs, e.g. 10.0.0.100 or vip=10.0.0.100/24"
    text = questions.ask_once("floating", question, _check_named(_floating_ip_error))
    addresses: list[TomlTable] = []
    for number, (name, ip) in enumerate(_named_values(text), 1):
        address, slash, prefix = ip.partition("/")
        # The default names are vip, vip2, vip3 …
        entry: TomlTable = {"name": name or f"vip{number if addresses else ''}", "ip": address}
        if slash:
            entry["prefix"] = int(prefix)
        elif local := _local_address(address, host):
            entry["prefix"] = local.prefix_length
        addresses.append({**entry, "services": _ask_services(questions, world, number, address)})
    return addresses


def _ask_services(questions: Questions, world: World, number: int, address: str) -> list[TomlTable]:
    """Asks for the services that move with a floating IP. `number` is the position of that IP, from 1."""
    question = f"Services that move with {address}, e.g. systemd:nginx or web=systemd:nginx"
    check = _check_named(lambda word: _check_form(SERVICE_AGENT)(with_class(world, word)))
    text = questions.ask_once(f"services {number}", question, check)
    agents = ((name, with_class(world, word)) for name, word in _named_values(text))
    return [{"name": name or service_name(agent), "agent": agent} for name, agent in agents]


def _floating_ip_error(text: str) -> str:
    address, slash, prefix = text.partition("/")
    fits = is_address(address) and (not slash or re.fullmatch(r"[0-9]{1,3}", prefix))
    return "" if fits else f"'{text}' is not an IP address"


def _local_address(address: str, host: HostDefaults) -> HostAddress | None:
    """Returns the host's own address in the network that contains `address`."""
    literal = parse(address)
    return next((local for local in host.addresses if local.network.holds(literal)), None)


def _ask_fencing(questions: Questions, names: list[str]) -> TomlTable:
    question = (
        "Fence agent, e.g. fence_ipmilan, or 'none' (a hung node can then corrupt shared data)"
    )
    confirmation = "Run without fencing? yes or no"
    check_agent = _check_form(FENCE_AGENT)
    while True:
        agent = questions.ask_until_valid(
            "fencing", question, lambda answer: "" if answer == NONE else check_agent(answer)
        )
        if agent != NONE:
            break
        if (
            questions.ask_until_valid(
                "no fencing", confirmation, check_choice(("yes", "no")), default="no"
            )
            == "yes"
        ):
            return {"agent": NONE}
    nodes: TomlTable = {}
    for name in names:
        text = questions.ask_until_valid(
            f"{SECRET_KEY_PREFIX}{name}",
            f"Parameters of the fence device of {name}, e.g. password='a b' username=x ip=10.0.9.1",
            _check_fence_device(agent, name),
        )
        nodes[name] = _parse_parameters(text)
    return {"agent": agent, "nodes": nodes}


def _check_fence_device(agent: str, name: str) -> Check:
    """Returns a check that rejects the device parameters that the description would reject. Its messages do
    not repeat the answer, which contains secrets."""

    def check(text: str) -> str:
        try:
            parameters = _parse_parameters(text)
        except ValueError:
            return "A quotation mark is not closed"
        if "" in parameters or not all("=" in word for word in shlex.split(text)):
            return "Each parameter has the form NAME=VALUE"
        # Runs the reader of a description on this one device. There is no TOML text, so positions are not
        # needed.
        validator = Validator(TomlPositions(""))
        read_fencing(
            validator, {"agent": agent, "nodes": {name: parameters}}, [NodeSpec(name, 1, ())]
        )
        return validator.problems[0].message if validator.problems else ""

    return check


def _parse_parameters(text: str) -> dict[str, str]:
    words = (word.partition("=") for word in shlex.split(text))
    return {key: value for key, _, value in words}
