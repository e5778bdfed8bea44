"""Runs commands in the test's own process, which is much cheaper than starting one."""

from __future__ import annotations

import gc
import re
from pathlib import Path
from typing import NamedTuple

import pytest

from hadoctor.cli import main

_WORD = re.compile(rf"(?:{re.escape(str(Path(__file__).parents[2]))}|\S)+")


def words_of(line: str) -> list[str]:
    """Splits a command line at its blanks, except those in the path of the checkout."""
    return _WORD.findall(line)


class Done(NamedTuple):
    code: int
    out: str
    err: str


@pytest.fixture
def cli(tmp_path, monkeypatch, capsys):
    """A command line, with an empty folder as the working directory."""
    monkeypatch.chdir(tmp_path)
    threshold = gc.get_threshold()

    def run(line: str) -> Done:
        with pytest.raises(SystemExit) as ended:
            main(words_of(line))
        return Done(ended.value.code, *capsys.readouterr())

    yield run
    gc.set_threshold(*threshold)
    gc.enable()


@pytest.fixture
def write(tmp_path):
    """Writes texts to a folder by their paths, and returns it."""

    def files(texts):
        for name, text in texts.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        return tmp_path

    return files
