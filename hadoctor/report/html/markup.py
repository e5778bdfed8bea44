"""Builds HTML. Every string is escaped unless it was built here."""

from __future__ import annotations

import os
from base64 import b64encode
from collections.abc import Iterable
from hashlib import sha256
from html import escape

from hadoctor.command import Command, in_order, line_parts
from hadoctor.report.text import Piece, printable
from hadoctor.util.package_files import read_text

VOID_ELEMENTS = ("input", "meta", "link")


class Html(str):
    """Text that is markup already."""


def join(*parts: str) -> Html:
    return Html(
        "".join(part if isinstance(part, Html) else escape(printable(part)) for part in parts)
    )


def tag(name: str, /, *children: str, **attributes: str | int | bool) -> Html:
    """Returns an element. `class_` is written as `class`, and `data_x` as `data-x`. Empty and false
    attributes are left out."""
    head = name
    for key, value in attributes.items():
        if value is not False and value != "":
            head += " " + key.rstrip("_").replace("_", "-")
            head += "" if value is True else f'="{escape(printable(str(value)))}"'
    return Html(f"<{head}>" if name in VOID_ELEMENTS else f"<{head}>{join(*children)}</{name}>")


def code(command: str) -> Html:
    """Returns a command as code. A browser would break a word at a hyphen, so such words get a box."""
    words = (tag("span", word) if "-" in word else join(word) for word in command.split(" "))
    return tag("code", Html(" ".join(words)))


def prose(text: str) -> Html:
    """Returns a sentence, with its commands set as code."""
    parts = line_parts(in_order(text).steps)
    return join(*(code(part) if isinstance(part, Command) else part for part in parts))


def bullets(items: Iterable[str], style: str = "") -> Html:
    elements = [tag("li", item) for item in items]
    return tag("ul", *elements, class_=style) if elements else Html()


def collapsible(title: str, *children: str) -> Html:
    return tag("details", tag("summary", title), *children) if any(children) else Html()


def styled(line: Iterable[Piece]) -> Html:
    """Returns a line of a terminal report as HTML, with its styles as CSS classes."""
    return join(
        *(
            text if style in ("plain", "source") else tag("span", text, class_=style)
            for style, text in line
            if text
        )
    )


def page(title: str, header: Html, *main: str) -> str:
    """Returns a complete page in ASCII, so that no locale can damage it. Its security policy allows only
    its own style and script, and no requests."""
    style, script = _read_asset("page.css"), _read_asset("page.js")
    policy = (
        "default-src 'none'; base-uri 'none'; form-action 'none'; img-src data:;"
        f" style-src {_digest(style)}; script-src {_digest(script)}"
    )
    head = tag(
        "head",
        tag("meta", charset="utf-8"),
        tag("meta", http_equiv="Content-Security-Policy", content=policy),
        tag("meta", name="viewport", content="width=device-width, initial-scale=1"),
        tag("link", rel="icon", href="data:,"),
        tag("title", title),
        tag("style", style),
    )
    body = tag("body", header, tag("main", *main), tag("script", script))
    text = f"<!doctype html>\n{tag('html', head, body, lang='en')}\n"
    return text.encode("ascii", "xmlcharrefreplace").decode()


def _read_asset(name: str) -> Html:
    return Html(read_text(os.path.join(os.path.dirname(__file__), name)))


def _digest(text: str) -> str:
    return f"'sha256-{b64encode(sha256(text.encode()).digest()).decode()}'"
