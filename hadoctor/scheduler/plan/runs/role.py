"""Reads the variables of the role `ha_cluster` as the whole configuration that the role builds."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial

from hadoctor.collect.inputs.embedded.ansible_variables import (
    FilledScalar,
    as_printed,
    variables_of,
)
from hadoctor.collect.inputs.embedded.ha_cluster import CIB_VARIABLES, ROLE_PREFIX, role_scripts
from hadoctor.collect.inputs.notations import PCS
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.inputs.templates.readings import subject_of_template
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.plan.pacemaker.commands import read_commands
from hadoctor.scheduler.plan.runs import UNKNOWN_STRUCTURE, Run, RunKind, UnknownRunError
from hadoctor.scheduler.plan.runs.role_files import PRESENT, SHELL, Entries, merged_variables
from hadoctor.scheduler.plan.runs.unknown_values import with_sample_values
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import DerivedSource, JoinedSource, Piece, added_piece
from hadoctor.syntax.yaml import Node, Scalar, YamlMapping, YamlSequence, items_at, text_at
from hadoctor.target import Targets

_FIRST_MADE_UP_SCORE = 973_141
_NODE_SETTINGS = ("attributes", "utilization")


def read_role(files: Sequence[Source], targets: Targets, *, are_named: bool) -> Run:
    """`are_named` says that the user has listed the files, and not a directory. Raises UnknownRunError."""
    for file in files:
        if read_commands(file):
            why = "its tasks run commands besides the role, whose combined effect is not predicted"
            raise UnknownRunError(why, file.name)
    entries = merged_variables(files, are_named=are_named)
    text = JoinedSource(files[0], files[1:]) if files[1:] else files[0]
    known = variables_of(text)
    entries = {
        name: (key, known.filled(_moved(value, text), {})) for name, (key, value) in entries.items()
    }
    _refuse_other_work(entries)
    tags: dict[str, Span] = {}
    variables = {
        name: (key, _as_role_prints(_for_the_cib(name, value), tags))
        for name, (key, value) in entries.items()
        if name in CIB_VARIABLES
    }
    commands = next(role_scripts(YamlMapping(text.span(0, 0), variables), known))
    lines = ((*command, added_piece("\n", command[-1].end)) for command in commands)
    script = DerivedSource(text, [piece for line in lines for piece in line])
    # A variable that stands for a list or a switch leaves no trace in the commands.
    for tag, at in tags.items():
        if tag not in script.text:
            raise UnknownRunError(UNKNOWN_STRUCTURE, at)
    scores = {tag for tag in tags if tag.isdecimal()}
    read = partial(pacemaker_subject, kind=PCS, targets=targets)
    template = subject_of_template(script, PCS, targets, read) if tags.keys() - scores else None
    subject, unknown = with_sample_values(template or read(script))
    model = subject.facts.get(Pacemaker)
    assert isinstance(model, Pacemaker)
    for element in model.elements:
        for name, value in element.attributes.items():
            if value.text in scores:
                unknown.setdefault(element, []).append(name)
    return Run(RunKind.ROLE, subject, tuple(files), unknown)


def _refuse_other_work(entries: Entries) -> None:
    """Raises UnknownRunError unless the role will build a configuration with pcs."""
    if PRESENT in entries:
        key, value = entries[PRESENT]
        word = text_at(value).lower()
        if word in ("false", "no", "off"):
            raise UnknownRunError("the role will stop all resources and remove the cluster", key.at)
        if word not in ("true", "yes", "on"):
            raise UnknownRunError("it is not certain that the role configures the cluster", key.at)
    if SHELL in entries and text_at(entries[SHELL][1]) != "pcs":
        raise UnknownRunError("the role is only predicted if it uses pcs", entries[SHELL][0].at)


def _moved(node: Node, text: Source) -> Node:
    """Returns a node of one of the files with its places in the `text` that joins them."""
    if not isinstance(text, JoinedSource):
        return node
    offset = text.offsets.get(node.at.source, 0)
    at = text.span(node.at.start + offset, node.at.end + offset)
    if isinstance(node, YamlSequence):
        return YamlSequence(at, tuple(_moved(item, text) for item in node.items))
    if isinstance(node, YamlMapping):
        entries = {name: (key, _moved(value, text)) for name, (key, value) in node.entries.items()}
        return YamlMapping(at, entries)
    return node._replace(at=at)


def _for_the_cib(name: str, value: Node) -> Node:
    """Returns a variable without the nodes' addresses and devices, which may well be unknown."""
    if name != f"{ROLE_PREFIX}node_options" or isinstance(value, Scalar):
        return value
    nodes: list[Node] = []
    for node in items_at(value):
        if not isinstance(node, YamlMapping):
            nodes.append(node)
        elif any(map(node.get, _NODE_SETTINGS)):
            keys = node.entries.keys() & {"node_name", *_NODE_SETTINGS}
            nodes.append(YamlMapping(node.at, {key: node.entries[key] for key in keys}))
    return YamlSequence(value.at, tuple(nodes))


def _as_role_prints(node: Node, tags: dict[str, Span], key: str = "", option: str = "") -> Node:
    """Returns a node with the texts that the role passes to pcs, such as `True` for `yes`. Each unknown
    text becomes a tag of its own, which is added to `tags`. `option` is the `name` beside the `key`."""
    if isinstance(node, YamlSequence):
        return YamlSequence(node.at, tuple(_as_role_prints(item, tags) for item in node.items))
    if isinstance(node, YamlMapping):
        entries = {
            name: (written, _as_role_prints(value, tags, name, text_at(node, "name")))
            for name, (written, value) in node.entries.items()
        }
        return YamlMapping(node.at, entries)
    text = as_printed(node) if key == "value" else node.text
    if text is None or re.search(r"\{[{%]", text):
        text = f"{{{{ unknown_value_{len(tags)} }}}}"
        # A constraint's score has no name in the command, so a tag would be taken for a word.
        if (key, option) == ("value", "score"):
            text = str(_FIRST_MADE_UP_SCORE + len(tags))
        tags[text] = node.at
    if text == node.text:
        return node
    return FilledScalar.of([Piece(text, node.at.start, node.at.end)], node.at)
