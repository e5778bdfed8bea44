"""Puts the known values of Ansible's variables in the place of their tags.

Nothing is rendered: only a tag that names a variable is replaced, and any other stays a placeholder. A value
becomes `FilledPiece`s, so findings stay at the tag until they are reported."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cached_property

from hadoctor.collect.inputs.embedded.ansible_definitions import Definitions, has_tag
from hadoctor.collect.inputs.embedded.ansible_project import name_like, project_of, real_path
from hadoctor.collect.inputs.embedded.command_forms import shell_quoted
from hadoctor.collect.inputs.embedded.guards import ansible_guards
from hadoctor.collect.inputs.read_once import read_once
from hadoctor.facts.script_commands import Guard, Guards
from hadoctor.source import Source, Span, VariablesFile
from hadoctor.syntax.derived import (
    Change,
    DerivedSource,
    FilledPiece,
    Piece,
    added_piece,
    copied_piece,
    joined_text,
    piece_cutter,
    replace_ranges,
)
from hadoctor.syntax.yaml import Node, Scalar, YamlMapping, YamlSequence, text_at
from hadoctor.util.secret_names import is_secret_name

Bindings = Mapping[str, Node | None]
"""The variables of a loop or a template, which hide those of the project. None is an unknown value."""

_MAX_DEPTH = 5
"""How often a value may refer to another."""
_MAX_ITEMS = 500
_MAX_NODES = 20_000
_MAX_TEXT_SIZE = 16 * 1024
_MIN_TEXT_SIZE = 50
"""The limits of what one tag becomes, and what each value counts at least. Values that refer to others can
multiply."""
_LITERAL = r"""'[^'{}]*'|"[^"{}]*\""""
_STEP = r"""\.(\w+)|\[(\d+)\]|\[['"]([\w-]+)['"]\]"""
_PATH = r"""(?P<name>[A-Za-z_]\w*)(?P<steps>(?:\.\w+|\[\d+\]|\[['"][\w-]+['"]\]){0,6})"""
_FILTER = rf"\s*\|\s*(\w+)(?:\(\s*({_LITERAL}|[\w.]+|\[\]|\{{\}})?\s*\))?"
_TAG = re.compile(rf"\{{\{{\s*{_PATH}(?P<filters>(?:{_FILTER})*)\s*\}}\}}")
_KEEP_THE_VALUE = ("default", "d", "mandatory", "string", "list")
_CONDITION = re.compile(
    rf"(?P<not>not )?{_PATH}(?: is (?P<test>defined|not defined|undefined)"
    rf"| ?(?P<operator>[!=]=) ?(?P<operand>{_LITERAL})"
    r"|(?: ?\| ?(?:bool|d(?:efault)?\((?:[Ff]alse|[Tt]rue)\)))*|(?P<length> ?\| ?length ?> ?0))"
)
_BOOLEANS = {
    **dict.fromkeys("true True TRUE yes Yes YES on On ON".split(), "True"),
    **dict.fromkeys("false False FALSE no No NO off Off OFF".split(), "False"),
}
"""The plain words that YAML takes for booleans, and how Jinja prints them."""
_CONVERTED = re.compile(r"~|null|Null|NULL|[-+]?0\w+|\+\d+|\d[\d_]*(?:(?::[0-5]?\d)+|_\d+|\.\d*0)")
"""The other plain values that Jinja does not print as they are written, such as `010` and `1:30`."""
_BRANCH = re.compile(r"(?s)\{%[-+]?\s*(if|elif|else|endif|for|endfor)\b(.{0,500}?)[-+]?%\}")
_DURATION = re.compile(r"\d{1,6} ?(?:m?s|m?sec|seconds)?")
_VAULT = re.compile(r"\s*\$ANSIBLE_VAULT;")
_OFF = ("false", "no", "off", "0", "none")
_SAMPLE = re.compile(
    r"(?i)(?<![a-z])(?:(?:change|replace|fill|set|edit|override)[ _-]?(?:me|this|it|in)|to[ _-]?do|tbd"
    r"|fixme|your|here|placeholder|undefined|unset|not[ _-]?(?:set|defined)|xx+|x\.x)(?![a-z])"
    r"|<[\w .:/-]+>|\.\.\.|\?\?|\A(?:n/a|null|nil|-|0\.0\.0\.0|example|sample|required|foo|bar)\Z"
)
"""The signs of a value that the user of a role has to replace."""


