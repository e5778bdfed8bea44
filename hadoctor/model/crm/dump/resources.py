"""Prints nodes and resources in the crm language, with their attribute lists, operations and rules."""

from __future__ import annotations

from hadoctor.model.crm.dump.tree import (
    BARE,
    Look,
    Node,
    UnprintableError,
    need,
    nvpair,
    pair,
    quote,
)
from hadoctor.model.crm.objects import MEMBERS, container_types, node_types

# Nodes, primitives and templates, and the containers of primitives.

NODE_LISTS = {"instance_attributes": "attributes", "utilization": "utilization"}
PRIMITIVE_LISTS = {
    "instance_attributes": "params",
    "meta_attributes": "meta",
    "utilization": "utilization",
}
CONTAINER_LISTS = {"instance_attributes": "params", "meta_attributes": "meta"}
RESOURCES_WORDS = {"template": "rsc_template", "master": "ms"}
"""The statements whose keyword differs from the element's name."""


def described(node: Node) -> list[str]:
    """The description, on a line of its own."""
    description = node.get("description")
    return [pair("description", description)] if description else []


def cluster_node(node: Node, look: Look) -> list[str]:
    name = node.get("uname")
    identity = need(node.get("id") or name)
    words = ["node"]
    if identity != name:
        words.append(f"{identity}:" if BARE.match(identity) else f'$id="{identity}"')
    kind = node.get("type")
    normal = node_types(look.crmsh)[0]
    words.append(f"{name}:{kind}" if kind and kind != normal else str(name))
    lines = [" ".join(words), *described(node)]
    for child in node.children:
        if word := NODE_LISTS.get(child.tag):
            lines.append(attribute_list(word, child, look))
    return lines


def primitive(node: Node, look: Look) -> list[str]:
    """A primitive or a template."""
    tag = node.tag
    based_on = node.get("template") if tag == "primitive" else None
    words = (
        RESOURCES_WORDS.get(tag, tag),
        need(node.get("id")),
        f"@{based_on}" if based_on else agent(node),
    )
    lines = [" ".join(words), *described(node)]
    for child in node.children:
        if word := PRIMITIVE_LISTS.get(child.tag):
            lines.append(attribute_list(word, child, look))
        elif child.tag == "operations":
            lines.extend(operations(child, look))
    return lines


def agent(node: Node) -> str:
    """The agent, shortened if the shell is sure to find it again. It only checks for the provider
    heartbeat, whatever the class."""
    kind = need(node.get("type"))
    standard, provider = node.get("class"), node.get("provider")
    if provider == "heartbeat" or (provider is None and standard in (None, "ocf")):
        return kind
    words = [word for word in (standard, provider) if word]
    return ":".join([*words, kind])


def container(node: Node, look: Look) -> list[str]:
    """A group, a clone or a legacy master: the members by name."""
    members = [need(child.get("id")) for child in node.children if child.tag in MEMBERS]
    head = f"{RESOURCES_WORDS.get(node.tag, node.tag)} {need(node.get('id'))} {' '.join(members)}"
    lines = [head, *described(node)]
    for child in node.children:
        if word := CONTAINER_LISTS.get(child.tag):
            lines.append(attribute_list(word, child, look))
    return lines


# Attribute lists: the keyword, the id if it is referenced, the rules and the pairs.


def attribute_list(word: str, node: Node, look: Look, inside: str = "") -> str:
    """`inside` is any other content of the list before its score."""
    words = [word]
    attributes = node.attributes
    identity = attributes.get("id")
    if look.references and look.referenced(node.tag, identity):
        words.append(pair("$id", identity))
    elif (reference := attributes.get("id-ref")) is not None:
        words.append(pair("$id-ref", reference))
    if inside:
        words.append(inside)
    if score := attributes.get("score"):
        words.append(f"{score}:")
    plain = []
    for child in node.children:
        if child.tag == "nvpair":
            plain.append(nvpair(child, look))
        elif child.tag == "rule":
            words.append("rule")
            words.append(rule(child, look))
    return " ".join(words + plain)


# The operations of a primitive: one `op` line each, followed by the operation's lists.

LISTS = {"instance_attributes": "op_params", "meta_attributes": "op_meta"}


def operations(node: Node, look: Look) -> list[str]:
    """The lines of an `<operations>`; none for an empty one."""
    if node.remarks:
        raise UnprintableError  # the shell treats each child as an operation, and crashes
    lines = []
    words = []
    if identity := node.get("id"):
        words.append(pair("$id", identity))
    if reference := node.get("id-ref"):
        words.append(f"{words.pop() if words else ''} {pair('$id-ref', reference)}")
    if words:
        lines.append(f"operations {words[0]}")
    for child in node.children:
        if child.tag != "op":
            raise UnprintableError
        lines.extend(_operation(child, look))
    return lines


