"""Which objects are printed in the crm language, and the references found while testing that."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from hadoctor.model.crm.dump.look import Look, UnprintableError
from hadoctor.model.crm.dump.objects import Object
from hadoctor.model.crm.dump.plain import certain
from hadoctor.model.crm.dump.tree import Node

if TYPE_CHECKING:
    from hadoctor.model.crm.dump.roundtrip import World


def in_words(found: list[Object], look: Look, schema: str) -> tuple[list[bool], Mapping[str, str]]:
    """Whether each object is printed in the crm language, not as XML; and `Look.references`.

    Only objects that read back unchanged are. The shell processes objects by kind,
    and knows only the references in earlier ones.
    """
    resources: dict[str, Node] = {}
    for item in found:
        if item.node.tag != "node":
            resources.setdefault(item.identity, item.node)
    good: list[bool] = []
    world: World | None = None
    for item in found:
        if certain(item.node, look, resources):
            good.append(True)
            continue
        if world is None:
            world = _world(found, resources, look, schema)
        good.append(_tried(item, world))
    return good, {} if world is None else world.references


def _tried(item: Object, world: World) -> bool:
    from hadoctor.model.crm.dump.roundtrip import reads_back

    try:
        lines = item.write(item.node, world.look._replace(references=world.references))
        return reads_back(item, lines, world)
    except UnprintableError:
        return False


def _world(found: list[Object], resources: dict[str, Node], look: Look, schema: str) -> World:
    from hadoctor.model.crm.dialect import Dialect, lists_of
    from hadoctor.model.crm.dump.roundtrip import World

    dialect = Dialect(look.crmsh, look.nodes, lists=lists_of(schema), keeps_roles=True)
    nodes = {item.identity: item.node for item in found if item.node.tag == "node"}
    return World(look, dialect, resources, nodes, set(), {}, {})
