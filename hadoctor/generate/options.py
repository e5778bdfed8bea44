"""Turns the command line options of `generate` into a description, as TOML data."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

TomlTable = dict[str, Any]


class DescriptionOptions(NamedTuple):
    """The command line options of `generate` that describe the cluster."""

    name: str | None = None
    nodes: Sequence[str] = ()
    """Each is NAME=ADDRESS, with several addresses separated by commas."""
    addresses: Sequence[str] = ()
    """The virtual IPs; each is NAME=IP or NAME=IP/PREFIX."""
    services: Sequence[str] = ()
    """Each is NAME=AGENT or NAME=none, with the name of a virtual IP."""
    transport: str | None = None
    device: str | None = None
    """The host of the quorum device."""
    fencing: str | None = None
    """The fence agent."""
    fence_options: Sequence[str] = ()
    """Each is KEY=VALUE or NODE:KEY=VALUE."""
    firewall: str | None = None
    distribution: str | None = None


def with_options(data: TomlTable, options: DescriptionOptions) -> TomlTable | str:
    """Adds the options to the description; they replace nodes and addresses with the same name.
    Returns an error text for an invalid option."""
    merged = {**data}
    cluster = {"name": options.name, "transport": options.transport}
    _update_table(merged, "cluster", {key: value for key, value in cluster.items() if value})
    for text in options.nodes:
        name, equals, addresses = text.partition("=")
        if not equals:
            return f"--node '{text}' is not NAME=ADDRESS"
        _merge_by_name(merged, "nodes", {"name": name, "addresses": addresses.split(",")})
    for text in options.addresses:
        name, equals, ip = text.partition("=")
        ip, slash, prefix = ip.partition("/")
        if not equals or (slash and not (prefix.isascii() and prefix.isdecimal())):
            return f"--address '{text}' is not NAME=IP or NAME=IP/PREFIX"
        # `[:9]` protects int() from a huge number; the reader of the description checks the range.
        length = {"prefix": int(prefix[:9])} if slash else {}
        _merge_by_name(merged, "addresses", {"name": name, "ip": ip, **length})
    for text in options.services:
        error = _add_service(merged, text)
        if error:
            return error
    _update_table(merged, "quorum", {"device": options.device} if options.device else {})
    _update_table(merged, "fencing", {"agent": options.fencing} if options.fencing else {})
    for text in options.fence_options:
        error = _add_fence_option(merged, text)
        if error:
            return error
    host = {"firewall": options.firewall, "distribution": options.distribution}
    _update_table(merged, "host", {key: value for key, value in host.items() if value})
    return merged


def _update_table(data: TomlTable, key: str, values: TomlTable) -> None:
    if values:
        data[key] = {**data.get(key, {}), **values}


def _merge_by_name(data: TomlTable, key: str, entry: TomlTable) -> None:
    """Adds an entry to the list `data[key]`, or merges it into the entry with the same name."""
    entries = data.get(key, [])
    known = [old["name"] for old in entries]
    if entry["name"] in known:
        data[key] = [{**old, **entry} if old["name"] == entry["name"] else old for old in entries]
    else:
        data[key] = [*entries, entry]


def _add_service(data: TomlTable, text: str) -> str | None:
    """Applies a --service option, which is NAME=AGENT or NAME=none. Returns an error message if it is
    invalid."""
    name, equal, agent = text.partition("=")
    if not equal or not agent:
        return f"--service '{text}' is not NAME=AGENT or NAME=none"
    for address in data.get("addresses", []):
        if address["name"] == name:
            added = [] if agent == "none" else [{"agent": agent}]
            _merge_by_name(
                data, "addresses", {**address, "services": [*address.get("services", []), *added]}
            )
            return None
    return f"--service '{text}': unknown address '{name}'"


def _add_fence_option(data: TomlTable, text: str) -> str | None:
    """Applies a --fence-option, which is KEY=VALUE for all nodes or NODE:KEY=VALUE for one. Returns an
    error message if it is invalid."""
    key, equal, value = text.partition("=")
    node, colon, node_key = key.partition(":")
    if not equal:
        return "a --fence-option is not KEY=VALUE or NODE:KEY=VALUE"
    fencing = data.get("fencing", {})
    if not colon:
        common = {**fencing.get("parameters", {}), key: value}
        _update_table(data, "fencing", {"parameters": common})
        return None
    nodes = fencing.get("nodes", {})
    node_parameters = {**nodes.get(node, {}), node_key: value}
    _update_table(data, "fencing", {"nodes": {**nodes, node: node_parameters}})
    return None
