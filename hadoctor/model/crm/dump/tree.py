"""The configuration after the shell has read a CIB, including what it drops and moves.

The shell removes attributes with their default values, moves the members of a group or clone after
its attribute lists, and collects comments. In most places it looks only at direct children, so a
node keeps its elements in `children` and its comments separately.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.model.cib.text import VALUE_ESCAPES
from hadoctor.model.crm.objects import MEMBERS, node_types
from hadoctor.syntax.element import Element
from hadoctor.target import Target

CONTAINERS = frozenset({"group", "clone", "master", "bundle", "ms"})

DEFAULTS = {
    "resource_set": {"sequential": "true", "require-all": "true"},
    "rule": {"boolean-op": "and"},
    "expression": {"type": "string"},
}
"""Attributes that the shell removes if they have this value."""

INDENT = "  "
"""Pacemaker's indentation per level when it outputs the CIB."""


class Remark(NamedTuple):
    """A comment before the child with index `place`. `tail` is the white space that follows it in
    Pacemaker's output, which the shell keeps."""

    text: str
    place: int
    tail: str


class Node:
    """An element of the sanitised tree. `parent` is the tag of the enclosing element."""

    __slots__ = ("attributes", "children", "parent", "remarks", "tag")

    def __init__(self, tag: str, attributes: dict[str, str], parent: str = "") -> None:
        self.tag = tag
        self.attributes = attributes
        self.parent = parent
        self.children: list[Node] = []
        self.remarks: list[Remark] | None = None

    def get(self, name: str) -> str | None:
        return self.attributes.get(name)

    def all(self, tag: str) -> Iterator[Node]:
        return (child for child in self.children if child.tag == tag)

    def has(self, tag: str) -> bool:
        return any(child.tag == tag for child in self.children)

    def walk(self) -> Iterator[Node]:
        """The node and its descendants, in text order."""
        todo = [self]
        while todo:
            node = todo.pop()
            yield node
            todo.extend(reversed(node.children))


def sanitised(configuration: Element, crmsh: Target) -> Node:
    """The tree that the shell works with. The elements themselves are not changed."""
    defaults = {**DEFAULTS, "node": {"type": node_types(crmsh)[0]}}
    old = crmsh.before("5")
    root = Node(configuration.tag, {})
    todo: list[tuple[Element, Node, int]] = [(configuration, root, 1)]
    while todo:
        element, node, depth = todo.pop()
        tag = element.tag
        if element.comments:
            node.remarks = _remarks(element, depth)
        for child in element.children:
            name = child.tag
            attributes = {key: value.text for key, value in child.attributes.items()}
            if name in defaults:
                for key, value in defaults[name].items():
                    if attributes.get(key) == value:
                        del attributes[key]
            if old:
                for key, value in attributes.items():
                    if not value.isprintable():
                        attributes[key] = handed_out(value)
            made = Node(name, attributes, tag)
            node.children.append(made)
            if child.children or child.comments:
                todo.append((child, made, depth + 1))
        if tag in CONTAINERS:
            _members_last(node)
    return root


def _remarks(element: Element, depth: int) -> list[Remark]:
    """`depth` is that of the element itself: the CIB has 0."""
    remarks = []
    last = len(element.children)
    comments = element.comments
    for number, comment in enumerate(comments):
        closing = comment.before >= last and number == len(comments) - 1
        tail = "\n" + INDENT * (depth if closing else depth + 1)
        remarks.append(Remark(comment.text, min(comment.before, last), tail))
    return remarks


def _members_last(node: Node) -> None:
    """Moves the members of a container after its other children; comments keep their place among
    those."""
    children = node.children
    if node.remarks is not None:
        lists_before = [0]
        for child in children:
            lists_before.append(lists_before[-1] + (child.tag not in MEMBERS))
        node.remarks = [
            remark._replace(place=lists_before[remark.place]) for remark in node.remarks
        ]
    lists = [child for child in children if child.tag not in MEMBERS]
    node.children = [*lists, *(child for child in children if child.tag in MEMBERS)]


_SPECIAL = re.compile(r"[\t\n\r\x7f]")
_ESCAPES = {"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"}


def handed_out(value: str) -> str:
    """A value as Pacemaker 2.1.5 prints it and clients read it. Up to the first character that is
    not ASCII, control characters are escaped, and nothing reverses that. From there on they are
    raw, so white space becomes blanks."""
    border = next((i for i, char in enumerate(value) if char > "\x7f"), len(value))
    head = _SPECIAL.sub(lambda match: _ESCAPES[match.group()], value[:border])
    return head + re.sub(r"\r\n|[\t\n\r]", " ", value[border:])


def from_element(element: Element) -> Node:
    """What the shell's parser made of a statement, unchanged."""
    root = Node(element.tag, {key: value.text for key, value in element.attributes.items()})
    todo = [(element, root)]
    while todo:
        source, node = todo.pop()
        if source.comments:
            node.remarks = [Remark(comment.text, comment.before, "") for comment in source.comments]
        for child in source.children:
            attributes = {key: value.text for key, value in child.attributes.items()}
            made = Node(child.tag, attributes, source.tag)
            node.children.append(made)
            if child.children or child.comments:
                todo.append((child, made))
    return root


def gather_comments(node: Node) -> None:
    """What the shell does with the comments of an object: those after its first element move before
    the elements, and all begin with `#`."""
    remarks = node.remarks
    if not remarks:
        return
    node.remarks = [r._replace(text=_marked(r.text)) for r in _moved(node, remarks)]