class FilledScalar(Scalar):
    """A scalar with the values of its variables."""

    filled_pieces: list[Piece]

    @staticmethod
    def of(pieces: list[Piece], at: Span) -> FilledScalar:
        scalar = FilledScalar(at, joined_text(pieces), '"')
        scalar.filled_pieces = pieces
        return scalar

    @property
    def pieces(self) -> list[Piece]:
        return self.filled_pieces

    @property
    def text(self) -> str:
        return self.parsed


def variables_of(source: Source) -> Variables:
    return source.cached(Variables)


def with_known_values(text: Source) -> Source:
    """Returns a template, or the commands in one, with the known values in the place of their tags."""
    bindings = dict.fromkeys(local_names(text.file.text))
    whole = [copied_piece(text, 0, len(text.data))]
    pieces = variables_of(text.file).filled_pieces(whole, bindings)
    return text if pieces is whole else DerivedSource(text, pieces)


class Variables:
    """The variables as one file sees them."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._node_count = self._text_size = 0
        self._offset = 0
        """The place in the file that is being filled in. It tells which play's variables count."""
        self.files: dict[str, VariablesFile] = {}
        """The files whose values have been used so far, by their paths."""

    def forget(self) -> None:
        """Makes the next look-up read the project again."""
        vars(self).pop("_definitions", None)
        vars(self).pop("_is_file_skipped", None)
        self.files = {}

    @cached_property
    def _definitions(self) -> Definitions | None:
        name = self._source.name
        project = None if name.endswith(".sls") else project_of(name)
        return read_once(Definitions, project) if project else None

    @cached_property
    def _path(self) -> str:
        return real_path(self._source.name)

    @cached_property
    def _is_file_skipped(self) -> bool:
        return self._is_skipped_by_includes(self._path, ())

    def _is_skipped_by_includes(self, path: str, below: tuple[str, ...]) -> bool:
        """Returns whether known values may switch off all includes of a file. It includes those `below`."""
        if not self._definitions or path in below or len(below) > _MAX_DEPTH:
            return False
        uses = self._definitions.scopes.uses_of(path)
        return bool(uses) and all(
            any(self._may_fail(text, use.path, use.offset) for text in use.conditions)
            or self._is_skipped_by_includes(use.path, (*below, path))
            for use in uses
        )

    def may_skip(self, task: Node, conditions: Guards) -> bool:
        """Returns whether known values may switch a task off. Its other values then need not be valid."""
        return any(self._may_fail(guard.text, self._path, task.at.start) for guard in conditions)

    def _may_fail(self, condition: str, path: str, offset: int, depth: int = 0) -> bool:
        """Returns whether the project's values alone decide a condition, and do not clearly meet it."""
        guards = ansible_guards(condition)
        return any(self._may_fail_term(guard, path, offset, depth) for guard in guards)

    def _may_fail_term(self, term: Guard, path: str, offset: int, depth: int) -> bool:
        if not self._definitions or depth > _MAX_DEPTH:
            return False
        values = {
            name: self._definitions.possible_values(name, path, offset) for name in term.variables
        }
        if not values:
            return term.text.lower() in _OFF
        if not all(values.values()):
            return False
        name = min(values)
        for value in values[name]:
            if computed := re.fullmatch(r"\{\{([^{}]*)\}\}", text_at(value).strip()):
                expression = f"not ({computed[1]})" if term.text.startswith("not ") else computed[1]
                if self._may_fail(expression, path, offset, depth + 1):
                    return True
            elif not self._holds(term.text, {name: value}):
                return True
        return False

    def _skipped_branches(self, text: str) -> Iterator[range]:
        """Yields the parts of a template that known values may switch off."""
        blocks: list[list[str]] = []
        """For each open block, the conditions of its current branch."""
        start = 0
        for tag in _BRANCH.finditer(text):
            conditions = (condition for block in blocks for condition in block)
            if any(self._may_fail(item, self._path, self._offset) for item in conditions):
                yield range(start, tag.start())
            start, keyword, condition = tag.end(), tag[1], tag[2].strip()
            if keyword in ("if", "for"):
                blocks.append([condition] if keyword == "if" else [])
            elif keyword.startswith("end"):
                del blocks[-1:]
            elif blocks and blocks[-1]:
                blocks[-1][-1:] = [f"not {blocks[-1][-1]}", *filter(None, [condition])]

    def filled(self, node: Node, bindings: Bindings) -> Node:
        """Returns a node of the file with the known values in it. A tag may become a list or a mapping."""
        self._offset = node.at.start
        return self._filled(node, bindings, None, 0)

    def _filled(self, node: Node, bindings: Bindings, tag: Span | None, depth: int) -> Node:
        """`tag` is the place in the file that the node comes to, if it is part of a variable's value."""
        at = tag or node.at
        self._node_count = self._node_count + 1 if tag else 0
        if isinstance(node, YamlSequence):
            items = (self._filled(item, bindings, tag, depth) for item in node.items)
            return YamlSequence(at, tuple(items))
        if isinstance(node, YamlMapping):
            entries = {
                name: (key, self._filled(value, bindings, tag, depth))
                for name, (key, value) in node.entries.items()
            }
            return YamlMapping(at, entries)
        if not tag and _VAULT.match(node.parsed):
            return FilledScalar.of([Piece("{{ vault }}", at.start, at.end)], at)
        if not tag and ("{{" not in node.parsed or has_tag(node)):
            return node
        value = self._followed(node, bindings)
        if (
            isinstance(value, YamlSequence | YamlMapping)
            and depth < _MAX_DEPTH
            and self._node_count < _MAX_NODES
        ):
            return self._filled(value, bindings, at, depth + 1)
        if not tag:
            return FilledScalar.of(self.filled_pieces(node.pieces, bindings), at)
        if not node.parsed or (not node.style and node.parsed in ("~", "null")):
            return FilledScalar.of([], at)
        unknown = Piece(f"{{{{ value_in_line_{node.at.line} }}}}", tag.start, tag.end)
        self._text_size = 0
        pieces = self._value_pieces(node, bindings, tag, 0)
        return FilledScalar.of(pieces if pieces and self._has_room(0) else [unknown], at)

    def filled_pieces(self, pieces: list[Piece], bindings: Bindings, depth: int = 0) -> list[Piece]:
        """Returns a text with the known values in the place of their tags."""
        text = joined_text(pieces)
        if "{{" not in text or re.search(r"\{%-? *raw", text):
            return pieces
        bindings = {**bindings, **dict.fromkeys(local_names(text))}
        self._offset = self._offset if depth else pieces[0].start
        skipped = list(self._skipped_branches(text))
        changes: list[Change] = []
        between = piece_cutter(pieces)
        for tag in _TAG.finditer(text):
            if any(tag.start() in branch for branch in skipped):
                continue
            written = list(between(*tag.span()))
            at = self._source.span(written[0].start, written[-1].end)
            self._text_size = self._text_size if depth else 0
            value = self._printed(tag, bindings, at, depth)
            if value is not None and self._has_room(depth):
                changes.append((*tag.span(), value))
        return replace_ranges(pieces, changes) if changes else pieces

    def _has_room(self, depth: int) -> bool:
        return depth < _MAX_DEPTH and self._text_size < _MAX_TEXT_SIZE

    def _printed(
        self, tag: re.Match[str], bindings: Bindings, at: Span, depth: int
    ) -> list[Piece] | None:
        """Returns what a tag prints; None if that is unknown."""
        if not self._has_room(depth):
            return None
        value = self._value_at(tag, bindings)
        value = None if _is_secret(tag, value) else value
        pieces = self._value_pieces(value, bindings, at, depth)
        if self._is_switched_off(tag, pieces, bindings):
            return None
        for name, argument in re.findall(_FILTER, tag["filters"]):
            is_text = argument[:1] in ("'", '"')
            if name in ("default", "d") and self._is_missing(tag, bindings):
                if not (is_text or argument.isdecimal() or argument in ("", "omit")):
                    return None
                default = "" if argument == "omit" else argument.strip("'\"")
                pieces = [Piece(default, at.start, at.end)]
            elif name == "join" and isinstance(value, YamlSequence) and is_text:
                pieces, value = self._joined(value, argument[1:-1], bindings, at, depth), None
            elif name == "quote" and pieces:
                pieces = shell_quoted(pieces) if joined_text(pieces) else None
            elif name not in _KEEP_THE_VALUE and not (
                name == "int" and pieces and joined_text(pieces).isdecimal()
            ):
                return None
        return pieces

    def _is_switched_off(
        self, tag: re.Match[str], pieces: list[Piece] | None, bindings: Bindings
    ) -> bool:
        """Returns whether a value such as `false` may keep the task that would use it from running."""
        if not pieces or tag["name"] in bindings or joined_text(pieces).lower() not in _OFF:
            return False
        return self._definitions is None or self._definitions.is_switch(tag["name"])

    def _joined(
        self, items: YamlSequence, separator: str, bindings: Bindings, at: Span, depth: int
    ) -> list[Piece] | None:
        pieces: list[Piece] = []
        for item in items.items:
            if not (word := self._value_pieces(item, bindings, at, depth)):
                return None
            pieces += *word, added_piece(separator, at.end)
        return pieces[:-1] or None

    def _value_pieces(
        self, value: Node | None, bindings: Bindings, at: Span, depth: int
    ) -> list[Piece] | None:
        """Returns the text of a value for the tag `at`; None if it is not a known text."""
        if not isinstance(value, Scalar) or not _is_usable(value) or not self._has_room(depth):
            return None
        self._text_size += max(len(value.parsed), _MIN_TEXT_SIZE)
        if value.at.source is self._source:
            # The item of a literal loop has its own place in the file.
            return self.filled_pieces(value.pieces, bindings, depth + 1)
        file = self._file(value.at.source)
        written = value.pieces
        if not value.style and value.parsed in _BOOLEANS:
            written = [Piece(_BOOLEANS[value.parsed], value.at.start, value.at.end)]
        pieces: list[Piece] = [
            FilledPiece.of(text, at, file.span(start, end)) for text, start, end in written
        ]
        return self.filled_pieces(pieces, bindings, depth + 1)

    def _file(self, source: Source) -> VariablesFile:
        if source.name not in self.files:
            own = self._source
            name = own.name if source.name == self._path else name_like(source.name, own.name)
            self.files[source.name] = VariablesFile(name, source.data, own)
        return self.files[source.name]

    def _value_at(self, path: re.Match[str], bindings: Bindings, depth: int = 0) -> Node | None:
        """Returns the value of a variable, or the part of it that a path such as `a.b[0]` names."""
        name = path["name"]
        value = bindings.get(name)
        if name not in bindings and self._definitions:
            value = self._definitions.value_for(name, self._path, self._offset)
            value = None if value and self._is_file_skipped else value
        for step in re.findall(_STEP, path["steps"]):
            value = _child(self._followed(value, bindings, depth + 1), "".join(step))
        return self._followed(value, bindings, depth + 1)

    def _followed(self, node: Node | None, bindings: Bindings, depth: int = 0) -> Node | None:
        """Returns the list or mapping that a value only refers to, and any other value as it is."""
        if node is None or has_tag(node) or depth > _MAX_DEPTH:
            return None
        tag = _TAG.fullmatch(node.parsed.strip()) if isinstance(node, Scalar) else None
        if not tag:
            return node
        value = self._value_at(tag, bindings, depth)
        if _is_secret(tag, value):
            return node
        for name, _ in re.findall(_FILTER, tag["filters"]):
            if name == "dict2items":
                value = _as_items(value)
            elif name not in _KEEP_THE_VALUE or name == "string":
                return node
        is_collection = isinstance(value, YamlSequence | YamlMapping) and value[1]
        return value if is_collection else node

    def _is_missing(self, path: re.Match[str], bindings: Bindings) -> bool:
        """Returns whether the item of a loop certainly lacks the key that a path names."""
        value = bindings.get(path["name"])
        for step in re.findall(_STEP, path["steps"]):
            value = self._followed(value, bindings)
            if isinstance(value, YamlMapping) and "".join(step) not in value.entries:
                return True
            value = _child(value, "".join(step))
        return False

    def rounds(self, task: YamlMapping, conditions: Guards) -> Iterator[Bindings]:
        """Yields the loop's variable for each item with which a task runs. Without a loop over a known
        variable, there is one round."""
        self._offset = task.at.start
        name = text_at(task, "loop_control.loop_var") or "item"
        items = self._loop_items(task)
        terms = [guard.text for guard in conditions if name in guard.variables]
        has_unknown_round = not items
        for item in items:
            answers = [self._holds(term, {name: item}) for term in terms]
            if all(answers):
                yield {name: item}
            elif False not in answers:
                has_unknown_round = True
        if has_unknown_round:
            yield {name: None}

    def _loop_items(self, task: YamlMapping) -> list[Node]:
        """Returns the items of a loop; none if they are unknown."""
        loop = self._followed(task.get("loop") or task.get("with_list"), {})
        if mapping := task.get("with_dict"):
            loop = _as_items(self._followed(mapping, {}))
        items = list(loop.items) if isinstance(loop, YamlSequence) else []
        if isinstance(nested := self._followed(task.get("with_items"), {}), YamlSequence):
            for item in nested.items:
                inner = self._followed(item, {})
                items += inner.items if isinstance(inner, YamlSequence) else [item]
        return items if len(items) <= _MAX_ITEMS else []

    def _holds(self, condition: str, bindings: Bindings) -> bool | None:
        """Returns whether a condition about one of the `bindings` holds; None if that is unknown."""
        # A look at the output of an earlier command only makes the task repeatable.
        if ".stdout" in condition:
            return True
        if not (match := _CONDITION.fullmatch(condition.strip())):
            return None
        value, is_missing = self._value_at(match, bindings), self._is_missing(match, bindings)
        if value is None and not is_missing:
            return None
        if match["test"]:
            holds = is_missing != (match["test"] == "defined")
        elif isinstance(value, Scalar) and "{" in value.parsed:
            return None
        elif match["operator"]:
            holds = (text_at(value) == match["operand"][1:-1]) == (match["operator"] == "==")
        elif isinstance(value, Scalar) and match["length"]:
            holds = bool(value.text)
        elif isinstance(value, Scalar):
            holds = value.text.lower() not in (*_OFF, "", "~", "null")
        else:
            holds = bool(value and value[1])
        return holds != bool(match["not"])


