"""Asks questions to build the description of a new cluster, the TOML data from which its files are generated.

It asks only what this host cannot tell and what has no safe default. The other settings are assumed, and are
listed in the last question, where they can be changed. A question is repeated until the answer is valid.
The whole description is then read and checked like one from a file."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Callable, Iterator, Mapping, MutableMapping
from itertools import count, takewhile
from typing import Any, NamedTuple

from hadoctor.collect.probe.firewall import firewall_units
from hadoctor.collect.probe.outage import configured_ports
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown, interfaces
from hadoctor.facts.interfaces import HostAddress
from hadoctor.generate.description import FIREWALLS, NONE, NodeSpec, transports
from hadoctor.generate.files import hosts_entries
from hadoctor.generate.read import CLUSTER_NAME, OPEN_PORT
from hadoctor.generate.read_nodes import (
    FENCE_AGENT,
    HOST,
    IDENTIFIER,
    NODE_NAME,
    SERVICE_AGENT,
    read_fencing,
    read_nodes,
)
from hadoctor.generate.values import TextFormat, TomlPositions, Validator, is_address
from hadoctor.host_name import short_name
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.distributions import BOOT_FILES
from hadoctor.model.pacemaker.services import catalogue_entry, fill_in
from hadoctor.phrase import either
from hadoctor.source import Source
from hadoctor.target import COROSYNC_2, DEFAULT_COROSYNC, Target

Ask = Callable[[str, str], str]
"""Asks a question with its default and returns the answer. The question may have several lines."""
Answers = MutableMapping[str, str]
"""The answers by the key of the question."""
Check = Callable[[str], str]
"""Validates an answer: returns why it is invalid, or an empty string."""
TomlTable = dict[str, Any]
SECRET_KEY_PREFIX = "device "
"""The prefix of the keys in `Answers` that hold the parameters of a fence device, which may contain
passwords."""
NONE_ANSWER = "-"
"""The answer that means "none" when an empty answer would select the default."""
MAX_FILE_BYTES = 1 << 20


class HostDefaults(NamedTuple):
    """Facts about this host, used as defaults for the questions."""

    name: str = ""
    addresses: tuple[HostAddress, ...] = ()
    """One address of each interface, with its prefix length."""
    firewall: str = "none"
    corosync: Target = DEFAULT_COROSYNC


class Assumption(NamedTuple):
    """A setting that has no question of its own."""

    value: str
    reason: str
    check: Check


class Request(NamedTuple):
    """What the user wants to have generated."""

    description: TomlTable
    folder: str
    authkey: bool


class Questions:
    """Asks questions and remembers the answers, which are the defaults when it asks again."""

    def __init__(self, ask: Ask, answers: Answers) -> None:
        self._ask = ask
        self._answers = answers
        self._asked: set[str] = set()

    def ask_until_valid(
        self, key: str, question: str, check: Check, *, default: str = "", empty_means: str = ""
    ) -> str:
        """Repeats the question until the answer is valid. `key` identifies the question in the remembered
        answers. An empty answer is only allowed with `empty_means`, which is shown to the user."""
        default = self._answers.get(key, default)
        if empty_means:
            question += f" ({NONE_ANSWER if default else 'empty'}: {empty_means})"
        error = ""
        while True:
            answer = self._ask(f"{error}{question}", default)
            answer = "" if empty_means and answer == NONE_ANSWER else answer
            error = "" if empty_means and not answer else check(answer)
            if not error:
                self._answers[key] = answer
                return answer
            error += ". "

    def ask_once(self, key: str, question: str, check: Check) -> str:
        """Returns the answer to an optional question, which is asked only at the first call."""
        if key not in self._asked:
            self._asked.add(key)
            self.ask_until_valid(key, question, check, empty_means="none")
        return self._answers[key]

    def has_answer(self, key: str) -> bool:
        return key in self._answers

    def settings(self, assumptions: Mapping[str, Assumption]) -> dict[str, str]:
        """Returns the value of each setting: the user's, or else the assumed one."""
        return {key: self._answers.get(key, assumed.value) for key, assumed in assumptions.items()}

    def confirm(self, heading: str, assumptions: Mapping[str, Assumption]) -> bool:
        """Lists the settings, and returns whether the user accepts them. Otherwise one has been changed."""
        rows = {
            f"{key}={value or NONE_ANSWER}": (
                "your answer" if key in self._answers else assumptions[key].reason
            )
            for key, value in self.settings(assumptions).items()
        }
        table = "".join(f"  {setting:<24}  {reason}\n" for setting, reason in rows.items())
        preface = f"\n{heading}\nAssumed:\n{table}"
        while True:
            answer = self._ask(f"{preface}Enter to accept, or SETTING=VALUE to change one", "")
            if answer in ("", "y", "yes"):
                return True
            key, equals, value = (part.strip() for part in answer.partition("="))
            value = "" if value == NONE_ANSWER else value
            error = check_choice(tuple(assumptions))(key) or (
                assumptions[key].check(value) if equals else f"Write it as {key}=VALUE"
            )
            if not error:
                self._answers[key] = value
                return False
            preface = f"{error}. "


