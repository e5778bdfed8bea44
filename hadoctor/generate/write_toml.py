"""Builds a description from options, and writes one as TOML."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from hadoctor.generate.values import is_secret
from hadoctor.util.formats import DESCRIPTION, Format

# Writes a description as TOML, e.g. one from questions, options or an existing cluster.

Lines = Iterator[str]


def toml(data: Mapping[str, Any], kind: Format = DESCRIPTION) -> str:
    """Returns the data as TOML: plain values first, then nested tables and arrays of tables. The text
    begins with the comment that marks the file format `kind`."""
    return kind.comment + "\n".join(_table(data, ())).strip("\n") + "\n"


def without_secrets(text: str) -> str:
    """Returns the description with its secrets emptied. `Values.parameters` rejects empty values, so the
    result cannot be used until they are filled in."""
    from hadoctor.util.compat import tomllib

    return toml(_empty_secrets(tomllib.loads(text)))


def _empty_secrets(value: Any, key: str = "") -> Any:
    if isinstance(value, Mapping):
        return {name: _empty_secrets(item, name) for name, item in value.items()}
    if isinstance(value, list):
        return [_empty_secrets(item) for item in value]
    return "" if is_secret(key) else value


def _table(data: Mapping[str, Any], path: tuple[str, ...]) -> Lines:
    for key, value in data.items():
        if not _is_table(value):
            yield f"{_key(key)} = {_value(value)}"
    for key, value in data.items():
        child_path = (*path, key)
        name = ".".join(map(_key, child_path))
        if isinstance(value, Mapping):
            # A table that contains only other tables needs no header of its own.
            if not value or not all(map(_is_table, value.values())):
                yield from ("", f"[{name}]")
            yield from _table(value, child_path)
        elif _is_table(value):
            for item in value:
                yield from ("", f"[[{name}]]")
                yield from _table(item, child_path)


def _is_table(value: Any) -> bool:
    """Returns whether a value is a table or an array of tables."""
    if isinstance(value, Mapping):
        return True
    is_filled_list = isinstance(value, (list, tuple)) and bool(value)
    return is_filled_list and all(isinstance(item, Mapping) for item in value)


def _key(key: str) -> str:
    is_bare = key.isascii() and key.replace("-", "").replace("_", "").isalnum()
    return key if is_bare else _string(key)


def _value(value: Any) -> str:
    if isinstance(value, Mapping):
        pairs = (f"{_key(key)} = {_value(item)}" for key, item in value.items())
        return "{" + ", ".join(pairs) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(_value(item) for item in value) + "]"
    return _string(value) if isinstance(value, str) else json.dumps(value)


def _string(text: str) -> str:
    """Returns a TOML string, whose escapes are nearly those of JSON. Non-ASCII characters are not escaped,
    because JSON would write those beyond 16 bits as surrogate pairs, which TOML rejects. DEL must be
    escaped in TOML, but JSON leaves it alone."""
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


# Turns command line options into a description as TOML data.

Data = dict[str, Any]


class DescriptionOptions(NamedTuple):
    """The command line options of `generate` that describe the cluster."""

    name: str | None = None
    nodes: Sequence[str] = ()
    """Each is NAME=ADDRESS, with several addresses separated by commas."""
    addresses: Sequence[str] = ()
    """The floating IPs; each is NAME=IP or NAME=IP/PREFIX."""
    services: Sequence[str] = ()
    """Each is ADDRESS=AGENT or ADDRESS=none."""
    transport: str | None = None
    device: str | None = None
    """The host of the quorum device."""
    fencing: str | None = None
    """The fence agent."""
    fence_options: Sequence[str] = ()
    """Each is KEY=VALUE or NODE:KEY=VALUE."""
    firewall: str | None = None
    distribution: str | None = None


def with_options(data: Data, options: DescriptionOptions) -> Data | str:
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


def _update_table(data: Data, key: str, values: Data) -> None:
    if values:
        data[key] = {**data.get(key, {}), **values}


def _merge_by_name(data: Data, key: str, entry: Data) -> None:
    """Adds an entry to the list `data[key]`, or merges it into the entry with the same name."""
    entries = data.get(key, [])
    known = [old["name"] for old in entries]
    if entry["name"] in known:
        data[key] = [{**old, **entry} if old["name"] == entry["name"] else old for old in entries]
    else:
        data[key] = [*entries, entry]


def _add_service(data: Data, text: str) -> str | None:
    """Applies a --service option, which is ADDRESS=AGENT or ADDRESS=none. Returns an error message if it is
    invalid."""
    name, equal, agent = text.partition("=")
    if not equal or not agent:
        return f"--service '{text}' is not ADDRESS=AGENT or ADDRESS=none"
    for address in data.get("addresses", []):
        if address["name"] == name:
            added = [] if agent == "none" else [{"agent": agent}]
            _merge_by_name(
                data, "addresses", {**address, "services": [*address.get("services", []), *added]}
            )
            return None
    return f"--service '{text}': unknown address '{name}'"


def _add_fence_option(data: Data, text: str) -> str | None:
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
