"""The pages of `hadoctor rule` and `hadoctor explain` as static HTML, with an index to search."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable, Iterator
from html import escape
from itertools import groupby
from pathlib import Path
from string import Template
from typing import NamedTuple

from markdown_it import MarkdownIt

from hadoctor import __version__
from hadoctor.engine import registry
from hadoctor.engine.rule_page import parse_page
from hadoctor.model.options import OPTIONS as COROSYNC
from hadoctor.model.pacemaker.options import OPTIONS as PACEMAKER
from hadoctor.report import explain
from hadoctor.report.rule_page import readable_page

ASSETS = Path(__file__).parent / "site"
MARKDOWN = MarkdownIt("commonmark", {"html": False}).enable("table")


class Page(NamedTuple):
    section: str
    folder: str
    name: str
    title: str
    summary: str
    """HTML, like `body`."""
    body: str
    text: str
    """What the search looks at."""

    @property
    def path(self) -> str:
        return f"{self.folder}/{re.sub(r'[^A-Za-z0-9_.-]', '_', self.name)}.html"


def write(folder: Path) -> None:
    rules = sorted(_rules())
    pages = [*rules, *_options(rules)]
    paths = {page.name: page.path for page in pages}
    template = Template((ASSETS / "page.html").read_text(encoding="utf-8"))

    def save(path: str, title: str, body: str) -> None:
        root = "../" * path.count("/")
        text = template.substitute(title=escape(title), body=body, root=root, version=__version__)
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text, encoding="utf-8")

    for page in pages:
        save(page.path, page.title, _linked(page, paths))
    save("index.html", "Rules and options", "\n".join(_index(pages)))
    for name in ("style.css", "search.js"):
        shutil.copyfile(ASSETS / name, folder / name)


def _rules() -> Iterator[Page]:
    files = registry.rule_files()
    for file in files:
        rule = registry.load(file)
        severity = f'<span class="badge {rule.severity.word}">{rule.severity.word}</span>'
        yield _rule(
            file.family,
            file.code,
            readable_page(rule),
            severity,
            f"<p>Reports: {rule.reports.value}. Since hadoctor {rule.since}.</p>",
        )
    for group, family in {file.group: file.family for file in files if file.group}.items():
        members = _list("Rules", (f"{f.code} {f.name}" for f in files if f.group == group))
        yield _rule(family, group.code, group.page, '<span class="badge">group</span>', members)


def _rule(family: str, code: str, text: str, badge: str, end: str) -> Page:
    page = parse_page(text)
    lead, _, more = page.introduction.partition("\n\n")
    summary = f"{badge} {MARKDOWN.renderInline(lead)}"
    sections = "".join(
        f'<section id="{escape(name.lower().replace(" ", "-"))}"><h2>{escape(name)}</h2>'
        f"{MARKDOWN.render(body)}</section>"
        for name, body in page.sections.items()
    )
    body = f"<p>{summary}</p>{MARKDOWN.render(more)}{sections}{end}"
    prose = re.sub(r"(?s)```.*?```", "", text)
    return Page(f"Rules: {family}", "rules", code, page.title, summary, body, prose)


def _options(rules: list[Page]) -> Iterator[Page]:
    for section, meanings in (
        ("Options of Corosync", {one.path: one.meaning for one in COROSYNC}),
        ("Options of Pacemaker", {one.path: one.meaning for one in PACEMAKER}),
    ):
        for path, meaning in sorted(meanings.items()):
            text, key = explain.explain_text(path), path.rpartition(".")[2]
            related = (
                one.title for one in rules if f"`{key}`" in one.text or f"`{path}`" in one.text
            )
            lines = "".join(map(_line, text.removeprefix(f"{path}\n").splitlines()))
            body = lines + _list(f"Rules that mention {key}", related)
            yield Page(section, "options", path, path, escape(meaning), body, text)


def _line(line: str) -> str:
    """A line of `hadoctor explain`, where indentation marks the details."""
    return f'<p class="{"detail" if line.startswith("   ") else ""}">{escape(line.strip())}</p>'


def _list(heading: str, items: Iterable[str]) -> str:
    rows = "".join(f"<li>{escape(item)}</li>" for item in items)
    return rows and f"<h2>{escape(heading)}</h2><ul>{rows}</ul>"


def _linked(page: Page, paths: dict[str, str]) -> str:
    """The body, with links on the codes and options that it mentions outside examples."""

    def link(match: re.Match[str]) -> str:
        name = match[1] or match[0]
        known = name in paths and name != page.name
        return f'<a href="../{paths[name]}">{match[0]}</a>' if known else match[0]

    return re.sub(
        r"(?s)<pre>.*?</pre>|<a .*?</a>|<code>(.*?)</code>|\b[A-Z]{3}\d{3}\b", link, page.body
    )


def _index(pages: list[Page]) -> Iterator[str]:
    yield '<p id="count" role="status"></p><ul id="results" class="pages"></ul><div id="all">'
    for section, members in groupby(pages, lambda page: page.section):
        yield f'<h2>{section}</h2><ul class="pages">'
        for page in members:
            words = escape(" ".join(dict.fromkeys(page.text.lower().split())))
            yield f'<li data-words="{words}"><a href="{page.path}">{escape(page.title)}</a>'
            yield f"<span>{page.summary}</span></li>"
        yield "</ul>"
    yield '</div><script src="search.js"></script>'