def ask_all(ask: Ask, world: World, answers: Answers, from_options: Mapping[str, str]) -> Request:
    """Asks all questions on the host `world`. `answers` holds earlier answers; new ones are added to it
    immediately. `from_options` has the settings from the command line."""
    questions, host = Questions(ask, answers), read_host_defaults(world)
    nodes = _ask_nodes(questions, host, hosts_file_addresses(world))
    addresses = _ask_floating_ips(questions, host)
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
            ("yes", "create an authkey") if is_new else ("no", "the folder has a cluster")
        )
        yield "key", Assumption(value, reason, check_choice(("yes", "no")))
    path = TextFormat(lambda text: bool(text) and text.isprintable(), "the name of a folder")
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


def check_choice(words: tuple[str, ...]) -> Check:
    return lambda text: "" if text in words else f"'{text}' is not {either(words)}"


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


def _ask_floating_ips(questions: Questions, host: HostDefaults) -> list[TomlTable]:
    question = "Floating addresses, e.g. 10.0.0.100 or vip=10.0.0.100/24"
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
        addresses.append({**entry, "services": _ask_services(questions, number, address)})
    return addresses


def _ask_services(questions: Questions, number: int, address: str) -> list[TomlTable]:
    """Asks for the services that move with a floating IP. `number` is the position of that IP, from 1."""
    question = f"Services that move with {address}, e.g. systemd:nginx or web=systemd:nginx"
    text = questions.ask_once(
        f"services {number}", question, _check_named(_check_form(SERVICE_AGENT))
    )
    return [
        {"name": name or service_name(agent), "agent": agent} for name, agent in _named_values(text)
    ]


def service_name(agent: str) -> str:
    return re.sub(r"[^\w.-]", "-", agent.rpartition(":")[2])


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


_FIREWALL_BY_UNIT = {
    "ufw": "ufw",
    "firewalld": "firewalld",
    "nftables": "nftables",
    **{boot_file.unit: "iptables" for boot_file in BOOT_FILES if boot_file.tool == "iptables"},
}


def read_host_defaults(world: World) -> HostDefaults:
    """Collects this host's name, addresses, firewall manager and corosync release."""
    name = world.read("/proc/sys/kernel/hostname", 256)
    return HostDefaults(
        "" if isinstance(name, Unknown) else name.decode("ascii", "replace").strip(),
        _reachable_addresses(world),
        _active_firewall(world),
        _installed_corosync(world),
    )


def _read_text(world: World, path: str) -> str:
    data = world.read(path, MAX_FILE_BYTES)
    return "" if isinstance(data, Unknown) else data.decode("latin-1")


def hosts_file_addresses(world: World) -> dict[str, str]:
    """Returns the first address of each name in /etc/hosts, without loopback addresses."""
    return {
        name.lower(): address
        for address, name in reversed(hosts_entries(_read_text(world, "/etc/hosts")))
        if isinstance(literal := parse(address), IpLiteral) and not literal.loopback
    }


def ssh_ports(world: World) -> list[str]:
    """Returns the ports in sshd's configuration. On each node, the install script also asks sshd itself."""
    main = "/etc/ssh/sshd_config"
    names = world.names(f"{main}.d")
    names = () if isinstance(names, Unknown) else names
    paths = [main, *(f"{main}.d/{name}" for name in sorted(names) if name.endswith(".conf"))]
    text = "\n".join(_read_text(world, path) for path in paths)
    return [f"tcp/{port}" for port in re.findall(r"(?mi)^[ \t]*port[ \t=]+(\d+)", text) or ["22"]]


def service_ports(world: World, agent: str) -> list[str]:
    """Returns the ports of a service from the catalogue, or else from its configuration on this host."""
    entry = catalogue_entry(agent)
    if entry is None:
        return []
    # The questions give an agent no parameters, so its defaults apply.
    entry = fill_in(entry, service_name(agent), lambda _: "")
    ports = (f"tcp/{port}" for port in entry.ports or configured_ports(world, entry))
    return list(filter(OPEN_PORT.fits, ports))


def _installed_corosync(world: World) -> Target:
    """Returns the target for the installed corosync. Only corosync 2 has to be told apart, as the generated
    files are the same for all releases of corosync 3."""
    result = world.run("corosync", "-v")
    return (
        COROSYNC_2
        if not isinstance(result, Unknown) and "version '2." in result.out
        else DEFAULT_COROSYNC
    )


def _reachable_addresses(world: World) -> tuple[HostAddress, ...]:
    """Returns one address per interface that other hosts can reach, in the order of the interfaces."""
    result = world.run("ip", "-j", "addr")
    if isinstance(result, Unknown) or not result.ok:
        return ()
    parsed = interfaces.read_interfaces(Source("ip -j addr", result.out.encode()))
    if isinstance(parsed, Unknown):
        return ()
    by_interface: dict[str, HostAddress] = {}
    for interface in parsed.interfaces:
        for local in interface.addresses:
            link_local = local.literal.link_local
            if interface.up and not local.literal.loopback and not link_local:
                by_interface.setdefault(interface.name, local)
    return tuple(by_interface.values())


def _active_firewall(world: World) -> str:
    """Returns the firewall manager whose rules are active now or loaded at boot."""
    unit_states = firewall_units(world)
    if isinstance(unit_states, Unknown):
        return "none"
    units = [unit for unit in unit_states.units if unit.active or unit.starts_at_boot]
    return next(
        (_FIREWALL_BY_UNIT[unit.name] for unit in units if unit.name in _FIREWALL_BY_UNIT), "none"
    )
