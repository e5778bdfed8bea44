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
    """Plain values first, then nested tables and lists of tables below their heads."""
    return kind.comment + "\n".join(_table(data, ())).strip("\n") + "\n"


def without_secrets(text: str) -> str:
    """The description with its secrets empty. It is rejected until they are filled in."""
    from hadoctor.util.compat import tomllib

    return toml(_emptied(tomllib.loads(text)))


def _emptied(value: Any, key: str = "") -> Any:
    if isinstance(value, Mapping):
        return {name: _emptied(one, name) for name, one in value.items()}
    if isinstance(value, list):
        return [_emptied(one) for one in value]
    return "" if is_secret(key) else value


def _table(data: Mapping[str, Any], path: tuple[str, ...]) -> Lines:
    for key, value in data.items():
        if not _deep(value):
            yield f"{_key(key)} = {_value(value)}"
    for key, value in data.items():
        here = (*path, key)
        name = ".".join(map(_key, here))
        if isinstance(value, Mapping):
            if not value or not all(map(_deep, value.values())):
                yield from ("", f"[{name}]")
            yield from _table(value, here)
        elif _deep(value):
            for one in value:
                yield from ("", f"[[{name}]]")
                yield from _table(one, here)


def _deep(value: Any) -> bool:
    if isinstance(value, Mapping):
        return True
    several = isinstance(value, (list, tuple)) and bool(value)
    return several and all(isinstance(one, Mapping) for one in value)


def _key(key: str) -> str:
    plain = key.isascii() and key.replace("-", "").replace("_", "").isalnum()
    return key if plain else _string(key)


def _value(value: Any) -> str:
    if isinstance(value, Mapping):
        pairs = (f"{_key(key)} = {_value(one)}" for key, one in value.items())
        return "{" + ", ".join(pairs) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(_value(one) for one in value) + "]"
    return _string(value) if isinstance(value, str) else json.dumps(value)


def _string(text: str) -> str:
    """JSON writes characters beyond 16 bits as surrogate pairs, which TOML rejects."""
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


# Turns command line options into a description as TOML data.

Data = dict[str, Any]


class Said(NamedTuple):
    """The options as given."""

    name: str | None = None
    nodes: Sequence[str] = ()
    addresses: Sequence[str] = ()
    services: Sequence[str] = ()
    transport: str | None = None
    device: str | None = None
    fencing: str | None = None
    fence_options: Sequence[str] = ()
    firewall: str | None = None
    distribution: str | None = None


def with_options(data: Data, said: Said) -> Data | str:
    """Adds the options to the description; they replace nodes and addresses with the same name.
    Returns an error text for an invalid option."""
    found = {**data}
    cluster = {"name": said.name, "transport": said.transport}
    _into(found, "cluster", {key: value for key, value in cluster.items() if value})
    for text in said.nodes:
        name, equal, addresses = text.partition("=")
        if not equal:
            return f"--node '{text}' is not NAME=ADDRESS"
        _by_name(found, "nodes", {"name": name, "addresses": addresses.split(",")})
    for text in said.addresses:
        name, equal, ip = text.partition("=")
        ip, slash, prefix = ip.partition("/")
        if not equal or (slash and not (prefix.isascii() and prefix.isdecimal())):
            return f"--address '{text}' is not NAME=IP or NAME=IP/PREFIX"
        length = {"prefix": int(prefix[:9])} if slash else {}
        _by_name(found, "addresses", {"name": name, "ip": ip, **length})
    for text in said.services:
        wrong = _service(found, text)
        if wrong:
            return wrong
    _into(found, "quorum", {"device": said.device} if said.device else {})
    _into(found, "fencing", {"agent": said.fencing} if said.fencing else {})
    for text in said.fence_options:
        wrong = _fence_option(found, text)
        if wrong:
            return wrong
    host = {"firewall": said.firewall, "distribution": said.distribution}
    _into(found, "host", {key: value for key, value in host.items() if value})
    return found


def _into(data: Data, key: str, values: Data) -> None:
    if values:
        data[key] = {**data.get(key, {}), **values}


def _by_name(data: Data, key: str, one: Data) -> None:
    before = data.get(key, [])
    known = [old["name"] for old in before]
    if one["name"] in known:
        data[key] = [{**old, **one} if old["name"] == one["name"] else old for old in before]
    else:
        data[key] = [*before, one]


def _service(data: Data, text: str) -> str | None:
    """ADDRESS=AGENT, or ADDRESS=none if there is no service."""
    name, equal, agent = text.partition("=")
    if not equal or not agent:
        return f"--service '{text}' is not ADDRESS=AGENT or ADDRESS=none"
    for one in data.get("addresses", []):
        if one["name"] == name:
            more = [] if agent == "none" else [{"agent": agent}]
            _by_name(data, "addresses", {**one, "services": [*one.get("services", []), *more]})
            return None
    return f"--service '{text}': unknown address '{name}'"


def _fence_option(data: Data, text: str) -> str | None:
    """KEY=VALUE for all nodes, NODE:KEY=VALUE for one."""
    key, equal, value = text.partition("=")
    node, colon, own = key.partition(":")
    if not equal:
        return "a --fence-option is not KEY=VALUE or NODE:KEY=VALUE"
    fencing = data.get("fencing", {})
    if not colon:
        common = {**fencing.get("parameters", {}), key: value}
        _into(data, "fencing", {"parameters": common})
        return None
    nodes = fencing.get("nodes", {})
    mine = {**nodes.get(node, {}), own: value}
    _into(data, "fencing", {"nodes": {**nodes, node: mine}})
    return None