def local_names(text: str) -> Iterator[str]:
    """Yields the names that a template's own statements assign."""
    for names in re.findall(
        r"\{%[-+]?\s*(?:for|set|with|macro|import|from)\s([^%=]*?)(?:\sin\s|=|%)", text
    ):
        yield from re.findall(r"\w+", names)


def as_printed(value: Scalar) -> str | None:
    """Returns what Jinja prints for a value, such as `True` for `yes`; None if YAML converts it otherwise."""
    if value.style:
        return value.text
    return None if _CONVERTED.fullmatch(value.text) else _BOOLEANS.get(value.text, value.text)


def _is_secret(path: re.Match[str], value: Node | None) -> bool:
    """Returns whether a variable or a key is named like a secret. Its value stays unknown, so that no
    report can show it, whichever parameter it fills."""
    names = (path["name"], *map("".join, re.findall(_STEP, path["steps"])))
    # The token of corosync is a timeout.
    is_duration = _DURATION.fullmatch(text_at(value))
    return path["name"].startswith("vault_") or any(
        is_secret_name((name.removesuffix("token") if is_duration else name).encode())
        for name in names
    )


def _is_usable(value: Scalar) -> bool:
    """Returns whether a value is certainly meant as it is written."""
    text = value.parsed.strip()
    if not text or has_tag(value) or "{%" in text or _VAULT.match(text):
        return False
    if not value.style and _CONVERTED.fullmatch(text):
        return False
    return not _SAMPLE.search(re.sub(r"\{\{.*?\}\}", "_", value.text))


def _child(node: Node | None, key: str) -> Node | None:
    if isinstance(node, YamlSequence) and key.isdecimal() and len(key) < 6:
        return next(iter(node.items[int(key) :]), None)
    return node.get(key) if isinstance(node, YamlMapping) else None


def _as_items(node: Node | None) -> YamlSequence | None:
    """Returns what `dict2items` makes of a mapping."""
    if not isinstance(node, YamlMapping):
        return None
    items = (
        YamlMapping(key.at, {"key": (key, key), "value": (key, value)})
        for key, value in node.entries.values()
    )
    return YamlSequence(node.at, tuple(items))
