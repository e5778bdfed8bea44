"""JUnit XML for CI systems: each file is a test suite, each finding a failed test."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple, TextIO
from xml.sax.saxutils import escape, quoteattr

from hadoctor.report.gaps import NOT_CHECKED, gaps
from hadoctor.report.text import printable
from hadoctor.report.uncounted import marked
from hadoctor.report.unseen import sentences

if TYPE_CHECKING:
    from collections.abc import Iterator

    from hadoctor.engine.run import Report
    from hadoctor.finding import Reported


class _Case(NamedTuple):
    path: str
    name: str
    result: str = ""
    """The name of the element: failure, error or skipped. Empty if the test has passed."""
    message: str = ""
    finding: Reported | None = None


def render(report: Report, stream: TextIO) -> None:
    # Findings are also in the files next to an input, and in the output of commands.
    suites: dict[str, list[_Case]] = {item.path: [] for item in report.inputs}
    for case in _cases(report):
        suites.setdefault(case.path, []).append(case)
    stream.write('<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="hadoctor">\n')
    for path, found in suites.items():
        cases = found or [_Case(path, "no findings")]
        results = [case.result for case in cases]
        stream.write(
            f'  <testsuite name={_attribute(path)} tests="{len(cases)}"'
            f' failures="{results.count("failure")}" errors="{results.count("error")}"'
            f' skipped="{results.count("skipped")}">\n'
        )
        stream.writelines(f"    {_element(case)}\n" for case in cases)
        stream.write("  </testsuite>\n")
    stream.write("</testsuites>\n")


def _cases(report: Report) -> Iterator[_Case]:
    for gap in gaps(report):
        name = "readable" if gap.check == NOT_CHECKED else gap.check
        yield _Case(gap.path, name, "error", gap.text)
    # GitLab shows only one of the tests with the same name.
    seen: Counter[tuple[str, str]] = Counter()
    for number, one in enumerate((*report.findings, *report.uncounted_findings)):
        path, (line, column) = one.finding.at.source.name, one.finding.at.first
        name = f"{one.code} {one.name}, line {line}, column {column}"
        seen[path, name] += 1
        name += f" ({seen[path, name]})" if seen[path, name] > 1 else ""
        if number < len(report.findings):
            yield _Case(path, name, "failure", one.finding.message, one)
        else:
            yield _Case(path, name, "skipped", marked(one))
    for part in report.unseen:
        yield _Case(part.node, part.part.value, "skipped", "; ".join(sentences([part])))


def _element(case: _Case) -> str:
    """GitLab shows `classname` and the text of the result, others its `message`."""
    head = f"<testcase name={_attribute(case.name)} classname={_attribute(case.path)}"
    if not case.result:
        return f"{head}/>"
    details, text = f"message={_attribute(case.message)}", case.message
    if case.finding:
        found = case.finding.finding
        head += f' line="{found.at.line}"'
        details = f'type="{case.finding.severity.word}" {details}'
        text += f": {found.why}" if found.why else ""
    return f"{head}><{case.result} {details}>{escape(printable(text))}</{case.result}></testcase>"


def _attribute(value: object) -> str:
    return quoteattr(printable(str(value)))
