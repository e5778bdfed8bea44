"""The output for people: its format, and that no input can manipulate the terminal."""

import io
from itertools import pairwise
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hadoctor.facts.node.wording import evidence
from hadoctor.facts.subject import Input
from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Note, Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.report.entry import finding_lines
from hadoctor.report.human import render
from hadoctor.rule import Findings, rule
from hadoctor.source import Source, Span
from tests.examples import check
from tests.report.terminal import terminal

TEXT = """\
totem {
    version: 2
\ttoken: 5s
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
        }
    }
}
"""


def after(corosync: Corosync, key: str) -> Span:
    """The value of the first line with this key."""
    source = corosync.source
    start = source.text.index(f"{key}: ") + len(key) + 2
    return source.span(start, source.text.index("\n", start))


@rule("COR901", severity=Severity.ERROR)
def not_a_number(corosync: Corosync) -> Findings:
    at = after(corosync, "token")
    yield Finding(
        f"token must be a number, not '{at.text}'",
        at,
        why="corosync rejects the file",
        blocks=Blocks.LOAD,
        fix=Fix("write 5000", (Edit(at, "5000"),), Applicability.UNSAFE),
    )


@rule("COR902", severity=Severity.WARNING)
def second_on_the_line(corosync: Corosync) -> Findings:
    value = after(corosync, "token")
    at = corosync.source.span(value.start - 7, value.start - 2)
    yield Finding("token is an odd word", at, fix=Fix("write symbol", (Edit(at, "symbol"),)))


@rule("COR903", severity=Severity.INFO)
def for_information(corosync: Corosync) -> Findings:
    yield Finding("this is a corosync.conf", corosync.source.span(0, 5))


@rule("QUO901", severity=Severity.ERROR)
def two_node_with_device(corosync: Corosync) -> Findings:
    entry, model = corosync.entry("quorum.two_node"), corosync.entry("quorum.device.model")
    if entry and model:
        yield Finding(
            "two_node is set although there is a quorum device",
            entry.span,
            notes=(Note(model.span, "the device"),),
            fix=Fix("choose one of them", (), Applicability.GUIDED),
        )


RULES = (not_a_number, second_on_the_line, for_information, two_node_with_device)


def shown(data: str | bytes, **view: Any) -> str:
    stream = io.StringIO()
    render(check(data, rules=RULES), stream, **view)
    return stream.getvalue()


def test_snapshot() -> None:
    assert (
        shown(TEXT)
        == """\
corosync will not start with this file: line 3

corosync.conf:3:9: blocking error COR901 token must be a number, not '5s' [--unsafe-fixes]
3 │     token: 5s
  │     ^^^^^  ^^
  = why: corosync rejects the file
  = fix: write 5000
corosync.conf:3:2: warning COR902 token is an odd word [--fix]
  = fix: write symbol

corosync.conf:14:15: error QUO901 two_node is set although there is a quorum device
14 │     two_node: 1
   │               ^
   …
16 │         model: net
   │                --- the device
   = fix: choose one of them

2 errors (1 blocking), 1 warning in 1 file (target: default corosync 3.1)
1 can be fixed with --fix, 1 more with --fix --unsafe-fixes
more: hadoctor rule COR901, -v (1 info finding)
"""
    )


def test_two_findings_at_the_same_place() -> None:
    """The line and its mark are drawn once, with both findings below."""

    @rule("COR906", severity=Severity.WARNING)
    def also_here(corosync: Corosync) -> Findings:
        yield Finding("token has no unit", after(corosync, "token"), why="it is in ms")

    stream = io.StringIO()
    render(check(TEXT, rules=(not_a_number, also_here)), stream)
    assert """\
3 │     token: 5s
  │            ^^
  = why: corosync rejects the file
  = fix: write 5000
corosync.conf:3:9: warning COR906 token has no unit
  = why: it is in ms

""" in stream.getvalue()


def test_lines_are_broken_between_words(monkeypatch: pytest.MonkeyPatch) -> None:
    stream = terminal(monkeypatch, 50)
    render(check(TEXT, rules=RULES), stream)
    lines = stream.getvalue().splitlines()
    assert max(map(len, lines)) <= 50
    assert "corosync.conf:3:9: blocking error COR901 token" in lines
    assert "    must be a number, not '5s' [--unsafe-fixes]" in lines
    assert "".join(stream.getvalue().split()) == "".join(shown(TEXT).split())


def test_a_long_line_is_cut_around_the_mark(monkeypatch: pytest.MonkeyPatch) -> None:
    text = TEXT.replace("    two_node: 1", " " * 99 + "two_node: 1" + " " * 99)
    stream = terminal(monkeypatch, 60)
    render(check(text, rules=RULES), stream)
    lines = stream.getvalue().splitlines()
    assert max(map(len, lines)) <= 60
    line, mark = next((a, b) for a, b in pairwise(lines) if a.startswith("14 │ …"))
    assert line[mark.index("^")] == "1"
    assert line.endswith("…")


