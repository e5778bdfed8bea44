"""Writes Pacemaker's configuration as text for `crm configure load`.

A resource whose parameters the crm shell would alter is written as XML, which the shell passes on
unchanged."""

from __future__ import annotations

import string

from hadoctor.generate.cib_specs import (
    INFINITY,
    BanSpec,
    CloneSpec,
    ColocationSpec,
    ElementSpec,
    GroupSpec,
    OrderSpec,
    PrimitiveSpec,
    Settings,
    assignments,
)
from hadoctor.generate.description import Description
from hadoctor.generate.pacemaker_config import (
    elements,
    operation_defaults,
    properties,
    resource_defaults,
)

_LINE_CONTINUATION = " \\\n    "


def crm_script(cluster: Description) -> str:
    lines = [
        f"# Cluster {cluster.name}. Load this once, on one node, when all nodes are online:",
        "# crm configure load update cluster.crm",
    ]
    lines += map(_statement, elements(cluster))
    for head, settings in (
        ("property cib-bootstrap-options:", properties(cluster)),
        ("rsc_defaults rsc-options:", resource_defaults(cluster)),
        ("op_defaults op-options:", operation_defaults(cluster)),
    ):
        if settings:
            lines.append(_LINE_CONTINUATION.join([head, *assignments(settings)]))
    return "\n".join([*lines, ""])


def _statement(element: ElementSpec) -> str:
    match element:
        case PrimitiveSpec():
            return _primitive(element)
        case GroupSpec(name, members, meta):
            return _LINE_CONTINUATION.join([f"group {name} {' '.join(members)}", *_meta(meta)])
        case CloneSpec(resource, meta):
            return _LINE_CONTINUATION.join([f"clone {element.id} {resource}", *_meta(meta)])
        case BanSpec(name, resource, node):
            return f"location {name} {resource} -inf: {node}"
        case ColocationSpec(name, score, resource, primary, role):
            primary_with_role = f"{primary}:{role}" if role else primary
            return f"colocation {name} {score.replace(INFINITY, 'inf')}: {resource} {primary_with_role}"
        case OrderSpec(name, kind, first_action, then_action, options):
            words = [":".join(first_action), ":".join(then_action), *assignments(options)]
            return f"order {name} {kind}: {' '.join(words)}"


def _primitive(primitive: PrimitiveSpec) -> str:
    """Returns the statement for a primitive; an `xml` statement if the crm shell would alter one of its
    parameters."""
    if not all(map(_is_stored_unchanged, primitive.parameters.values())):
        return primitive_xml(primitive)
    parts = [f"primitive {primitive.id} {primitive.agent}"]
    if primitive.parameters:
        quoted = (f"{key}={_quote_crm_value(value)}" for key, value in primitive.parameters.items())
        parts.append(f"params {' '.join(quoted)}")
    parts += _meta(primitive.meta)
    parts += [
        f"op {name} {' '.join(assignments(attributes))}"
        for name, attributes in primitive.operations
    ]
    return _LINE_CONTINUATION.join(parts)


def _meta(meta: Settings) -> list[str]:
    return [f"meta {' '.join(assignments(meta))}"] if meta else []


def _is_stored_unchanged(value: str) -> bool:
    """Returns whether the crm shell stores a parameter unchanged. It turns `ü` into the text `&#252;`, and
    mistakes a first parameter that ends with a colon for a score."""
    return value.isascii() and not value.endswith(":")


def _quote_crm_value(value: str) -> str:
    return value if value.replace(".", "").replace("-", "").isalnum() else f'"{value}"'


Pairs = list[tuple[str, str]]
_PLAIN_CHARACTERS = frozenset(string.ascii_letters + string.digits + "_-.:/@=+,")


def primitive_xml(primitive: PrimitiveSpec) -> str:
    """Returns the `xml` statement for a primitive, with the ids that the crm shell itself would
    generate."""
    name, agent, parameters, operations, meta = primitive
    kind, _, type_ = agent.partition(":")
    provider, _, type_ = type_.rpartition(":")
    agent_attributes = [("class", kind), ("provider", provider), ("type", type_)]
    lines = [
        # Empty attributes are left out: only OCF agents have a provider.
        f"xml <primitive {_attributes([('id', name), *(pair for pair in agent_attributes if pair[1])])}>",
        *_nvset_lines(name, "instance_attributes", parameters),
        *(_nvset_lines(name, "meta_attributes", meta) if meta else ()),
        "  <operations>",
    ]
    for action, attributes in operations:
        pairs = [("name", action), *attributes.items()]
        pairs.append(("id", f"{name}-{action}-{attributes['interval']}"))
        lines.append(f"    <op {_attributes(pairs)}/>")
    return " \\\n".join([*lines, "  </operations>", "</primitive>"])


def _nvset_lines(resource: str, tag: str, settings: Settings) -> list[str]:
    name = f"{resource}-{tag}"
    lines = [f"  <{tag} {_attributes([('id', name)])}>"]
    for key, value in settings.items():
        pairs = [("id", f"{name}-{key}"), ("name", key), ("value", value)]
        lines.append(f"    <nvpair {_attributes(pairs)}/>")
    return [*lines, f"  </{tag}>"]


def _attributes(pairs: Pairs) -> str:
    return " ".join(f"{key}={_quote_xml_value(value)}" for key, value in pairs)


def _quote_xml_value(value: str) -> str:
    """Quotes an XML attribute value. Everything except plain characters becomes a character reference,
    because the crm shell merges consecutive spaces."""
    escaped = (char if char in _PLAIN_CHARACTERS else f"&#{ord(char)};" for char in value)
    return f'"{"".join(escaped)}"'
