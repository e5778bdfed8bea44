"""Any bytes give a tree, with all positions inside the text and nothing lost."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st
from lark import Token, Tree

from hadoctor.model.cmap import load
from hadoctor.source import Source
from hadoctor.syntax import parser_for, tokenize
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.corosync_tree import (
    Comment,
    Document,
    Junk,
    Node,
    Pair,
    Section,
    SyntaxProblemKind,
)
from hadoctor.target import COROSYNC_TARGETS, DEFAULT_COROSYNC, Target

GRAMMAR = parser_for("corosync")
PARTS = [b"totem", b"node", b"{", b"}", b":", b"#", b" ", b"\t", b"\n", b"\r", b"\0", b"\xa0", b"a"]
LINES = st.lists(st.sampled_from(PARTS), max_size=60).map(b"".join)
TEXTS = st.one_of(st.binary(max_size=200), LINES, LINES.map(lambda data: data * 40))
ALL_TARGETS = st.sampled_from(list(COROSYNC_TARGETS.values()))


def nodes(root: Section) -> Iterator[Node]:
    todo: list[Node] = list(root.children)
    while todo:
        node = todo.pop()
        yield node
        if isinstance(node, Section):
            todo.extend(node.children)


@given(data=TEXTS)
def test_grammar_takes_everything_and_loses_only_blanks(data: bytes) -> None:
    text = data.decode("latin-1")
    tokens = tokenize("corosync", text)
    rest = list(text)
    for token in tokens:
        start = token.start_pos or 0
        assert text.startswith(token, start)
        rest[start : start + len(token)] = " " * len(token)
    assert not "".join(rest).strip(" \t\r\n")


@given(data=TEXTS)
def test_every_text_parses(data: bytes) -> None:
    text = data.decode("latin-1")
    tokens = tokenize("corosync", text)
    found = list(GRAMMAR.parse(text).scan_values(lambda _: True))
    assert found == tokens


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("a {\n}\n", "section(OPEN CLOSE)"),
        ("a {\nb {\n}\n}\nc: d", "section(OPEN section(OPEN CLOSE) CLOSE) PAIR"),
        ("}\na {\n}\n}\n", "CLOSE section(OPEN CLOSE) CLOSE"),
        ("a {\nb {\n}\nc {\n# d", "unclosed(OPEN section(OPEN CLOSE) unclosed(OPEN COMMENT))"),
        ("a {\nx\n\n", "unclosed(OPEN JUNK)"),
    ],
)
def test_nesting_is_the_grammars(text: str, expected: str) -> None:
    def shape(tree: Tree[Token]) -> str:
        parts = (c.type if isinstance(c, Token) else f"{c.data}({shape(c)})" for c in tree.children)
        return " ".join(parts)

    assert shape(GRAMMAR.parse(text)) == expected


@given(data=TEXTS, target=ALL_TARGETS)
def test_places_are_inside_the_text(data: bytes, target: Target) -> None:
    document = parse(Source("x", data), target)
    for node in nodes(document.root):
        spans = [node.name_span, node.head_span] if isinstance(node, Section) else [node.span]
        if isinstance(node, Pair):
            spans += [node.key_span, node.value_span, node.line_span]
            assert data[node.key_start : node.key_end].decode("latin-1") == node.key
        for span in spans:
            assert 0 <= span.start <= span.end <= len(data)
            assert span.first.line >= 1
    for problem in document.problems:
        assert 0 <= problem.at.start <= problem.at.end <= len(data)


@given(data=TEXTS.filter(lambda data: b"\0" not in data), target=ALL_TARGETS)
def test_every_line_is_a_node_or_blank_or_a_brace(data: bytes, target: Target) -> None:
    """The text after a NUL, and in 2.x the end of a long line, is not read."""
    assume(target.name != "2.4")
    document = parse(Source("x", data), target)
    covered = bytearray(len(data))
    for node in nodes(document.root):
        covered[node.start : node.end] = b"x" * (node.end - node.start)
        if isinstance(node, Section) and node.closed:
            covered[node.close_start : node.close_end] = b"x" * (node.close_end - node.close_start)
    rest = bytes(byte for byte, seen in zip(data, covered, strict=True) if not seen)
    assert not rest.strip(b" \t\r\n\xa0"), rest


@given(data=TEXTS, target=ALL_TARGETS)
def test_loading_never_fails(data: bytes, target: Target) -> None:
    cmap = load(parse(Source("x", data), target), target)
    for path, entry in cmap.entries.items():
        assert path == entry.path
        assert 3 <= len(path) < 255


def tree(text: str, target: str = "3.1") -> Document:
    return parse(Source("x", text.encode()), COROSYNC_TARGETS[target])


def kinds(text: str, target: str = "3.1") -> list[tuple[SyntaxProblemKind, int]]:
    return [(p.kind, p.at.line) for p in tree(text, target).problems]


@pytest.mark.parametrize(
    ("line", "key", "value"),
    [
        ("name: abc # note", "name", "abc # note"),
        ("key:value", "key", "value"),
        ("\tkey  :\tvalue \t", "key", "value"),
        ("key:: value", "key", ": value"),
        (": value", ":", "value"),
        (": : v", ":", ": v"),
        (":value", "", "value"),
        ("::", "", ":"),
        ("sched_rr: no }", "sched_rr", "no }"),
        ("} : x", "}", "x"),
        ("a:b:c", "a", "b:c"),
    ],
)
def test_pairs(line: str, key: str, value: str) -> None:
    (pair,) = tree(line).root.children
    assert isinstance(pair, Pair)
    assert (pair.key, pair.value) == (key, value)


@pytest.mark.parametrize(
    ("line", "name", "problems"),
    [
        ("totem{", "totem", []),
        ("totem   {  ", "totem", []),
        ("totem : {", "totem", []),
        ("totem { # note", "totem", [SyntaxProblemKind.TEXT_AFTER_OPEN]),
        ("totem {{", "totem", [SyntaxProblemKind.TEXT_AFTER_OPEN]),
        ("{", "", [SyntaxProblemKind.NO_SECTION_NAME]),
        ("version: 2 {", "version: 2", []),
    ],
)
def test_section_heads(line: str, name: str, problems: list[SyntaxProblemKind]) -> None:
    document = tree(line + "\n}\n")
    section = document.root.children[0]
    assert isinstance(section, Section)
    assert section.name == name
    assert [p.kind for p in document.problems] == problems


def test_old_releases_garble_a_name_with_text_behind_the_brace() -> None:
    (section,) = tree("quorum { # note\n}\n", "2.4").root.children
    assert isinstance(section, Section)
    assert section.name == "quorum {"


def test_comments_and_junk() -> None:
    comment, junk = tree("  # x { : }\nversion 2\n").root.children
    assert isinstance(comment, Comment)
    assert isinstance(junk, Junk)
    assert junk.span.text == "version 2"


@pytest.mark.parametrize(
    ("length", "end", "too_long"),
    [(510, "\n", False), (511, "\n", True), (510, "", False), (511, "", True)],
)
def test_line_length(length: int, end: str, too_long: bool) -> None:
    found = kinds("#".ljust(length, "x") + end)
    assert found == ([(SyntaxProblemKind.LINE_TOO_LONG, 1)] if too_long else [])


def test_two_x_reads_the_tail_of_a_long_line_as_a_line() -> None:
    document = tree("#".ljust(511, "x") + "token: 5\n", "2.4")
    assert isinstance(document.root.children[-1], Pair)


def test_an_unclosed_section_is_reported_where_it_opens() -> None:
    text = "totem {\n    interface {\n        ttl: 1\n    token: 5\n}\nquorum {\n    x: 1\n}\n"
    assert kinds(text) == [(SyntaxProblemKind.UNCLOSED, 2)]


def test_an_unclosed_section_without_indentation() -> None:
    text = "totem {\ntoken: 5\nquorum {\nx: 1\n}\n"
    assert kinds(text) == [(SyntaxProblemKind.UNCLOSED, 1)]


def test_a_stray_brace_names_the_section_that_ended_too_early() -> None:
    text = "totem {\n    interface {\n        ttl: 1\n}\n    token: 5\n}\n}\n"
    (problem,) = [p for p in tree(text).problems if p.kind is SyntaxProblemKind.STRAY_CLOSE]
    assert problem.at.line == 7
    assert problem.cause_at is not None
    assert problem.cause_at.text == "interface {"


def test_name_on_the_line_above_the_brace() -> None:
    document = tree("totem\n{\n  version: 2\n}\n")
    assert document.has_balanced_braces
    assert isinstance(document.root.children[1], Section)
    assert document.root.children[1].name == "totem"


MANY = 50_000


@pytest.mark.sweep
@pytest.mark.parametrize(
    "data",
    [
        b"{" * 1_000_000,
        b"{\n" * MANY,
        b"}\n" * MANY,
        b"a {\n" * MANY + b"}\n" * MANY,
        b"#" * 1_000_000,
        b"k: v " * 200_000,
        b"\0" * 1_000_000,
        b"\r" * 1_000_000,
        b"k: v\n" * MANY,
    ],
    ids=range(9),
)
@pytest.mark.parametrize("target", ["2.4", "3.1"])
def test_large_and_deep_input_is_no_problem(data: bytes, target: str) -> None:
    """Releases since 3.0 read lines in the same way."""
    document = parse(Source("x", data), COROSYNC_TARGETS[target])
    load(document, COROSYNC_TARGETS[target])


def test_empty() -> None:
    assert parse(Source("x", b""), DEFAULT_COROSYNC).root.children == []