def _moved(node: Node, remarks: list[Remark]) -> list[Remark]:
    """The shell remembers the position of the first element, but treats position 0 as "none yet".
    So if an element comes first, comments move before the second element."""
    if not node.children:
        return remarks
    stay, move = [], []
    lead = [remark for remark in remarks if remark.place == 0]
    border = 0 if lead else 1
    for remark in remarks:
        if remark.place <= border:
            stay.append(remark)
        else:
            move.append(remark._replace(place=border))
    return stay + move


def _marked(text: str) -> str:
    text = text.strip()
    return text if text.startswith("#") else f"# {text}"


# Everything besides the object itself that affects how it is printed.


class UnprintableError(Exception):
    """The crm language cannot express it, or the shell crashes on it."""


class Look(NamedTuple):
    crmsh: Target
    nodes: tuple[str, ...] = ()
    """The names of the cluster's nodes, sorted."""
    references: Mapping[str, str] = {}
    """The ids that the shell has seen referenced, each with the kind of list."""
    masked: bool = False
    """True if the output is for people: secrets are replaced by stars."""

    def referenced(self, kind: str, identity: str | None) -> bool:
        return identity is not None and self.references.get(identity) == kind


def need(value: str | None) -> str:
    """A value that the notation requires."""
    if value is None:
        raise UnprintableError
    return value


# Values in the shell's output: which ones are quoted, and how.

BARE = re.compile(r"^[\w.-]+$")
"""Characters that need no quotes. Letters of any alphabet are allowed."""

SECRET = "passw"
"""Values of names with this prefix are replaced by stars (the shell's default pattern is `passw*`)."""

STARS = "******"


def quote(value: str) -> str:
    """Only the double quote is escaped. A backslash is printed as it is, so it cannot be read back."""
    if BARE.match(value):
        return value
    return '"' + value.replace('"', '\\"') + '"'


def pair(name: str, value: str | None) -> str:
    """`name=value`, or only the name if there is no value."""
    if value is None:
        return name
    if BARE.match(value):
        return f"{name}={value}"
    return f"{name}={quote(value)}"


def nvpair(node: Node, look: Look) -> str:
    """An `<nvpair>`: a pair, a pair with its id, or a reference to another pair."""
    attributes = node.attributes
    name = attributes.get("name")
    value = attributes.get("value")
    if look.masked and name is not None and value is not None and name.startswith(SECRET):
        value = STARS
    reference = attributes.get("id-ref")
    if reference is not None:
        return f"@{reference}" if name is None else f"@{reference}:{name}"
    if name is None:
        raise UnprintableError
    identity = attributes.get("id")
    if look.references and look.referenced("nvpair", identity):
        return f"${identity}:{pair(name, value)}"
    return pair(name, value)


def head_id(identity: str) -> str:
    """The id of a property set at the head of its statement."""
    return f"{identity}:" if BARE.match(identity) else f'$id="{identity}"'


def reference(node: Node, name: str) -> str:
    """The id of a resource that a constraint names."""
    return need(node.get(name))


# XML blocks, for objects that the crm language cannot express.


def block(node: Node) -> str:
    """`xml <element ...>`; every line except the last ends in a backslash."""
    lines = [line for line in text(node).split("\n") if line]
    return "xml " + " \\\n".join(lines)


def text(top: Node) -> str:
    """The element as libxml2 prints it with indentation. Comments keep the white space that
    followed them in the CIB, and an element that contains such text is not indented any further.

    Characters beyond ASCII become references; hexadecimal ones in the attributes of the top
    element.
    """
    out: list[str] = []
    todo: list[tuple[Node, int, bool, bool] | str] = [(top, 0, True, True)]
    while todo:
        item = todo.pop()
        if isinstance(item, str):
            out.append(item)
            continue
        node, level, pretty, first = item
        out.append(f"<{node.tag}")
        for name, value in node.attributes.items():
            out.append(f' {name}="{_value(value, first)}"')
        if not node.children and not node.remarks:
            out.append("/>")
            continue
        out.append(">")
        pretty = pretty and not (node.remarks and any(remark.tail for remark in node.remarks))
        todo.append(f"</{node.tag}>")
        inside = "\n" + INDENT * (level + 1) if pretty else ""
        parts: list[tuple[Node, int, bool, bool] | str] = []
        remarks = list(node.remarks or ())
        at = 0
        for number, child in enumerate(node.children):
            while at < len(remarks) and remarks[at].place <= number:
                parts.append(f"{inside}<!--{_ascii(remarks[at].text)}-->{remarks[at].tail}")
                at += 1
            parts.append(inside)
            parts.append((child, level + 1, pretty, False))
        parts.extend(
            f"{inside}<!--{_ascii(remark.text)}-->{remark.tail}" for remark in remarks[at:]
        )
        if pretty:
            parts.append("\n" + INDENT * level)
        todo.extend(reversed(parts))
    return "".join(out)


def _value(value: str, hexadecimal: bool) -> str:
    value = value.translate(VALUE_ESCAPES)
    if value.isascii():
        return value
    if hexadecimal:
        return "".join(c if c < "\x80" else f"&#x{ord(c):X};" for c in value)
    return _ascii(value)


def _ascii(value: str) -> str:
    return value.encode("ascii", "xmlcharrefreplace").decode("ascii")
