"""The definition of right for a template: it has no finding that a text rendered from it lacks."""

import random
import re
from pathlib import Path

import pytest

import hadoctor
from hadoctor.generate.conversion.convert import configurations, convert
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.generated import rounds

FIXTURES = Path(__file__).parents[3] / "fixtures"
FILES = sorted(
    path
    for pattern in (
        "good/*.conf",
        "corpus/corosync/*.conf",
        "corpus/crm/*.crm",
        "vendors/*.crm",
        "**/*.xml",
    )
    for path in FIXTURES.glob(pattern)
    if path.stat().st_size < 6000
    and not re.search(rb"[^\t\n -~]|\{\{|\{%|\$[{A-Z]", path.read_bytes())
)
EXAMPLES = rounds(18)
VALUES = {
    ".conf": r"(?m)^[ \t]*\w+: *([\w./:-]+)$",
    ".crm": r"""(?m)(?<= )[\w-]+="?([\w./:-]+)(?=["\s])|^(?:primitive|group|node) ([\w.-]+)(?=\s)""",
    ".xml": r'\b(?:value|timeout|interval|score|uname|type)="([\w./:-]+)"',
}
STYLES = ("{{{{ v{} }}}}", "<%= @v{} %>", "@@V{}@@", "${{V{}}}", "<V{}>")


def found(text, name, *, notes=False):
    """`notes`: a finding about several places moves to the next one if the first is unknown."""
    report = hadoctor.check(text=text, name=name)
    assert not report.broken
    return {
        (one.code, place.at.line)
        for one in report.findings
        for place in (one.finding, *(one.finding.notes if notes else ()))
    }


def with_placeholders(text, pattern, dice):
    style, numbers = dice.choice(STYLES), {}
    share = dice.choice((0.1, 0.3, 0.9))

    def replaced(match):
        if dice.random() > share:
            return match[0]
        start, end = (at - match.start() for at in match.span(match.lastindex))
        number = numbers.setdefault(match[match.lastindex], len(numbers))
        return match[0][:start] + style.format(number) + match[0][end:]

    return re.sub(pattern, replaced, text)


@pytest.mark.parametrize("seed", range(EXAMPLES))
def test_placeholders_add_no_finding(seed):
    dice = random.Random(seed)
    path = dice.choice(FILES)
    text = path.read_text()
    template = with_placeholders(text, VALUES[path.suffix], dice)
    name = f"templates/{path.name}"
    assert found(template, name) <= found(text, name, notes=True), template


@pytest.mark.parametrize("seed", range(EXAMPLES // 3))
def test_placeholders_add_no_finding_in_xml(seed):
    dice = random.Random(seed)
    path = dice.choice([one for one in FILES if one.suffix == ".crm"])
    inside = configurations(Source(path.name, path.read_bytes()), "crm", DEFAULT_TARGETS)
    text = convert(list(inside), "cib").text
    template, name = with_placeholders(text, VALUES[".xml"], dice), "templates/cib.xml"
    assert found(template, name) <= found(text, name, notes=True), template


@pytest.mark.parametrize("seed", range(EXAMPLES // 6))
def test_misspelt_key_is_found_among_placeholders(seed):
    dice = random.Random(seed)
    text = dice.choice(sorted(FIXTURES.glob("good/*.conf"))).read_text()
    key = dice.choice(list(re.finditer(r"(?m)^[ \t]+\w{6,}(?=:)", text)))
    text = f"{text[: key.end()]}x{text[key.end() :]}"
    template = with_placeholders(text, VALUES[".conf"], dice)
    assert ("COR005", text.count("\n", 0, key.end()) + 1) in found(template, "corosync.conf.j2")


@pytest.mark.parametrize("seed", range(EXAMPLES // 3))
def test_conditions_add_no_finding(seed):
    """Tags are put around lines without moving them. A line that is left out has no findings."""
    jinja2 = pytest.importorskip("jinja2")
    dice = random.Random(seed)
    path = dice.choice([one for one in FILES if one.suffix != ".xml"])
    lines = path.read_text().split("\n")
    whole = [
        number
        for number, line in enumerate(lines)
        if re.fullmatch(r"\s*\w[^{}\\]*", line) and not lines[number - 1].endswith("\\")
    ]
    chosen = {number + 1: f"c{dice.randrange(3)}" for number in dice.sample(whole, len(whole) // 3)}
    for line, name in chosen.items():
        lines[line - 1] = f"{{% if {name} %}}{lines[line - 1]}{{% endif %}}"
    template, name = "\n".join(lines), f"templates/{path.name}"
    holds = {f"c{number}": dice.random() < 0.5 for number in range(3)}
    rendered = jinja2.Template(template, keep_trailing_newline=True).render(holds)
    included = {one for one in found(template, name) if holds.get(chosen.get(one[1]), True)}
    assert included <= found(rendered, name, notes=True), template
