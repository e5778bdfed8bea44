"""The same configuration as the crm script, as pcs commands."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from hadoctor.generate.cib import (
    Ban,
    Clone,
    Colocation,
    Element,
    Group,
    Order,
    Primitive,
    Settings,
    assignments,
)
from hadoctor.generate.configuration import defaults, elements, operation_defaults, properties
from hadoctor.generate.description import Description

_AT_ONCE = (
    "# The cluster gets all changes at once, so that no resource starts before its constraints exist.",
    "if [ $# -eq 0 ]; then",
    "    work=$(mktemp -d)",
    "    trap 'rm -r \"$work\"' EXIT",
    '    pcs cluster cib "$work/old.xml"',
    '    cp "$work/old.xml" "$work/new.xml"',
    '    sh "$0" -f "$work/new.xml"',
    '    pcs cluster cib-push "$work/new.xml" diff-against="$work/old.xml"',
    "    exit",
    "fi",
)


def pcs_commands(cluster: Description) -> str:
    head = [
        "#!/bin/sh",
        f"# Cluster {cluster.name}, with pcs. Run this once, on one node, when all nodes are online.",
        "# `sh cluster.pcs.sh -f FILE` changes FILE (from `pcs cluster cib FILE`), not the cluster.",
        "set -eu",
        *(_AT_ONCE if cluster.workload else ()),
    ]
    lines = [f'pcs "$@" {shlex.join(words)}' for words in commands(cluster)]
    return "\n".join([*head, *lines, ""])


def commands(cluster: Description) -> Iterator[list[str]]:
    # pcs does not allow setting the cluster's name.
    settings = {key: value for key, value in properties(cluster).items() if key != "cluster-name"}
    yield ["property", "set", *assignments(settings)]
    yield ["resource", "defaults", "update", *assignments(defaults(cluster))]
    if for_operations := operation_defaults(cluster):
        yield ["resource", "op", "defaults", "update", *assignments(for_operations)]
    for element in elements(cluster):
        yield from _create(element)


def _create(element: Element) -> Iterator[list[str]]:
    match element:
        case Primitive():
            yield _primitive(element)
        case Group(name, members, meta):
            yield ["resource", "group", "add", name, *members]
            if meta:
                yield ["resource", "meta", name, *assignments(meta)]
        case Clone(resource, meta):
            yield ["resource", "clone", resource, *_meta(meta)]
        case Ban(_, resource, node):
            yield ["constraint", "location", resource, "avoids", node]
        case Colocation(name, score, resource, primary, role):
            pair = [resource, "with", *([role] if role else []), primary]
            yield ["constraint", "colocation", "add", *pair, f"score={score}", f"id={name}"]
        case Order(name, kind, first, then, options):
            given = assignments({"kind": kind, **options, "id": name})
            yield ["constraint", "order", *reversed(first), "then", *reversed(then), *given]


def _primitive(one: Primitive) -> list[str]:
    command = "stonith" if one.agent.startswith("stonith:") else "resource"
    words = [command, "create", one.id, one.agent.removeprefix("stonith:")]
    words += assignments(one.parameters)
    for name, attributes in one.operations:
        words += ["op", name, *assignments(attributes)]
    if all(operation.name != "monitor" for operation in one.operations):
        # pcs adds a monitor to every resource that has none.
        words += ["op", "monitor", "interval=0s", "timeout=20s", "enabled=false"]
    return [*words, *_meta(one.meta)]


def _meta(meta: Settings) -> list[str]:
    return ["meta", *assignments(meta)] if meta else []
