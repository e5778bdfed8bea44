"""Formats nodes and resources in the crm language, with their attribute lists and operations.

The `…_LISTS` tables map the tag of an attribute list to its keyword."""

from __future__ import annotations

from hadoctor.model.crm.dialect import container_types, node_types
from hadoctor.model.crm.dump.printing import (
    UNQUOTED_VALUE,
    PrintContext,
    UnprintableError,
    format_nvpair,
    format_pair,
    require_value,
)
from hadoctor.model.crm.dump.rules import format_rule
from hadoctor.model.crm.dump.tree import TreeNode
from hadoctor.model.crm.object_kinds import MEMBERS

NODE_LISTS = {"instance_attributes": "attributes", "utilization": "utilization"}
PRIMITIVE_LISTS = {
    "instance_attributes": "params",
    "meta_attributes": "meta",
    "utilization": "utilization",
}
CONTAINER_LISTS = {"instance_attributes": "params", "meta_attributes": "meta"}
RESOURCE_KEYWORDS = {"template": "rsc_template", "master": "ms"}
"""The keywords of the resource statements whose keyword differs from the element's tag."""


def description_lines(node: TreeNode) -> list[str]:
    """Returns a line with the element's description, or no line if it has none."""
    description = node.get("description")
    return [format_pair("description", description)] if description else []


def format_node(node: TreeNode, context: PrintContext) -> list[str]:
    name = node.get("uname")
    identity = require_value(node.get("id") or name)
    words = ["node"]
    if identity != name:
        words.append(f"{identity}:" if UNQUOTED_VALUE.match(identity) else f'$id="{identity}"')
    kind = node.get("type")
    default_type = node_types(context.crmsh)[0]
    words.append(f"{name}:{kind}" if kind and kind != default_type else str(name))
    lines = [" ".join(words), *description_lines(node)]
    for child in node.children:
        if keyword := NODE_LISTS.get(child.tag):
            lines.append(format_attribute_list(keyword, child, context))
    return lines


def format_primitive(node: TreeNode, context: PrintContext) -> list[str]:
    """Returns the lines of a primitive or a template."""
    tag = node.tag
    template = node.get("template") if tag == "primitive" else None
    words = (
        RESOURCE_KEYWORDS.get(tag, tag),
        require_value(node.get("id")),
        f"@{template}" if template else format_agent(node),
    )
    lines = [" ".join(words), *description_lines(node)]
    for child in node.children:
        if keyword := PRIMITIVE_LISTS.get(child.tag):
            lines.append(format_attribute_list(keyword, child, context))
        elif child.tag == "operations":
            lines.extend(format_operations(child, context))
    return lines


def format_agent(node: TreeNode) -> str:
    """Returns the name of the agent as the shell prints it. That is the type alone if the provider is
    heartbeat (whatever the class), or if there is no provider and the class is ocf or missing."""
    kind = require_value(node.get("type"))
    standard, provider = node.get("class"), node.get("provider")
    if provider == "heartbeat" or (provider is None and standard in (None, "ocf")):
        return kind
    words = [word for word in (standard, provider) if word]
    return ":".join([*words, kind])


def format_container(node: TreeNode, context: PrintContext) -> list[str]:
    """Returns the lines of a group, a clone or a legacy master. Members appear by name only."""
    members = [require_value(child.get("id")) for child in node.children if child.tag in MEMBERS]
    head = f"{RESOURCE_KEYWORDS.get(node.tag, node.tag)} {require_value(node.get('id'))} {' '.join(members)}"
    lines = [head, *description_lines(node)]
    for child in node.children:
        if keyword := CONTAINER_LISTS.get(child.tag):
            lines.append(format_attribute_list(keyword, child, context))
    return lines


def format_attribute_list(
    keyword: str, node: TreeNode, context: PrintContext, extra: str = ""
) -> str:
    """Returns an attribute list as one line. `extra` is further text to print before the score."""
    words = [keyword]
    attributes = node.attributes
    identity = attributes.get("id")
    if context.references and context.is_referenced(node.tag, identity):
        words.append(format_pair("$id", identity))
    elif (reference := attributes.get("id-ref")) is not None:
        words.append(format_pair("$id-ref", reference))
    if extra:
        words.append(extra)
    if score := attributes.get("score"):
        words.append(f"{score}:")
    pairs = []
    for child in node.children:
        if child.tag == "nvpair":
            pairs.append(format_nvpair(child, context))
        elif child.tag == "rule":
            words.append("rule")
            words.append(format_rule(child, context))
    return " ".join(words + pairs)


