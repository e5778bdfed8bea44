"""Reads the nodes of a description, and checks each one and their consistency."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any

from hadoctor.generate.description import (
    NONE,
    Fencing,
    FloatingIp,
    NodeSpec,
    ServiceSpec,
    Transport,
)
from hadoctor.generate.values import TextFormat, TomlPath, Validator, is_address
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.addresses import ADDRESS_BITS
from hadoctor.model.distributions import PLATFORMS
from hadoctor.model.pacemaker.agents import agent

NODE_NAME = TextFormat(
    re.compile(r"[A-Za-z0-9](?:[A-Za-z0-9.-]{0,61}[A-Za-z0-9])?").fullmatch,
    "a host name of letters, digits, '-' and '.'",
)
HOST = TextFormat(
    lambda text: is_address(text) or (NODE_NAME.fits(text) and isinstance(parse(text), HostName)),
    "a host name or an IP address",
)
MAX_NODES = 32
MAX_NODE_ID = 2**31 - 1


def read_nodes(validator: Validator, value: object, transport: Transport) -> tuple[NodeSpec, ...]:
    tables = validator.tables(value, ("nodes",))
    if not 2 <= len(tables) <= MAX_NODES:
        validator.report_key(("nodes",), f"a cluster has 2 to {MAX_NODES} nodes, not {len(tables)}")
    nodes: list[NodeSpec] = []
    for number, table in enumerate(tables):
        path: TomlPath = ("nodes", number)
        validator.check_keys(table, path, ("name", "id", "addresses"))
        default = f"node{number + 1}"
        if "name" not in table:
            validator.report_key(path, "the node needs a name")
        name = validator.text(table, (*path, "name"), NODE_NAME, default)
        if name.lower() in ("localhost", "localhost.localdomain") or isinstance(
            parse(name), IpLiteral
        ):
            validator.report_value((*path, "name"), f"'{name}' is not the name of a single host")
        node_id = validator.number(table, (*path, "id"), 1, MAX_NODE_ID, number + 1)
        address_texts = table.get("addresses", [])
        addresses_path = (*path, "addresses")
        if not isinstance(address_texts, list) or not address_texts:
            (validator.report_value if address_texts else validator.report_key)(
                addresses_path, f"node '{name}' needs a list of addresses, one per link"
            )
            address_texts = []
        literals = [
            validator.address(text, (*addresses_path, link))
            for link, text in enumerate(address_texts)
        ]
        max_links = transport.max_links
        if len(literals) > max_links:
            noun = "links" if max_links > 1 else "link"
            limit_text = f"{transport.name} has at most {max_links} {noun}"
            validator.report_value(
                addresses_path, f"{limit_text}, but node '{name}' has {len(literals)} addresses"
            )
        valid = tuple(literal for literal in literals if literal is not None)
        # The position of an address is its link number. Leaving out an invalid one would move the next ones
        # to the wrong links and cause false errors, so the node then gets no addresses at all.
        nodes.append(
            NodeSpec(name, node_id or number + 1, valid if len(valid) == len(address_texts) else ())
        )
    _check_unique(validator, nodes)
    _check_links_match(validator, nodes)
    return tuple(nodes)


def _check_unique(validator: Validator, nodes: Sequence[NodeSpec]) -> None:
    """Checks that names, ids and addresses are unique."""
    names: set[str] = set()
    ids: set[int] = set()
    addresses: dict[IpLiteral, str] = {}
    for number, node in enumerate(nodes):
        path: TomlPath = ("nodes", number)
        if node.name.lower() in names:
            validator.report_value((*path, "name"), f"there are two nodes '{node.name}'")
        if node.id in ids:
            validator.report_value((*path, "id"), f"there are two nodes with id {node.id}")
        names.add(node.name.lower())
        ids.add(node.id)
        for link, literal in enumerate(node.addresses):
            if literal in addresses:
                owner = addresses[literal]
                validator.report_value(
                    (*path, "addresses", link), f"{literal} is already an address of '{owner}'"
                )
            addresses[literal] = node.name


def _check_links_match(validator: Validator, nodes: Sequence[NodeSpec]) -> None:
    """Checks that all nodes have the same number of links, and one address family per link."""
    first = next((node for node in nodes if node.addresses), None)
    for number, node in enumerate(nodes):
        if first is None or not node.addresses:
            continue
        at: TomlPath = ("nodes", number, "addresses")
        link_count, expected_count = len(node.addresses), len(first.addresses)
        if link_count != expected_count:
            validator.report_value(
                at,
                f"the number of links differs: {expected_count} of '{first.name}',"
                f" {link_count} of '{node.name}'",
            )
        for link, (address, reference) in enumerate(
            zip(node.addresses, first.addresses, strict=False)
        ):
            if address.family != reference.family:
                validator.report_value(
                    (*at, link),
                    f"link {link} has an IPv{address.family} and an IPv{reference.family} address",
                )


IDENTIFIER = TextFormat(
    re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,63}").fullmatch,
    "a letter, then letters, digits, '_', '-' and '.'",
)
SERVICE_AGENT = TextFormat(
    re.compile(
        r"(?:systemd|lsb|service):[A-Za-z0-9_.@-]+|ocf:[A-Za-z0-9_.-]+:[A-Za-z0-9_.-]+"
    ).fullmatch,
    "an agent with its class, such as systemd:haproxy or ocf:heartbeat:nginx",
)
_NIC = TextFormat(
    re.compile(r"[A-Za-z0-9_.-]{1,15}").fullmatch, "an interface such as eth0, not an alias"
)
_ROUTING_TABLES = TextFormat(
    re.compile(r"rtb-[0-9a-f]{8,17}(?:,rtb-[0-9a-f]{8,17}){0,49}").fullmatch,
    "ids such as rtb-0a1b2c3d, separated by commas",
)
ADDRESS_KEYS = ("ip", "prefix", "nic", "probe_port", "routing_table")
_PLATFORM_KEYS = {
    "azure": ("probe_port",),
    "aws": ("routing_table", "nic"),
    "gcp": ("probe_port", "nic"),
}
"""The keys that an address needs on each platform."""


class AddressReader:
    """Reads the ADDRESS_KEYS of tables. No address or probe port may occur twice."""

    def __init__(self, validator: Validator, nodes: Sequence[NodeSpec], platform: str) -> None:
        self._validator = validator
        self._platform = platform
        # The addresses in use, each with a phrase for the error about a duplicate, as in "10.0.0.1 is the
        # address of 'node1'".
        self._used = {
            address: f"the address of '{node.name}'" for node in nodes for address in node.addresses
        }
        # The name of the floating IP that has each probe port.
        self._ports: dict[int, str] = {}

    def read(self, table: dict[str, Any], path: TomlPath, name: str) -> FloatingIp | None:
        """Returns the floating IP that a table describes; None if its `ip` is missing or invalid."""
        validator, platform = self._validator, self._platform
        _check_platform_keys(validator, table, path, platform)
        if "ip" not in table:
            validator.report_key(path, f"'{name}' needs its ip")
            return None
        literal = validator.address(table["ip"], (*path, "ip"))
        if literal is None:
            return None
        if literal in self._used:
            validator.report_value((*path, "ip"), f"{literal} is {self._used[literal]}")
        self._used[literal] = f"'{name}' already"
        prefix = validator.number(table, (*path, "prefix"), 1, ADDRESS_BITS[literal.family], None)
        port = validator.number(table, (*path, "probe_port"), 1, 65535, None)
        if port and self._ports.setdefault(port, name) != name:
            validator.report_value(
                (*path, "probe_port"), f"{port} is the probe port of '{self._ports[port]}'"
            )
        if platform != NONE and literal.family != 4:
            validator.report_value(
                (*path, "ip"), f"only IPv4 addresses are supported on {platform}"
            )
        if platform in ("aws", "gcp"):
            if prefix not in (None, 32):
                validator.report_value((*path, "prefix"), f"the prefix must be 32 on {platform}")
            prefix = 32
        nic = validator.text(table, (*path, "nic"), _NIC, "")
        routing_tables = validator.text(table, (*path, "routing_table"), _ROUTING_TABLES, "")
        return FloatingIp(name, literal, prefix, nic, probe_port=port, routing_table=routing_tables)


def _check_platform_keys(
    validator: Validator, table: dict[str, Any], path: TomlPath, platform: str
) -> None:
    needed = _PLATFORM_KEYS.get(platform, ())
    for key in needed:
        if table.get(key, "") == "":
            validator.report_key(path, f"an address on {platform} needs '{key}'")
    for key in ("probe_port", "routing_table"):
        if key in table and key not in needed:
            names = " or ".join(f"'{name}'" for name, keys in _PLATFORM_KEYS.items() if key in keys)
            validator.report_key((*path, key), f"{key} is only for cluster.platform {names}")


def read_addresses(
    validator: Validator, value: object, nodes: Sequence[NodeSpec], reader: AddressReader
) -> tuple[FloatingIp, ...]:
    addresses: list[FloatingIp] = []
    tables = validator.tables(value, ("addresses",))
    # If a group has several addresses, it is enough to give the services for one of them.
    groups_with_services = [
        table["group"] for table in tables if "group" in table and "services" in table
    ]
    names = _UniqueNames(validator, nodes)
    for number, table in enumerate(tables):
        path: TomlPath = ("addresses", number)
        validator.check_keys(table, path, ("name", *ADDRESS_KEYS, "group", "services"))
        name = validator.text(table, (*path, "name"), IDENTIFIER, f"vip{number + 1}")
        if "services" not in table and table.get("group") not in groups_with_services:
            validator.report_key(
                path,
                f"no service given for address '{name}': set services = [{{ agent = \"systemd:haproxy\" }}],"
                " or services = [] (the address then stays when the service behind it fails)",
            )
        services = _read_services(validator, table.get("services", []), (*path, "services"))
        group = validator.text(table, (*path, "group"), IDENTIFIER, f"{name}-group")
        names.register(path, name, group, services)
        if address := reader.read(table, path, name):
            addresses.append(address._replace(services=services, group=group))
    return tuple(addresses)


_CRM_KEYWORDS = frozenset(("params", "meta"))
"""The words at which the crm shell silently ends a group's member list."""


