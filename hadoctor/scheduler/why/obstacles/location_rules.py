"""Describes the rules of a location, and finds the values of node attributes with which they no longer
match a node.

Only the scheduler evaluates the rules."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.command import Instruction, in_order, sh
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.node_attributes import ping_resources
from hadoctor.phrase import listed
from hadoctor.scheduler.why.goals import nodes_of
from hadoctor.scheduler.why.obstacles import RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView, mask_secret
from hadoctor.syntax.element import Element

_OPERATOR_TEXTS = {"eq": "is", "ne": "is not", "lt": "<", "lte": "<=", "gt": ">", "gte": ">="}
_MAX_DEPTH = 8
"""The depth of nested rules up to which conditions are described."""


def describe_matching_nodes(rules: Sequence[Element]) -> str:
    """Describes the nodes that the rules match, such as `nodes where pingd <= 0`."""
    expressions = [
        element for rule in rules for element in rule.walk() if element.tag == "expression"
    ]
    condition = " or ".join(map(_describe_condition, rules))
    if not expressions:
        return f"all nodes while {condition}"
    if (
        len(expressions) == 1
        and expressions[0].get("attribute") == "#uname"
        and condition == _describe_condition(expressions[0])
    ):
        name = expressions[0].get("value") or ""
        by_operation = {"eq": name, "ne": f"all nodes except {name}", "defined": "all nodes"}
        return by_operation.get(expressions[0].get("operation") or "", f"nodes where {condition}")
    return f"nodes where {condition}"


def _describe_condition(element: Element, depth: int = 0) -> str:
    name, operation = element.get("attribute") or "", element.get("operation") or ""
    if element.tag == "rule" and depth < _MAX_DEPTH:
        parts = [_describe_condition(child, depth + 1) for child in element.children]
        text = (
            f" {element.get('boolean-op') or 'and'} ".join(parts)
            or f"rule '{element.get('id-ref')}' holds"
        )
        return f"({text})" if depth and parts[1:] else text
    if element.tag == "date_expression":
        return _describe_date(element)
    if element.tag != "expression":
        return f"'{element.id}' holds"
    if operation not in _OPERATOR_TEXTS:
        return f"{name} is {'set' if operation == 'defined' else 'not set'}"
    return f"{name} {_OPERATOR_TEXTS[operation]} {mask_secret(name, element.get('value') or '')}"


def _describe_date(expression: Element) -> str:
    fields = " ".join(
        f"{name}={value.text}"
        for child in expression.children
        for name, value in child.attributes.items()
        if name != "id"
    )
    if expression.get("operation") == "date_spec":
        return f"the date matches {fields}"
    start, end = expression.get("start"), expression.get("end")
    limits = start and f"after {start}", f"before {end}" if end else fields and f"within {fields}"
    return f"the date is {' and '.join(filter(None, limits))}"


def _expressions_by_attribute(rules: Sequence[Element]) -> dict[str, list[Element]]:
    """Returns the expressions by attribute, without the attributes that Pacemaker sets itself."""
    by_attribute: dict[str, list[Element]] = {}
    for element in (child for rule in rules for child in rule.walk()):
        # An element without an attribute gets `#`, so that it is skipped like `#uname`.
        name = element.get("attribute") or element.get("score-attribute") or "#"
        if not name.startswith("#"):
            by_attribute.setdefault(name, []).append(element)
    return by_attribute


def describe_attributes(cluster: ClusterView, rules: Sequence[Element]) -> Iterator[str]:
    """Yields the current values of the attributes that the rules read, and the resources that set them."""
    for name in _expressions_by_attribute(rules):
        by_value: dict[str, list[str]] = {}
        for node in cluster.hosts.values():
            if node.online:
                by_value.setdefault(cluster.format_attribute(node.name, name), []).append(node.name)
        if by_value:
            groups = (f"{value} on {listed(nodes)}" for value, nodes in by_value.items())
            yield f"{name} is {'; '.join(groups)}"
        yield from _other_spellings(cluster, name)
        if writer := cluster.pacemaker.cached(ping_resources).get(name):
            yield f"{name} is set by {cluster.describe_resource(writer.id)}"


def _other_spellings(cluster: ClusterView, name: str) -> Iterator[str]:
    """Yields the attributes that nodes have instead of `name`, and that differ from it only in case."""
    nodes: dict[str, list[str]] = {}
    for node, attributes in cluster.attributes.items():
        if name in attributes:
            continue
        for other in attributes:
            if other.lower() == name.lower():
                nodes.setdefault(other, []).append(node)
    for other, names in nodes.items():
        yield f"'{other}' on {listed(names)} does not match, because its case differs"


def attribute_options(
    cluster: ClusterView, rules: Sequence[Element], goal_node: str
) -> Iterator[RemedyOption]:
    """Yields, for each node, the changes of attributes after which no expression of the rules is true."""
    safe_values = {
        name: _non_matching_value(expressions)
        for name, expressions in _expressions_by_attribute(rules).items()
    }
    for node in cluster.candidates(goal_node):
        attributes = cluster.attributes[node]
        changes = {
            name: value for name, value in safe_values.items() if attributes.get(name) != value
        }
        # Try each change alone, then all together. Skip those whose command would show a secret.
        for subset in (
            *([change] for change in changes.items() if len(changes) > 1),
            [*changes.items()],
        ):
            if subset and all(
                mask_secret(name, value or "") == (value or "") for name, value in subset
            ):
                yield RemedyOption(
                    _attribute_step(cluster, node, dict(subset)),
                    partial(_apply_attributes, node, dict(subset)),
                )


def _non_matching_value(expressions: Sequence[Element]) -> str | None:
    """Returns a value for which the expressions are false, or None if the attribute must not be set."""
    for expression in expressions:
        operation, value = expression.get("operation"), expression.get("value") or ""
        if operation in ("ne", "lt", "gt"):
            return value
        if operation in ("lte", "gte") and (number := values.integer(value)) is not None:
            return str(number + (1 if operation == "lte" else -1))
    operations = {expression.get("operation") for expression in expressions}
    # Against `not_defined`, any value will do. A rule with `score-attribute` has no operation, and needs a
    # positive score. Against `eq` and `defined`, the attribute is removed.
    return "VALUE" if "not_defined" in operations else "1" if None in operations else None


def _apply_attributes(node: str, changes: dict[str, str | None], draft: CibDraft) -> None:
    for name, value in changes.items():
        if value is None:
            draft.remove_attributes(node, name.__eq__)
        else:
            draft.set_attribute(node, name, value)


def _attribute_step(cluster: ClusterView, node: str, changes: dict[str, str | None]) -> Instruction:
    """Returns the step that gives a node these attributes.

    It has no commands if an agent sets the attribute, as the agent would overwrite it."""
    wanted = listed(
        f"no {name}" if value is None else f"{name}={value}" for name, value in changes.items()
    )
    for name in changes:
        if writer := cluster.pacemaker.cached(ping_resources).get(name):
            if node not in nodes_of(writer, cluster.outcome.now):
                if node in nodes_of(writer, cluster.outcome.after):
                    return Instruction(f"wait until '{writer.id}' has started and has set {name}")
                command = sh("hadoctor why {} --not-on {}", writer.id, node)
                return Instruction(
                    in_order(
                        f"get '{writer.id}' running on {node}, so that it sets {name}", command
                    )
                )
            hosts = writer.param("host_list")
            return Instruction(
                f"restore the connection from {node} to {hosts.value if hosts else 'the hosts'},"
                f" which '{writer.id}' pings, or correct its host_list"
            )
        if any(cluster.has_transient(host, name) for host in cluster.hosts):
            return Instruction(
                f"find out why the agent that sets {name} does not give {node} {wanted}"
            )
    commands = tuple(cluster.shell.node_attribute(node, *change) for change in changes.items())
    return Instruction(
        f"if {node} really qualifies, and no agent should set this, change it to have {wanted}",
        commands,
    )
