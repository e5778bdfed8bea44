"""Reads the floating IPs of a description, with the services that move with them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from hadoctor.generate.description import NONE, FloatingIp, NodeSpec, ServiceSpec
from hadoctor.generate.reading.toml_positions import TomlPath
from hadoctor.generate.reading.values import IDENTIFIER, TextFormat, Validator
from hadoctor.model.networks import ADDRESS_BITS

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
