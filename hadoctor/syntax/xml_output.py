"""Prints elements as XML: indented for people, or canonical for comparisons."""

from __future__ import annotations

from hadoctor.syntax.element import Element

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
    """Returns the element and its content as XML, one element per line, with a newline at the end.

    `indent` is the number of spaces per level. Attributes keep their order, except that the id comes
    first."""
    lines: list[str] = []
    todo: list[tuple[int, Element | str]] = [(0, element)]
    while todo:
        level, item = todo.pop()
        margin = " " * (indent * level)
        if isinstance(item, str):
            lines.append(f"{margin}{item}")
            continue
        head = f"{margin}<{item.tag}{_format_attributes(item)}"
        if not item.children and not item.comments:
            lines.append(f"{head}/>")
            continue
        lines.append(f"{head}>")
        todo.append((level, f"</{item.tag}>"))
        todo.extend((level + 1, part) for part in reversed(_children_and_comments(item)))
    return "\n".join(lines) + "\n"


def _format_attributes(element: Element) -> str:
    names = sorted(element.attributes, key=lambda name: name != "id")
    return "".join(
        f' {name}="{element.attributes[name].text.translate(VALUE_ESCAPES)}"' for name in names
    )


def _children_and_comments(element: Element) -> list[Element | str]:
    """Returns the children, and each comment as text before the child that it belongs to."""
    if not element.comments:
        return list(element.children)
    content: list[Element | str] = []
    comments = sorted(element.comments, key=lambda comment: comment.next_child_index)
    next_comment = 0
    for index, child in enumerate(element.children):
        while next_comment < len(comments) and comments[next_comment].next_child_index <= index:
            content.append(_format_comment(comments[next_comment].text))
            next_comment += 1
        content.append(child)
    content.extend(_format_comment(comment.text) for comment in comments[next_comment:])
    return content


def _format_comment(text: str) -> str:
    """Returns the text as an XML comment, which must not contain two hyphens in a row."""
    while "--" in text:
        text = text.replace("--", "- -")
    return f"<!--{text}{' ' if text.endswith('-') else ''}-->"


_CANONICAL_ESCAPES = str.maketrans(
    {"&": "&amp;", "<": "&lt;", '"': "&quot;", "\t": "&#x9;", "\n": "&#xA;", "\r": "&#xD;"}
)


def canonical(configuration: Element) -> str:
    """Returns the element as Canonical XML: with sorted attributes, without white space, with comments.

    Two configurations with the same elements in the same order give the same text. Positions and the order
    of attributes make no difference."""
    parts: list[str] = []
    todo: list[Element | str] = [configuration]
    while todo:
        item = todo.pop()
        if isinstance(item, str):
            parts.append(item)
            continue
        attributes = "".join(
            f' {name}="{value.text.translate(_CANONICAL_ESCAPES)}"'
            for name, value in sorted(item.attributes.items())
        )
        parts.append(f"<{item.tag}{attributes}>")
        todo.append(f"</{item.tag}>")
        if not item.comments:
            todo.extend(reversed(item.children))
            continue
        content: list[Element | str] = []
        comments = iter(sorted(item.comments, key=lambda comment: comment.next_child_index))
        comment = next(comments, None)
        for index, child in enumerate(item.children):
            while comment is not None and comment.next_child_index <= index:
                content.append(f"<!--{comment.text}-->")
                comment = next(comments, None)
            content.append(child)
        while comment is not None:
            content.append(f"<!--{comment.text}-->")
            comment = next(comments, None)
        todo.extend(reversed(content))
    return "".join(parts)