class _UniqueNames:
    """Names that must be unique: nodes, resources and groups, and the units that resources start."""

    def __init__(self, validator: Validator, nodes: Sequence[NodeSpec]) -> None:
        self._validator = validator
        # The ids that the generated configuration uses itself: for the sets of properties and resource
        # defaults, for each node's fence device, and for the constraint that keeps the device off that node.
        self._used = {"cib-bootstrap-options", "rsc-options"}
        for node in nodes:
            self._used |= {node.name, f"fence-{node.name}", f"fence-{node.name}-elsewhere"}
        self._groups: set[str] = set()
        self._units: set[str] = set()

    def register(
        self, path: TomlPath, name: str, group: str, services: Sequence[ServiceSpec]
    ) -> None:
        """Registers the names of an address, its group and its services, and reports any conflict."""
        resource_names = (name, *(service.name for service in services))
        # Several addresses may share a group, so its name only counts the first time.
        for element_id in resource_names if group in self._groups else (*resource_names, group):
            if element_id in self._used:
                self._validator.report_key(path, f"the name '{element_id}' is used twice")
            if element_id in _CRM_KEYWORDS:
                self._validator.report_key(
                    path, f"'{element_id}' cannot be a name: it is a crm shell keyword"
                )
            self._used.add(element_id)
        self._groups.add(group)
        for unit in filter(None, (service.unit for service in services)):
            if unit in self._units:
                self._validator.report_key(
                    path,
                    f"'{unit}' is started twice: addresses that share a service need the same group",
                )
            self._units.add(unit)


