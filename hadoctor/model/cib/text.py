"""Prints the XML of a configuration, for people and for comparisons."""

from __future__ import annotations

from hadoctor.syntax.element import Element

# Formats an element as readable XML.

VALUE_ESCAPES = str.maketrans(
    {
        "&": "&amp;",
        "<": "&lt;",
        ">": "&gt;",
        '"': "&quot;",
        "\t": "&#9;",
        "\n": "&#10;",
        "\r": "&#13;",
    }
)


def render(element: Element, indent: int = 2) -> str:
    """The element with its content, one element per line, indented by `indent` blanks per level;
    ends in a newline.

    Attributes keep their order, except that the id comes first.
    """
    lines: list[str] = []
    todo: list[tuple[int, Element | str]] = [(0, element)]
    while todo:
        level, each = todo.pop()
        margin = " " * (indent * level)
        if isinstance(each, str):
            lines.append(f"{margin}{each}")
            continue
        head = f"{margin}<{each.tag}{_attributes(each)}"
        if not each.children and not each.comments:
            lines.append(f"{head}/>")
            continue
        lines.append(f"{head}>")
        todo.append((level, f"</{each.tag}>"))
        todo.extend((level + 1, inside) for inside in reversed(_inside(each)))
    return "\n".join(lines) + "\n"


def _attributes(element: Element) -> str:
    names = sorted(element.attributes, key=lambda name: name != "id")
    return "".join(
        f' {name}="{element.attributes[name].text.translate(VALUE_ESCAPES)}"' for name in names
    )


def _inside(element: Element) -> list[Element | str]:
    """The children, with comments as text before the child they belong to."""
    if not element.comments:
        return list(element.children)
    inside: list[Element | str] = []
    comments = sorted(element.comments, key=lambda comment: comment.before)
    used = 0
    for at, child in enumerate(element.children):
        while used < len(comments) and comments[used].before <= at:
            inside.append(_comment(comments[used].text))
            used += 1
        inside.append(child)
    inside.extend(_comment(comment.text) for comment in comments[used:])
    return inside


def _comment(text: str) -> str:
    """A comment; XML cannot have two hyphens in a row in one."""
    while "--" in text:
        text = text.replace("--", "- -")
    return f"<!--{text}{' ' if text.endswith('-') else ''}-->"


# The canonical text of a configuration, for comparisons.

_VALUE = str.maketrans(
    {"&": "&amp;", "<": "&lt;", '"': "&quot;", "\t": "&#x9;", "\n": "&#xA;", "\r": "&#xD;"}
)


def canonical(configuration: Element) -> str:
    """The element as Canonical XML: attributes sorted, no white space, comments kept.

    Two configurations with the same elements in the same order give the same text. Positions and
    the order of attributes make no difference.
    """
    parts: list[str] = []
    todo: list[Element | str] = [configuration]
    while todo:
        each = todo.pop()
        if isinstance(each, str):
            parts.append(each)
            continue
        attributes = "".join(
            f' {name}="{value.text.translate(_VALUE)}"'
            for name, value in sorted(each.attributes.items())
        )
        parts.append(f"<{each.tag}{attributes}>")
        todo.append(f"</{each.tag}>")
        if not each.comments:
            todo.extend(reversed(each.children))
            continue
        inside: list[Element | str] = []
        comments = iter(sorted(each.comments, key=lambda comment: comment.before))
        comment = next(comments, None)
        for at, child in enumerate(each.children):
            while comment is not None and comment.before <= at:
                inside.append(f"<!--{comment.text}-->")
                comment = next(comments, None)
            inside.append(child)
        while comment is not None:
            inside.append(f"<!--{comment.text}-->")
            comment = next(comments, None)
        todo.extend(reversed(inside))
    return "".join(parts)
