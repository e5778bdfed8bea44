"""The pages of the manual, and the commands on them."""

from __future__ import annotations

import glob
import re
from collections.abc import Iterator
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import NamedTuple

from markdown_it import MarkdownIt
from markdown_it.token import Token

ROOT = Path(__file__).parents[2]
TOUR = "fixtures/demo/README.md"
PAGES = ("README.md", TOUR, *sorted(f"docs/{one.name}" for one in (ROOT / "docs").glob("*.md")))
MARK = "<!-- needs a cluster -->"
RECIPE_PAGES = (
    "docs/automation.md",
    "docs/git.md",
    "docs/maintenance.md",
    "docs/monitoring.md",
    "docs/nodes.md",
    "docs/on-call.md",
    "docs/production.md",
)
STEP = re.compile(r"# on (?P<node>the workstation|every node|n\d)(?:, with (?P<shell>crm|pcs))?\n")
"""The first line of a block that is a step of a recipe."""

_COMMENT = re.compile(r"<!-- (run|file|output of): (.*?) -->")
_HADOCTOR = re.compile(r"(sudo )?(\./)?hadoctor(\.pyz)? ")
_IN_YAML = re.compile(
    r"(?m)^ *(?:- |(?:- )?(?:run|entry|[\w.]*command|[\w.]*shell): )(hadoctor .*)"
)
_STATEMENT = re.compile(
    r"^(?P<prompt>\$ )?(?P<text>(?:.*\\\n)*.*?)"
    r"(?: *<< ?'?(?P<end>\w+)'?(?P<rest>.*)\n(?P<stdin>(?:.*\n)*?)(?P=end))?\n",
    re.MULTILINE,
)
_REMARK = re.compile(r"""('[^']*'|"[^"]*")|(?:^|\s+)#.*""")


class Command(NamedTuple):
    text: str
    stdin: str | None = None
    shown: str = ""
    """The output that the page shows."""


class Block(NamedTuple):
    """`kind`: sh, step (of a recipe), transcript, hidden (from a comment) or inline."""

    page: str
    line: int
    kind: str
    commands: tuple[Command, ...]
    marked: bool = False

    def __str__(self) -> str:
        return f"{self.page}:{self.line}"


@cache
def text_of(page: str) -> str:
    return (ROOT / page).read_text(encoding="utf-8")


@cache
def tokens(page: str) -> list[Token]:
    return MarkdownIt().enable("table").parse(text_of(page))


def inline(page: str, *kinds: str) -> Iterator[tuple[int, Token]]:
    """The parts of the running text that are of these kinds, with the line of their paragraph."""
    for token in tokens(page):
        yield from ((token.map[0] + 1, one) for one in token.children or () if one.type in kinds)


@cache
def blocks(page: str) -> tuple[Block, ...]:
    spans = [(line, one.content) for line, one in inline(page, "code_inline")]
    for token in tokens(page):
        if token.info == "yaml":
            spans += [(token.map[0] + 1, text) for text in _IN_YAML.findall(token.content)]
    named = (
        Block(page, n, "inline", (Command(text),)) for n, text in spans if _HADOCTOR.match(text)
    )
    return (*_fenced(page), *named)


def _fenced(page: str) -> Iterator[Block]:
    said: dict[str, str] = {}
    for token in tokens(page):
        if token.type == "html_block":
            if MARK in token.content:
                said[MARK] = ""
            for key, value in _COMMENT.findall(token.content):
                if key == "run":
                    yield Block(page, token.map[0] + 1, "hidden", (Command(value),))
                else:
                    said[key] = value
        elif token.type == "fence":
            yield from _of_fence(Block(page, token.map[0] + 1, "hidden", ()), token, said)
            said = {}


def _of_fence(place: Block, fence: Token, said: dict[str, str]) -> Iterator[Block]:
    text = fence.content
    if "file" in said:
        save = f"install -D -m 644 /dev/stdin {said['file']}"
        yield place._replace(commands=(Command(save, text),))
        return
    if fence.info == "python" and text.startswith("import hadoctor"):
        kind, commands = "sh", [Command("python3 -", text)]
    elif re.search(r"(?m)^\$ ", text):
        kind, commands = "transcript", _transcript(text)
    else:
        typed = _STATEMENT.finditer(text if fence.info in ("sh", "bash", "shell") else "")
        kind, commands = "sh", [one for one in map(_command, typed) if one.text]
        if place.page in RECIPE_PAGES and STEP.match(text):
            kind = "step"
    if "output of" in said:
        shown = "".join(one.shown for one in commands) if commands else text
        yield place._replace(commands=(Command(said["output of"], shown=shown),))
        commands = [one._replace(shown="") for one in commands]
    if commands:
        yield place._replace(kind=kind, commands=tuple(commands), marked=MARK in said)
    elif "output of" not in said and fence.info != "console":
        assert not re.search(f"(?m)^{_HADOCTOR.pattern}[a-z-]", text), f"{place} is not an sh block"


def _transcript(text: str) -> list[Command]:
    found: list[Command] = []
    for match in _STATEMENT.finditer(text):
        if match["prompt"]:
            found.append(_command(match))
        elif found:
            found[-1] = found[-1]._replace(shown=found[-1].shown + match[0])
    return found


def _command(match: re.Match[str]) -> Command:
    text = re.sub(r"\s*\\\n\s*", " ", match["text"] + (match["rest"] or ""))
    return Command(_REMARK.sub(lambda one: one[1] or "", text).strip(), match["stdin"])


def shows(shown: str, printed: str) -> bool:
    """Whether a page shows this output. Spaces and line breaks do not count."""
    pattern = glob.escape("".join(shown.split())).replace("…", "*")
    return fnmatchcase("".join(printed.split()), pattern)