def _read_services(validator: Validator, value: object, path: TomlPath) -> tuple[ServiceSpec, ...]:
    services = []
    for number, table in enumerate(validator.tables(value, path)):
        service_path: TomlPath = (*path, number)
        validator.check_keys(table, service_path, ("name", "agent", "parameters"))
        if "agent" not in table:
            validator.report_key(
                service_path, "the service needs an agent, such as systemd:haproxy"
            )
        # The default only stands in after an error, so that reading can continue.
        agent_name = validator.text(table, (*service_path, "agent"), SERVICE_AGENT, "systemd:none")
        default = re.sub(r"[^\w.-]", "-", agent_name.rpartition(":")[2])
        name = validator.text(table, (*service_path, "name"), IDENTIFIER, default)
        parameters = validator.parameters(
            table.get("parameters", {}), (*service_path, "parameters")
        )
        services.append(ServiceSpec(name, agent_name, parameters))
    return tuple(services)


FENCE_AGENT = TextFormat(
    re.compile(r"fence_[A-Za-z0-9_]{1,40}").fullmatch,
    "a fence agent such as fence_ipmilan, or none",
)
_FENCING_PATH = ("fencing",)
_PASSED_BY_PACEMAKER = frozenset(("plug", "port", "action"))
"""The parameters that may be left out, because Pacemaker passes the node's name and the action to the
agent."""


