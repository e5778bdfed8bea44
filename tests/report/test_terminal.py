"""The output is readable on any terminal."""

from __future__ import annotations

import io
import os
import pty

import pytest

from hadoctor.report.terminal import TO_ASCII, write_terminal
from hadoctor.report.text import HANG
from hadoctor.report.wrap import wrapped


@pytest.mark.parametrize("columns", [0, 12, 20, 80])
def test_no_blank_is_lost(columns: int) -> None:
    line = [("code", "RUN050"), HANG, ("plain", " the address"), ("dim", " is missing")]
    shown = ["".join(text for _, text in part) for part in wrapped([line], columns)]
    assert " ".join(" ".join(shown).split()) == "RUN050 the address is missing"


def test_a_terminal_without_our_characters_gets_ascii() -> None:
    raw = io.BytesIO()
    stream = io.TextIOWrapper(raw, encoding="latin-1")
    write_terminal(
        [[("good", "✓"), ("plain", " time …")], [("gutter", "1 │ "), ("source", "…x")]], stream
    )
    stream.flush()
    assert raw.getvalue() == b"+ time ...\n1 | ~x\n"
    assert all(text.isascii() for text in TO_ASCII.values())


@pytest.mark.parametrize(
    ("locale", "shown"),
    [
        ({"LC_ALL": "C"}, "1 | ->\n"),
        ({"LANG": "C"}, "1 | ->\n"),
        ({"LANG": "C", "LC_CTYPE": "C.UTF-8"}, "1 | ->\n"),  # as Python changes the one above
        ({"LANG": "C", "LC_CTYPE": "en_US.UTF-8"}, "1 │ →\n"),
        ({"LC_ALL": "C.UTF-8", "LANG": "C"}, "1 │ →\n"),
        ({}, "1 │ →\n"),
    ],
)
def test_the_locale_c_gets_ascii(
    locale: dict[str, str], shown: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("LC_ALL", "LC_CTYPE", "LANG"):
        monkeypatch.delenv(name, raising=False)
    for name, value in locale.items():
        monkeypatch.setenv(name, value)
    stream = io.StringIO()
    write_terminal([[("gutter", "1 │ "), ("plain", "→")]], stream)
    assert stream.getvalue() == shown


@pytest.mark.parametrize(("term", "sign"), [("xterm", "✗"), ("linux", "x"), ("vt220", "x")])
def test_lines_are_broken_between_words(
    term: str, sign: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TERM", term)
    monkeypatch.setenv("COLUMNS", "30")
    reader, writer = pty.openpty()
    with os.fdopen(writer, "w", encoding="utf-8") as stream:
        message = "'ocf:heartbeat:IPaddr2' is stopped on every node"
        write_terminal([[("error", "✗ "), HANG, ("plain", message)]], stream)
        stream.flush()
        data = b""
        while data.count(b"\n") < 2:  # a terminal delivers one line at a time
            data += os.read(reader, 1000)
    os.close(reader)
    assert data.decode().splitlines() == [
        f"{sign} 'ocf:heartbeat:IPaddr2' is",
        "  stopped on every node",
    ]
