"""Copies the elements of a configuration."""

from __future__ import annotations

from hadoctor.syntax.element import Element


def copy_without_children(element: Element) -> Element:
    """Returns a copy of an element with its attributes and comments, but without children."""
    # Bypasses __init__, which would only create containers to be replaced.
    copy = Element.__new__(Element)
    copy.tag = element.tag
    copy.source = element.source
    copy.start = element.start
    copy.end = element.end
    copy.head_end = element.head_end
    copy.attributes = element.attributes.copy()
    copy.children = []
    copy.comments = element.comments[:]
    return copy


def deep_copy(element: Element) -> Element:
    """Returns a deep copy of an element. It does not recurse, so any depth is safe."""
    root = copy_without_children(element)
    todo = [(element, root)]
    while todo:
        original, copy = todo.pop()
        copy.children = [copy_without_children(child) for child in original.children]
        todo.extend(zip(original.children, copy.children, strict=True))
    return root