def test_info_findings_are_counted() -> None:
    assert "COR903" not in shown(TEXT)
    assert "COR903" in shown(TEXT, infos=True)
    assert "COR903" in shown(TEXT, verbose=True)


def test_many_findings_are_a_list() -> None:
    @rule("COR904", severity=Severity.WARNING)
    def often(corosync: Corosync) -> Findings:
        for line in (1, 2, 4, 5, 6, 7, 9, 10, 11):
            yield Finding(f"line {line} is plain", corosync.source.span(starts[line - 1], 1000))

    starts = [0, *(n + 1 for n, char in enumerate(TEXT) if char == "\n")]
    report = check(TEXT, rules=(*RULES, often))
    stream = io.StringIO()
    render(report, stream)
    text = stream.getvalue()
    assert (
        """\
  = fix: choose one of them

corosync.conf
  1  warning  COR904  line 1 is plain (8 more: lines 2, 4, 5, 6, 7, 9, 10 and 11)
  3  warning  COR902  token is an odd word

2 errors (1 blocking), 10 warnings in 1 file"""
        in text
    )
    stream = io.StringIO()
    render(report, stream, full=True)
    assert stream.getvalue().count("\ncorosync.conf:") == 13


def test_colour_changes_nothing_but_colour() -> None:
    import re

    assert re.sub(r"\x1b\[[0-9;]*m", "", shown(TEXT, color=True)) == shown(TEXT)


def test_rich_does_not_eat_the_text() -> None:
    text = TEXT.replace("5s", "[a b] :smile: [/x] \\[bold]")
    assert "token: [a b] :smile: [/x] \\[bold]" in shown(text, color=True)


def test_escape_sequences_are_shown_not_sent() -> None:
    output = shown(TEXT.replace("5s", "\x1b[2J\x07\u202e5"))
    assert "\x1b" not in output
    assert "\\x1b[2J\\x07\\u202e5" in output


def test_the_key_of_the_cluster_is_masked() -> None:
    from hadoctor.util.secrets import mask_secrets

    assert mask_secrets(b"    key: geheim  ") == b"    key: ******  "
    assert mask_secrets(b"keyfile: /etc/x") == b"keyfile: /etc/x"


def test_passwords_are_masked_in_every_language() -> None:
    from hadoctor.util.secrets import mask_secrets

    for text in (
        b'primitive f stonith:fence_x params ip=1 passwd="geheim wort" login=x',
        b'<nvpair id="a" name="passwd" value="geheim"/>',
        b"<nvpair value='geheim' id='a' name='password'/>",
        b'\tparams "password=geheim wort" z=1',
    ):
        assert b"geheim" not in mask_secrets(text)
        assert len(mask_secrets(text)) == len(text)


def test_marks_stand_below_wide_characters() -> None:
    lines = shown(TEXT.replace("node1", "\u6f22\u5b57").replace("5s", "x")).splitlines()
    assert any(line.endswith("token: x") for line in lines)


@given(st.binary(max_size=300))
def test_any_text_can_be_shown(data: bytes) -> None:
    output = shown(TEXT.encode().replace(b"5s", data.replace(b"\n", b"")))
    assert all(c == "\n" or c.isprintable() or c == "\ufffd" for c in output)


def test_what_a_command_said_is_not_a_file() -> None:
    at = evidence("corosync-cmapctl", "totem.token = 1000")
    found = Finding("token differs", at, notes=(Note(evidence("ps", "corosync -f"), "started so"),))
    lines = [
        "".join(text for _, text in line)
        for line in finding_lines(Reported("A1", "a", Severity.ERROR, found))
    ]
    assert lines == [
        "error A1 token differs",
        "  = seen: corosync-cmapctl: totem.token = 1000",
        "  = seen: ps: corosync -f (started so)",
    ]


def test_of_many_rejected_files_the_first_are_named() -> None:
    report = check(TEXT, rules=(not_a_number,))
    (found,) = report.findings
    found_in = []
    for number in range(9):
        source = Source(f"{number}.conf", TEXT.encode())
        at = source.span(found.finding.at.start, found.finding.at.end)
        found_in.append(found._replace(finding=found.finding._replace(at=at, fix=None)))
    inputs = tuple(Input(one.finding.at.source.name, "corosync.conf") for one in found_in)
    stream = io.StringIO()
    render(report._replace(inputs=inputs, findings=tuple(found_in)), stream)
    first, _, rest = stream.getvalue().partition("\n\n")
    assert first.splitlines() == [
        *(f"corosync will not start with {number}.conf: line 3" for number in range(5)),
        "4 more files are rejected",
    ]
    assert "9 errors (9 blocking) in 9 files" in rest


def test_fixes_of_saved_facts_are_not_offered() -> None:
    report = check(TEXT, rules=RULES)
    node = Input("n1.json:n1", "node")
    saved = report._replace(inputs=(Input("n1.json:corosync.conf", "corosync.conf"), node))
    stream = io.StringIO()
    render(saved, stream)
    assert "--fix" in shown(TEXT)
    assert "--fix" not in stream.getvalue()
    assert "1 warning in 1 node (target" in stream.getvalue()
