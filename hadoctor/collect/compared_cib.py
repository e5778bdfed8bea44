"""Reads a node's live CIB so that its secrets can be compared with those in a file."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterable

from hadoctor.collect.inputs.snapshot import CIB, NodeText
from hadoctor.collect.probe.tasks.cib_secrets import STAND_IN, read_cib_with_stand_ins, stand_in
from hadoctor.collect.probe.world import World
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.facts import Unknown
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import VALUE_ESCAPES


class CibReader:
    """Reads CIBs with stand-ins for their secrets. Equal secrets get equal stand-ins from one reader.
    `known` are configurations whose values the user has anyway."""

    def __init__(self, known: Iterable[Element] = ()) -> None:
        self.key = secrets.token_hex(16)
        values = {
            value.text
            for configuration in known
            for element in configuration.walk()
            for value in element.attributes.values()
        }
        self._known = {stand_in(value, self.key): value for value in values}

    def read(self, world: World) -> bytes | Unknown:
        """Returns the live CIB with a stand-in for every secret."""
        return world.on_node(read_cib_with_stand_ins, self.key)

    def with_known_values(self, cib: bytes) -> bytes:
        """Returns the CIB in which each secret that equals a known value is that value again. So a stand-in
        that remains differs from every known value."""
        text = STAND_IN.sub(
            lambda found: self._known.get(found[0], found[0]).translate(VALUE_ESCAPES),
            cib.decode("utf-8", "replace"),
        )
        return text.encode("utf-8", "replace")


def with_compared_secrets(
    snapshots: Snapshots, reader: CibReader, world: Callable[[str], World]
) -> Snapshots | None:
    """Returns the nodes that were reached over ssh, with CIBs that only hide the secrets which differ from
    the reader's known values. Returns None if a CIB with a secret could not be read that way."""
    members, results = [], []
    for member, result in zip(snapshots.members, snapshots.ssh_results, strict=True):
        cib = result.node.texts.get(CIB)
        if isinstance(cib, NodeText) and b"*" in cib.data:
            live = reader.read(world(member.name))
            if isinstance(live, Unknown):
                return None
            texts = {**result.node.texts, CIB: cib._replace(data=reader.with_known_values(live))}
            results.append(result._replace(node=result.node._replace(texts=texts)))
            members.append(make_member(member.name, results[-1].node, member.targets))
        else:
            results.append(result)
            members.append(member)
    return snapshots._replace(members=tuple(members), ssh_results=tuple(results))
