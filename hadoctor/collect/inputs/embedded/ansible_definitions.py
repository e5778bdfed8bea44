"""Finds the value of an Ansible variable, if its project gives it exactly one.

A value is *defined* in a file of variables, or in the `vars` of a play. Whatever else looks like an
assignment, in any file, makes the variable unknown. So Ansible's rules of precedence are never needed."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator
from functools import cached_property
from typing import NamedTuple

from hadoctor.collect.inputs.embedded.ansible_project import Project
from hadoctor.collect.inputs.embedded.ansible_scopes import Scopes
from hadoctor.syntax.yaml import (
    Node,
    Scalar,
    YamlMapping,
    YamlSequence,
    items_at,
    node_at,
)

_PROVIDED_BY_ANSIBLE = re.compile(
    r"ansible_|inventory_|(?:item|groups|group_names|hostvars|play_hosts|role_path|omit|vars)\Z"
)
_SAMPLE_FOLDER = re.compile(
    r"(?i)(?:^|.*/)(?:tests|molecule|examples?|samples?|docs?|fixtures)/(?:[^/]+/)?"
)
_MAX_LINE_LENGTH = 500
_ASSIGNS = re.compile(rb"""\\?["']?\]?[ \t]*(?::|=(?!=))[ \t"'\\]*(?:\{\{ *(\w+) *\}\})?""")
"""What follows the name in an assignment. Group 1 is the variable that is the new value, if any."""
_NAMES_A_VARIABLE = re.compile(
    rb"""\b(?:register|loop_var|index_var|name)[:=] *["']?\Z|\bfor (?:\w+, *)?\Z"""
)
"""What precedes the name of a result, a loop's item, a prompt, or an included file's content."""
_PATH = rb"(?:\.\w+|\[[^\]]*\])*"
_COMPARES = re.compile(
    _PATH + rb"(?: *\| *(?!length|count)\w+(?:\([^()]*\))?)*\)? *"
    rb"""(?:[!=]= *(?! |''|""|\[\])|[<>]=? *\d|(?:not )?in [\[(]|\.\w+with\("""
    rb"|is (?:not )?(?:match|search|regex|version|string|number|in|eq|ne)\b)"
)
"""What follows the name in a comparison. The value may then be one that switches its task off."""
_COMPUTED_NAME = re.compile(
    rb"""(?m)(?:^[ \t]*["']|set_fact: *["']?)(\w*)\{\{[^\n:=]*\}\}(\w*)["']?[:=]"""
)
"""A key of `set_fact` with a tag in it. The groups are its literal beginning and end."""


class Definition(NamedTuple):
    path: str
    value: Node


class Definitions:
    """The variables of a project."""

    def __init__(self, project: Project) -> None:
        self._project = project
        self._by_name: dict[str, list[Definition]] = {}
        self._all_by_name: dict[str, list[Definition]] = {}
        self.scopes = Scopes(project)

    def value_for(self, name: str, path: str, offset: int) -> Node | None:
        """Returns the value of a variable for the place that uses it; None if it is unknown."""
        if name not in self._by_name:
            self._by_name[name] = self._equal_definitions(name)
        visible = (found for found in self._by_name[name] if self._is_visible(found, path, offset))
        # The user's own file is a better place to report a value than a role's defaults.
        best = min(
            visible,
            key=lambda found: (found.path != path, "/defaults/" in found.path),
            default=None,
        )
        return best.value if best else None

    def possible_values(self, name: str, path: str, offset: int) -> list[Node]:
        """Returns the literal values that a variable has for some hosts, even if it is unknown. A role's
        default only counts if nothing overrides it."""
        if name not in self._all_by_name:
            self._all_by_name[name] = [
                found
                for other in self._project.paths_with(name)
                for found in self._definitions_in(other, name, []) or ()
            ]
        visible = [item for item in self._all_by_name[name] if self._is_visible(item, path, offset)]
        overriding = [found for found in visible if "/defaults/" not in found.path]
        return [found.value for found in overriding or visible]

    def is_switch(self, name: str) -> bool:
        """Returns whether a condition may test a variable, because it is used outside of plain tags."""
        return any(
            not (_ASSIGNS.match(after) or before.rstrip().endswith(b"{{")) or b" if " in after
            for path in self._project.paths_with(name)
            for _, before, after in _mentions(name, self._project.texts[path])
        )

    def _is_visible(self, definition: Definition, path: str, offset: int) -> bool:
        sample = _SAMPLE_FOLDER.match(self._project.relative(definition.path))
        if sample and not self._project.relative(path).startswith(sample[0]):
            return False
        return self.scopes.can_see(path, offset, definition.value)

    def _equal_definitions(self, name: str) -> list[Definition]:
        """Returns the definitions of a variable; none if they differ, or anything else may assign it."""
        if _PROVIDED_BY_ANSIBLE.match(name):
            return []
        assignments: dict[str, list[int]] = {}
        for path in self._project.paths_with(name):
            # The specification of a role's arguments only describes variables.
            if "/meta/argument_specs." in path:
                continue
            for offset, before, after in _mentions(name, self._project.texts[path]):
                if _COMPARES.match(after):
                    return []
                if _is_assignment(name, before, after):
                    assignments.setdefault(path, []).append(offset)
        definitions: list[Definition] = []
        for path, offsets in assignments.items():
            if (found := self._definitions_in(path, name, offsets)) is None:
                return []
            definitions += found
        if len({content_of(found.value) for found in definitions}) != 1:
            return []
        ends = self._computed_names
        is_computed = any(name.startswith(first) and name.endswith(last) for first, last in ends)
        return [] if is_computed else definitions

    def _definitions_in(self, path: str, name: str, offsets: list[int]) -> list[Definition] | None:
        """Returns the definitions in a file; None if an assignment at `offsets` is something else."""
        if not self._project.is_inside(path):
            return None
        if self._project.is_variables_file(path):
            roots = self.scopes.roots(path)
            if len(roots) != 1 or not isinstance(roots[0], YamlMapping):
                return None
            # A key that is nested in a value is no variable.
            return [Definition(path, value) for value in filter(None, [roots[0].get(name)])]
        data = self._project.texts[path]
        if not (path.endswith((".yml", ".yaml")) and b"hosts:" in data and b"vars:" in data):
            return None
        plays = (play for root in self.scopes.roots(path) for play in items_at(root))
        scopes = (node_at(play, "vars") for play in plays if node_at(play, "hosts"))
        mappings = [scope for scope in scopes if isinstance(scope, YamlMapping)]
        if not all(any(at.start <= offset < at.end for at, _ in mappings) for offset in offsets):
            return None
        values = filter(None, (mapping.get(name) for mapping in mappings))
        return [Definition(path, value) for value in values]

    @cached_property
    def _computed_names(self) -> set[tuple[str, str]]:
        """The beginnings and ends of the names that `set_fact` puts together."""
        return {
            (first.decode(), last.decode())
            for path in self._project.paths_with("set_fact")
            for task in re.findall(rb"set_fact:.*\n.*", self._project.texts[path])
            for first, last in _COMPUTED_NAME.findall(task)
        }


def _mentions(name: str, data: bytes) -> Iterator[tuple[int, bytes, bytes]]:
    """Yields the offset of each mention of a name outside comments, and the text around it in its line."""
    word = name.encode()
    start = data.find(word)
    while start >= 0:
        end = start + len(word)
        before = data[max(0, start - _MAX_LINE_LENGTH) : start].rpartition(b"\n")[2]
        after = data[end : end + _MAX_LINE_LENGTH].partition(b"\n")[0]
        is_part = re.match(rb"\w", before[-1:]) or re.match(rb"[\w-]", after)
        if not (is_part or re.search(rb"\w-\Z", before[-2:]) or before.lstrip().startswith(b"#")):
            yield start, before, after
        start = data.find(word, end)


def _is_assignment(name: str, before: bytes, after: bytes) -> bool:
    if assignment := _ASSIGNS.match(after):
        # `ip={{ ip }}` only passes the value on, unless it adds to it.
        is_whole = re.match(rb"""["'\\]|\s*\Z""", after[assignment.end() :]) or (
            after.startswith(b"={{") and after[assignment.end() :].startswith(b" ")
        )
        return not (is_whole and assignment[1] == name.encode())
    return _NAMES_A_VARIABLE.search(before) is not None


def content_of(node: Node) -> Hashable:
    """Returns a value that is equal for nodes with the same content."""
    if isinstance(node, Scalar):
        return has_tag(node), node.text
    if isinstance(node, YamlSequence):
        return tuple(map(content_of, node.items))
    return frozenset((key, content_of(value)) for key, (_, value) in node.entries.items())


def has_tag(node: Node) -> bool:
    """Returns whether a value has a tag of YAML, such as `!vault`."""
    return re.compile(rb"(?:&\S+\s+)?!").match(node.at.source.data, node.at.start) is not None
