"""Links lead to pages and headings that exist."""

from __future__ import annotations

import os
import re
import runpy
from collections.abc import Iterator
from itertools import pairwise

import pytest

from .pages import PAGES, ROOT, inline, tokens

DOCUMENTS = sorted(
    {
        *PAGES,
        *(one.name for one in ROOT.glob("*.md")),
        *(
            f"{folder}/README.md"
            for folder in ("bench", "fixtures", "fixtures/released", "grammars", "tests")
        ),
    }
)
SOURCES = ("hadoctor", "rules", "grammars", "packaging", "bench", "Makefile", "action.yml")


def links(page: str) -> Iterator[str]:
    """As paths from the top of the repository."""
    for _, token in inline(page, "link_open", "image"):
        link = token.attrs.get("href") or token.attrs["src"]
        if not re.match(r"\w+:", link):
            yield page + link if link[0] == "#" else _from(page, link)


def _from(file: str, link: str) -> str:
    return os.path.normpath(os.path.join(os.path.dirname(file), link))


def anchors(page: str) -> set[str]:
    """As GitHub derives them from the headings."""
    titles = (b.content for a, b in pairwise(tokens(page)) if a.type == "heading_open")
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def is_broken(link: str) -> bool:
    path, _, anchor = link.partition("#")
    return not (ROOT / path).exists() or bool(anchor and anchor not in anchors(path))


@pytest.mark.parametrize("page", DOCUMENTS)
def test_links_lead_somewhere(page):
    assert list(filter(is_broken, links(page))) == []


def test_links_lead_somewhere_in_the_manual_of_the_packages(tmp_path):
    folder = tmp_path / "doc"
    runpy.run_path(ROOT / "packaging/manual.py")["write"](folder)
    found = [link for page in folder.glob("*.md") for link in links(str(page))]
    assert {f"{folder}/rolling-update.yml", f"{folder}/report-v1.schema.json"} <= set(found)
    assert list(filter(is_broken, found)) == []
    assert "`ARCHITECTURE.md` in the repository" in (folder / "decisions.md").read_text()


@pytest.mark.parametrize("source", [*SOURCES, "fixtures/demo", "CONTRIBUTING.md"])
def test_the_source_names_pages_that_exist(source):
    broken = [
        f"{file.relative_to(ROOT)}: {link}"
        for file in (ROOT / source, *(ROOT / source).rglob("*"))
        if file.is_file() and file.suffix != ".pyc"
        for link in re.findall(r"(?<!\w/)docs/[\w-]+\.md(?:#[\w-]+)?", file.read_text("latin-1"))
        if is_broken(link)
    ]
    assert broken == []


def test_every_page_can_be_reached_from_the_readme():
    reached = ["README.md"]
    for page in reached:
        reached += {link.partition("#")[0] for link in links(page)} & set(PAGES) - set(reached)
    assert set(PAGES) - set(reached) == set()


def test_pages_that_a_release_names_still_exist():
    """The demo of 0.2.0 prints the first two. Its Makefile and source name the others."""
    named = ("docs/tutorial.md", "docs/on-call.md", "docs/install.md", "docs/commands.md")
    assert list(filter(is_broken, named)) == []
