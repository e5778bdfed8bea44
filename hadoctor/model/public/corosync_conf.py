"""Divides a corosync.conf into its public and withheld parts."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache, lru_cache

from hadoctor.model.options import OPTIONS
from hadoctor.model.public.parts import Part, comment, withheld
from hadoctor.model.public.vocabulary import intended_word, ordinary_words

_FURTHER_KEYS = ("id", "addr", "ver", "use_mgmtd", "use_logd", "user", "group", "mode", "rrp_mode")
"""The keys of corosync 1, and usual mistakes for `nodeid` and `ring0_addr`."""
_PROMPT = re.compile(rb"\[?\w+@[\w.-]+[: ][~/\w-]*\]? ?[#$] ")
_COMMENT_START = re.compile(rb"(?<![^\s{}\xbf])(?:#+|//+|/\*|;+|<!--|\{#)|(?<=\w)#")
_TEMPLATE_TAG = rb"\{\{[^{}]*\}\}|\{%[^{}]*?%\}|<%[^<]*?%>|\$\{\w+\}"
_STATEMENT = re.compile(rb"((?:%s|[^{}])*)([{}]|\Z)" % _TEMPLATE_TAG)
"""Matches a line up to its next brace, as several statements may be on one line."""
_KEY = re.compile(rb"[^A-Za-z{<$]*([A-Za-z][\w.-]*)(?: \(\w+\))?(\s*[:=]|\s|\Z)")


@cache
def _known_names() -> tuple[str, ...]:
    names = {name for option in OPTIONS for name in option.path.split(".")}
    return (*sorted(names - {"key", "exec_NAME", "NAME"}), *_FURTHER_KEYS)


@lru_cache(maxsize=256)
def is_public_key(key: str) -> bool:
    """Returns whether a key has a public value, even if it is misspelt. That is so for all of corosync's
    keys except the secret `key` and the commands of the heuristics."""
    name = re.sub(r"\d+", "X", key.rpartition(".")[2].lower().replace("-", "_"))
    known = _known_names()
    return name in known or bool(intended_word(name, known) or re.match(r"ring.*addr", name))


def corosync_parts(data: bytes, *, is_whole_text: bool = True) -> Iterator[Part]:
    """Yields the parts of a corosync.conf. Unless it `is_whole_text`, only its sections are read."""
    depth = 0
    for line in re.finditer(rb"[^\r\n]+", data):
        start, end = line.span()
        if not (is_whole_text or depth or line[0].rstrip().endswith(b"{")):
            continue
        if prompt := _PROMPT.match(data, start, end):
            start = prompt.end()
        if mark := _COMMENT_START.search(data, start, end):
            # corosync reads a comment after a value as a part of it, so any message may repeat it.
            is_in_value = b":" in data[start : mark.start()]
            for part in comment(data, mark.end(), end):
                yield part._replace(is_prose=not is_in_value)
            end = mark.start()
        for statement in _STATEMENT.finditer(data, start, end):
            if statement[2] == b"{" and len(statement[1].split()) == 1:
                yield Part(*statement.span(1), is_public=True)
            elif statement[1].strip():
                yield from _statement_parts(data, *statement.span(1), in_section=depth > 0)
            depth = max(0, depth + statement[2].count(b"{") - statement[2].count(b"}"))


def _statement_parts(data: bytes, start: int, end: int, *, in_section: bool) -> Iterator[Part]:
    key = _KEY.match(data, start, end)
    name = key[1].decode() if key else ""
    if key and is_public_key(name):
        yield Part(start, end, is_public=True)
    elif key and key[2].strip() and in_section:
        # The program of a heuristic is a path.
        program = re.compile(rb"\s*\S*" if name.startswith("exec_") else b"")
        shown = program.match(data, key.end(), end)
        public_end = shown.end() if shown else key.end()
        yield Part(start, public_end, is_public=True)
        yield from withheld(data, public_end, end)
    else:
        # This line is not a setting. Its keywords show what it is, such as a prompt or a merge conflict.
        for word in re.compile(rb"(%s)|[^\s:]+" % _TEMPLATE_TAG).finditer(data, start, end):
            text = word[0].decode("latin-1").strip("\"'.,()[]<>=|$~`\xef\xbb\xbf").lower()
            if text and not (word[1] or text in ordinary_words() or is_public_key(text)):
                yield Part(*word.span(), is_prose=True)