OPERATION_LISTS = {"instance_attributes": "op_params", "meta_attributes": "op_meta"}


def format_operations(node: TreeNode, context: PrintContext) -> list[str]:
    """Returns the lines of an `<operations>` element. An empty element has no lines."""
    if node.comments:
        raise UnprintableError  # the shell treats each child as an operation, and crashes
    lines = []
    words = []
    if identity := node.get("id"):
        words.append(format_pair("$id", identity))
    if reference := node.get("id-ref"):
        # The shell prints a space before `$id-ref` even if there is no `$id`, which gives two spaces.
        words.append(f"{words.pop() if words else ''} {format_pair('$id-ref', reference)}")
    if words:
        lines.append(f"operations {words[0]}")
    for child in node.children:
        if child.tag != "op":
            raise UnprintableError
        lines.extend(_format_operation(child, context))
    return lines


def _format_operation(node: TreeNode, context: PrintContext) -> list[str]:
    name = node.get("name")
    if not name:
        raise UnprintableError
    words = [f"op {name}"]
    for key, value in node.attributes.items():
        if key not in ("name", "id"):
            words.append(format_pair(key, value))
    lines = [" ".join(words)]
    if description := node.get("description"):
        lines.append(format_pair("description", description))
    for child in node.children:
        keyword = OPERATION_LISTS.get(child.tag)
        if keyword is not None:
            lines.append(format_attribute_list(keyword, child, context))
    if node.comments:
        lines[0] = "\n".join([*(comment.text for comment in node.comments), lines[0]])
    return lines


BUNDLE_KEYWORDS = {
    "instance_attributes": "params",
    "meta_attributes": "meta",
    "docker": "docker",
    "network": "network",
    "storage": "storage",
    "primitive": "primitive",
    "meta": "meta",
}
MAPPINGS = ("port-mapping", "storage-mapping")
NESTED_LINE_BREAK = "\\\n\t\t"
"""The line break that newer shells print before each attribute and mapping of a bundle, even when they
print the rest of the statement on one line."""


def format_bundle(node: TreeNode, context: PrintContext) -> list[str]:
    lines = [f"bundle {require_value(node.get('id'))}", *description_lines(node)]
    is_old_shell = context.crmsh.before("4.6.1")
    keywords = (
        BUNDLE_KEYWORDS
        if is_old_shell
        else BUNDLE_KEYWORDS | {name: name for name in container_types(context.crmsh)}
    )
    for child in node.children:
        keyword = keywords.get(child.tag)
        if keyword is None:
            raise UnprintableError  # the shell crashes
        content = (
            _format_part_on_one_line(child)
            if is_old_shell
            else _format_part_on_several_lines(child)
        )
        lines.append(format_attribute_list(keyword, child, context, content))
    return lines


def _format_part_on_one_line(node: TreeNode) -> str:
    """Returns the content of one part of a bundle as crmsh before 4.6.1 prints it."""
    words: list[str] = []
    if node.tag in ("docker", "network"):
        words.extend(format_pair(name, value) for name, value in node.attributes.items())
    if node.tag == "primitive":
        words.append(require_value(node.get("id")))
    for tag in MAPPINGS:
        for mapping in node.all(tag):
            words.append(tag)
            words.extend(format_pair(name, value) for name, value in mapping.attributes.items())
    return " ".join(words)


def _format_part_on_several_lines(node: TreeNode) -> str:
    """Returns the content of one part of a bundle as crmsh 4.6.1 and later print it."""
    if node.tag in ("docker", "podman", "rkt"):
        image = node.get("image")
        if image is None:
            return ""
        others = (
            format_pair(key, value) for key, value in node.attributes.items() if key != "image"
        )
        return " ".join(
            [format_pair("image", image), *(NESTED_LINE_BREAK + other for other in others)]
        )
    words: list[str] = []
    if node.tag in ("network", "storage"):
        words.extend(format_pair(name, value) for name, value in node.attributes.items())
        for tag in MAPPINGS:
            for mapping in node.all(tag):
                words.append(NESTED_LINE_BREAK + tag)
                words.extend(
                    format_pair(key, value)
                    for key, value in mapping.attributes.items()
                    if key != "id"
                )
    if node.tag == "primitive":
        words.append(require_value(node.get("id")))
    return " ".join(words)
