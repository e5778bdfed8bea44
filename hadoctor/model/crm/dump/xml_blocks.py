"""Formats XML blocks, for the objects that the crm language cannot express."""

from __future__ import annotations

from hadoctor.model.crm.dump.tree import INDENT, TreeNode
from hadoctor.syntax.xml_output import VALUE_ESCAPES


def format_xml_statement(node: TreeNode) -> str:
    """Returns the statement `xml <element ...>`. Every line except the last ends in a backslash."""
    lines = [line for line in format_xml(node).split("\n") if line]
    return "xml " + " \\\n".join(lines)


def format_xml(root: TreeNode) -> str:
    """Returns the element as libxml2 prints it with indentation.

    Comments keep the white space that followed them in the CIB, and an element that contains such text is
    not indented any further. Non-ASCII characters become character references, which are hexadecimal in the
    attributes of the root element."""
    output: list[str] = []
    # An entry is text to output, or an element with its level, whether to indent it, and whether it is the
    # root.
    todo: list[tuple[TreeNode, int, bool, bool] | str] = [(root, 0, True, True)]
    while todo:
        item = todo.pop()
        if isinstance(item, str):
            output.append(item)
            continue
        node, level, pretty, is_root = item
        output.append(f"<{node.tag}")
        for name, value in node.attributes.items():
            output.append(f' {name}="{_escape_attribute(value, is_root)}"')
        if not node.children and not node.comments:
            output.append("/>")
            continue
        output.append(">")
        # A `tail` is text inside the element, and libxml2 does not indent an element that contains text.
        pretty = pretty and not (node.comments and any(comment.tail for comment in node.comments))
        todo.append(f"</{node.tag}>")
        line_break = "\n" + INDENT * (level + 1) if pretty else ""
        parts: list[tuple[TreeNode, int, bool, bool] | str] = []
        comments = list(node.comments or ())
        next_comment = 0
        for number, child in enumerate(node.children):
            while next_comment < len(comments) and comments[next_comment].child_index <= number:
                parts.append(
                    f"{line_break}<!--{_escape_non_ascii(comments[next_comment].text)}-->{comments[next_comment].tail}"
                )
                next_comment += 1
            parts.append(line_break)
            parts.append((child, level + 1, pretty, False))
        parts.extend(
            f"{line_break}<!--{_escape_non_ascii(comment.text)}-->{comment.tail}"
            for comment in comments[next_comment:]
        )
        if pretty:
            parts.append("\n" + INDENT * level)
        todo.extend(reversed(parts))
    return "".join(output)


def _escape_attribute(value: str, hexadecimal: bool) -> str:
    value = value.translate(VALUE_ESCAPES)
    if value.isascii():
        return value
    if hexadecimal:
        return "".join(char if char < "\x80" else f"&#x{ord(char):X};" for char in value)
    return _escape_non_ascii(value)


def _escape_non_ascii(value: str) -> str:
    return value.encode("ascii", "xmlcharrefreplace").decode("ascii")