def _operation(node: Node, look: Look) -> list[str]:
    name = node.get("name")
    if not name:
        raise UnprintableError
    words = [f"op {name}"]
    for key, value in node.attributes.items():
        if key not in ("name", "id"):
            words.append(pair(key, value))
    lines = [" ".join(words)]
    if description := node.get("description"):
        lines.append(pair("description", description))
    for child in node.children:
        word = LISTS.get(child.tag)
        if word is not None:
            lines.append(attribute_list(word, child, look))
    if node.remarks:
        lines[0] = "\n".join([*(remark.text for remark in node.remarks), lines[0]])
    return lines


# Bundles: the container, its network and storage.

BUNDLES_WORDS = {
    "instance_attributes": "params",
    "meta_attributes": "meta",
    "docker": "docker",
    "network": "network",
    "storage": "storage",
    "primitive": "primitive",
    "meta": "meta",
}
MAPPINGS = ("port-mapping", "storage-mapping")
DEEPER = "\\\n\t\t"
"""What newer shells print before each attribute and mapping, even where line breaks do not matter."""


def bundle(node: Node, look: Look) -> list[str]:
    lines = [f"bundle {need(node.get('id'))}", *described(node)]
    old = look.crmsh.before("4.6.1")
    words = (
        BUNDLES_WORDS
        if old
        else BUNDLES_WORDS | {name: name for name in container_types(look.crmsh)}
    )
    for child in node.children:
        word = words.get(child.tag)
        if word is None:
            raise UnprintableError  # the shell crashes
        inside = _on_one_line(child) if old else _on_several_lines(child)
        lines.append(attribute_list(word, child, look, inside))
    return lines


def _on_one_line(node: Node) -> str:
    words: list[str] = []
    if node.tag in ("docker", "network"):
        words.extend(pair(name, value) for name, value in node.attributes.items())
    if node.tag == "primitive":
        words.append(need(node.get("id")))
    for tag in MAPPINGS:
        for mapping in node.all(tag):
            words.append(tag)
            words.extend(pair(name, value) for name, value in mapping.attributes.items())
    return " ".join(words)


def _on_several_lines(node: Node) -> str:
    if node.tag in ("docker", "podman", "rkt"):
        image = node.get("image")
        if image is None:
            return ""
        others = (pair(n, v) for n, v in node.attributes.items() if n != "image")
        return " ".join([pair("image", image), *(DEEPER + other for other in others)])
    words: list[str] = []
    if node.tag in ("network", "storage"):
        words.extend(pair(name, value) for name, value in node.attributes.items())
        for tag in MAPPINGS:
            for mapping in node.all(tag):
                words.append(DEEPER + tag)
                words.extend(pair(n, v) for n, v in mapping.attributes.items() if n != "id")
    if node.tag == "primitive":
        words.append(need(node.get("id")))
    return " ".join(words)


# Rules: `rule` and its expressions.

DATE_WORDS = {"in_range": "in", "date_spec": "spec"}
"""Operations of date expressions that have another name in the CIB."""


def score(node: Node) -> str:
    """The score of a constraint or a rule as written; empty if there is none."""
    value = node.get("score")
    if value:
        return value.replace("INFINITY", "inf")
    return node.get("score-attribute") or ""


def rule(node: Node, look: Look) -> str:
    """Everything after the keyword `rule`. For a rule by reference, this is only the reference."""
    words = []
    identity = node.get("id")
    if identity and look.referenced("rule", identity):
        words.append(pair("$id", identity))
    elif reference := node.get("id-ref"):
        return pair("$id-ref", reference)
    if role := node.get("role"):
        words.append(pair("$role", role))
    if node.get("score") != "INFINITY" and (value := score(node)):
        words.append(f"{value}:")
    words.append(_expressions(node))
    return " ".join(words)


def _expressions(node: Node) -> str:
    """Nested rules cannot be expressed and are left out. The caller notices when it compares the
    result."""
    operator = node.get("boolean-op") or "and"
    words = []
    for child in node.children:
        if child.tag == "expression":
            words.append(_expression(child))
        elif child.tag == "date_expression":
            words.append(_date(child))
    return f" {operator} ".join(words)


def _expression(node: Node) -> str:
    operation = need(node.get("operation"))
    if kind := node.get("type"):
        operation = f"{kind}:{operation}"
    attribute, value = node.get("attribute"), node.get("value")
    if not value:
        return f"{operation} {attribute}"
    source = node.get("value-source")
    if source and source != "literal":
        value = f"{source}{{{value}}}"
    return f"{attribute} {operation} {value}"


def _date(node: Node) -> str:
    operation = need(node.get("operation"))
    words = ["date", DATE_WORDS.get(operation, operation)]
    if operation.lower() in ("lt", "gt"):
        border = node.get("end" if operation.lower() == "lt" else "start")
        words.append(quote(need(border)))
        return " ".join(words)
    if operation == "in_range":
        words.extend(
            pair(name, node.get(name)) for name in ("start", "end") if node.get(name) is not None
        )
    for child in node.children:
        if child.tag in ("duration", "date_spec"):
            words.extend(
                pair(name, value) for name, value in child.attributes.items() if name != "id"
            )
    return " ".join(words)
