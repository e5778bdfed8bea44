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

# Nodes, primitives, templates, groups and clones. The `_LISTS` tables map the tag of an attribute list to
# its keyword.

NODE_LISTS = {"instance_attributes": "attributes", "utilization": "utilization"}
PRIMITIVE_LISTS = {
    "instance_attributes": "params",
    "meta_attributes": "meta",
    "utilization": "utilization",
}
CONTAINER_LISTS = {"instance_attributes": "params", "meta_attributes": "meta"}
RESOURCES_WORDS = {"template": "rsc_template", "master": "ms"}
"""The keywords of the resource statements whose keyword differs from the element's tag."""


def described(node: Node) -> list[str]:
    """Returns a line with the element's description, or no line if it has none."""
    description = node.get("description")
    return [pair("description", description)] if description else []


def cluster_node(node: Node, context: Look) -> list[str]:
    name = node.get("uname")
    identity = need(node.get("id") or name)
    words = ["node"]
    if identity != name:
        words.append(f"{identity}:" if BARE.match(identity) else f'$id="{identity}"')
    kind = node.get("type")
    default_type = node_types(context.crmsh)[0]
    words.append(f"{name}:{kind}" if kind and kind != default_type else str(name))
    lines = [" ".join(words), *described(node)]
    for child in node.children:
        if keyword := NODE_LISTS.get(child.tag):
            lines.append(attribute_list(keyword, child, context))
    return lines


def primitive(node: Node, context: Look) -> list[str]:
    """Returns the lines of a primitive or a template."""
    tag = node.tag
    template = node.get("template") if tag == "primitive" else None
    words = (
        RESOURCES_WORDS.get(tag, tag),
        need(node.get("id")),
        f"@{template}" if template else agent(node),
    )
    lines = [" ".join(words), *described(node)]
    for child in node.children:
        if keyword := PRIMITIVE_LISTS.get(child.tag):
            lines.append(attribute_list(keyword, child, context))
        elif child.tag == "operations":
            lines.extend(operations(child, context))
    return lines


def agent(node: Node) -> str:
    """Returns the name of the agent, shortened to its type if the shell expects to find the agent by that.
    The shell only checks for the provider heartbeat, whatever the class."""
    kind = need(node.get("type"))
    standard, provider = node.get("class"), node.get("provider")
    if provider == "heartbeat" or (provider is None and standard in (None, "ocf")):
        return kind
    words = [word for word in (standard, provider) if word]
    return ":".join([*words, kind])


def container(node: Node, context: Look) -> list[str]:
    """Returns the lines of a group, a clone or a legacy master. Members appear by name only."""
    members = [need(child.get("id")) for child in node.children if child.tag in MEMBERS]
    head = f"{RESOURCES_WORDS.get(node.tag, node.tag)} {need(node.get('id'))} {' '.join(members)}"
    lines = [head, *described(node)]
    for child in node.children:
        if keyword := CONTAINER_LISTS.get(child.tag):
            lines.append(attribute_list(keyword, child, context))
    return lines


# Attribute lists: the keyword, the id if it is referenced, the rules and the pairs.


def attribute_list(keyword: str, node: Node, context: Look, extra: str = "") -> str:
    """Returns an attribute list as one line. `extra` is further text to print before the score."""
    words = [keyword]
    attributes = node.attributes
    identity = attributes.get("id")
    if context.references and context.referenced(node.tag, identity):
        words.append(pair("$id", identity))
    elif (reference := attributes.get("id-ref")) is not None:
        words.append(pair("$id-ref", reference))
    if extra:
        words.append(extra)
    if score := attributes.get("score"):
        words.append(f"{score}:")
    pairs = []
    for child in node.children:
        if child.tag == "nvpair":
            pairs.append(nvpair(child, context))
        elif child.tag == "rule":
            words.append("rule")
            words.append(rule(child, context))
    return " ".join(words + pairs)


# The operations of a primitive: one `op` line each, followed by the operation's lists.

LISTS = {"instance_attributes": "op_params", "meta_attributes": "op_meta"}


def operations(node: Node, context: Look) -> list[str]:
    """Returns the lines of an `<operations>` element. An empty element has no lines."""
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
        lines.extend(_operation(child, context))
    return lines


def _operation(node: Node, context: Look) -> list[str]:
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
        keyword = LISTS.get(child.tag)
        if keyword is not None:
            lines.append(attribute_list(keyword, child, context))
    if node.remarks:
        lines[0] = "\n".join([*(comment.text for comment in node.remarks), lines[0]])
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
"""The line break that newer shells print before each attribute and mapping of a bundle, even when they
print the rest of the statement on one line."""


def bundle(node: Node, context: Look) -> list[str]:
    lines = [f"bundle {need(node.get('id'))}", *described(node)]
    is_old_shell = context.crmsh.before("4.6.1")
    keywords = (
        BUNDLES_WORDS
        if is_old_shell
        else BUNDLES_WORDS | {name: name for name in container_types(context.crmsh)}
    )
    for child in node.children:
        keyword = keywords.get(child.tag)
        if keyword is None:
            raise UnprintableError  # the shell crashes
        content = _on_one_line(child) if is_old_shell else _on_several_lines(child)
        lines.append(attribute_list(keyword, child, context, content))
    return lines


def _on_one_line(node: Node) -> str:
    """Returns the content of one part of a bundle as crmsh before 4.6.1 prints it."""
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
    """Returns the content of one part of a bundle as crmsh 4.6.1 and later print it."""
    if node.tag in ("docker", "podman", "rkt"):
        image = node.get("image")
        if image is None:
            return ""
        others = (pair(key, value) for key, value in node.attributes.items() if key != "image")
        return " ".join([pair("image", image), *(DEEPER + other for other in others)])
    words: list[str] = []
    if node.tag in ("network", "storage"):
        words.extend(pair(name, value) for name, value in node.attributes.items())
        for tag in MAPPINGS:
            for mapping in node.all(tag):
                words.append(DEEPER + tag)
                words.extend(
                    pair(key, value) for key, value in mapping.attributes.items() if key != "id"
                )
    if node.tag == "primitive":
        words.append(need(node.get("id")))
    return " ".join(words)


# Rules: `rule` and its expressions.

DATE_WORDS = {"in_range": "in", "date_spec": "spec"}
"""The crm keywords for those operations of date expressions that have a different name in the CIB."""


def score(node: Node) -> str:
    """Returns the score of a constraint or rule as the shell writes it, or an empty string if it has
    none."""
    value = node.get("score")
    if value:
        return value.replace("INFINITY", "inf")
    return node.get("score-attribute") or ""


def rule(node: Node, context: Look) -> str:
    """Returns the text after the keyword `rule`. For a rule with an id-ref, this is only the reference."""
    words = []
    identity = node.get("id")
    if identity and context.referenced("rule", identity):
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
    """Returns the expressions of a rule, joined by its boolean operator.

    The crm language cannot express nested rules, so they are left out. The round trip detects the loss."""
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
        limit = node.get("end" if operation.lower() == "lt" else "start")
        words.append(quote(need(limit)))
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
