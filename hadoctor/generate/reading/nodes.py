"""Reads the nodes of a description, and checks each one and their consistency."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.generate.description import (
    NodeSpec,
    Transport,
)
from hadoctor.generate.reading.toml_positions import TomlPath
from hadoctor.generate.reading.values import TextFormat, Validator, is_address
from hadoctor.model.address import HostName, IpLiteral, parse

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
