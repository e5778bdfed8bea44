"""The man page: hadoctor.1.in, filled with the pages of `--help`."""

from __future__ import annotations

import gzip
import os
import time
from collections.abc import Iterator
from pathlib import Path
from string import Template

from commands import Command

from hadoctor import __version__
from hadoctor.cli.help import UNGROUPED, HelpPage
from hadoctor.cli.help_guides import EXIT_MEANINGS

HERE = Path(__file__).resolve().parent


def compressed(described: list[Command]) -> bytes:
    main, *commands = described
    built = time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time())))
    text = Template((HERE / "hadoctor.1.in").read_text()).substitute(
        version=__version__,
        date=time.strftime("%Y-%m-%d", built),
        overview="\n".join(_sections(main.page)),
        examples="\n".join(_examples(main.page)),
        commands="\n".join(line for one in commands for line in _command(one.page)),
        exits="\n".join(
            f".TP\n.B {code}\n{_roff(meaning)}" for code, meaning in EXIT_MEANINGS.items()
        ),
    )
    return gzip.compress(text.encode(), mtime=0)


def _command(page: HelpPage) -> Iterator[str]:
    yield from (f".SS {_roff(page.usage)}", _roff(page.help), *_sections(page))
    yield from (".PP", "Examples:", ".RS 2", *_examples(page), ".RE")


def _sections(page: HelpPage) -> Iterator[str]:
    for heading, entries in page.sections.items():
        if heading == UNGROUPED:
            continue  # The synopsis has --help.
        yield from (".PP", _roff(f"{heading}:"), ".RS 2")
        for one in entries:
            names = ", ".join(rf"\fB{_roff(name)}\fR" for name in one.names)
            value = _roff(one.value).replace("|", r"|\:")  # A long list may be wrapped there.
            term = rf"{names} \fI{value}\fR" if one.value else names
            yield from (".TP 10", term.strip(), _roff(one.help))
        yield ".RE"


def _examples(page: HelpPage) -> Iterator[str]:
    for purpose, line in page.examples.items():
        yield from (".TP 4", _roff(purpose), rf"\fB{_roff(line)}\fR")


def _roff(text: str) -> str:
    escapes = {"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": "", "…": "..."}
    return r"\&" + " ".join(text.split()).translate(str.maketrans(escapes))