def read_fencing(validator: Validator, value: object, nodes: Sequence[NodeSpec]) -> Fencing:
    if value is None:
        validator.report_key(
            _FENCING_PATH,
            'no fence agent given: set [fencing] agent = "fence_…", or "none" (a hung node can then corrupt'
            " shared data)",
        )
        return Fencing(NONE)
    earlier_problems = len(validator.problems)
    table = validator.table(value, _FENCING_PATH)
    validator.check_keys(table, _FENCING_PATH, ("agent", "parameters", "nodes"))
    if "agent" not in table:
        validator.report_key(
            _FENCING_PATH, 'the fencing needs an agent such as "fence_ipmilan", or "none"'
        )
    agent_name = validator.text(table, (*_FENCING_PATH, "agent"), FENCE_AGENT, NONE)
    common = validator.parameters(table.get("parameters", {}), (*_FENCING_PATH, "parameters"))
    node_tables = validator.table(table.get("nodes", {}), (*_FENCING_PATH, "nodes"))
    validator.check_keys(node_tables, (*_FENCING_PATH, "nodes"), tuple(node.name for node in nodes))
    by_node = tuple(
        (name, validator.parameters(node_table, (*_FENCING_PATH, "nodes", name)))
        for name, node_table in node_tables.items()
    )
    fencing = Fencing(agent_name, common, by_node)
    if table.get("agent") == NONE and (common or by_node):
        validator.report_value((*_FENCING_PATH, "agent"), "parameters without a fence agent")
    # An invalid parameter was reported and left out above. The check for missing parameters would report it
    # again, so it only runs if there was no error.
    if len(validator.problems) == earlier_problems:
        for node in nodes:
            _check_fence_device(validator, fencing, node.name)
    return fencing


def platform_of(fencing: Fencing) -> str:
    """Returns the platform whose API the fence agent calls, or "none"."""
    return next(
        (name for name, platform in PLATFORMS.items() if fencing.agent in platform.fence_agents),
        NONE,
    )


def _check_fence_device(validator: Validator, fencing: Fencing, name: str) -> None:
    keys = {key for key, _ in fencing.parameters_for(name)}
    at = (*_FENCING_PATH, "nodes", name)
    if any(key.startswith("pcmk_host") for key in keys):
        validator.report_key(at, "remove pcmk_host_…: generate sets which node a device fences")
    missing = [
        aliases for aliases in _required_parameters(fencing.agent) if not keys.intersection(aliases)
    ]
    if missing:
        names = " and ".join(f"'{aliases[0]}'" for aliases in missing)
        validator.report_key(at, f"{fencing.agent} needs {names} for '{name}'")


def _required_parameters(agent_name: str) -> Iterator[tuple[str, ...]]:
    """Yields the required parameters according to the agent's metadata, each with its old name. `ip` counts
    as required: many agents do not mark it so, but fail without it."""
    metadata = agent("stonith", "", agent_name)
    if not metadata:
        return
    for parameter in metadata.parameters.values():
        needed = parameter.required or (parameter.name == "ip" and parameter.default is None)
        if (
            needed
            and not parameter.deprecated
            and parameter.name not in _PASSED_BY_PACEMAKER
            and not _is_obsolete(agent_name, parameter.name)
        ):
            yield (
                (parameter.name, parameter.obsoletes) if parameter.obsoletes else (parameter.name,)
            )


def _is_obsolete(agent_name: str, name: str) -> bool:
    """Returns whether `name` is the old name of another parameter of the agent."""
    metadata = agent("stonith", "", agent_name)
    return metadata is not None and any(
        parameter.obsoletes == name for parameter in metadata.parameters.values()
    )
